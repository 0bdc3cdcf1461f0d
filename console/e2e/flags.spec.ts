// Feature flags: built rules against the server's evaluation, the kill switch, scheduled steps and the list.
import { evaluate, fillCondition, group } from './kit/flags';
import { button, confirm, expect, expectAccessible, field, link, openAs, test } from './kit/test';

const MARKUP = '<img id=x src=x onerror=alert(1)>';

test(
  'built rules do what they say, beside a hand-written one, and a kill in the base ends them',
  { tag: '@firefox' },
  async ({ page, demo }) => {
    const root = '/projects/flags';
    const config = (environment: string) => `${root}/environments/${environment}/configs/shop%2Fbanner`;
    const variants = (...contexts: object[]) => evaluate(demo, 'flags', 'shop/banner', contexts);
    await demo.api('POST', '/projects', { name: 'flags' });
    await demo.api('POST', `${root}/environments`, { name: 'prod', base: 'default', unprotected: true });

    await openAs(page, demo, 'admin@localhost', `${root}/flags`);
    await expect(group(page, 'Base URL')).toHaveText(`${demo.url}/compat/ofrep/flags/prod`);
    await button(page, 'New flag').click();
    await field(page, 'Key').fill('shop/banner');
    await field(page, 'Create in').selectOption('default');
    await button(page, 'Review').click();
    await confirm(page, 'Create flag');
    await button(page, 'Turn on').click();
    await confirm(page, 'Turn on');
    await link(page, 'prod').click();

    // The base gets a rule while the percentages are edited.
    await field(page, 'Everyone gets').selectOption({ label: 'percentages of the users' });
    await field(page, '% on').fill('10');
    await expect(field(page, '% off')).toHaveValue('90');
    const written = `{"or":[{"==":[{"var":"plan"},"${MARKUP}"]},{">":[{"var":"n"},1.50e3]}]}`;
    const base = `"state":"ENABLED","variants":{"on":true,"off":false},"defaultVariant":"on"`;
    const body = `{"content":{${base},"targeting":{"if":[${written},"on"]}}}`;
    await demo.api('PUT', `${config('default')}?overwrite=true`, body);
    await button(page, 'Merge into my draft').click();
    await expect(group(page, 'Hand-written condition')).toContainText(MARKUP);

    const rule = (number: number) => group(page, `Rule ${number}`);
    await button(page, 'Add a rule').click();
    await fillCondition(rule(2), 'age', 'is less than', '1 8');
    await field(rule(2), 'These users get').selectOption({ label: 'on' });
    await expect(button(page, 'Review')).toHaveAccessibleDescription('Rule 2: “1 8” is no number.');
    await rule(2).locator('textarea').fill('18');
    await button(rule(2), 'Add a condition').click();
    await fillCondition(group(rule(2), 'Condition 2'), 'app', 'is at least version', '1.10');
    await button(rule(2), 'Add a condition').click();
    await fillCondition(group(rule(2), 'Condition 3'), 'shop', 'is not', '42');
    await field(group(rule(2), 'Condition 3'), 'Type').selectOption('text');
    await button(page, 'Add a list of users').click();
    await field(rule(3), 'Values').fill('007, 18446744073709551617\n\nben');
    await button(page, 'Split into lines').click();
    await field(rule(3), 'These users get').selectOption({ label: 'off' });
    await button(page, 'Up: move rule 3').press('Enter');
    await page.keyboard.press('Enter');
    await expect(rule(1)).toContainText('3 values');
    await expectAccessible(page);
    await button(page, 'Review').click();
    await expect(page.getByRole('dialog')).toContainText('Rule 3: If age is less than 18 and app is at least version');
    await confirm(page, 'Save to prod', 'Target');
    expect(await demo.text('GET', config('prod'))).toContain(written);

    const young = { age: 17, app: '1.10.0' };
    const cases: [object, string][] = [
      [{}, 'off'],
      [{ plan: MARKUP }, 'on'],
      [{ plan: MARKUP, targetingKey: '18446744073709551617' }, 'off'],
      [{ plan: MARKUP, targetingKey: '18446744073709551616' }, 'on'],
      [young, 'on'],
      [{ ...young, shop: 42 }, 'on'],
      [{ ...young, shop: '42' }, 'off'],
      ...[0, '0', '17'].map((age): [object, string] => [{ ...young, age }, 'on']),
      ...[18, '', ' ', 'x', null, false, true, [], {}].map((age): [object, string] => [{ ...young, age }, 'off']),
      [{ ...young, app: '1.9.0' }, 'off'],
      [{ app: '1.10.0' }, 'off'],
      [{ age: 17 }, 'off'],
    ];
    const check = async () =>
      expect(await variants(...cases.map(([context]) => context))).toEqual(cases.map(([, variant]) => variant));
    await check();
    await field(page, 'Context').fill(JSON.stringify(young));
    await button(page, 'Evaluate for this context').click();
    const evaluation = page.getByRole('region', { name: 'Evaluate' }).getByRole('definition');
    await expect(evaluation).toHaveText(['on', 'true', 'The targeting chose it']);

    await link(page, 'All flags').click();
    const cells = page.getByRole('table', { name: 'Flags' }).getByRole('cell');
    await expect(cells).toContainText(['1 rule, then on', '3 rules, then 10% on, 90% off']);
    const toggle = page.getByRole('switch', { name: 'shop/banner in default' });
    // Unlike a click, a key does not wait until the rights are checked.
    await expect(toggle).toBeEnabled();
    await toggle.press('Space');
    await expect(page.getByRole('dialog')).toContainText('everyone gets the variant off, which is false');
    await confirm(page, 'Kill flag');
    await expect(cells).toContainText(['Killed', 'Killed']);
    expect(await variants(young, { plan: MARKUP })).toEqual(['off', 'off']);
    await link(page, 'shop/banner').click();
    await button(page, 'Evaluate for this context').click();
    await expect(evaluation.last()).toContainText('The flag is killed');
    await button(page, 'Schedule steps').click();
    await expect(page.getByRole('dialog')).toContainText('The flag is killed, and these steps do not turn it on.');
    await button(page, 'Cancel').click();
    await link(page, 'All flags').click();
    await toggle.click();
    await confirm(page, 'Turn on');
    await check();

    await link(page, 'Fleet').click();
    await expect(page.getByRole('table', { name: 'Readers that do not report' })).toContainText('OpenFeature');
  },
);

