// Health, the guard, keys that no instance tests, and the signals of the demo.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import {
  ADMIN,
  choose,
  createProject,
  expectFitsDarkPhone,
  group,
  list,
  reviewItems,
  rollout,
  stages,
  test,
} from './kit/rollouts';
import { button, confirm, expect, field, link, openAs } from './kit/test';

test('a sick instance holds nothing up, and a guard undoes a change that fails late', async ({
  page,
  demo,
  instances,
}) => {
  const { root, editor, items } = await createProject(demo, 'guarded');
  instances.failing.set('web-3', '<i>The disk</i> is full');
  instances.sdks.set('web-3', 'go/0.3.0');
  await instances.start(demo, root, 3);
  await openAs(page, demo, ADMIN, `${root}/fleet`);
  await expect(page.getByRole('row', { name: /^web-/ })).toHaveText([/Healthy/, /Healthy/, /Failing<i>The disk/]);
  await expect(page.getByRole('row', { name: /^web-3/ })).toContainText('go/0.3.0');

  await page.goto(`${demo.url}/ui${editor}`);
  await reviewItems(page, 20);
  await page.getByRole('checkbox', { name: 'Roll out in stages' }).check();
  await button(page, 'Remove stage 2').click();
  await button(page, 'Remove stage 1').click();
  await field(page, 'Bake').fill('0s');
  await field(page, 'Guard afterwards').fill('1h');
  await field(page, 'As a change request').check();
  await confirm(page, 'Propose', 'Larger groups');
  await choose(page, 'Start rollout');
  await expect(stages(page)).toHaveText([/Passed/, /Guard Watching: .* left/]);
  await expect(list(page, 'Sick before the change').getByRole('link')).toHaveText(['web-3']);
  await choose(page, 'Undo', 'Too early');
  await expect(rollout(page)).toContainText(/Undone after the last stage.*Too early/);
  expect(await items()).toBe(10);

  await choose(page, 'Retry');
  await choose(page, 'Start rollout');
  await expect(rollout(page)).toContainText('Applied, and under guard');
  instances.failing.set('web-1', 'Out of memory');
  await expect(rollout(page)).toContainText(/Undone after the last stage.*web-1/);
  await expectFitsDarkPhone(page);
  expect(await items()).toBe(10);
  await page.goto(`${demo.url}/ui${root}/changes?state=all`);
  await expect(list(page, 'Change requests').getByRole('listitem')).toHaveText([/Undone.*web-1/, /Undone.*Too early/]);
});

test('a route holds a rollout, is named by its abort, and is ignored by the retry', async ({
  page,
  demo,
  instances,
}) => {
  const name = 'GET /<img src=x onerror=alert(1)>/`guardian get`';
  const { root, config } = await createProject(demo, 'routed');
  instances.extras.set('web-1', { routes: {} });
  await instances.start(demo, root, 1);
  const plan = encodeURIComponent(JSON.stringify({ stages: [{ bake_seconds: 3600 }] }));
  await demo.api('PUT', `${config}?overwrite=true&propose=true&plan=${plan}`, { content: { items: 20 } });
  await demo.api('POST', `${root}/changes/1/apply`);
  await openAs(page, demo, ADMIN, `${root}/changes/1`);

  const past = { elapsed_ms: 900_000, successes: 1828, redirects: 0, client_errors: 0, failures: 2 };
  const began = Date.now();
  let bad = 0;
  let hasSignal = false;
  instances.extras.set('web-1', {
    get routes() {
      bad += 10;
      const run = { kind: 'failure', results: bad, began_ms: Date.now() - began, last_ms: 0 };
      return { items: [{ name, past, last_call_ms: 0, run }] };
    },
    get signals() {
      return hasSignal ? { http: { total: bad, bad } } : undefined;
    },
  });
  const told = /GET \/<img.*`guardian get` failed [\d,]+ of [\d,]+ calls with the change, and 2 of 1,830 before it\./;
  await expect(rollout(page).getByRole('heading', { level: 2 })).toContainText('Held for a route');
  await expect(rollout(page)).toContainText(told);

  // The route alone would abort after two minutes. A signal needs only 20 seconds.
  hasSignal = true;
  await expect(rollout(page).getByRole('heading', { level: 2 })).toContainText('Stopped in stage 1');
  await expect(rollout(page)).toContainText(told);
  await expect(group(page, 'web in prod')).toContainText(`failed route ${name}`);
  await expect(page.locator('main img')).toHaveCount(0);
  await expectFitsDarkPhone(page);

  await button(page, 'Retry').click();
  await page.getByRole('checkbox', { name }).check();
  await button(page.getByRole('dialog'), 'Retry').click();
  await expect(rollout(page)).toContainText(`It ignores the route ${name}.`);
});

