// Nothing is lost or changed by looking, by a reload, or by a node that dies.
import { setTimeout } from 'node:timers/promises';
import { configPath } from './kit/cluster';
import {
  accepted,
  button,
  confirm,
  expect,
  expectAccessible,
  field,
  link,
  openAs,
  replaceText,
  test,
} from './kit/test';

const EXACT =
  '{"z":1.0,"10":12345678901234567890,"2":[1e3,-0,0.10],"text":"r\\u00e9sum\\u00e9 \\/","no":"no","__proto__":{},"n":1}';
const editor = (key: string, environment = 'dev') => `/projects/shop/edit?env=${environment}&key=${key}`;

for (const view of ['Form', 'JSON', 'YAML']) {
  test(`an edit as ${view} keeps every other byte`, async ({ page, demo }) => {
    const key = `exact.${view.toLowerCase()}`;
    const stored = async () =>
      /"content":(\{"z".*?"n":\d+\})/.exec(await demo.text('GET', configPath(`dev/${key}`)))?.[1];
    await demo.put(`dev/${key}`, `{"content":${EXACT}}`);
    const before = await stored();
    expect(before).toContain('"z":1.0,"10":12345678901234567890,');
    await openAs(page, demo, 'ben', editor(key));
    for (const name of ['YAML', 'JSON', 'Form', view]) await button(page, name).click();
    await expect(button(page, 'Review')).toHaveAccessibleDescription('Change something first.');

    if (view === 'Form') {
      await field(page, 'n').fill('17');
    } else {
      await field(page, 'Document')
        .getByText(/^\s*"?n"?: 1$/)
        .click();
      await page.keyboard.press('End');
      await page.keyboard.type('7');
      await expectAccessible(page);
    }
    await button(page, 'Review').click();
    await confirm(page, 'Save to dev', 'One value');
    expect(await stored()).toBe(before?.replace('"n":1}', '"n":17}'));
  });
}

test('the text editor completes from the schema, and marks errors in place', async ({ page, demo }) => {
  await openAs(page, demo, 'ben', editor('orders.service', 'staging'));
  await button(page, 'JSON').click();
  await expect(link(page, 'Show the inherited document')).toHaveAttribute('href', /env=base&key=orders.service$/);
  await replaceText(field(page, 'Document'), '{}');
  // On a slow machine, keys arrive before the page has rendered the previous ones.
  const browser = await page.context().newCDPSession(page);
  await browser.send('Emulation.setCPUThrottlingRate', { rate: 4 });
  await page.keyboard.press('ArrowLeft');
  await page.keyboard.type('"r');
  await expect(page.getByRole('option', { name: /"replicas"/ })).toBeVisible();
  await page.keyboard.type('epl');
  await page.getByRole('option', { name: /"replicas"/ }).click();
  await page.keyboard.type('99');

  await expect(field(page, 'Document')).toHaveText('{"replicas": 99}');
  await browser.detach();
  await expect(page.locator('.cm-lintRange-error')).toHaveText('99');
  await page.keyboard.type(',');
  await expect(button(page, 'Review')).toHaveAccessibleDescription('Correct the syntax first.');
});

test('the form edits nested objects, arrays, choices and references', async ({ page, demo }) => {
  await openAs(page, demo, 'ben', editor('gateway.service', 'staging'));
  await expect(field(page, 'attempts')).toHaveAccessibleDescription(/Attempts, including the first one/);
  await field(page, 'attempts').fill('5');
  await field(page, 'log_level').selectOption('warn');
  await button(page, 'Add an item to /allowed_origins').click();
  await field(page, 'Item 2').fill('https://staging.example.com');
  await button(page, 'Remove /retry/backoff_ms').click();

  await page.reload();
  await expect(field(page, 'attempts')).toHaveValue('5');
  await button(page, 'Review').click();
  await confirm(page, 'Save to staging', 'Prepare the next release');
  expect((await demo.get('staging/gateway.service', '?layer=own')).content).toEqual({
    retry: { attempts: 5, backoff_ms: null },
    log_level: 'warn',
    allowed_origins: ['https://shop.example.com', 'https://staging.example.com'],
  });
});

