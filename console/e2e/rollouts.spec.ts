// The fleet, rollouts, contracts and enrolment. Each test has its own project.
import { generateKeyPairSync } from 'node:crypto';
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

test('a bad change stops in its first cohort, and the fleet shows who rejects a config', async ({
  page,
  demo,
  instances,
}) => {
  const { root, config, editor, items } = await createProject(demo, 'stopped');
  await instances.start(demo, root, 4);
  await openAs(page, demo, ADMIN, `${root}/config?env=prod&key=limits`);
  await link(page, 'Who runs which version').click();
  await expect(page.getByRole('region', { name: 'Versions' })).toContainText(/v1, revision \d+ 4 instances/);

  await page.goto(`${demo.url}/ui${editor}`);
  await reviewItems(page, 500);
  await expect(group(page, 'Readers')).toHaveText('Sent to 4 live instances.');
  await page.getByRole('checkbox', { name: 'Roll out in stages' }).check();
  await button(page, 'Remove stage 2').click();
  await field(group(page, 'Stage 1'), 'Of the labels').fill('zone=b');
  await expect(group(page, 'Stage 1')).toContainText('1 instance');
  await expectFitsDarkPhone(page);
  await field(page, 'As a change request').check();
  await confirm(page, 'Propose', 'Larger groups');

  // An edit keeps the plan.
  await link(page, 'Edit').click();
  await reviewItems(page, 500);
  await expect(field(group(page, 'Stage 1'), 'Of the labels')).toHaveValue('zone=b');
  await confirm(page, 'Propose', 'Larger groups');
  await expect(link(page, '#1')).toBeVisible();
  await expect(stages(page)).toHaveText([/5% of zone=b.*1 instance · bake 5m/, /Everyone.*4 instances/]);
  await choose(page, 'Start rollout');

  await expect(rollout(page).getByRole('heading', { level: 2 })).toHaveText(
    'Stopped in stage 1 of 2, at 1 of 4 instances',
  );
  await expect(stages(page)).toHaveText([/Stopped here/, /Never began/]);
  await expect(group(page, 'web in prod')).toContainText('3 stayed on the stable config');
  const [reached, ...others] = instances.reachedBy(500);
  expect([reached, others, await items()]).toEqual([expect.stringMatching(/web-[24]/), [], 10]);
  await expect(page.getByRole('list', { name: 'Instances that had failed' })).toHaveText(
    new RegExp(`^rejected${reached}(web)?<b>500</b> items do not fit$`),
  );
  await expectFitsDarkPhone(page);
  await link(page, /^Alerts/).click();
  await expect(link(page, 'The rollout of #2 was aborted')).toHaveAttribute('href', /changes\/2$/);

  const plan = JSON.stringify({ stages: [{ percent: 50, bake_seconds: 0 }] });
  const query = new URLSearchParams({ overwrite: 'true', propose: 'true', plan });
  await demo.api('PUT', `${config}?${query}`, { content: { items: 20 }, message: 'Smaller groups' });
  await page.goto(`${demo.url}/ui${root}/changes/3`);
  await choose(page, 'Start rollout');
  await expect(rollout(page)).toContainText('Rolled out to 4 instances');
  await expect(stages(page)).toHaveText([/50% Passed/, /Everyone Passed/]);

  // Without a guard, an undo is an ordinary change.
  await button(page, 'Undo').click();
  await expect(page.getByRole('dialog').locator('.diff .added')).toContainText('10');
  await confirm(page, 'Undo');
  expect(await items()).toBe(10);

  // Without a rollout, the bad change reaches everyone.
  await demo.api('PUT', `${config}?overwrite=true`, { content: { items: 500 } });
  await link(page, 'Fleet').click();
  await link(page, /^Rejecting 4/).click();
  await link(page, 'zone=a').first().click();
  await expect(page.getByRole('row').filter({ hasText: 'limits: <b>500</b> items do not fit' })).toHaveText([
    /^web-1/,
    /^web-3/,
  ]);
});

