// The daily jobs: import, export, settings and deletions, and the filters of the activity.
import type { Page } from '@playwright/test';
import type { Cluster } from './kit/cluster';
import { ADMIN } from './kit/rollouts';
import { button, confirm, downloaded, expect, expectAnnounced, field, link, openAs, test } from './kit/test';

/** A project whose `prod` inherits from `default`. It overrides `db`, which has a schema and a secret. */
async function createProject(demo: Cluster, name: string) {
  const root = `/projects/${name}`;
  const config = (environment: string, key: string) => `${root}/environments/${environment}/configs/${key}`;
  await demo.api('POST', '/projects', { name });
  await demo.api('POST', `${root}/environments`, { name: 'prod', base: 'default', unprotected: true });
  await demo.api('POST', `${root}/schemas`, { name: 'db', schema: { properties: { pool: { maximum: 100 } } } });
  await demo.api('PUT', `${config('default', 'db')}?overwrite=true`, {
    content: { pool: 5, tls: true },
    schema: { name: 'db' },
  });
  await demo.api('PUT', `${config('prod', 'db')}?overwrite=true`, {
    mode: 'merge',
    content: { password: 'stored-one' },
    secrets: ['/password'],
  });
  return { root, config };
}

async function drop(page: Page, files: Record<string, string>): Promise<void> {
  const dataTransfer = await page.evaluateHandle((all) => {
    const transfer = new DataTransfer();
    for (const [name, text] of Object.entries(all)) transfer.items.add(new File([text], name));
    return transfer;
  }, files);
  // The page listens only once it is painted. A real drag also repeats `dragover` until the drop.
  const zone = page.locator('.drop-zone');
  await expect(async () => {
    await zone.dispatchEvent('dragover', { dataTransfer });
    expect(await zone.getAttribute('class')).toContain('over');
  }).toPass({ timeout: 60_000 });
  await zone.dispatchEvent('drop', { dataTransfer });
}

