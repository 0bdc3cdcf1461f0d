// What a security review and a platform team do: limit, ask, export, erase, suspend and freeze.
import type { Page } from '@playwright/test';
import { readFileSync } from 'node:fs';
import { ADMIN, createProject } from './kit/rollouts';
import { button, confirm, expect, expectAccessible, field, link, openAs, test } from './kit/test';

const row = (page: Page, name: string) => page.getByRole('row', { name });

test('credentials get networks, rights show their grants, and a project is suspended', async ({ page, demo }) => {
  const { root, config } = await createProject(demo, 'reviewed');
  const id = await demo.addUser('grouped@example.com');
  await demo.api('POST', `${root}/environments`, { name: 'eu', base: 'prod' });
  await demo.api('PUT', '/groups/writers', { display_name: 'Writers' });
  await demo.api('PUT', `/groups/writers/members/${id}`);
  await demo.api('PUT', `${root}/members/group:writers`, { role: 'editor', environments: ['prod'] });
  await openAs(page, demo, ADMIN, `${root}/access`);
  for (const [tab, kind] of [
    ['API keys', 'API key'],
    ['Enrolment', 'join token'],
  ] as const) {
    await link(page, tab).click();
    await button(page, `New ${kind}`).click();
    await field(page, 'Name').fill('office');
    await field(page, 'Only from these networks').fill('10.0.0.1/8');
    await button(page, `Create ${kind}`).click();
    await expect(page.getByRole('alert')).toContainText('without host bits');
    await expect(page.getByRole('alert')).toBeInViewport({ ratio: 1 });
    await field(page, 'Only from these networks').fill('10.0.0.0/8, fd00::/8');
    await button(page, `Create ${kind}`).click();
    await button(page, 'Done').click();
    await button(page, 'Close without copying').click();
    await expect(row(page, 'office')).toContainText('from 10.0.0.0/8, fd00::/8');
  }

  await link(page, 'Rights').click();
  await expect(row(page, 'office')).toHaveCount(2);
  await field(page, 'Permission').selectOption('config:document:write');
  await field(page, 'Environment').selectOption('eu');
  await button(page, 'Filter').click();
  await expect(row(page, 'office')).toHaveCount(0);
  await expect(row(page, 'grouped@')).toContainText(/the group writers.*write in eu, through the base prod/);

  const write = () => demo.api('PUT', `${config}?overwrite=true`, { content: 1 });
  await button(page, 'Suspend the project').click();
  await field(page, 'Reason').fill('<b>incident</b>');
  await button(page, 'Suspend').click();
  await expect(page.getByRole('main')).toContainText(/was suspended .*: <b>incident<\/b>/);
  await expect(write()).rejects.toThrow('project_suspended');
  await button(page, 'Resume the project').click();
  await button(page, 'Resume').click();
  await expect(page.getByText('This project was suspended')).toBeHidden();
  await write();

  await openAs(page, demo, 'ana', '/projects/shop/access?tab=rights');
  await expect(page.getByText(/Not shown: .* through platform roles/)).toBeVisible();
});

test('a user exports their data, and an administrator lifts their delay and erases them', async ({ page, demo }) => {
  const email = 'leaver@example.com';
  const id = await demo.addUser(email);
  const exported = async () => {
    const [file] = await Promise.all([page.waitForEvent('download'), button(page, 'Export').click()]);
    const { user, audit } = JSON.parse(readFileSync(await file.path(), 'utf8'));
    return { email: user.email, isPaged: audit.length > 1 };
  };
  const manage = async (choice: string) => {
    await button(page, `Manage ${email}`).click();
    await field(page, choice).check();
    await button(page, 'Apply').click();
  };
  await page.route(/personal-data\?page_size/, (route) =>
    route.continue({ url: route.request().url().replace('page_size=1000', 'page_size=1') }),
  );
  await openAs(page, demo, email, '/account');
  await button(page, 'Export your data').click();
  expect(await exported()).toEqual({ email, isPaged: true });

  const failures = async () => (await demo.api('GET', `/users/${id}/sign-in-delay`)).failures;
  await page.request.post(`${demo.url}/api/v1/auth/login`, { data: { email, password: 'not the password' } });
  await openAs(page, demo, ADMIN, '/access');
  await button(page, `Manage ${email}`).click();
  await expect(page.getByRole('dialog')).toContainText('1 failed sign-in');
  await button(page, 'Cancel').click();
  await manage('Lift the sign-in delay');
  await expect.poll(failures).toBe(0);
  await manage('Export the personal data…');
  expect(await exported()).toEqual({ email, isPaged: true });
  await manage('Erase the personal data…');
  await field(page, 'Erase this user for good').check();
  await button(page, 'Erase').click();
  await button(page, 'Done').click();
  await expect(row(page, id)).toContainText('Erased user');
});