test('a group shows its calls with the change and without it, and its switch backs', async ({
  page,
  demo,
  instances,
}) => {
  const { root, config } = await createProject(demo, 'switched');
  await instances.start(demo, root, 3);
  const plan = encodeURIComponent(JSON.stringify({ stages: [{ bake_seconds: 3600 }] }));
  await demo.api('PUT', `${config}?overwrite=true&propose=true&plan=${plan}`, { content: { items: 20 } });
  await demo.api('POST', `${root}/changes/1/apply`);
  await expect.poll(async () => (await demo.api('GET', `${root}/changes/1`)).rollout.groups?.length).toBe(1);

  // The server needs minutes of reports for several switch backs.
  const change = await demo.api('GET', `${root}/changes/1`);
  const now = Date.now();
  const time = (step: number) => new Date(now + (step - 30) * 10_000).toISOString();
  const sentence = 'job <img src=x> `guardian get` failed 31 of 64 calls with the change, and 1 of 70 without it';
  const history = Array.from({ length: 30 }, (_, step) => {
    const worse = (step > 3 && step < 11) || step > 20;
    const stable = (step > 8 && step < 15) || step > 24 ? 0.01 : undefined;
    return { at: time(step), cohort: worse ? 0.4 + (step % 3) / 20 : 0.02, stable, worse };
  });
  change.rollout.reason_code = 'switched_back';
  change.rollout.detail = `Stage 1 waits for a switch back: ${sentence}. That was in group web.`;
  Object.assign(change.rollout.groups[0], {
    comparison: { sentence, history },
    signals: [{ name: 'logs', state: 'passing', events: 345, rate: 0, history: [] }],
    switch_backs: [
      { instances: 1, began_at: time(-40), ended_at: time(-4) },
      { instances: 1, began_at: time(8), ended_at: time(14), recovered: true },
      { instances: 2, began_at: time(24) },
    ],
  });
  await page.route(new RegExp(`/api/v1${root}/changes/1(\\?|$)`), (route) => route.fulfill({ json: change }));
  await openAs(page, demo, ADMIN, `${root}/changes/1`);

  const comparison = group(page, 'Comparison');
  await expect(comparison.getByRole('paragraph')).toHaveText([
    `In this group, ${sentence}.`,
    /gave 1 instance the earlier configs for 6m, and the trouble did not end/,
    /gave 1 instance the earlier configs for 1m, and the trouble ended for all/,
    /is giving 2 instances the earlier configs/,
  ]);
  await expect(rollout(page).locator('header')).toContainText('Held for a switch back');
  await expect(rollout(page).locator('header')).toContainText(sentence);
  await expect(list(page, 'Signals')).toContainText('errors that the application logged');
  const chart = comparison.getByRole('img', { name: 'stable between 1% and 1%, cohort between 2% and 50%' });
  // The first switch back is older than the chart. The second one begins at the ninth value.
  await expect(chart.locator('rect')).toHaveCount(2);
  const x = await chart.locator('rect').first().getAttribute('x');
  await expect(chart.locator('.dot, .cross').nth(8)).toHaveAttribute('d', new RegExp(`^M${x} `));
  await expectFitsDarkPhone(page);

  change.rollout.phase = 'ended';
  delete change.rollout.groups[0].comparison;
  await page.reload();
  await expect(comparison).toContainText('gave 2 instances the earlier configs, and lasted until the rollout ended.');
  await expect(comparison.getByRole('img')).toHaveCount(0);
});