test('files are imported as one change, and an export restores them', { tag: '@firefox' }, async ({ page, demo }) => {
  const { root, config } = await createProject(demo, 'imported');
  const card = (name: string) => page.getByRole('listitem', { name, exact: true });
  const content = (key: string) => demo.text('GET', `${config('prod', key)}/content?reveal=true`);
  await openAs(page, demo, ADMIN, `${root}/import?env=prod`);
  await drop(page, {
    '.env': '\ufeffAPI_TOKEN=hunter2\r\nDB_PASSWORD=for-tests\r\nHOME=$HOME\r\nDIR="C:\\new"\r\n',
    'db.yaml': 'pool: 500',
    'twice.json': '{"a":1,\n"a":2}',
    'my app.toml': 'a = 1',
  });
  await expect(card('my app.toml')).toContainText("guardian set my-app '@my app.toml' -p imported -e prod --dry-run");
  await button(page, 'Remove my app.toml').click();
  await expect(card('twice.json')).toContainText('Line 2: The key "a" is also on line 1');
  await expect(button(page, 'Review')).toBeDisabled();
  await button(page, 'Remove twice.json').click();
  await button(page, 'Keep variables as text').click();
  await expect(card('.env')).toContainText('The backslashes in DIR are read as escapes');
  await button(page, 'Keep backslashes as text').click();
  await field(card('.env'), 'Key').fill('my app');
  await expect(card('.env')).toContainText('A key has up to 255 letters');
  await field(card('.env'), 'Key').fill('app');
  await expect(field(page, 'Make /API_TOKEN secret')).toBeChecked();
  await field(page, 'Make /DB_PASSWORD secret').uncheck();
  await button(page, 'Review').click();
  await expect(card('db.yaml').getByRole('alert')).toContainText('/pool');
  await button(page, 'Remove db.yaml').click();
  await drop(page, { 'db.yaml': 'pool: 1.10\nid: 18446744073709551617\npassword: changeme' });
  await field(page, 'The file is').selectOption('merge');
  await expect(card('db.yaml')).toContainText(/replaces.*Keeps its secret value/);
  await button(page, 'Review').click();
  await expect(page.getByRole('dialog')).toContainText('18446744073709551617');
  await expect(page.getByRole('dialog')).not.toContainText('hunter2');
  await confirm(page, 'Import into prod');
  const imported = await content('db');
  expect(imported).toBe('{"pool":1.10,"tls":true,"id":18446744073709551617,"password":"stored-one"}');
  expect(await demo.api('GET', config('prod', 'app'))).toMatchObject({
    secrets: ['/API_TOKEN'],
    content: { HOME: '$HOME', DIR: 'C:\\new' },
  });

  await page.goto(`${demo.url}/ui${root}/import?tab=export`);
  await page.route('**/api/v1/**/export', (route) => route.fulfill({ body: '{"export":{}}\n' }), { times: 1 });
  await button(page, 'Download').click();
  await expect(page.getByRole('alert')).toContainText('cut off, so no file was saved');
  const exported = await downloaded(button(page, 'Download'));
  expect(exported).not.toContain('stored-one');
  await demo.api('PUT', `${config('prod', 'db')}?overwrite=true`, {
    mode: 'merge',
    content: { pool: 7, password: null },
  });
  await demo.api('PUT', `${config('prod', 'extra')}?overwrite=true`, { content: 1 });
  await link(page, 'Import').click();
  await drop(page, { 'all.ndjson': exported });
  await field(page, 'What to do').selectOption('create');
  await expect(page.getByRole('list', { name: 'Refused lines' })).toContainText(/Line \d/);
  await field(page, 'What to do').selectOption('replace');
  const changes = page.getByRole('list', { name: 'Changes' });
  await expect(changes).toContainText('extra deletes');
  await changes.getByText('db', { exact: true }).click();
  await expect(changes).toContainText('"pool": 1.10');
  await expect(button(page, 'Import')).toBeDisabled();
  await field(page, 'Type imported to confirm the deletions').fill('imported');
  await expectAnnounced(page, 'all.ndjson is imported.', () => button(page, 'Import').click());
  expect(await content('db')).toBe(imported);

  await demo.api('PUT', `${root}/environments/prod/policy`, { approvals: 1 });
  await drop(page, { 'all.ndjson': exported.replace('1.10', '2,"token":"in-the-clear"') });
  await expect(page.getByRole('alert')).toContainText('/token');
  await page.getByRole('checkbox', { name: 'Store it as a secret' }).check();
  await expect(page.getByText('a change needs 1 approval')).toBeVisible();
  await button(page, 'Propose').click();
  await expect(page).toHaveURL(/changes\/1$/);
  expect(await demo.text('GET', `${root}/changes/1`)).toMatch(/token.{1,8}guardian:secret:v1:/);
});

