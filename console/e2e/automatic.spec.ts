// A protected environment with an automatic policy: Save rolls out, and kills, rollbacks and emergencies do not wait.
import type { Page } from '@playwright/test';
import { ADMIN, choose, expectFitsDarkPhone, reviewItems, rollout, stages, test } from './kit/rollouts';
import { accepted, button, confirm, expect, expectAnnounced, field, link, openAs } from './kit/test';

const heading = (page: Page) => rollout(page).getByRole('heading', { level: 2 });

test('a new project is protected, and Save rolls its changes out', async ({ page, demo, instances }) => {
  const dialog = page.getByRole('dialog');
  const step = page.locator('[aria-current=step] h2');
  const root = '/projects/outlet';
  const prod = `${root}/environments/prod`;
  const items = async () => (await demo.api('GET', `${prod}/configs/limits`)).content.items;
  const edit = async (value: number) => {
    await page.goto(`${demo.url}/ui${root}/edit?env=prod&key=limits`);
    await reviewItems(page, value);
  };

  await openAs(page, demo, ADMIN, '/');
  await button(page, 'New project').click();
  await field(dialog, 'Name').fill('outlet');
  await button(dialog, 'Create project').click();
  await expect(page.locator('.steps .environment')).toHaveText(['dev', 'prod']);
  expect(await demo.api('GET', `${prod}/policy`)).toMatchObject({
    approvals: 0,
    automatic: true,
    by_name: true,
    min_plan: { stages: [{ percent: 5, bake_seconds: 60 }, { bake_seconds: 60 }], guard_seconds: 300 },
  });

  await button(page, 'Write a config').click();
  await field(dialog, 'Key').fill('limits');
  await field(dialog, 'Document').fill('{"items": 10}');
  await button(dialog, 'Review').click();
  await confirm(page, 'Save to prod');
  await expect(step).toContainText('Create an API key');
  expect([await items(), (await demo.api('GET', `${root}/changes`)).items]).toEqual([10, []]);

  // Under a policy that somebody has set, a change is a request even if no instance reads it.
  await demo.api('PUT', `${root}/environments/dev/configs/limits?overwrite=true`, { content: { items: 1 } });
  await page.goto(`${demo.url}/ui${root}/policies`);
  await button(page, 'Protect dev').click();
  await confirm(page, 'Protect dev');
  await page.goto(`${demo.url}/ui${root}/edit?env=dev&key=limits`);
  await reviewItems(page, 2);
  await expect(dialog).toContainText('No instance reads the change, so it skips the bakes');
  await confirm(page, 'Save to dev', 'Two items');

  await instances.start(demo, root, 2);
  await page.goto(`${demo.url}/ui${root}/start`);
  await expect(step).toContainText('Change a config in stages');
  await link(page, 'Change limits in prod').click();
  await reviewItems(page, 500);
  await expect(dialog).toContainText('in stages: 5% → Everyone. It should take about 2m.');
  await expectFitsDarkPhone(page);
  await confirm(page, 'Save to prod', 'Larger groups');
  await expect(heading(page)).toHaveText('Stopped in stage 1 of 2, at 1 of 2 instances');
  expect([instances.reachedBy(500).length, await items()]).toEqual([1, 10]);

  await choose(page, 'Retry');
  await expect(page).toHaveURL(/changes\/3$/);
  await expect(heading(page)).toContainText('Stopped in stage 1');
  await page.goto(`${demo.url}/ui${root}/changes/1`);
  await expect(heading(page)).toHaveText('Applied without a test');
  await expect(stages(page)).toHaveText([/Skipped/, /Skipped/, /Guard Skipped/]);

  // Another rollout locks the key between the review and the save.
  await edit(30);
  await accepted(page);
  const { id } = await demo.api('PUT', `${prod}/configs/limits?overwrite=true&propose=true`, {
    content: { items: 20 },
  });
  await demo.api('POST', `${root}/changes/${id}/apply`);
  await expect(dialog).toContainText(`It comes after #${id}`);
  await field(dialog, 'Message').fill('Carts fail');
  await field(dialog, 'As an emergency change').check();
  await field(dialog, 'Reason for the emergency').fill('It cannot wait');
  await confirm(page, 'Make emergency change');
  expect(await items()).toBe(30);

  await link(page, /^Alerts/).click();
  const emergency = page.getByRole('row', { name: /^Emergency change/ });
  await button(emergency, /^Acknowledge/).click();
  await expect(emergency).toContainText('Acknowledged by');

  // During a rollout of the key, a rollback only aborts that rollout.
  await edit(40);
  await expectAnnounced(page, `The rollout of #${id + 1} has started. It should take about 2m.`, () =>
    confirm(page, 'Save to prod', 'More'),
  );
  await page.goto(`${demo.url}/ui${root}/config?env=prod&key=limits&tab=history`);
  await button(page, 'Roll back to this').click();
  await confirm(page, 'Abort the rollout');
  expect(await items()).toBe(30);
  await button(page, 'Roll back to this').click();
  await confirm(page, 'Roll back');
  await expect(page.getByRole('list', { name: 'History' })).toContainText('rollback, without stages');
  expect(await items()).toBe(10);
});

