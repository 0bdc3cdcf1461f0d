// Platform API keys, the offboarding of a user, and forms that only create.
import type { Page } from '@playwright/test';
import type { Cluster } from './kit/cluster';
import { ADMIN, createProject } from './kit/rollouts';
import { button, expect, expectAccessible, field, link, openAs, test } from './kit/test';

async function statusWith(demo: Cluster, secret: string, path: string): Promise<number> {
  return (await fetch(`${demo.url}/api/v1${path}`, { headers: { Authorization: `Bearer ${secret}` } })).status;
}

/** Reads the last line of a secret that is shown once, and closes its dialog. */
async function takeSecret(page: Page, label = 'Secret'): Promise<string> {
  const text = await field(page, label).innerText();
  await button(page, 'Done').click();
  await button(page, 'Close without copying').click();
  return text.split('\n').at(-1) ?? '';
}

test('a platform API key is created, rotated and revoked', async ({ page, demo }) => {
  await openAs(page, demo, ADMIN, '/access?tab=api-keys');
  await button(page, 'New API key').click();
  await field(page, 'Name').fill('monitor');
  await page.getByLabel('cluster:member:read').check();
  await button(page, 'Create API key').click();
  const first = await takeSecret(page);
  expect(await statusWith(demo, first, '/users')).toBe(403);

  await button(page, 'Rotate monitor').click();
  await field(page, 'The present secret stops working').selectOption('0');
  await button(page, 'Rotate').click();
  const second = await takeSecret(page);
  expect(await statusWith(demo, first, '/cluster')).toBe(401);
  expect(await statusWith(demo, second, '/cluster')).toBe(200);

  await button(page, 'Revoke monitor').click();
  await button(page, 'Revoke').click();
  await expect(page.getByRole('dialog')).toBeHidden();
  expect(await statusWith(demo, second, '/cluster')).toBe(401);
});

test('a monitor gets a receiver that works, and its key shows the last alarm', async ({ page, demo }) => {
  const { root } = await createProject(demo, 'monitored');
  const dialog = page.getByRole('dialog');
  await openAs(page, demo, ADMIN, `${root}/access?tab=api-keys`);
  await button(page, 'Connect a monitor').click();
  await field(dialog, 'Name').fill('alerts');
  await button(dialog, 'Create API key').click();
  await expect(dialog.getByRole('alert')).toContainText('Choose at least one environment.');
  await field(dialog, 'prod').check();
  await expect(dialog.getByRole('alert')).toBeHidden();
  await button(dialog, 'Create API key').click();

  const receiver = await field(dialog, 'Receiver for Alertmanager').innerText();
  await expectAccessible(page);
  const secret = await takeSecret(page);
  const url = `${demo.url}/api/v1${root}/environments/prod/alarms`;
  expect(receiver).toContain(`- url: ${url}\n`);
  expect(receiver).toContain(`authorization: {credentials: ${secret}}`);
  const row = page.getByRole('row').filter({ hasText: 'alerts' });
  await expect(row).toContainText('Only sends alarms. None has arrived yet.');
  await expect(button(row, 'Grant to alerts')).toHaveCount(0);

  const data = { alerts: [{ labels: { alertname: 'WrongPrices' } }] };
  const headers = { Authorization: `Bearer ${secret}`, 'Content-Type': 'application/json' };
  expect((await fetch(url, { method: 'POST', headers, body: JSON.stringify(data) })).ok).toBe(true);
  await page.reload();
  await expect(row).toContainText('Last alarm:');
});

test('a tab that rotates its own API key stays signed in', async ({ page, demo }) => {
  const permissions = ['project:key:read', 'project:key:write'];
  const { id, key } = await demo.api('POST', '/api-keys', { name: 'own', permissions });
  await page.goto(`${demo.url}/ui/access?tab=api-keys`);
  await button(page, 'Use an API key instead').click();
  await field(page, 'API key').fill(key);
  await button(page, 'Use the API key').click();
  await button(page, 'Rotate own').click();
  await field(page, 'The present secret stops working').selectOption('0');
  await button(page, 'Rotate').click();
  await takeSecret(page);
  await expect(field(page, 'Table: API keys')).toContainText((await demo.api('GET', `/api-keys/${id}`)).prefix);
});