test('the form has controls for optional values, dates and new items', async ({ page, demo }) => {
  // As Pydantic writes it.
  const optional = (schema: object) => ({ anyOf: [schema, { type: 'null' }], default: null });
  const time = { type: 'string', format: 'date-time' };
  const host = { $ref: '#/$defs/Host' };
  const fields = { name: { type: 'string' }, port: { type: 'integer', default: 5432 } };
  const properties = {
    kept: time,
    moved: time,
    ends: optional(time),
    day: optional({ type: 'string', format: 'date' }),
    limit: optional({ type: 'integer' }),
    spare: optional(host),
    hosts: { type: 'array', items: host },
  };
  const schema = { properties, $defs: { Host: { type: 'object', properties: fields, required: ['name'] } } };
  const kept = '2027-01-01t00:00:00.123456789-00:00';
  const content = { kept, moved: '2027-01-31T23:59:59.999999+05:30', limit: 5, spare: null, hosts: [] };
  const config = '/projects/optional/environments/default/configs/sale';
  await demo.api('POST', '/projects', { name: 'optional' });
  await demo.api('POST', '/projects/optional/schemas', { name: 'sale', schema });
  await demo.api('PUT', `${config}?overwrite=true`, { content, schema: { name: 'sale' } });
  await openAs(page, demo, 'admin@localhost', '/projects/optional/edit?env=default&key=sale');

  await field(page, 'Pick the time of /moved, in UTC+05:30').fill('2027-02-28T23:59');
  await button(page, 'Set /ends').click();
  await expect(field(page, 'ends')).toHaveAccessibleDescription(/is not a "date-time"/);
  await field(page, 'ends').fill('2027-03-01 10:00');
  await expect(field(page, 'ends')).toHaveAccessibleDescription(/^Will be saved as 2027-03-01T10:00:00Z\./);
  await button(page, 'Set /day').click();
  await field(page, 'Pick the date of /day').fill('2027-03-02');
  await button(page, 'Set to null: /limit').click();
  await expect(button(page, 'Set /limit')).toBeFocused();
  await button(page, 'Set /spare').click();
  await field(page, 'name').fill('b');
  await button(page, 'Add an item to /hosts').click();
  await field(page.getByRole('group', { name: 'Item 1' }), 'name').fill('a');
  await expectAccessible(page);
  await button(page, 'Review').click();
  await confirm(page, 'Save to default', 'Plan the sale');
  expect((await demo.api('GET', config)).content).toEqual({
    kept,
    moved: '2027-02-28T23:59:59.999999+05:30',
    ends: '2027-03-01T10:00:00Z',
    day: '2027-03-02',
    limit: null,
    spare: { name: 'b', port: 5432 },
    hosts: [{ name: 'a', port: 5432 }],
  });
});

test('a promotion has its conflicts resolved in place', async ({ page, demo }) => {
  await demo.put('base/queue.limits', { content: { size: 1, workers: 1 } });
  await demo.put('staging/queue.limits', { content: { size: 2, workers: 2 }, mode: 'merge' });
  await demo.put('prod/queue.limits', { content: { size: 3, workers: 3 }, mode: 'merge' });
  await openAs(page, demo, 'ben', '/projects/shop/compare?prefix=queue.');
  await page.getByRole('checkbox', { name: 'queue.limits' }).click();
  await button(page, 'Promote 1 key to prod').click();
  await page.getByRole('group', { name: '/size' }).getByLabel('Take from staging: 2').click();
  await page.getByRole('group', { name: '/workers' }).getByLabel('Keep in prod: 3').click();
  await button(page, 'Review').click();
  await confirm(page, 'Promote', 'Only the size');
  expect((await demo.get('prod/queue.limits')).content).toEqual({ size: 2, workers: 3 });
});

test('the matrix is live, and the history rolls back', async ({ page, demo }) => {
  await openAs(page, demo, 'ben', '/projects/shop?prefix=live.');
  await expect(page.getByText('Live', { exact: true })).toBeVisible();
  await expect(page.getByText('No key matches the filter')).toBeVisible();
  await demo.put('dev/live.value', { content: { n: 1 }, message: 'First' });
  await expect(link(page, /^live.value in dev/)).toHaveText('n: 1');
  await demo.put('dev/live.value', { content: { n: 2 }, message: 'Second' });
  await expect(link(page, /^live.value in dev/)).toHaveText('n: 2');

  await link(page, /^live.value in dev/).click();
  await link(page, 'History').click();
  await button(page.getByRole('listitem').filter({ hasText: 'Second' }), 'Differences').click();
  await expect(page.locator('.diff .added')).toHaveText('+  "n": 2');
  await button(page, 'Roll back to this').click();
  await confirm(page, 'Roll back');
  expect((await demo.get('dev/live.value')).content).toEqual({ n: 1 });
});

test('on a slow network, each change builds on the one before it', async ({ page, demo }) => {
  const root = '/projects/slow';
  const config = `${root}/environments/default/configs/counter`;
  await demo.api('POST', '/projects', { name: 'slow' });
  await demo.api('PUT', `${config}?overwrite=true`, { content: { n: 1 } });
  await openAs(page, demo, 'admin@localhost', `${root}/config?env=default&key=counter`);
  await link(page, '1').click();
  await field(page, 'n').fill('2');
  await button(page, 'Review').click();
  let isSlow = true;
  await page.route(
    (url) => url.pathname.includes(config),
    async (route) => {
      if (isSlow && route.request().method() === 'GET') await setTimeout(1500);
      await route.continue();
    },
  );
  await confirm(page, 'Save to default', 'Count');

  // This does not wait: the page never shows the old version or the old value again.
  const shown = await page.getByRole('main').innerText();
  expect(shown).toContain('default v2');
  expect(await link(page, '1').count()).toBe(0);
  await button(page, 'Delete').click();
  isSlow = false;
  await confirm(page, 'Delete', 'Enough');
  await expect(demo.api('GET', config)).rejects.toThrow('404');
});

