// What covers all of a user's projects.
import type { Cluster } from './kit/cluster';
import { expect, openAs, test } from './kit/test';

/** A user who has a role in each of these new projects, whose `prod` inherits from `default`. */
async function createCompany(cluster: Cluster, user: string, roles: Record<string, string>): Promise<void> {
  const account = { email: `${user}@example.com`, name: user, password: cluster.dev.admin.password };
  const { id } = await cluster.api('POST', '/users', account);
  const create = async ([name, role]: [string, string]) => {
    await cluster.api('POST', '/projects', { name });
    await cluster.api('POST', `/projects/${name}/environments`, { name: 'prod', base: 'default' });
    await cluster.api('PUT', `/projects/${name}/members/${id}`, { role });
  };
  await Promise.all(Object.entries(roles).map(create));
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
});
