// Reviews that never mislead: what they cannot show, promotions, and choices that must last.
import { ADMIN, createProject, group, reviewItems, rollout, test } from './kit/rollouts';
import { button, confirm, expect, expectAnnounced, field, link, openAs } from './kit/test';

test('a conflict is decided for its key alone, and an undone promotion is applied again', async ({ page, demo }) => {
  const root = '/projects/promoted';
  const config = (name: string) => `${root}/environments/${name.replace('/', '/configs/')}`;
  const put = (name: string, replicas: number) =>
    demo.api('PUT', `${config(name)}?overwrite=true`, {
      content: { replicas },
      mode: name.startsWith('default') ? undefined : 'merge',
    });
  const key = (name: string) => page.getByRole('checkbox', { name, exact: true });
  const replicas = async (name: string) => (await demo.api('GET', config(`prod/${name}`))).content.replicas;
  await demo.api('POST', '/projects', { name: 'promoted' });
  for (const name of ['staging', 'prod'])
    await demo.api('POST', `${root}/environments`, { name, base: 'default', unprotected: true });
  const values = { 'default/a': 1, 'default/b': 1, 'staging/a': 3, 'staging/b': 4, 'prod/a': 9 };
  for (const [name, value] of Object.entries(values)) await put(name, value);

  await openAs(page, demo, ADMIN, `${root}/compare`);
  await field(page, 'Choose all').check();
  await button(page, 'Promote 2 keys to prod').click();
  await field(page, 'Keep in prod: 9').check();
  await button(page, 'Review').click();
  await field(page, 'Message').fill('More of b');
  await page.keyboard.press('Escape');
  await expect(page.getByRole('radio', { name: 'Keep in prod: 9' })).toBeChecked();
  await expect(button(page, 'Review')).toBeFocused();
  await page.keyboard.press('Enter');
  await expect(field(page, 'Message')).toHaveValue('More of b');
  await expect(group(page, 'Keys that stay')).toContainText('a: you chose to keep the values of prod');
  await expectAnnounced(page, 'Promoted 1 key from staging to prod.', () => confirm(page, 'Promote'));
  expect([await replicas('a'), await replicas('b')]).toEqual([9, 4]);

  await expect(key('b')).toBeHidden();
  const undo = { op: 'delete', environment: 'prod', key: 'b', expected_version: 'any' };
  await demo.api('POST', `${root}/transactions`, { operations: [undo] });
  await key('b').check();
  await button(page, 'Promote 1 key to prod').click();
  await expect(button(page, 'Copy everything')).toBeVisible();
  await button(page, 'Apply again').click();
  await confirm(page, 'Promote', 'Once more');
  expect(await replicas('b')).toBe(4);
  await key('a').check();
  await button(page, 'Promote 1 key to prod').click();
  await button(page, 'Copy everything').click();
  await confirm(page, 'Promote', 'And a');
  expect(await replicas('a')).toBe(3);
  // The button that opened the review went with the last difference.
  await expect(page.getByRole('main')).toBeFocused();
});

test('an approver has to acknowledge what is not in view', { tag: '@firefox' }, async ({ page, demo }) => {
  const { root, config } = await createProject(demo, 'unseen');
  const users: { id: string; email: string }[] = (await demo.api('GET', '/users?page_size=1000')).items;
  const ana = users.find(({ email }) => email === 'ana@example.com');
  await demo.api('PUT', `${root}/members/${ana?.id}`, { role: 'admin' });
  await demo.api('PUT', `${root}/environments/prod/policy`, {
    approvals: 1,
    automatic: false,
    min_plan: { stages: [{ bake_seconds: 5 }] },
  });
  for (const length of [400, 160_000])
    await demo.api('PUT', `${config}?overwrite=true&propose=true`, { content: { items: Array(length).fill(1) } });
  const acknowledgement = field(page, 'I approve without seeing all of this change');

  await openAs(page, demo, 'ana', `${root}/changes/1`);
  await expect(page.getByRole('region', { name: 'Checks' })).toContainText('Rollout as careful as the policy demands');
  await expect(button(page, 'Approve')).toBeDisabled();
  await button(page, 'Unfold all').click();
  await expect(acknowledgement).toBeHidden();
  await expect(button(page, 'Approve')).toBeEnabled();

  await page.goto(`${demo.url}/ui${root}/changes/2`);
  await expect(page.getByRole('alert')).toContainText('limits in prod: Only the start of the differences is shown');
  await expect(button(page, 'Approve')).toBeDisabled();
  await acknowledgement.check();
  await button(page, 'Approve').click();
  await expect(page.getByRole('region', { name: 'Approvals' })).toContainText('1 of 1');

  await page.goto(`${demo.url}/ui${root}/edit?env=prod&key=limits`);
  await reviewItems(page, 20);
  await expect(page.getByRole('dialog')).toContainText(/This rollout would abort.*wait for 10m/);
});

test(
  'chosen stages last until the rollout starts, and its abort offers the next steps',
  { tag: '@firefox' },
  async ({ page, demo, instances }) => {
    const { root, editor, items } = await createProject(demo, 'started');
    await instances.start(demo, root, 2);
    await openAs(page, demo, ADMIN, editor);
    await reviewItems(page, 500);
    await page.getByRole('checkbox', { name: 'Roll out in stages' }).check();
    await page.getByRole('checkbox', { name: 'Roll out in stages' }).uncheck();
    await expect(field(page, 'Now')).toBeChecked();
    await page.getByRole('checkbox', { name: 'Roll out in stages' }).check();
    await field(page, 'Message').fill('Larger groups');
    await button(page, 'Back').click();
    await button(page, /^Review/).click();
    await expect(field(page, 'Message')).toHaveValue('Larger groups');
    await expect(field(page, 'Start the rollout now')).toBeChecked();
    await expect(field(page, 'Now')).toHaveCount(0);
    await confirm(page, 'Start rollout');

    await expect(rollout(page)).toContainText(/The instance web-\d reported: <b>500<\/b> items do not fit/);
    expect([instances.reachedBy(500).length, await items()]).toEqual([1, 10]);
    const next = group(page, 'Next steps');
    await expect(link(next, 'Edit and try again')).toHaveAttribute('href', /edit\?env=prod&key=limits&from=1$/);
    await expect(button(next, 'Retry')).toBeEnabled();
    await expect(link(next, 'Open limits in prod')).toBeVisible();

    // Nobody reads a new config, so its review starts without stages and schedules.
    await page.goto(`${demo.url}/ui${root}/edit?env=prod&key=first`);
    await button(page, /^Review/).click();
    await expect(button(page, 'More ways to make this change')).toBeVisible();
    await expect(page.getByRole('radio')).toHaveCount(0);
    await button(page, 'More ways to make this change').click();
    await expect(field(page, 'Now')).toBeFocused();
  },
);
