// No step is sent twice, leaves the user without a way on, or hides what it ends.
import type { Locator, Page } from '@playwright/test';
import type { Cluster } from './kit/cluster';
import { ADMIN, createProject, test } from './kit/rollouts';
import { button, confirm, downloaded, expect, expectAccessible, field, link, openAs } from './kit/test';

const DATABASE = {
  type: 'object',
  required: ['host', 'password'],
  properties: {
    host: { type: 'string' },
    port: { type: 'integer', maximum: 65535 },
    password: { type: 'string', 'x-secret': true },
  },
};

const dialog = (page: Page): Locator => page.getByRole('dialog');

/** A project with the environments `dev` and `prod`, and the config `db` with a schema in `dev`. */
async function createDatabase(demo: Cluster, name: string, schema: object, content: object) {
  const root = `/projects/${name}`;
  const config = (environment: string) => `${root}/environments/${environment}/configs/db`;
  await demo.api('POST', '/projects', { name });
  for (const one of ['dev', 'prod']) await demo.api('POST', `${root}/environments`, { name: one, unprotected: true });
  await demo.api('POST', `${root}/schemas`, { name: 'db', schema });
  await demo.api('PUT', `${config('dev')}?overwrite=true`, { content, schema: { name: 'db' } });
  const revealed = async (environment: string) => (await demo.api('GET', `${config(environment)}?reveal=true`)).content;
  return { root, config, revealed };
}

test('two clicks make one API key', async ({ page, demo }) => {
  const { root } = await createProject(demo, 'twice');
  await openAs(page, demo, ADMIN, `${root}/access?tab=api-keys`);
  let sent = 0;
  page.on('request', (request) => (sent += Number(request.method() === 'POST' && request.url().endsWith('/api-keys'))));
  await button(page, 'New API key').click();
  await field(dialog(page), 'Name').fill('web');
  const submit = dialog(page).locator('[type=submit]');

  // This is the second click of a double click whose first one has opened the dialog.
  await submit.dispatchEvent('click', { detail: 2 });
  await expect(submit).toHaveAttribute('aria-busy', 'false');
  await submit.evaluate((element: HTMLElement) => [element.click(), element.click()]);
  await expect(dialog(page)).toContainText('It is shown only once');
  expect(sent).toBe(1);
  await button(page, 'Done').click();
  await button(page, 'Close without copying').click();
});

test('the copy before a deletion has its secrets, and what is deleted has no page', async ({ page, demo }) => {
  const { root } = await createDatabase(demo, 'kept-as-copy', DATABASE, { host: 'a', password: 'hunter2' });
  await openAs(page, demo, ADMIN, `${root}/settings`);
  await button(page, 'Delete the project').click();
  await link(page, 'export it').click();
  await expect(field(page, 'Secrets in plaintext')).toBeChecked();
  expect(await downloaded(button(page, 'Download'))).toContain('"hunter2"');

  const operations = [{ op: 'delete', environment: 'dev', key: 'db', expected_version: 1 }];
  await demo.api('POST', `${root}/transactions`, { operations });
  await demo.api('DELETE', root);
  await page.goto(`${demo.url}/ui${root}/settings`);
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('No such project');

  await demo.api('PUT', '/organisations/gone', { display_name: 'Gone' });
  await page.goto(`${demo.url}/ui/access?tab=organisations&organisation=gone`);
  await expect(button(page, 'Add a project')).toBeVisible();
  await button(page, 'Delete gone').click();
  await button(dialog(page), 'Delete').click();
  await expect(button(page, 'Add a project')).toBeHidden();
});