test('an exception frees a key from its policy, and a review names an untested key', async ({ page, demo }) => {
  const { root, editor } = await createProject(demo, 'excepted');
  const policy = `${root}/environments/prod/policy`;
  const ignore_routes = ['GET /a, b'];
  const min_plan = { stages: [{ bake_seconds: 5 }], untested: 'allow', min_events: 7, ignore: ['cpu'], ignore_routes };
  const before = await demo.api('PUT', policy, {
    approvals: 0,
    min_plan,
    exceptions: [{ prefixes: ['old.'], min_plan }],
  });
  await openAs(page, demo, ADMIN, `${root}/policies`);
  await button(page, 'Change the policy of prod').click();
  await field(page, 'Untested keys').first().selectOption('');
  await page.getByText('When to abort, ignoring cpu').first().click();
  await field(page, 'cpu').first().uncheck();
  await expect(field(page, 'Ignored routes').first()).toHaveValue('GET /a, b');
  await button(page, 'Add an exception').click();
  await button(page, 'Review').click();
  await expect(page.getByRole('alert')).toContainText('Give each exception keys, prefixes or a schema.');
  await field(group(page, 'Exception 2'), 'Keys').fill('old.limits');
  await expect(group(page, 'Exception 2')).toContainText('This exception never applies');
  await button(page, 'Put it first').click();
  await expect(field(group(page, 'Exception 1'), 'Keys')).toHaveValue('old.limits');
  await expect(page.getByText('This exception never applies')).toBeHidden();
  await button(page, 'Move up exception 2').click();
  await field(group(page, 'Exception 2'), 'Keys').fill('limits');
  await expect(field(group(page, 'Exception 2'), 'Rollout instead')).toHaveValue('policy');
  await field(group(page, 'Exception 2'), 'Rollout instead').selectOption('No rollout');
  await button(page, 'Move up exception 2').click();
  await expectFitsDarkPhone(page);
  await button(page, 'Review').click();
  await expect(page.getByRole('dialog').getByRole('status').filter({ hasText: 'matches no config' })).toHaveCount(1);
  await confirm(page, 'Propose', 'Limits change at once');
  await choose(page, 'Apply');
  await link(page, 'Policies').click();
  await expect(page.getByRole('row', { name: /^prod/ })).toContainText(/1\. limits .*no rollout/);
  const after = await demo.api('GET', policy);
  expect(after.exceptions).toEqual([{ keys: ['limits'], rollout: false }, ...before.exceptions]);
  expect(after.min_plan).toEqual({ ...before.min_plan, untested: undefined, ignore: undefined });

  await page.goto(`${demo.url}/ui${editor}`);
  await reviewItems(page, 20);
  await expect(field(page, 'Now')).toBeChecked();
  await page.getByRole('checkbox', { name: 'Roll out in stages' }).check();
  await field(page, 'Untested keys').selectOption('refuse');
  await expect(field(page, 'Untested keys')).toHaveAccessibleDescription(/no instance reads it.*aborts/);
  await expect(field(page, 'Guard afterwards')).toHaveAccessibleDescription(/undoes it/);
  await expect(group(page, 'Untested')).toContainText('No instance tests limits in prod. The plan refuses');
});

test('the command that the demo prints is stopped by the error rate of one service', async ({ page, own }) => {
  await own.start(['--demo', '--nodes', '1']);
  await expect.poll(() => own.output).toContain('--merge');
  const command = /.* --merge .*/.exec(own.output)?.[0] ?? '';
  const env = { ...own.env, GUARDIAN_CONFIG: join(own.folder, 'config.toml') };
  const [status] = await once(spawn(command, { shell: true, env, stdio: 'ignore' }), 'exit');
  expect(status).toBe(13);
  await openAs(page, own, 'ana', '/projects/shop/changes/1');
  await expect(rollout(page).locator('header')).toContainText(
    /Stopped in stage 1 of 2.* of .* with the change.*retry 1 -p shop/,
  );
  await expect(
    group(page, 'checkout in prod').getByRole('img', { name: /^http over time.* [1-9]\d* out of/ }),
  ).toBeVisible();
  await expect(group(page, 'cart in prod')).toContainText('http passing');
  await expect(group(page, 'cart in prod').getByRole('img', { name: /over time/ })).toHaveCount(0);
  await expect(group(page, 'checkout in prod').getByRole('listitem').filter({ hasText: 'before' })).toHaveCount(1);
  await expect(list(page, 'Instances that had failed')).toBeHidden();
  expect((await own.get('prod/checkout.service')).content.timeout_ms).toBe(3500);
  await expect(group(page, 'checkout in prod').getByRole('list', { name: 'Measures' })).toContainText(
    /errors worse.*?cohort [\d.]+%/,
  );
  await expect(
    group(page, 'checkout in prod').getByRole('img', { name: /^errors over time: .*cohort between/ }),
  ).toBeVisible();
  await expectFitsDarkPhone(page);

  await link(page, 'Edit and try again').click();
  await button(page, /^Review/).click();
  await expect(page.getByRole('dialog')).toContainText('repeats the change of checkout.service in prod');
  await button(page.getByRole('dialog'), 'Back').click();
  await field(page, 'timeout_ms').fill('3000');
  await button(page, /^Review/).click();
  await page.getByText('The plan, and what it can detect').click();
  await expect(group(page, 'What this plan can detect')).toContainText('checkout in prod begins with');
});