test('a policy demands a rollout, which a user steers and a metric aborts', async ({
  page,
  own,
  instances,
  prometheus,
}) => {
  await own.start(['--nodes', '1', '--prometheus', `main=${prometheus.url}`]);
  const { root, editor, items } = await createProject(own, 'steered');
  await instances.start(own, root, 4);
  const policy = `${root}/environments/prod/policy`;
  const query = 'max(\n  errors{instance=~"${instances}"})';
  const { min_plan } = await own.api('PUT', policy, {
    approvals: 0,
    automatic: false,
    min_plan: {
      stages: [{ percent: 25, bake_seconds: 0, environments: ['prod'] }, { bake_seconds: 3601 }],
      checks: [{ name: 'errors', server: 'main', query, max: 0.01, interval_seconds: 1 }],
      timeout_seconds: 601,
      max_unavailable_percent: 50,
      guard_seconds: 61,
      untested: 'refuse',
      signals: false,
    },
  });

  // The form changes only what is edited.
  await openAs(page, own, ADMIN, `${root}/policies`);
  await button(page, 'Change the policy of prod').click();
  await field(group(page, 'Stage 1'), 'Manual').check();
  await page.getByText('When to abort, with 1 metric check').click();
  await expectFitsDarkPhone(page);
  await button(page, 'Review').click();
  await expect(page.locator('.diff .added')).toHaveText('+ rollout stage: 25% in prod, bake 0s, manual');
  await confirm(page, 'Save the policy', 'Look at the first cohort');
  min_plan.stages[0].manual = true;
  expect((await own.api('GET', policy)).min_plan).toEqual(min_plan);

  await page.goto(`${own.url}/ui${editor}`);
  await reviewItems(page, 20);
  await expect(page.getByRole('dialog')).toContainText('prod takes changes to documents only as rollouts.');
  await expect(field(page, 'Now')).toHaveCount(0);
  await field(group(page, 'Stage 2'), 'Bake').fill('1m');
  await expect(page.getByRole('alert')).toContainText('Plan is looser than the policy');
  await field(group(page, 'Stage 2'), 'Bake').fill('1h 1s');
  await confirm(page, 'Propose', 'Larger groups');
  await choose(page, 'Start rollout');
  await expect(rollout(page)).toContainText('Waiting for Advance in stage 1 of 2, at 1 of 4 instances');
  const checks = page.getByRole('list', { name: 'Metric checks' });
  await expect(checks).toContainText(/passing.*instance=~"web-\d".*0\.002must be at most 0\.01/s);
  await expect(checks.getByRole('img')).toHaveAccessibleName(/^errors over time: .* 0\.002, 0 out of bounds$/);
  await choose(page, 'Advance');
  await expect(stages(page)).toHaveText([/Passed/, /Baking: .* left/, /Guard Not begun/]);
  await expect(group(page, 'web in prod')).toContainText('4 applied it');
  await choose(page, 'Pause');
  await expect(rollout(page)).toContainText('Paused in stage 2 of 2');
  await expectFitsDarkPhone(page);
  await choose(page, 'Resume');

  // Another change to the key would wait for the rollout.
  await page.goto(`${own.url}/ui${editor}`);
  await reviewItems(page, 30);
  await link(page.getByRole('dialog'), /^#1 /).click();
  await expect(rollout(page)).toContainText('Rolling out in stage 2 of 2');
  prometheus.value = '0.25';
  await expect(rollout(page)).toContainText(/Stopped in stage 2 of 2.*errors.*Guardian aborted the rollout/s);
  await expect(checks).toContainText(/failing.*0\.25/s);

  prometheus.value = '0';
  await choose(page, 'Retry');
  await expect(page).toHaveURL(/changes\/2$/);
  await choose(page, 'Start rollout');
  await expect(group(page, 'web in prod')).toContainText('1 applied it');
  instances.isStuck = true;
  await choose(page, 'Abort', 'Not today');
  await expect(list(page, 'Still running the change').getByRole('link')).toHaveText([/web-\d/]);
  await expect(rollout(page).locator('header')).toContainText('1 instance still runs the change. Instances return');
  await expect(rollout(page).locator('header')).not.toContainText('restart');
  const hurried = page.waitForResponse(/abort\?now=true$/);
  await choose(page, 'Return all now');
  expect((await hurried).status()).toBe(200);
  instances.isStuck = false;
  await expect(list(page, 'Still running the change')).toBeHidden();
  await expect(rollout(page)).toContainText('All instances are back on the stable configs.');
  await expect(group(page, 'web in prod')).toContainText('1 had applied it');
  await expect(rollout(page)).toContainText(/Not today.*Administrator aborted the rollout/);
  await link(page, 'Change requests').click();
  await field(page, 'State').selectOption('aborted');
  await expect(page.getByRole('list', { name: 'Change requests' }).getByRole('listitem')).toHaveText([
    /Aborted.*Not today/,
    /Aborted/,
  ]);
  expect(await items()).toBe(10);
});

test('a contract refuses a change, until a request waives it or an emergency passes it', async ({ page, demo }) => {
  const { root, config, editor, items } = await createProject(demo, 'contracts');
  const contracts = `${root}/config?env=prod&key=limits&tab=contracts`;
  await openAs(page, demo, ADMIN, contracts);
  await button(page, 'Register a contract').click();
  await field(page, 'Consumer').fill('proxy-2.4');
  await field(page, 'JSON Schema of what it can read').fill('{"properties": {"items": {"maximum": 50.0}}}');
  await button(page, 'Register').click();
  await expect(page.getByRole('row').filter({ hasText: 'proxy-2.4' })).toContainText('Never');
  await button(page, 'Show the schema of proxy-2.4').click();
  await expect(group(page, 'Schema')).toContainText('"maximum": 50');

  await page.goto(`${demo.url}/ui${editor}`);
  await reviewItems(page, 60);
  await expect(page.getByRole('dialog').getByRole('alert')).toContainText(/proxy-2\.4.*\/items/s);
  await button(page, 'Waive the contract of proxy-2.4').click();
  await expect(group(page, 'Readers')).toContainText('proxy-2.4 cannot read it');
  await confirm(page, 'Propose', 'The proxy is gone');
  await choose(page, 'Apply');
  await expect.poll(items).toBe(60);

  await demo.api('PUT', `${config}/contracts/proxy-3.0`, { schema: { properties: { items: { maximum: 70 } } } });
  await page.goto(`${demo.url}/ui${editor}`);
  await reviewItems(page, 80);
  await button(page, 'Review as an emergency change').click();
  await field(page, 'Reason for the emergency').fill('The queue is full');
  await confirm(page, 'Make emergency change', 'Drain it');
  await expect.poll(items).toBe(80);
  await link(page, 'Contracts').click();
  await button(page, 'Delete the contract of proxy-2.4').click();
  await button(page.getByRole('dialog'), 'Delete').click();
  await expect(page.getByRole('row').filter({ hasText: 'proxy' })).toHaveText([/^proxy-3\.0suspended/]);
});

test('a join token enrols a host, which is deregistered, and a trust rule is saved', async ({ page, demo }) => {
  const { root } = await createProject(demo, 'hosts');
  await openAs(page, demo, ADMIN, `${root}/access?tab=enrolment`);
  await button(page, 'New join token').click();
  await field(page, 'Name').fill('web hosts');
  await field(page, 'Instances that can enrol').fill('2');
  await field(page, 'Labels').fill('zone=a');
  await button(page, 'Create join token').click();
  const token = await group(page, 'Join token').innerText();
  const { publicKey } = generateKeyPairSync('ed25519');
  const data = { token, instance: 'web-1', public_key: publicKey.export({ type: 'spki', format: 'pem' }) };
  await demo.api('POST', '/auth/enrol', data);
  await button(page, 'Done').click();
  await button(page, 'Close without copying').click();

  await button(page, 'New trust rule').click();
  await field(page, 'Name').fill('pods');
  await field(page, 'Issuer').fill('https://cluster.example');
  await field(page, 'Claims').fill('sub=system:serviceaccount:shop:*');
  const jwk = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ format: 'jwk' });
  await field(page, 'Public keys').fill(JSON.stringify({ keys: [{ ...jwk, kid: 'one', alg: 'ES256', use: 'sig' }] }));
  await button(page, 'Create trust rule').click();
  await expect(page.getByRole('row', { name: /^pods/ })).toContainText(
    'aud=guardian, sub=system:serviceaccount:shop:*',
  );

  await button(page, 'New trust rule').click();
  await field(page, 'Name').fill('jobs');
  await field(page, 'Issuer').fill('https://ci.example');
  await field(page, 'Claims').fill('sub=repo:acme*');
  await button(page, 'Create trust rule').click();
  await expect(page.getByRole('dialog')).toContainText('do not name one owner');
  await page.getByRole('checkbox', { name: /^Create the rule even if/ }).check();
  await button(page, 'Create trust rule').click();
  await expect(page.getByRole('row', { name: /^jobs/ })).toContainText('do not name one owner');

  await expect(page.getByRole('row', { name: /^web hosts/ })).toContainText(/zone=a.*1 of 2/);
  await button(page, 'Deregister web-1').click();
  await button(page.getByRole('dialog'), 'Deregister').click();
  await expect(page.getByText('No instance is enrolled')).toBeVisible();
  await button(page, 'Delete web hosts').click();
  await button(page.getByRole('dialog'), 'Delete').click();
  await expect(page.getByText('This project has no join tokens')).toBeVisible();
});

