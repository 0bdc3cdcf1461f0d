// Secret values: masked on every page, revealed for a moment, and replaced without being seen or kept.
import type { Locator, Page } from '@playwright/test';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from './kit/cluster';
import { button, confirm, expect, expectAccessible, field, link, openAs, replaceText, test } from './kit/test';

const MASK = '••••••••';
/** The plaintext of these tests, or ciphertext. */
const LEAK = /hunter|guardian:secret/;
const SCHEMA = {
  properties: {
    host: { type: 'string' },
    password: { type: 'string', minLength: 7, maxLength: 40 },
    pin: { type: 'integer', 'x-secret': true },
    token: { type: 'string', 'x-secret': true },
  },
  // The console does not read this keyword.
  patternProperties: { _key$: { 'x-secret': true } },
};

const dialog = (page: Page): Locator => page.getByRole('dialog');
const row = (page: Page, text: string): Locator => page.getByRole('row').filter({ hasText: text });
const expectNoLeak = (scope: Locator) => expect(scope).not.toContainText(LEAK);

/** Records all that the page ever stores or puts in a URL. */
async function recordTraces(page: Page): Promise<() => string> {
  const traces: string[] = [];
  page.on('request', (request) => traces.push(request.url(), page.url()));
  await page.exposeFunction('trace', (text: string) => traces.push(text));
  await page.addInitScript(`{
    const { setItem } = Storage.prototype;
    Storage.prototype.setItem = function (name, value) { trace(value); setItem.call(this, name, value); };
  }`);
  return () => traces.join('\n');
}

/** A project in which `prod` inherits the config `db` from `default`. Ana is an admin, and Ben an editor. */
async function createProject(demo: Cluster, name: string, beforeSecrets?: (root: string) => Promise<void>) {
  const root = `/projects/${name}`;
  const config = (environment: string) => `${root}/environments/${environment}/configs/db`;
  const put = (environment: string, body: object) => demo.api('PUT', `${config(environment)}?overwrite=true`, body);
  await demo.api('POST', '/projects', { name });
  await demo.api('POST', `${root}/environments`, { name: 'prod', base: 'default', unprotected: true });
  await demo.api('POST', `${root}/schemas`, { name: 'db', schema: SCHEMA });
  await beforeSecrets?.(root);
  const content = { host: 'a', password: 'hunter2', pin: 1234 };
  await put('default', { content, secrets: ['/password'], schema: { name: 'db' } });
  const users: { id: string; email: string }[] = (await demo.api('GET', '/users?page_size=1000')).items;
  for (const [user, role] of Object.entries({ ana: 'admin', ben: 'editor' })) {
    await demo.api('PUT', `${root}/members/${users.find(({ email }) => email.startsWith(`${user}@`))?.id}`, { role });
  }
  return {
    root,
    put,
    at: (environment: string, page = 'config') => `${root}/${page}?env=${environment}&key=db`,
    revealed: (environment: string, query = '') => demo.api('GET', `${config(environment)}?reveal=true${query}`),
  };
}

test('a secret is masked on every page, and a promotion leaves it out', async ({ page, demo }) => {
  const { root, at, put } = await createProject(demo, 'masked');
  await put('prod', { content: { host: 'b', password: 'hunter3' }, mode: 'merge' });
  const expectShown = async (scope: Locator, text: string) => {
    await expect(scope).toContainText(text);
    expect(await page.content()).not.toMatch(LEAK);
  };
  await openAs(page, demo, 'ben', root);
  await expectShown(link(page, /^db in prod/), `password: ${MASK}`);
  await page.keyboard.press('ControlOrMeta+k');
  await dialog(page).getByRole('combobox').fill('password');
  await expectShown(dialog(page).getByRole('option').first(), `/password ${MASK}`);

  await page.goto(`${demo.url}/ui${at('prod')}`);
  await expectShown(row(page, '/password'), MASK);
  for (const verb of ['Reveal', 'Make plain:'])
    await expect(button(page, `${verb} /password`)).toHaveAccessibleDescription(/config:secret:read/);
  await link(page, 'Document').click();
  await expectShown(field(page, 'Own layer of prod'), `"password": ${MASK}`);
  await link(page, 'History').click();
  await button(page, 'Differences').first().click();
  await expectShown(field(page, 'Differences'), '"password": "(secret changed)", "pin": "(secret)"');

  await demo.api('POST', `${root}/environments`, { name: 'test', base: 'default' });
  await page.goto(`${demo.url}/ui${root}/compare?from=prod&to=test`);
  await expectShown(row(page, '/password'), MASK);
  await button(page, 'Details of db').click();
  await expectShown(field(page, 'Differences'), '(secret changed)');
  await page.getByRole('checkbox', { name: 'db' }).click();
  await button(page, 'Promote 1 key to test').click();
  await expectShown(field(page, 'Secrets left out'), 'db /password');
});

