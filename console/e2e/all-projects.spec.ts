// What covers all of a user's projects.
import type { Cluster } from './kit/cluster';
import { expectFitsDarkPhone, test } from './kit/rollouts';
import { button, confirm, expect, link, openAs } from './kit/test';

/** A user who has a role in each of these new projects, whose `prod` inherits from `default`. */
async function createCompany(cluster: Cluster, user: string, roles: Record<string, string>): Promise<void> {
  const account = { email: `${user}@example.com`, name: user, password: cluster.dev.admin.password };
  const { id } = await cluster.api('POST', '/users', account);
  // One after the other, because the feed folds neighbouring changes of one project.
  for (const [name, role] of Object.entries(roles)) {
    await cluster.api('POST', '/projects', { name });
    await cluster.api('POST', `/projects/${name}/environments`, { name: 'prod', base: 'default', unprotected: true });
    await cluster.api('PUT', `/projects/${name}/members/${id}`, { role });
  }
}

function putAll(cluster: Cluster, project: string, count: number, content: object): Promise<unknown> {
  const put = { op: 'put', environment: 'prod', content, expected_version: 'any' };
  const operations = Array.from({ length: count }, (_, n) => ({ ...put, key: `service-${n}` }));
  return cluster.api('POST', `/projects/${project}/transactions`, { operations });
}

test('the palette finds every use of a host in 30 projects, and says what it cuts', async ({ page, demo }) => {
  const names = Array.from({ length: 30 }, (_, n) => `team-${n + 10}`);
  await createCompany(demo, 'seeker', Object.fromEntries(names.map((name) => [name, 'viewer'])));
  for (const n of [10, 21, 28, 35, 39]) await putAll(demo, `team-${n}`, 6, { host: 'pg7.internal' });
  await putAll(demo, 'team-11', 1, { hosts: Object.fromEntries(names.map((name) => [name, 'mq1.internal'])) });
  for (const n of [12, 13, 14]) await putAll(demo, `team-${n}`, 70, { host: 'cache.internal' });

  await openAs(page, demo, 'seeker', '/projects/team-35');
  await page.keyboard.press('Control+k');
  const palette = page.getByRole('dialog');
  const options = palette.getByRole('option');
  await palette.getByRole('combobox').fill('pg7.internal');
  await expect(palette.getByRole('status')).toContainText('Found in 30 configs in 5 projects.');
  await expect(options).toHaveText([35, 10, 21, 28, 39].flatMap((n) => Array(6).fill(new RegExp(`^team-${n}:`))));

  await palette.getByRole('combobox').fill('.internal');
  await expect(palette.getByRole('status')).toContainText('These are only the first 206 configs');
  await expect(options.first()).toContainText('team-35');

  await palette.getByRole('combobox').fill('mq1');
  await expect(options.last()).toContainText('and 15+ more matches in this config');
  await page.keyboard.press('Enter');
  await expect(page).toHaveURL(/team-11\/config\?env=prod&key=service-0/);

  // A hit opens the base that sets the value, at that value.
  const environments = '/projects/team-15/environments';
  await demo.api('POST', environments, { name: 'common' });
  await demo.api('POST', environments, { name: 'staging', base: 'common' });
  const content = { r: Array.from({ length: 6500 }, (_, n) => ({ to: `route-${n}` })) };
  await demo.api('PUT', `${environments}/common/configs/routes?overwrite=true`, { content });
  await page.keyboard.press('Control+k');
  await expect(palette.getByRole('combobox')).toHaveValue('mq1');
  await page.keyboard.type('route-6000');
  await page.keyboard.press('Enter');
  await expect(page).toHaveURL(/team-15\/config\?env=common/);
  await expect(page.getByRole('row', { name: 'route-6000' })).toBeInViewport();
});