test('a used link leads to the sign-in, where a lifted demand gives the roles back', async ({ page, demo }) => {
  const email = 'linked@example.com';
  const { password } = demo.dev.admin;
  const id = await demo.addUser(email);
  const { token } = await demo.api('POST', `/users/${id}/password-reset`);
  await page.request.post(`${demo.url}/api/v1/auth/password/reset`, { data: { token, new_password: password } });
  for (const kind of ['reset', 'invitation']) {
    await page.goto(`${demo.url}/ui/#${kind}=${token}`);
    await expect(field(page, 'New password')).toBeVisible();
    await button(page, 'Sign in instead').click();
    await page.reload();
    await expect(button(page, 'Sign in')).toBeVisible();
  }

  const demand = (second_factor_required: boolean) =>
    demo.api('PUT', '/organisations/strict', { display_name: 'Strict', second_factor_required });
  await demand(true);
  await demo.api('PUT', `/organisations/strict/members/${id}`, { role: 'viewer' });
  await openAs(page, demo, email, '/account');
  await demand(false);
  await page.reload();
  await expect(page.getByRole('row', { name: 'editor' })).toContainText('shop');
  await expect(page.getByRole('link', { name: 'Platform audit' }).locator('.icon')).toHaveCount(2);
});

test('a second rotation says what it ends, and the audit names the key', async ({ page, demo }) => {
  const { root, config } = await createProject(demo, 'rotated');
  const permissions = ['config:document:read', 'config:document:write'];
  const { id, key } = await demo.api('POST', `${root}/api-keys`, { name: 'deployer', permissions });
  const headers = { Authorization: `Bearer ${key}`, 'Content-Type': 'application/json' };
  const write = () =>
    fetch(`${demo.url}/api/v1${config}?overwrite=true`, { method: 'PUT', headers, body: '{"content":1}' });
  await demo.api('POST', `${root}/api-keys/${id}/rotate?overlap_seconds=86400`);
  expect((await write()).ok).toBe(true);

  await openAs(page, demo, ADMIN, `${root}/access?tab=api-keys`);
  await expect(page.getByRole('row', { name: 'deployer' })).toContainText(id);
  await button(page, 'Rotate deployer').click();
  await expect(dialog(page)).toContainText('This ends the previous secret at once');
  await button(dialog(page), 'Rotate').click();
  await button(page, 'Done').click();
  await button(page, 'Close without copying').click();
  expect((await write()).status).toBe(401);

  await link(page, 'Audit').click();
  await expect(link(page, 'API key deployer').first()).toBeVisible();
});

test('an undo from Home names the project and the values', async ({ page, demo, instances }) => {
  const { root, config, items } = await createProject(demo, 'undone-from-home');
  await instances.start(demo, root, 2);
  const plan = encodeURIComponent(JSON.stringify({ stages: [{ bake_seconds: 0 }], guard_seconds: 600 }));
  const change = { content: { items: 20 }, message: 'Guard the groups' };
  await demo.api('PUT', `${config}?overwrite=true&propose=true&plan=${plan}`, change);
  await demo.api('POST', `${root}/changes/1/apply`);
  await expect.poll(async () => (await demo.api('GET', `${root}/changes/1`)).guard?.state).toBe('watching');
  await openAs(page, demo, ADMIN, '/');
  const rows = page.getByRole('region', { name: 'Last changes' }).getByRole('listitem');
  await button(rows.filter({ hasText: change.message }), 'Undo').click();
  await expect(dialog(page)).toHaveAccessibleName('undone-from-home: Undo #1?');
  await expect(dialog(page).locator('.diff :is(.removed, .added)')).toHaveText([/20/, /10/]);
  await button(dialog(page), 'Undo').click();
  await expect.poll(items).toBe(10);

  // The server names the request in the message of an undo.
  const later = { content: { items: 30 }, message: 'Thirty' };
  const { id } = await demo.api('PUT', `${config}?overwrite=true&propose=true`, later);
  await demo.api('POST', `${root}/changes/${id}/apply`);
  await page.goto(`${demo.url}/ui${root}/changes/${id}`);
  await button(page, 'Undo').click();
  await confirm(page, 'Undo');
  expect((await demo.api('GET', config)).message).toBe(`undo change request ${id}: Thirty`);
  const { user } = await (await page.request.get(`${demo.url}/api/v1/auth/me`)).json();
  await link(page, 'Home').click();
  await expect(rows.first()).toContainText(`by ${user.name} ·`);
});