test('the form of a policy adds, keeps and removes weekly freezes', async ({ page, demo }) => {
  const { root } = await createProject(demo, 'weekly');
  const policy = `${root}/environments/prod/policy`;
  // Three days from now, so that no freeze is in force. Chromium lists this zone as Asia/Calcutta.
  const day = new Date(Date.now() + 3 * 86_400_000).toUTCString().slice(0, 3).toLowerCase();
  const first = { from: `${day} 01:00`, until: `${day} 02:00`, time_zone: 'Asia/Kolkata', reason: 'Batch' };
  const second = { ...first, time_zone: 'Europe/Berlin', reason: 'Stocktaking' };
  await demo.api('PUT', policy, { approvals: 0, weekly_freezes: [first] });
  await openAs(page, demo, ADMIN, `${root}/policies`);
  await button(page, 'Change the policy of prod').click();
  await button(page, 'Add a weekly freeze').click();
  const added = field(page, 'Weekly freeze 2');
  await field(added, 'From').fill(second.from);
  await field(added, 'Until').fill(`${day} 00:00`);
  await field(added, 'Time zone').selectOption(second.time_zone);
  await field(added, 'Reason').fill(second.reason);
  await button(page, 'Review').click();
  await expect(field(added, 'Freeze for 167 hours every week')).toBeFocused();
  await field(added, 'Until').fill(second.until);
  await expect(added).toContainText('It lasts 1 hour.');
  await button(page, 'Review').click();
  await expect(page.locator('.diff :is(.removed, .added)')).toHaveText([/^\+ weekly freeze: .*Berlin: Stocktaking/]);
  await confirm(page, 'Save the policy', 'Count the stock');
  await expect(row(page, 'Stocktaking')).toContainText('Next weekly freeze');
  expect((await demo.api('GET', policy)).weekly_freezes).toEqual([first, second]);

  await button(page, 'Change the policy of prod').click();
  await button(page, 'Remove weekly freeze 2').click();
  await button(page, 'Remove weekly freeze 1').click();
  await button(page, 'Review').click();
  await confirm(page, 'Save the policy', 'No more freezes');
  expect((await demo.api('GET', policy)).weekly_freezes).toBeUndefined();
});

test('a warning leads to old secret values, and a limited principal to its rights', async ({ page, demo }) => {
  const { root } = await createProject(demo, 'warned');
  const id = await demo.addUser('busy@example.com');
  // A secret is overdue after a day at the earliest, and the demo reaches no limit. So these rows are added to responses.
  const add = (path: string, members: object) =>
    page.route(`**/api/v1${path}`, async (route) => {
      if (route.request().method() !== 'GET') return route.continue();
      await route.fulfill({ json: { ...(await demo.api('GET', path)), ...members } });
    });
  const time = new Date(Date.now() - 100 * 86_400_000).toISOString();
  const alert = { id: 1, kind: 'secrets_overdue', state: 'open', actor: 'system', names: {}, created_at: time };
  await add(`${root}/alerts`, { items: [alert] });
  await add(`${root}/secret-policy`, {
    overdue: [{ environment: 'prod', key: 'limits', pointer: '/pin', written_at: time }],
  });
  await add('/cluster/limited-principals', {
    items: [{ principal: `user:${id}`, limit: 'write', refused: 1200, last_refused_at: time }],
  });

  await openAs(page, demo, ADMIN, `${root}/alerts`);
  await link(page, 'Secret values are overdue').click();
  await button(page, 'Set the maximum age').click();
  await field(page, 'Days').fill('90');
  await button(page, 'Save the maximum age').click();
  await expect(page.getByText('older than 90 days')).toBeVisible();
  await expect(link(row(page, '/pin'), 'limits')).toHaveAttribute('href', /config\?env=prod&key=limits$/);
  await expectAccessible(page);

  await link(page, 'Cluster').click();
  await link(row(page, 'write 1,200'), `user:${id}`).click();
  await expect(row(page, 'busy@example.com')).toContainText(/editor.*shop/);
});