test("the home page leads from trouble to its undo, and only a rollout's row sends a request", async ({
  page,
  demo,
  instances,
}) => {
  await createCompany(demo, 'responder', { 'co-busy': 'admin', 'co-foreign': 'viewer', 'co-sick': 'admin' });
  const write = (project: string, key: string, items: number, query = '') =>
    demo.api('PUT', `/projects/${project}/environments/prod/configs/${key}?overwrite=true${query}`, {
      content: { items },
      message: `Allow ${items}`,
    });
  for (const items of [1, 2, 3, 4]) await write('co-busy', 'early', items);
  await putAll(demo, 'co-foreign', 30, { on: true });
  await write('co-sick', 'limits', 10);
  await instances.start(demo, '/projects/co-sick', 2);
  await write('co-sick', 'limits', 500);
  const plan = encodeURIComponent(JSON.stringify({ stages: [{ percent: 50, bake_seconds: 600 }] }));
  await write('co-foreign', 'staged', 1, `&propose=true&plan=${plan}`);
  await demo.api('POST', '/projects/co-foreign/changes/1/apply');
  await demo.api('POST', '/projects/co-foreign/changes/1/pause');
  await demo.api('PUT', '/projects/co-busy/environments/prod/policy', { approvals: 1 });
  await write('co-busy', 'proposed', 2, '&propose=true');
  await expect.poll(async () => (await demo.api('GET', '/projects/co-sick/alerts')).items.length).toBe(1);
  await write('co-busy', 'urgent', 3, '&emergency=Outage');

  const urls: string[] = [];
  page.on('request', (request) => urls.push(request.url()));
  await openAs(page, demo, 'responder', '/');
  const rows = (name: string) => page.getByRole('region', { name }).getByRole('listitem');
  await expect(rows('Needs attention')).toHaveText([/^co-sick.*Instances reject/, /^co-busy.*Emergency change/]);
  await expect(rows('Rollouts in progress')).toHaveText([/^co-foreign.*Allow 1.*Paused/]);
  await expect(rows('Waiting for you')).toHaveText([/^co-busy.*Allow 2.*Waits for your approval/]);
  await expect(rows('Last changes')).toHaveCount(11);
  await expect(rows('Last changes').nth(5)).toHaveText(/^28 more changes by .* in co-foreign$/);
  await expect(button(rows('Last changes').nth(4), 'Undo')).toHaveAccessibleDescription(/config:document:write/);
  await expect(link(rows('Projects'), 'co-foreign')).toBeVisible();
  await button(page, 'Show more').click();
  await expect(rows('Last changes')).toHaveCount(13);
  expect(urls.filter((url) => /\/api\/v1\/.*(projects\/|project=)/.test(url) && !url.includes('brief'))).toEqual([]);

  await button(page, 'Acknowledge alert 1 of co-sick').click();
  await expect(rows('Needs attention').first()).toContainText('acknowledged');
  await button(page, 'Find and undo').click();
  await expectFitsDarkPhone(page);
  await button(page, 'Undo the change of limits in prod').click();
  await expect(page.getByRole('dialog')).toHaveAccessibleName('co-sick: Undo a change of limits in prod');
  await confirm(page, 'Undo the change');
  await expect(rows('Last changes').first()).toContainText(/^co-sick.*Undo revision/);

  await button(rows('Last changes').filter({ hasText: 'urgent' }), 'Undo').click();
  await expect(page.getByRole('radio', { name: 'As an emergency change' })).toBeVisible();
  await page.keyboard.press('Escape');

  // What cannot be read does not look healthy.
  await page.route('**/api/v1/alerts?*', (route) => route.fulfill({ status: 500 }));
  await page.reload();
  await expect(page.getByText(/the alerts could not be fully checked/)).toBeVisible();
  await expect(page.getByText('No alert is open')).toBeHidden();
});

test('a removed override is inherited again, and only a deletion is called one', async ({ page, demo }) => {
  await createCompany(demo, 'repairer', { repaired: 'admin' });
  const write = (place: string, timeout_ms: number) =>
    demo.api('PUT', `/projects/repaired/environments/${place.replace('/', '/configs/')}?overwrite=true`, {
      content: { timeout_ms },
      mode: 'replace',
    });
  await write('default/db', 2029);
  await write('prod/db', 2147);
  await write('prod/lone', 7);
  await openAs(page, demo, 'repairer', '/projects/repaired/config?env=prod&key=lone');
  await button(page, 'Delete').click();
  await confirm(page, 'Delete', 'Unused');
  await page.goto(`${demo.url}/ui/projects/repaired/config?env=prod&key=db`);
  await button(page, 'Remove own layer').click();
  await confirm(page, 'Remove own layer', 'Repair');

  for (const name of ['Activity', 'Home']) {
    await link(page, name).click();
    await expect(page.getByRole('heading', { name })).toBeVisible();
    const changes = page.getByRole('list', { name: 'Changes' }).getByRole('listitem');
    await expect(changes.nth(0)).toContainText(/timeout_ms 2147 → 2029.*inherited again by/);
    await expect(changes.nth(1)).toContainText(/was \{"timeout_ms":7\}.*deleted by/);
  }
});
