// Trouble is shown where people look first, with its next step.
import type { Locator, Page } from '@playwright/test';
import { ADMIN, expectFitsDarkPhone, test } from './kit/rollouts';
import type { Cluster } from './kit/cluster';
import { axeFindings, button, confirm, expect, field, link, openAs } from './kit/test';

const attention = (page: Page): Locator => page.getByRole('region', { name: 'Needs attention' });
const UNDO = 'Undo the change of limits in prod';

/** A project whose `prod` inherits `limits` from `default`. */
async function createProject(cluster: Cluster, name: string) {
  const root = `/projects/${name}`;
  const write = (environment: string, content: object, message: string, query = '') =>
    cluster.api('PUT', `${root}/environments/${environment}/configs/limits?overwrite=true${query}`, {
      content,
      message,
      mode: environment === 'prod' ? 'merge' : 'replace',
    });
  await cluster.api('POST', '/projects', { name });
  await cluster.api('POST', `${root}/environments`, { name: 'prod', base: 'default', unprotected: true });
  await write('default', { items: 10, seconds: 5 }, 'First');
  const content = async () => (await cluster.api('GET', `${root}/environments/prod/configs/limits`)).content;
  return { root, write, content };
}

test(
  'a bad change in a base is undone in three clicks, without knowing its key',
  { tag: '@firefox' },
  async ({ page, demo, instances, clicks }) => {
    const { root, write, content } = await createProject(demo, 'ailing');
    await write('prod', { seconds: 9 }, 'Slower');
    await instances.start(demo, root, 3);
    await write('default', { items: 500, seconds: 5 }, 'Larger carts');
    await expect.poll(async () => (await demo.api('GET', `${root}/alerts`)).items.length).toBe(1);

    await page.goto(`${demo.url}/ui/`);
    await field(page, 'E-mail address').fill(ADMIN);
    await field(page, 'Password').fill(demo.dev.admin.password);
    await page.keyboard.press('Enter');
    await link(page, /^ailing.*Instances reject a config in prod/).click();
    await expect(attention(page).getByRole('listitem')).toHaveText([
      /limits.*prod.*3 of 3 instances reject it.*<b>500<\/b> items do not fit/,
    ]);
    await expect(link(page, /^limits in prod/)).toHaveText('3 reject it seconds: 9 3');
    await expect(link(page, /^limits in default/)).toHaveText('seconds: 5');
    expect(await axeFindings(page, { runOnly: ['label-content-name-mismatch'], preload: false })).toEqual([]);
    await button(page, UNDO).click();
    await expect(field(page, 'Message')).toHaveValue(/^Undo revision \d+: Larger carts$/);
    await expect(page.getByRole('dialog')).toContainText('It was made in default');
    await confirm(page, 'Undo the change');
    expect([await content(), await clicks()]).toEqual([{ items: 10, seconds: 9 }, 3]);
    await expect(button(page, UNDO)).toBeHidden();

    // A change of several configs is undone as one, and the undo of a part names the rest.
    const put = { op: 'put', environment: 'prod', expected_version: 'any' };
    const operations = [
      { ...put, key: 'limits', mode: 'merge', content: { seconds: 1 } },
      { ...put, key: 'other', content: { on: true } },
    ];
    await demo.api('POST', `${root}/transactions`, { operations, message: 'Both' });
    await page.goto(`${demo.url}/ui${root}/activity`);
    await button(page.getByRole('listitem').filter({ hasText: /limits.*Both/ }), 'Undo').click();
    await expect(page.getByRole('dialog')).toContainText('also touched other in prod');
    await page.keyboard.press('Escape');
    await button(page, /^Undo all/).click();
    await confirm(page, 'Undo the change');
    expect(await content()).toEqual({ items: 10, seconds: 9 });
    await expect(demo.api('GET', `${root}/environments/prod/configs/other`)).rejects.toThrow('404');

    // What cannot be read does not look healthy.
    await page.route('**/instances?by_key*', (route) => route.fulfill({ status: 500 }));
    await page.goto(`${demo.url}/ui${root}`);
    await expect(page.getByText(/the instances of prod, default could not be fully checked/)).toBeVisible();
  },
);