test('a change takes its environments in the order of their policies', async ({ page, demo, instances }) => {
  const root = '/projects/ordered';
  const dialog = page.getByRole('dialog');
  await demo.api('POST', '/projects', { name: 'ordered' });
  for (const name of ['dev', 'qa', 'staging', 'prod'])
    await demo.api('POST', `${root}/environments`, { name, base: 'default', unprotected: true });
  await demo.api('PUT', `${root}/environments/default/configs/limits?overwrite=true`, { content: { items: 10 } });
  for (const name of ['qa', 'staging', 'prod']) await instances.start(demo, root, 1, name);
  const policy = `${root}/environments/qa/policy`;
  const min_plan = { stages: [{ percent: 50, bake_seconds: 60 }] };
  await demo.api('PUT', policy, { approvals: 0, automatic: false, min_plan });

  await openAs(page, demo, ADMIN, `${root}/policies`);
  await button(page, 'Change the policy of qa').click();
  await field(group(page, 'Only after these environments'), 'staging').check();
  await button(page, 'Review').click();
  await expect(page.locator('.diff .added')).toHaveText('+ after: staging');
  await confirm(page, 'Save the policy', 'Staging comes first');
  await expect(field(page, 'Table: Policies')).toContainText('only after staging');

  const order = 'It goes to staging, then to qa, then to prod. Its stages take at least 6m.';
  await page.goto(`${demo.url}/ui${root}/edit?env=default&key=limits`);
  await reviewItems(page, 20);
  await expect(dialog).toContainText(order);
  await expect(dialog).toContainText('No instance reads the change in dev, so it is not tested there');
  await confirm(page, 'Propose', 'Larger groups');
  await expect(stages(page)).toHaveCount(6);
  await expect(stages(page).nth(4)).toContainText(/50% in prod.*about 1 instance ·/);
  await expect(page.locator('main')).toContainText(order);
  await expectFitsDarkPhone(page);

  // An edit starts with the plan as it was given, and so gets the order anew.
  await link(page, 'Edit').click();
  await reviewItems(page, 30);
  await expect(dialog).toContainText(order);
  await expect(dialog.getByRole('group', { name: /^Stage \d/ })).toHaveCount(2);
  await confirm(page, 'Propose', 'Larger groups');
  await expect(link(page, '#1')).toBeVisible();
  await choose(page, 'Start rollout');

  // The name of an alarm is shown as it is.
  const monitor = { name: 'alerts', monitor: true, environments: ['staging'] };
  const { key } = await demo.api('POST', `${root}/api-keys`, monitor);
  const alertname = '<b>Run</b> `guardian get`';
  await fetch(`${demo.url}/api/v1${root}/environments/staging/alarms`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${key}`, 'Content-Type': 'application/json' },
    body: JSON.stringify({ labels: { alertname } }),
  });
  await expect(rollout(page).locator('header')).toContainText(`alarm "${alertname}" of the monitor "alerts"`);
  await expect(rollout(page).getByRole('heading', { level: 2 })).toContainText('Stopped in stage 1 of 6');

  await page.goto(`${demo.url}/ui${root}/policies`);
  await button(page, 'Change the policy of qa').click();
  await field(group(page, 'Only after these environments'), 'staging').uncheck();
  await button(page, 'Review').click();
  await expect(page.locator('.diff .removed')).toHaveText('- after: staging');
  await confirm(page, 'Propose', 'Together again');
  await choose(page, 'Apply');
  expect((await demo.api('GET', policy)).after).toBeUndefined();
});