test('steps are scheduled and withdrawn, a rollout cannot kill an unread flag, and the list shows both', async ({
  page,
  demo,
}) => {
  const root = '/projects/steps';
  const content = { state: 'ENABLED', variants: { on: true, off: false }, defaultVariant: 'on' };
  await demo.api('POST', '/projects', { name: 'steps' });
  for (const name of ['dev', 'test', 'staging', 'canary', 'prod']) {
    await demo.api('POST', `${root}/environments`, { name, base: 'default', unprotected: true });
  }
  const keys = ['a/sale', 'a/search', ...Array.from({ length: 200 }, (_, at) => `b/flag-${at}`)];
  const put = { op: 'put', environment: 'default', expected_version: 0, content, schema: { name: 'guardian.flag' } };
  await demo.api('POST', `${root}/transactions`, { operations: keys.map((key) => ({ ...put, key })) });

  // The connection is lost before the third step.
  await openAs(page, demo, 'admin@localhost', `${root}/flags?env=prod&key=a%2Fsale`);
  const dialog = page.getByRole('dialog');
  const inDays = (days: number) => new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 16);
  await button(page, 'Schedule steps').click();
  await expect(button(dialog, 'Review')).toHaveAccessibleDescription('Step 1 needs a day and a time.');
  for (const step of [1, 2, 3]) await field(dialog, `Time of step ${step}`).fill(inDays(step + 1));
  await button(dialog, 'Review').click();
  await field(dialog, 'Message').fill('Launch');
  await page.route(/step\+3\+of/, (route) => route.abort());
  await button(dialog, 'Schedule 3 steps').click();
  await expect(dialog.getByRole('list', { name: 'Steps' }).locator('> li')).toContainText([
    'Scheduled as #1.On: 10% on, 90% off. Without a targetingKey: off.',
    'Scheduled as #2.On: 50% on',
    'It may have been scheduled.',
  ]);
  await expect(dialog).toContainText('2 of 3 steps are scheduled');
  await button(dialog, 'Done').click();

  await button(page, 'Schedule steps').click();
  for (const step of [2, 1]) await button(dialog, `Remove step ${step}`).click();
  await field(dialog, 'Time of step 1').fill(inDays(5));
  await button(dialog, 'Review').click();
  await field(dialog, 'Message').fill('Finish');
  await button(dialog, 'Schedule 1 step').click();
  const coming = page.getByRole('region', { name: 'Coming changes' }).getByRole('listitem');
  await expect(coming).toContainText(['On: 10% on', 'On: 50% on', 'On: 100% on']);
  await button(page, 'Withdraw #2').click();
  await expect(dialog).toContainText('will not run either: #3.');
  await button(dialog, 'Withdraw').click();
  await expect(coming).toContainText(['On: 10% on', 'It will not run']);
  await expect(page.getByRole('heading', { name: 'Steps that will not run' })).toBeVisible();

  const min_plan = { stages: [{ percent: 100, bake_seconds: 1 }], untested: 'refuse' };
  await demo.api('PUT', `${root}/environments/prod/policy`, { approvals: 0, automatic: false, min_plan });
  await link(page, 'All flags').click();
  const rows = page.getByRole('table', { name: 'Flags' }).locator('tbody tr');
  const toggle = page.getByRole('switch', { name: 'a/search in prod' });
  await expect(rows).toHaveCount(50);
  await expect(rows.first().getByRole('cell').nth(-3)).toContainText('Scheduled#1 Launch (step 1 of 3: 10% on');
  await field(page, 'Filter').fill('a/');
  await expect(rows).toHaveCount(2);
  await toggle.click();
  await expect(dialog).toContainText('Only an emergency change stops this flag at once');
  await expect(dialog).toContainText('This rollout would abort, and change nothing');
  await confirm(page, 'Propose');
  await expect(page).toHaveURL(/changes\/4$/);

  // This viewer may read neither all keys nor the base, which has the binding.
  const viewer = await demo.addUser('flags@example.com');
  const grant = { role: 'viewer', environments: ['dev', 'prod'], key_prefixes: ['a/'] };
  await demo.api('PUT', `${root}/members/${viewer}`, grant);
  await openAs(page, demo, 'flags', `${root}/flags`);
  await expect(rows).toHaveCount(2);
  await expect(rows.last().getByRole('cell')).toContainText(['Everyone gets on', '#4 Kill a/search']);
  await expect(toggle).toHaveAccessibleDescription(/You need the role editor/);
  await expect(button(page, 'New flag')).toBeDisabled();

  await demo.api('POST', `${root}/changes/4/apply`);
  await expect.poll(async () => (await demo.api('GET', `${root}/changes/4`)).state).toBe('aborted');
  expect(await evaluate(demo, 'steps', 'a/search', [{}])).toEqual(['on']);
  await page.goto(`${demo.url}/ui${root}/flags?env=staging`);
  await expect(page.getByText('You may not read the flags of staging.')).toBeVisible();
  await field(page, 'Environment').selectOption('prod');
  await link(page, 'a/search').click();
  await expect(button(page, 'Kill switch')).toHaveAccessibleDescription(/You need the role editor/);
  await expect(page.getByRole('region', { name: 'Variants and targeting' }).locator('input:enabled')).toHaveCount(0);
});