test('a node that dies during a save gives one version', async ({ own, page }) => {
  await own.start(['--nodes', '1']);
  const path = '/projects/demo/environments/default/configs/counter';
  await own.api('PUT', `${path}?overwrite=true`, { content: { n: 1 } });
  await openAs(page, own, 'admin@localhost', '/projects/demo/edit?env=default&key=counter');
  await field(page, 'n').fill('2');
  await button(page, 'Review').click();
  await field(page, 'Message').fill('Count');
  await expect(button(page, 'Save to default')).toBeEnabled();

  // The node makes the change, and dies before the browser has the response.
  await page.route(
    (url) => url.searchParams.has('message'),
    async (route) => {
      expect((await route.fetch()).status()).toBe(200);
      process.kill(own.served.pid, 'SIGKILL');
      await route.abort('connectionreset');
    },
    { times: 1 },
  );
  await button(page, 'Save to default').click();
  await expect(page.getByText('The change may have been made. Try again: it is never made twice.')).toBeVisible();
  await own.stop();
  await own.start();
  await button(page, 'Save to default').click();

  await expect(page.getByRole('row', { name: /\/n/ })).toContainText('Count');
  expect(await own.api('GET', path)).toMatchObject({ version: 2, content: { n: 2 } });
});

test('several drafts are one change, which survives a conflict and starts again from its request', async ({
  page,
  demo,
}) => {
  const root = '/projects/together';
  const config = (name: string) => `${root}/environments/${name.replace('/', '/configs/')}`;
  await demo.api('POST', '/projects', { name: 'together' });
  await demo.api('POST', `${root}/environments`, { name: 'prod', base: 'default', unprotected: true });
  await demo.api('PUT', `${config('default/db')}?overwrite=true`, {
    content: { host: 'a', pin: 1234, pool: 1 },
    secrets: ['/pin'],
  });
  await demo.api('PUT', `${root}/environments/prod/policy`, { approvals: 1 });
  await openAs(page, demo, 'admin@localhost', `${root}/edit?env=prod&key=db`);

  await field(page, 'host').fill('b');
  await field(page, 'pin').fill('5678');
  await field(page, 'pin').press('Enter');
  await expect(button(page, 'Review and propose')).toHaveAccessibleDescription('Correct /pin first.');
  await field(page, 'Type of /pin').selectOption('number');
  await link(page, 'Edit another config too').click();
  await field(page, 'Key').fill('web/server');
  await button(page, 'Edit this config').click();
  await expect(field(page, 'Name of a new field of the document')).toBeFocused();
  await expectAccessible(page);
  await page.keyboard.type('port\n8080\n');

  await button(page, 'Review and propose 2 configs').click();
  await field(page, 'Message').fill('Move both');
  await expect(field(page, 'curl')).toContainText('"pin":<secret>');
  await accepted(page);
  await demo.api('PUT', `${config('prod/db')}?overwrite=true&emergency=Test`, { content: { pool: 3 }, mode: 'merge' });
  await confirm(page, 'Propose');
  await expect(button(page, 'Review 2 configs')).toHaveAccessibleDescription('Edit db in prod first, or leave it out.');
  await expectAccessible(page);
  await link(page, 'Edit db in prod').click();
  await button(page, 'Merge into my draft').click();
  await link(page, 'Continue to drafts').click();
  await button(page, 'Review and propose 2 configs').click();
  await expect(field(page, 'Message')).toHaveValue('Move both');
  await confirm(page, 'Propose');

  await expect(page).toHaveURL(/changes\/\d+$/);
  const id = page.url().split('/').at(-1);
  expect(await page.evaluate(() => JSON.stringify(sessionStorage))).not.toMatch(/together\/prod/);
  await button(page, 'Withdraw').click();
  await button(page.getByRole('dialog'), 'Withdraw').click();
  await expect(page.getByRole('dialog')).toBeHidden();
  await page.goto(`${demo.url}/ui${root}/edit?env=prod&key=db&from=${id}`);
  await expect(page.getByText(`This draft starts from the document that #${id} Move both proposed.`)).toBeVisible();
  await field(page, 'host').fill('c');
  await link(page, 'web/server in prod').click();
  await expect(field(page, 'port')).toHaveValue('8080');
  await link(page, 'Continue to drafts').click();
  await button(page, 'Review and propose 2 configs').click();
  await expect(field(page, 'Message')).toHaveValue('Move both');
  await page.getByLabel('As an emergency change').check();
  await field(page, 'Reason for the emergency').fill('Test');
  await confirm(page, 'Make emergency change', 'Another host');
  await expect(page.getByText('This tab has no drafts')).toBeVisible();
  const [db, web] = await Promise.all(
    ['prod/db', 'prod/web%2Fserver'].map((name) => demo.api('GET', `${config(name)}?reveal=true`)),
  );
  expect([db.content, db.secrets, web.content]).toEqual([{ host: 'c', pin: 5678, pool: 3 }, ['/pin'], { port: 8080 }]);
  expect(db.revision).toBe(web.revision);
});