test('a kill aborts the rollout of its flag, and a change waits for a place in a full environment', async ({
  page,
  demo,
}) => {
  const dialog = page.getByRole('dialog');
  const root = '/projects/busy';
  const prod = `${root}/environments/prod`;
  const open = async () => (await demo.api('GET', `${root}/changes?state=open`)).items.length;
  await demo.api('POST', '/projects', { name: 'busy' });
  await demo.api('POST', `${root}/environments`, { name: 'prod', unprotected: true });
  await demo.api('PUT', `${prod}/configs/sale?overwrite=true`, {
    content: { state: 'DISABLED', variants: { on: true, off: false }, defaultVariant: 'on' },
    schema: { name: 'guardian.flag' },
  });
  // A manual stage keeps each rollout in progress, although nobody reads its key.
  const min_plan = { stages: [{ percent: 5, bake_seconds: 0, manual: true }], untested: 'allow' };
  await demo.api('PUT', `${prod}/policy`, { approvals: 0, automatic: true, min_plan });
  for (let number = 1; number <= 8; number += 1) {
    await demo.api('PUT', `${prod}/configs/key${number}?overwrite=true&propose=true`, { content: number });
    await demo.api('POST', `${root}/changes/${number}/apply`);
  }

  const flag = `${root}/flags?env=prod&key=sale`;
  await openAs(page, demo, ADMIN, flag);
  await button(page, 'Turn on').click();
  await expectAnnounced(page, '#9 is queued behind #1, and starts by itself.', () => confirm(page, 'Turn on'));
  await demo.api('POST', `${root}/changes/1/abort`);
  await expect(heading(page)).toContainText(/stage 1/i);

  await page.goto(`${demo.url}/ui${flag}`);
  await button(page, 'Kill switch').click();
  await expect(dialog).toContainText('aborts the rollout of change request 9');
  await expectAnnounced(page, 'The rollout is aborted. sale is killed in prod. Everyone gets off.', () =>
    confirm(page, 'Kill flag'),
  );
  expect(await open()).toBe(7);

  // The end of a kill takes stages. A second kill changes no document, and still aborts them.
  await button(page, 'Turn on').click();
  await confirm(page, 'Turn on');
  await expect(page).toHaveURL(/changes\/10$/);
  await page.goto(`${demo.url}/ui${flag}`);
  await button(page, 'Kill switch').click();
  await confirm(page, 'Abort the rollout');
  expect(await open()).toBe(7);

  await link(page, 'Policies').click();
  await button(page, 'Change the policy of prod').click();
  await field(dialog, 'Automatic').uncheck();
  await button(dialog, 'Review').click();
  await expect(dialog.locator('.diff .removed')).toHaveText('- automatic');
  await confirm(page, 'Save the policy', 'Start rollouts by hand');
  expect((await demo.api('GET', `${prod}/policy`)).automatic).toBeUndefined();
});