test('a rollback asks about a secret that was changed with other values', async ({ page, demo }) => {
  const { at, put, revealed } = await createProject(demo, 'rolled-back');
  await put('default', { content: { host: 'b', password: 'hunter3', pin: 1234 } });
  await openAs(page, demo, 'ana', at('default'));
  await link(page, 'History').click();
  await button(page, 'Roll back to this').click();
  await expect(dialog(page)).toContainText('version 2 changed it together with other values');
  await button(page, 'Keep the newer secrets').click();
  await expect(dialog(page)).toContainText('keeps its secrets at "/password"');
  await button(dialog(page), 'Roll back').click();
  await expect(dialog(page)).toBeHidden();
  expect((await revealed('default')).content).toMatchObject({ host: 'a', password: 'hunter3' });
});

test('a secret is revealed for a moment, and a value is made secret and plain', async ({ page, demo }) => {
  const { at, revealed } = await createProject(demo, 'revealed');
  const traces = await recordTraces(page);
  // The clock can only be paused at a later time, so it starts further back than a test can take.
  await page.clock.install({ time: Date.now() - 2 * test.info().timeout });
  await openAs(page, demo, 'ana', at('default'));
  await expect(button(page, 'Reveal /password')).toBeEnabled();
  await page.clock.pauseAt(Date.now());
  for (const hide of [
    () => button(page, 'Hide /password').click(),
    () => page.evaluate(() => document.dispatchEvent(new Event('visibilitychange'))),
    () => page.clock.fastForward(30_000),
  ]) {
    // Each reveal is a request, and so a record in the audit.
    await Promise.all([page.waitForRequest(/reveal=true/), button(page, 'Reveal /password').click()]);
    await expect(row(page, '/password')).toContainText('hunter2');
    await expect(row(page, '/pin')).toContainText(MASK);
    await hide();
    await expect(row(page, '/password')).toContainText(MASK);
  }
  await page.clock.resume();
  expect(traces()).not.toContain('hunter');

  await button(page, 'Make secret: /host').click();
  await expect(dialog(page)).toContainText(
    'The old plaintext of /host stays in backups, and in the history for those who may read secrets. Revoke the old value',
  );
  await expect(field(page, 'Command')).toContainText('guardian set db --seal /host');
  await button(dialog(page), 'Make secret').click();
  await expect(dialog(page)).toContainText('could see it, and backups have it');
  await field(page, 'New value').press('x');
  await page.keyboard.insertText('\r\ny\n');
  await page.keyboard.type('z');
  await button(page, 'Review').click();
  await confirm(page, 'Save to default', 'A new host');
  await expect(row(page, '/host')).toContainText(MASK);
  await button(page, 'Make plain: /password').click();
  await button(page, 'Review').click();
  await confirm(page, 'Make plain', 'It is public');
  // The table hides what looks like a password, and the document has it.
  await expect(link(row(page, '/password'), '"(hidden)"')).toBeVisible();
  expect(await revealed('default')).toMatchObject({ secrets: ['/host', '/pin'], content: { host: 'x\r\ny\nz' } });
  await link(page, 'Document').click();
  await expect(page.getByRole('main')).toContainText('"password": "hunter2"');
});

test('an editor replaces a secret unseen, through a change request', async ({ page, otherPage: ana, demo }) => {
  const { root, at, revealed } = await createProject(demo, 'replaced');
  await demo.api('PUT', `${root}/environments/prod/policy`, { approvals: 1 });
  const traces = await recordTraces(page);
  await openAs(page, demo, 'ben', at('prod'));
  await button(page, 'Replace /password').click();
  await expect(field(page, 'New value')).toHaveAttribute('type', 'password');
  await field(page, 'New value').fill('hunter3');
  await expectAccessible(page);
  await button(page, 'Review').click();
  await page.getByRole('dialog').getByText('Show command').click();
  await expect(field(page, 'Command')).toHaveText('guardian set db --secret /password -p replaced -e prod --propose');
  await expect(field(page, 'curl')).toContainText('{"password":<secret>}');
  await expectNoLeak(dialog(page));
  await confirm(page, 'Propose', 'Rotate');

  await expect(page).toHaveURL(/changes/);
  await openAs(ana, demo, 'ana', page.url().replace(/.*\/ui/, ''));
  await expect(ana.locator('.diff .added')).toContainText('"password": "(secret changed)"');
  await expectNoLeak(ana.getByRole('main'));
  await button(ana, 'Approve').click();
  await button(ana, 'Apply').click();
  await button(dialog(ana), 'Apply').click();
  await expect.poll(async () => (await revealed('prod')).content.password).toBe('hunter3');
  expect(traces()).not.toContain('hunter');
});