test('a rotation says that its response was lost, and names what outlives the secret', async ({ page, demo }) => {
  const permissions = ['project:key:read', 'project:key:write'];
  const { key } = await demo.api('POST', '/api-keys', { name: 'leaked', permissions });
  const created = await page.request.post(`${demo.url}/api/v1/api-keys`, {
    headers: { Authorization: `Bearer ${key}` },
    data: { name: 'planted', permissions },
  });
  const { id } = (await created.json()) as { id: string };
  await openAs(page, demo, ADMIN, '/access?tab=api-keys');
  await button(page, 'Rotate leaked').click();
  await field(page, 'The present secret stops working').selectOption('0');

  await page.route('**/rotate?*', (route) => route.fulfill({ status: 504 }), { times: 1 });
  await button(page, 'Rotate').click();
  await expect(page.getByRole('dialog')).toContainText('The rotation may have happened');
  await button(page, 'Rotate').click();
  await expect(page.getByRole('list', { name: 'Still valid' })).toContainText(id);
  await takeSecret(page);

  await button(page, 'Revoke leaked').click();
  await button(page, 'Revoke').click();
  const revoked = page.getByRole('dialog', { name: 'leaked is revoked' });
  await expect(revoked.getByRole('list', { name: 'Still valid' })).toContainText(id);
});

test('an admin gives a role by address, and is offboarded with a key handed over', async ({ page, demo }) => {
  const { root, config } = await createProject(demo, 'left');
  const email = 'parting@example.com';
  await demo.api('PUT', `${root}/members/${await demo.addUser(email)}`, { role: 'admin' });
  await demo.addUser('staying@example.com');
  await openAs(page, demo, email, `${root}/access`);
  await button(page, 'Give a role').click();
  await field(page, 'User or group').fill('staying@example.com');
  await button(page, 'Save the role').click();
  await expect(field(page, 'Table: Members')).toContainText('staying@example.com');
  await link(page, 'API keys').click();
  await button(page, 'New API key').click();
  await field(page, 'Name').fill('billing');
  await button(page, 'Create API key').click();
  const known = await takeSecret(page);

  await openAs(page, demo, ADMIN, '/access');
  await button(page, `Manage ${email}`).click();
  await field(page, 'Offboard…').check();
  await button(page, 'Apply').click();
  await page.getByLabel('Hand over the API key billing').check();
  await expect(page.getByRole('row', { name: 'billing' })).toContainText('secret');
  await expectAccessible(page);
  expect(await statusWith(demo, known, config)).toBe(200);

  await button(page, 'Offboard').click();
  await expect(page.getByRole('dialog')).toContainText(`${email} is offboarded`);
  const replaced = await takeSecret(page, 'New secrets');
  expect(await statusWith(demo, known, config)).toBe(401);
  expect(await statusWith(demo, replaced, config)).toBe(200);
  await expect(page.getByRole('row', { name: email })).toContainText('deactivated');
});

test('a new organisation, group or role never replaces one of its name', async ({ page, demo }) => {
  await demo.api('PUT', '/organisations/taken', { display_name: 'First', second_factor_required: true });
  await demo.api('PUT', '/groups/taken', { display_name: 'First' });
  await demo.api('PUT', '/roles/taken', { permissions: ['config:schema:read'] });
  await openAs(page, demo, ADMIN, '/access');
  for (const [tab, kind] of Object.entries({ Organisations: 'organisation', Groups: 'group', Roles: 'role' })) {
    await link(page, tab).click();
    await button(page, `New ${kind}`).click();
    await field(page, 'Name').fill('taken');
    if (kind === 'role') await page.getByLabel('config:document:read').check();
    else await field(page, 'Display name').fill('Second');
    await button(page, `Save the ${kind}`).click();
    await expect(page.getByRole('alert')).toContainText(`${kind} already exists`);
    await button(page, 'Cancel').click();

    await button(page, 'Change taken').click();
    await button(page, `Save the ${kind}`).click();
    await expect(page.getByRole('dialog')).toBeHidden();
  }
});