test('the form marks a value in an optional object, and saves no untyped secret', async ({ page, demo }) => {
  const schema = { properties: { replica: { anyOf: [DATABASE, { type: 'null' }] } } };
  const { root, revealed } = await createDatabase(demo, 'untyped', schema, {});
  await openAs(page, demo, ADMIN, `${root}/edit?env=dev&key=db`);
  await button(page, 'Set /replica').click();
  await button(page, 'Set /replica/password').click();
  await expect(button(page, 'Review')).toHaveAccessibleDescription('Type the secret of /replica/password first.');
  await button(page, 'Set /replica/port').click();
  await field(page, 'port').fill('70000');
  await expect(field(page, 'port')).toHaveAccessibleDescription(/^fails `maximum`.*At most 65535/);
  await expect(field(page, 'host')).toHaveAttribute('aria-invalid', 'false');
  await field(page, 'port').fill('5432');
  await field(page, 'password').fill('hunter2');
  await button(page, 'Review').click();
  await confirm(page, 'Save to dev', 'Add a replica');
  expect(await revealed('dev')).toEqual({ replica: { host: '', port: 5432, password: 'hunter2' } });
});

test('a promotion asks for the secrets that its target needs', async ({ page, demo }) => {
  const schema = { ...DATABASE, properties: { ...DATABASE.properties, replica: DATABASE } };
  const { root, config, revealed } = await createDatabase(demo, 'asked', schema, { host: 'a', password: 'hunter2' });
  const promote = async () => {
    await field(page, 'Choose all').check();
    await button(page, 'Promote 1 key to prod').click();
  };
  await openAs(page, demo, ADMIN, `${root}/compare?from=dev&to=prod`);
  await promote();
  await button(dialog(page), 'Review').click();
  await expect(dialog(page)).toContainText('Type the secret that prod needs.');
  await field(page, '/password').fill('hunter3');
  await expectAccessible(page);
  await button(dialog(page), 'Review').click();
  await page.getByRole('dialog').getByText('Show command').click();
  await expect(dialog(page)).toContainText('<secret>');
  await expect(dialog(page)).not.toContainText('hunter');
  await confirm(page, 'Save to prod', 'First');
  expect(await revealed('prod')).toEqual({ host: 'a', password: 'hunter3' });
  expect((await demo.api('GET', config('prod'))).schema.name).toBe('db');

  // The target has the config, but not the object that needs a secret.
  const content = { host: 'a', password: 'hunter2', port: 1, replica: { host: 'b', password: 'hunter4' } };
  await demo.api('PUT', `${config('dev')}?overwrite=true`, { content });
  await page.reload();
  await promote();
  await field(page, '/replica/password').fill('hunter5');
  await button(dialog(page), 'Review').click();
  await confirm(page, 'Save to prod', 'Second');
  await promote();
  await confirm(page, 'Promote', 'Third');
  expect(await revealed('prod')).toEqual({
    ...content,
    password: 'hunter3',
    replica: { host: 'b', password: 'hunter5' },
  });
});

test('a search opens a text at its line, and its endings can become LF', async ({ page, demo }) => {
  const { root, config, editor } = await createProject(demo, 'lined');
  const lines = Array.from({ length: 300 }, (_, at) => (at % 100 === 99 ? `needle ${at + 1};` : 'hay;'));
  await demo.api('PUT', `${config}?overwrite=true`, { content: lines.join('\r\n') });
  await openAs(page, demo, ADMIN, root);
  await page.keyboard.press('ControlOrMeta+k');
  await dialog(page).getByRole('combobox').fill('needle');
  await page.getByRole('option', { name: 'line 200' }).click();
  await expect(page.getByRole('mark')).toHaveText('needle 200;');
  await expect(page.getByRole('mark')).toBeInViewport();

  await page.goto(`${demo.url}/ui${editor}`);
  await button(page, 'End all lines with LF').click();
  await page.getByRole('textbox', { name: 'Text' }).press('ControlOrMeta+Home');
  await page.keyboard.press('Enter');
  await button(page, 'Review').click();
  await confirm(page, 'Save to prod', 'Unix');
  expect((await demo.api('GET', config)).content).toBe(`\n${lines.join('\n')}`);
});