test('the form keeps secrets in layers, and stores none that is typed', async ({ page, demo }) => {
  const { at, put, revealed } = await createProject(demo, 'form');
  await put('prod', { content: { pin: 1 }, mode: 'merge' });
  const traces = await recordTraces(page);
  await openAs(page, demo, 'ben', at('prod', 'edit'));
  await field(page, 'host').fill('b');
  await field(page, 'password').fill('hunter');
  await expect(field(page, 'password')).toHaveAttribute('aria-invalid', 'true');
  await field(page, 'password').fill('hunter3');
  await expect(page.getByText('The server accepts this draft')).toBeVisible();
  await page.reload();
  await expect(page.getByText('Type /password again.')).toBeVisible();
  await expect(field(page, 'host')).toHaveValue('b');

  // A draft that is not finished gets no dry run, so it is not stored. It stays in memory, and a reload says so.
  await field(page, 'pin').fill('hunter');
  await link(page, 'Configs').click();
  await page.goBack();
  await expect(field(page, 'pin')).toHaveValue('hunter');
  await page.reload();
  await expect(page.getByText('The server accepts this draft')).toBeVisible();
  await expect(page.getByText('The last edits of this draft were not stored')).toBeVisible();

  // An emptied field keeps its secret, whether it is inherited or own.
  for (const name of ['password', 'pin']) for (const text of ['7', '']) await field(page, name).fill(text);
  await button(page, 'Set /token').click();
  await expect(field(page, 'token')).toHaveAttribute('type', 'password');
  await field(page, 'token').fill('hunter4');
  await page.getByPlaceholder('New field').fill('pem');
  await field(page, 'Type of the new field of the document').selectOption('secret');
  await button(page, 'Add').click();
  await page.context().grantPermissions(['clipboard-write']);
  await page.evaluate(() => navigator.clipboard.writeText('hunter\n5\n'));
  await field(page, 'pem').press('ControlOrMeta+v');
  await expectAccessible(page);
  await button(page, 'Review').click();
  await expect(field(page, 'Command')).toContainText('"token":<secret>,"pem":<secret>');
  await expect(dialog(page)).not.toContainText('hunter');
  await confirm(page, 'Save to prod', 'More secrets');

  const { content, secrets } = await revealed('prod', '&layer=own');
  expect(content).toEqual({ pin: 1, host: 'b', token: 'hunter4', pem: 'hunter\n5\n' });
  expect(secrets.toSorted()).toEqual(['/pem', '/pin', '/token']);
  expect(traces()).toContain('"lost":["/password"]');
  expect(traces()).not.toContain('hunter');
});

test('the text editor masks secrets, and neither stores nor repeats one that is typed', async ({ page, demo }) => {
  const { at, put, revealed } = await createProject(demo, 'text');
  const traces = await recordTraces(page);
  await openAs(page, demo, 'ben', at('default', 'edit'));
  await button(page, 'YAML').click();
  await expect(field(page, 'Document')).toHaveText(`host: apassword: ${MASK}pin: ${MASK}`);
  await field(page, 'Document').press('ControlOrMeta+End');
  await page.keyboard.type('api_key: hunter3');
  await expect(page.getByText('The server accepts this draft')).toBeVisible();
  await button(page, 'Review').click();
  await expect(field(page, 'curl')).toContainText('"api_key":<secret>');
  await confirm(page, 'Save to default', 'A key');
  expect((await revealed('default')).content).toEqual({
    host: 'a',
    password: 'hunter2',
    pin: 1234,
    api_key: 'hunter3',
  });

  await page.goto(`${demo.url}/ui${at('prod', 'edit')}`);
  await field(page, 'This layer').selectOption('replace');
  await expect(page.getByText('Replace or remove /password, /pin, /api_key.')).toBeVisible();
  await field(page, 'This layer').selectOption('merge');
  await button(page, 'JSON').click();
  for (const end of ['', '"}']) await replaceText(field(page, 'Document'), `{"password": "hunter4${end}`);
  await put('prod', { content: { password: 'hunter5' }, mode: 'merge' });
  await page.getByLabel(`Keep mine: ${MASK}`).check();
  await expectNoLeak(field(page, 'Merge'));
  await button(page, 'Merge into my draft').click();
  await button(page, 'Review').click();
  await confirm(page, 'Save to prod', 'Mine');
  expect((await revealed('prod')).content.password).toBe('hunter4');
  expect(traces()).not.toContain('hunter');
});