test('under a policy, a bad request is undone in an emergency, and alerts lead on', async ({
  page,
  demo,
  instances,
}) => {
  const { root, write, content } = await createProject(demo, 'attended');
  await instances.start(demo, root, 2);
  const apply = ({ id }: { id: number }) => demo.api('POST', `${root}/changes/${id}/apply`);
  const plan = (stage: object) => `&propose=true&plan=${encodeURIComponent(JSON.stringify({ stages: [stage] }))}`;
  // The next request changes another layer, so it does not count as the correction of this one.
  await apply(await write('default', { items: 200, seconds: 5 }, 'Too many', plan({ percent: 50, bake_seconds: 600 })));
  await expect.poll(async () => (await demo.api('GET', `${root}/changes/1`)).state).toBe('aborted');
  await apply(await write('prod', { items: 500 }, 'Far too many', '&propose=true'));
  await expect.poll(async () => (await demo.api('GET', `${root}/alerts`)).items.length).toBe(2);
  await write('default', { items: 10, seconds: 6 }, 'Harmless');
  await demo.api('PUT', `${root}/environments/prod/policy`, { approvals: 1 });

  await openAs(page, demo, ADMIN, `${root}/alerts`);
  const rejecting = page.getByRole('row', { name: 'Instances reject a config' });
  await expect(link(page, 'Edit and try again')).toHaveAttribute('href', /edit\?env=default&key=limits&from=1$/);
  await page.setViewportSize({ width: 390, height: 844 });
  await expect(button(rejecting, /^Acknowledge/)).toBeInViewport({ ratio: 1 });
  await button(rejecting, /^Acknowledge/).click();
  await expect(rejecting).toContainText('Acknowledged by');
  await expectFitsDarkPhone(page);
  await link(rejecting, 'limits').click();
  await expect(page.getByText('2 live instances')).toBeVisible();

  // The last change came after the rejection, so the user chooses.
  await button(page, UNDO).click();
  const suspects = page.getByRole('dialog').getByRole('listitem');
  await expect(suspects).toHaveText([/Harmless/, /Far too many/]);
  await button(suspects.last(), 'Undo').click();
  await field(page, 'As an emergency change').check();
  await field(page, 'Reason for the emergency').fill('Carts fail');
  await confirm(page, 'Make emergency change');
  expect(await content()).toEqual({ items: 10, seconds: 6 });

  // A paused rollout, and a request that waits for this user.
  const other = `${root}/environments/default/configs/other?overwrite=true&propose=true`;
  await demo.api('POST', `${root}/environments`, { name: 'dev' });
  await apply(await write('dev', { items: 1 }, 'Fewer', plan({ percent: 50, bake_seconds: 600 })));
  await demo.api('POST', `${root}/changes/3/pause`);
  await demo.api('PUT', other, { content: { on: true }, message: 'Another config' });
  await demo.api('PUT', `${root}/members/${await demo.addUser('oncall@example.com')}`, { role: 'admin' });
  await openAs(page, demo, 'oncall', root);
  await expect(attention(page).getByRole('listitem')).toHaveText([
    /#3 Fewer.*Paused.*Resume or abort/,
    /#4 Another config.*Waits for your approval/,
    /Emergency change.*Carts fail/,
    /The rollout of #1 was aborted.*Edit and try again/,
  ]);

  await link(page, 'Settings').click();
  await button(page, 'Delete prod').click();
  await link(page.getByRole('dialog'), '#4 Another config').click();
  await expect(page.getByRole('dialog')).toBeHidden();

  for (const step of ['3/abort', '4/withdraw']) await demo.api('POST', `${root}/changes/${step}`);
  await page.goto(`${demo.url}/ui${root}`);
  for (const id of [1, 3, 4]) {
    await button(page, `Acknowledge alert ${id}`).click();
    // The other rows move when this one goes.
    await expect(button(page, `Acknowledge alert ${id}`)).toBeHidden();
  }
  await expect(attention(page)).toBeHidden();
});

test('harm after a change is undone, and a held-back config gets no blame', async ({ page, demo, instances }) => {
  const { root, write, content } = await createProject(demo, 'harmed');
  const { revision, version } = await write('default', { items: 10, seconds: 1 }, 'Less patience');
  const rejected = [{ key: 'other', reason: 'too large' }];
  const work = { started: 0, finished: 0, failed: 0, client_errors: 0, throttled: 0, oldest_open_ms: 0, durations: [] };
  instances.extras.set('web-1', { measures: { uptime_ms: 1 }, rejected, held_back: ['limits'] });
  instances.extras.set('web-2', { measures: { uptime_ms: 1, work }, needs_restart: ['limits'] });
  instances.extras.set('web-3', { crash: '<b>Out</b> of range' });
  await instances.start(demo, root, 3);

  // The server needs more than a minute of reports to open this alert.
  const undo = { action: 'rollback', to_version: 1, expected_version: version };
  const changes = [{ environment: 'default', key: 'limits', revision, version, undo }];
  const alert = {
    id: 1,
    kind: 'harm_after_change',
    state: 'open',
    environment: 'prod',
    message: 'The service web fails.',
    created_at: new Date().toISOString(),
    harm: { symptoms: ['error_rate'], changes, changes_total: 1, change_requests: [{ id: 7, action: 'abort' }] },
  };
  await page.route(`**${root}/alerts?state=open*`, (route) => route.fulfill({ json: { items: [alert] } }));
  await openAs(page, demo, ADMIN, root);
  await expect(attention(page).getByRole('listitem')).toHaveText([/worse after a change.*limits/, /^other.*Undo/]);
  await expect(button(page, UNDO)).toBeHidden();
  await expect(link(page, 'Request #7')).toHaveAttribute('href', /changes\/7$/);
  await button(page, `Undo revision ${revision} of limits in default`).click();
  await confirm(page, 'Undo the change');
  expect(await content()).toEqual({ items: 10, seconds: 5 });

  await link(page, 'Show the instances').click();
  await expect(page.getByRole('row', { name: /^web-1/ })).toContainText('limits: held back, ');
  await expect(page.getByRole('row', { name: /^web-2/ })).toContainText(
    /Needs a restart for limits.*Dropped from its report/,
  );
  await expect(page.getByRole('row', { name: /^web-3/ })).toContainText('Crashed<b>Out</b> of range');
});