test('a project is changed, searched by author and day, suspended, and deleted', async ({ page, demo }) => {
  const { root, config } = await createProject(demo, 'ending');
  const remove = async (opener: string, name: string) => {
    await button(page, opener).click();
    await field(page, `Type ${name} to confirm`).fill(name);
    await button(page, 'Review the deletion').click();
  };
  await demo.api('POST', `${root}/environments`, { name: 'qa' });
  await openAs(page, demo, ADMIN, `${root}/settings`);
  await button(page, 'Change the display name').click();
  await field(page, 'Display name').fill('The end');
  await button(page, 'Save the name').click();
  await expect(page.getByRole('main')).toContainText('The end');
  await expect(button(page, 'Delete default')).toHaveAccessibleDescription(/base of prod/);
  await button(page, 'Change qa').click();
  await field(page, 'Inherits from').selectOption('default');
  await button(page, 'Review').click();
  await expect(page.getByRole('dialog')).toContainText('qa inherits from default instead of nothing');
  await confirm(page, 'Save the environment');

  await page.goto(`${demo.url}/ui${root}/activity`);
  const changes = page.getByRole('list', { name: 'Changes' }).getByRole('listitem');
  await field(page, 'Author').selectOption({ label: `Administrator (${ADMIN})` });
  await expect(changes).toHaveText([/Inherits from default/]);
  await field(page, 'Last day').fill('2020-01-01');
  await expect(page.getByText('No change matches these filters')).toBeVisible();
  await expect(page).toHaveURL(/actor=user.*to=2020-01-01/);

  await demo.api('PUT', `${root}/suspension`, { reason: 'incident' });
  await page.goto(`${demo.url}/ui${root}/webhooks`);
  await expect(button(page, 'New webhook')).toHaveAccessibleDescription('The project is suspended.');
  await page.goto(`${demo.url}/ui${root}/audit`);
  await expect(page.getByRole('table')).toBeVisible();
  await demo.api('DELETE', `${root}/suspension`);
  await expect(page.getByRole('row', { name: 'project.resume' })).toBeVisible();

  await page.goto(`${demo.url}/ui${root}/schemas?name=db&tab=bound-configs`);
  await expect(button(page, 'Delete')).toHaveAccessibleDescription(/Unbind them first/);
  await button(page, 'Unbind configs').click();
  await button(page, 'Review').click();
  await confirm(page, 'Unbind 1 config');
  await remove('Delete', 'db');
  await confirm(page, 'Delete the schema');
  await expect(page.getByText('This project has no schemas yet')).toBeVisible();

  await page.goto(`${demo.url}/ui${root}/settings`);
  await button(page, 'Delete qa').click();
  await field(page, 'Type qa to confirm').fill('prod');
  await button(page, 'Review the deletion').click();
  await expect(page.getByRole('alert')).toContainText('not the name');
  await field(page, 'Type qa to confirm').fill('qa');
  await button(page, 'Review the deletion').click();
  await confirm(page, 'Delete the environment');
  await expect(button(page, 'Delete qa')).toBeHidden();
  await remove('Delete the project', 'ending');
  await button(page, 'Delete 2 configs').click();
  await confirm(page, 'Delete the project');
  await expect(page).toHaveURL(/\/ui\/$/);
  await expect(demo.api('GET', config('prod', 'db'))).rejects.toThrow('404');
});

test('a project moves into a new one, which one user then deletes', async ({ page, demo }) => {
  const source = await createProject(demo, 'source');
  const min_plan = { stages: [{ bake_seconds: 0 }], untested: 'allow' };
  await demo.api('PUT', `${source.root}/environments/prod/policy`, { approvals: 0, min_plan });
  const exported = await demo.text('GET', `${source.root}/export?reveal=true`);

  const root = '/projects/moved';
  await openAs(page, demo, ADMIN, '/');
  await button(page, 'New project').click();
  await field(page.getByRole('dialog'), 'Name').fill('moved');
  await button(page.getByRole('dialog'), 'Create project').click();
  await expect(page.locator('.steps .environment')).toHaveText(['dev', 'prod']);
  await page.goto(`${demo.url}/ui${root}/import`);
  await drop(page, { 'all.ndjson': exported });
  await expect(page.getByRole('list', { name: 'Changes' })).toContainText('policy prod new');
  await expectAnnounced(page, 'all.ndjson is imported.', () => button(page, 'Import').click());
  expect((await demo.api('GET', `${root}/environments/prod/configs/db?reveal=true`)).content).toEqual({
    pool: 5,
    tls: true,
    password: 'stored-one',
  });
  expect(await demo.api('GET', `${root}/environments/prod/policy`)).not.toHaveProperty('by_name');

  await demo.api('POST', `${root}/api-keys`, { name: 'web', permissions: ['config:document:read'] });
  await page.goto(`${demo.url}/ui${root}/settings`);
  await button(page, 'Delete the project').click();
  await expect(page.getByRole('list', { name: 'What depends on it' })).toContainText('API keys: web');
  await field(page, 'Type moved to confirm').fill('moved');
  await button(page, 'Review the deletion').click();
  await button(page, 'Delete 2 configs').click();
  await confirm(page, 'Delete the project');
  await expect(demo.api('GET', root)).rejects.toThrow('404');
});