test('an environment whose secrets are withheld says so, and is repaired', async ({ page, demo }) => {
  const { at } = await createProject(demo, 'withheld', async (root) => {
    const permissions = ['project:environment:write', 'config:document:read', 'config:document:write'];
    const { key } = await demo.api('POST', `${root}/api-keys`, { name: 'previews', permissions });
    const created = await page.request.post(`${demo.url}/api/v1${root}/environments`, {
      headers: { 'X-API-Key': key },
      data: { name: 'preview', base: 'default' },
    });
    await expect(created).toBeOK();
  });
  const reason = page.getByText('preview does not get the secrets of default.');
  await openAs(page, demo, 'ana', at('default'));
  await button(page, 'Make secret: /host').click();
  await expect(reason).toBeVisible();
  await button(page, 'Back').click();

  await link(page, 'preview').click();
  await button(page, 'Reveal /password').click();
  await expect(dialog(page)).toContainText('The secret cannot be revealed');
  await button(page, 'Done').click();
  await button(page, 'Set the base of preview again').click();
  await confirm(page, 'Set the base');
  await expect(reason).toBeHidden();
  await button(page, 'Reveal /password').click();
  await expect(row(page, '/password')).toContainText('hunter2');
});

test('keys, join tokens and roles can get the permission', async ({ page, demo }) => {
  const { root } = await createProject(demo, 'permitted');
  await openAs(page, demo, 'admin@localhost', '/access?tab=roles');
  await button(page, 'New role').click();
  await expect(page.getByRole('checkbox', { name: 'config:secret:read' })).not.toBeChecked();
  for (const [tab, noun] of Object.entries({ 'api-keys': 'API key', enrolment: 'join token' })) {
    await page.goto(`${demo.url}/ui${root}/access?tab=${tab}`);
    await button(page, `New ${noun}`).click();
    await field(page, 'Name').fill('orders');
    await page.getByRole('checkbox', { name: 'config:secret:read' }).check();
    await button(page, `Create ${noun}`).click();
    await button(page, 'Done').click();
    await button(page, 'Close without copying').click();
    await expect(row(page, 'orders')).toContainText('config:secret:read');
  }
});

test('the page Cluster shows the root key, and rotates it once all members have the new one', async ({ page, own }) => {
  await own.startSteady();
  for (const name of ['ana', 'ben']) {
    await own.api('POST', '/users', { email: `${name}@example.com`, name, password: own.dev.admin.password });
  }
  const { revealed } = await createProject(own, 'rotated');
  const key = randomBytes(32).toString('base64');
  const addKey = ({ name }: { name: string }) =>
    writeFileSync(join(own.folder, name, 'secrets/root-2.key'), key, { mode: 0o600 });
  await openAs(page, own, 'admin@localhost', '/cluster');
  await expect(field(page, 'Root keys').getByText('ready')).toHaveCount(3);
  addKey(own.served);
  await expect(field(page, 'Seeds that need attention')).toContainText('rotated');
  await button(page, 'Rotate the root key').click();
  await button(page, 'Rotate').click();
  await expect(dialog(page).getByRole('alert')).toBeVisible();

  own.dev.nodes.filter((node) => node !== own.served).forEach(addKey);
  await expect(field(page, 'Root keys')).not.toContainText('None');
  await button(page, 'Rotate').click();
  await button(page, 'Done').click();
  await expect(field(page, 'Root key')).toContainText(/wraps (\d+) of \1 seed/);
  await expect(field(page, 'Keys of the members').getByRole('row', { name: 'Root key' })).toHaveText([
    /current/,
    /old/,
  ]);
  expect((await revealed('prod')).content.password).toBe('hunter2');
});
