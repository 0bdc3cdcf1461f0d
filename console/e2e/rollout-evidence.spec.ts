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
  const run = { kind: 'failure', results: 14, began_ms: 0, last_ms: 0 };
  const routes = { items: [{ name, past, last_call_ms: 0, run }] };
  const told = `${name} failed 14 times in a row with the change. Before, 2 of 1,830 calls failed.`;
  instances.extras.set('web-1', { routes });
  await expect(rollout(page).getByRole('heading', { level: 2 })).toContainText('Held for a route');
  await expect(rollout(page)).toContainText(told);

  // The route alone would abort after 90 seconds. The error rate needs only 20.
  let bad = 0;
  instances.extras.set('web-1', {
    routes,
    get signals() {
      bad += 10;
      return { http: { total: bad, bad } };
    },
  });
  await expect(rollout(page).getByRole('heading', { level: 2 })).toContainText('Stopped in stage 1');
  await expect(rollout(page)).toContainText(told);
  await expect(group(page, 'web in prod')).toContainText(`failed route ${name}`);
  await expect(page.locator('main img')).toHaveCount(0);
  await expectFitsDarkPhone(page);

  await button(page, 'Retry').click();
  await page.getByRole('checkbox', { name }).check();
  await page.getByRole('checkbox', { name: 'errors' }).check();
  await button(page.getByRole('dialog'), 'Retry').click();
  await expect(rollout(page)).toContainText(`It ignores errors, the route ${name}.`);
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
  await expect(rollout(page).locator('header')).toContainText(/Stopped in stage 1 of 2.*http.*retry 1 -p shop/);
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
