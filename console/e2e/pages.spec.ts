// Every page shows its data, also on a phone and in the dark, and the text of users stays text.
import type { Page } from '@playwright/test';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { PROGRAM } from './kit/cluster';
import { PAGES } from './kit/pages';
import { expectFitsDarkPhone } from './kit/rollouts';
import { button, confirm, expect, expectAccessible, field, link, openAs, test } from './kit/test';

/** Changes the page as a link does, without loading the console again. */
async function go(page: Page, path: string): Promise<void> {
  await page.evaluate((to) => history.pushState(null, '', `/ui${to}`), path);
}

test('every page is accessible, and fits a phone', async ({ page, demo }) => {
  const hosts = new Set<string>();
  page.on('request', (request) => hosts.add(new URL(request.url()).origin));
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.setViewportSize({ width: 390, height: 844 });
  await openAs(page, demo, 'admin@localhost', '/');
  for (const [name, [path, text]] of Object.entries(PAGES)) {
    await test.step(name, async () => {
      await go(page, path);
      await expect(page.getByRole('main')).toContainText(text);
      await expectAccessible(page);
      await expect(page.getByRole('alert')).toHaveCount(0);
      expect(await page.getByRole('main').evaluate((main) => main.scrollWidth - main.clientWidth)).toBe(0);
    });
  }
  expect([...hosts]).toEqual([demo.url]);
});

test('markup in any field stays text', async ({ page, demo }) => {
  const markup = (name: string) => `<img id=x src=x onerror=alert(1)><script>alert(2)</script>"'${name}`;
  const project = '/projects/markup';
  const key = 'a/b.c';
  await demo.api('POST', '/projects', { name: 'markup', display_name: markup('project') });
  await demo.api('POST', `${project}/environments`, {
    name: 'prod',
    description: markup('environment'),
    unprotected: true,
  });
  const properties = {
    [markup('member')]: { description: markup('description'), enum: [markup('value'), markup('choice')] },
  };
  await demo.api('POST', `${project}/schemas`, { name: 'one', schema: { properties } });
  const body = {
    content: { [markup('member')]: markup('value') },
    message: markup('message'),
    schema: { name: 'one' },
  };
  await demo.api('PUT', `${project}/environments/default/configs/${encodeURIComponent(key)}?overwrite=true`, body);
  await demo.api('POST', `${project}/api-keys`, { name: markup('key'), permissions: ['config:document:read'] });
  await demo.api('PUT', '/groups/markup', { display_name: markup('group') });
  await demo.api('PUT', '/organisations/markup', { display_name: markup('organisation') });
  await demo.api('PUT', '/roles/markup', { description: markup('role'), permissions: ['config:document:read'] });
  const id = await demo.addUser('markup@example.com', markup('user'));
  await demo.api('PUT', `${project}/members/${id}`, { role: 'viewer' });
  const data = { ...demo.dev.admin, device: markup('device') };
  await page.request.post(`${demo.url}/api/v1/auth/login`, { data, headers: { 'User-Agent': markup('agent') } });

  const shows = async (...names: string[]) => {
    // A value is shown as JSON text, where the quote has a backslash.
    for (const name of names)
      await expect(page.locator('body')).toContainText(new RegExp(`alert\\(2\\)<(/|~1)script>\\\\*"'${name}`));
    await expect(page.locator('#x, #root script')).toHaveCount(0);
  };
  await openAs(page, demo, 'admin@localhost', '/');
  const config = `env=default&key=${key}`;
  for (const [path, ...names] of [
    ['/', 'project'],
    ['/account', 'device', 'agent'],
    ['/access', 'user'],
    ['/access?tab=groups', 'group'],
    ['/access?tab=organisations', 'organisation'],
    ['/access?tab=roles', 'role'],
    [`${project}/access`, 'user'],
    [`${project}/access?tab=api-keys`, 'key'],
    [`${project}/schemas?name=one`, 'description'],
    [`${project}/schemas/edit?name=one`, 'choice'],
    [`${project}/compare?from=default&to=prod`, 'member', 'value'],
    [`${project}/activity`, 'message'],
    [project, 'member'],
    [`${project}/config?env=default&key=${encodeURIComponent(markup('link'))}`, 'link'],
    [`${project}/config?${config}`, 'member', 'value', 'message'],
    [`${project}/edit?${config}`, 'member', 'description', 'choice'],
  ] as [string, ...string[]][]) {
    await go(page, path);
    if (path.includes('/compare')) await button(page, `Details of ${key}`).click();
    await shows(...names);
  }
  await field(page, markup('member')).selectOption({ index: 1 });
  await button(page, 'Review').click();
  await field(page, 'Message').fill(markup('$(false)'));
  await expect(page.locator('.diff .added')).toContainText('choice');
  await shows('choice');

  // The copied command is the same change: a shell keeps each text whole.
  await page.getByRole('dialog').getByText('Show command').click();
  const env = {
    ...demo.env,
    PATH: `${dirname(PROGRAM)}:${process.env.PATH}`,
    GUARDIAN_SERVER: demo.url,
    GUARDIAN_TOKEN: demo.dev.api_key,
  };
  execFileSync('bash', ['-c', await page.getByRole('group', { name: 'Command', exact: true }).innerText()], { env });
  const { items } = await demo.api('GET', `${project}/activity`);
  expect(items[0].message).toBe(markup('$(false)'));
  await go(page, project);
  await button(page, 'Show command').click();
  for (const name of ['Command', 'curl']) {
    const command = await page.getByRole('group', { name, exact: true }).innerText();
    expect(execFileSync('bash', ['-c', command], { env, encoding: 'utf8', stdio: 'pipe' })).toContain(key);
  }
  await button(page, 'Done').click();
  await expect(page.getByRole('dialog')).toBeHidden();

  await page.keyboard.press('Control+k');
  await expect(page.getByRole('combobox', { name: 'Search keys, values and pages' })).toBeFocused();
  await page.keyboard.type('onerror');
  await expect(page.getByRole('dialog').getByRole('option').first()).toContainText('<img id=x');
  await shows('member');
});

test('the audit is filtered, exported and verified', async ({ page, demo }) => {
  await openAs(page, demo, 'admin@localhost', '/projects/shop/audit');
  await field(page, 'Action').fill('schema.*');
  await field(page, 'Actor').fill('ben@example.com');
  await button(page, 'Filter').click();
  await expect(page).toHaveURL(/actor=user.*action=schema/);
  await expect(page.getByRole('row', { name: 'shop/flags' })).toContainText('ben@example.com');
  await expect(page.getByRole('row').filter({ hasText: 'config.' })).toHaveCount(0);
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Export CSV').click()]);
  expect(readFileSync(await download.path(), 'utf8')).toContain('schema.register');
  await button(page, 'Verify').click();
  await expect(page.getByText(/All [\d,]+ records are unchanged/)).toBeVisible();
});

test('a new project gets an environment, a config and an inferred schema', async ({ page, demo }) => {
  await openAs(page, demo, 'admin@localhost', '/');
  await button(page, 'New project').click();
  await field(page, 'Name').fill('blog');
  await field(page, 'Protect prod').uncheck();
  await page.getByRole('checkbox', { name: 'Let them inherit' }).check();
  await button(page, 'Create project').click();
  const pages = page.getByRole('navigation', { name: 'Project' }).getByRole('link');
  await expect(pages).toHaveText(['Get started', 'Configs', 'Flags', 'Access', 'Settings']);
  // The next dialog offers the environments that the console has read.
  await expect(page.locator('.steps .environment')).toHaveText(['base', 'dev', 'prod']);
  await link(page, 'Configs').click();
  await button(page, 'New environment').click();
  await field(page, 'Name').fill('canary');
  await field(page, 'Inherits from').selectOption('prod');
  await button(page, 'Review').click();
  await confirm(page, 'Create environment');

  await button(page, 'New config').click();
  await field(page, 'Key').fill('my site');
  await button(page, 'Continue').click();
  await expect(page.getByRole('alert')).toContainText('A key has up to 255 letters');
  await field(page, 'Key').fill('site');
  await button(page, 'Continue').click();
  await field(page, 'Name of a new field of the document').fill('title');
  await button(page, 'Add').click();
  await expect(field(page, 'title')).toBeFocused();
  await page.keyboard.type('News');
  await button(page, 'Review').click();
  await confirm(page, 'Save to base', 'First');
  await expect(link(page, '"News"')).toBeVisible();

  await link(page, 'Schemas').click();
  await link(page, 'New schema').click();
  await field(page, 'Name').fill('site');
  await button(page, 'Infer from documents').click();
  await button(page, 'Infer').click();
  await button(page, 'Review').click();
  await confirm(page, 'Save the schema', 'From the documents');
  await button(page, 'Bind configs').click();
  await button(page, 'Review').click();
  await confirm(page, 'Bind');
  const refusal = demo.api('PUT', '/projects/blog/environments/prod/configs/site?overwrite=true', {
    content: { title: 1 },
  });
  await expect(refusal).rejects.toThrow('422');
});

test('an environment returns to a time', async ({ page, demo }) => {
  const { updated_at } = await demo.put('dev/clock.a', { content: 1 });
  const time = new Date(Math.floor(Date.parse(updated_at) / 1000) * 1000 + 1000);
  await expect.poll(() => Date.now()).toBeGreaterThan(time.getTime());
  await demo.put('dev/clock.a', { content: 2 });
  await openAs(page, demo, 'ana', '/projects/shop/activity?env=dev&prefix=clock.');
  await button(page, 'Return to a time').click();
  await field(page, 'Time').fill(time.toLocaleString('sv').replace(' ', 'T').replace(/:00$/, ''));
  await button(page, 'Review').click();
  await confirm(page, 'Roll back');
  expect((await demo.get('dev/clock.a')).content).toBe(1);
});

test('a role with a scope sees which cells it may not read', async ({ page, demo }) => {
  const id = await demo.addUser('scoped@example.com');
  await demo.api('PUT', '/groups/carts', { display_name: 'Carts' });
  await demo.api('PUT', `/groups/carts/members/${id}`);
  await demo.api('PUT', '/projects/shop/members/group:carts', {
    role: 'viewer',
    environments: ['prod'],
    key_prefixes: ['cart.'],
  });
  await openAs(page, demo, 'ana', '/projects/shop/access');
  await button(page, 'Give a role').click();
  await field(page, 'User or group').fill('scoped@example.com');
  await field(page, 'dev').check();
  await button(page, 'Save the role').click();
  await expect(page.getByRole('dialog')).toBeHidden();
  await openAs(page, demo, 'scoped');
  await expect(page.getByRole('row', { name: /orders.database/ })).toContainText('no access');
  await expect(page.getByRole('columnheader')).toHaveText(['Key and last use', /^dev/, /^prod/]);
  expect(await page.content()).not.toContain('orders-primary');
  await expect(page.getByRole('alert')).toHaveCount(0);
});

test('an operator moves the leadership, and pauses changes', async ({ page, own }) => {
  await own.startSteady();
  await openAs(page, own, 'admin@localhost', '/cluster');
  const before = await own.leader();
  await button(page, /^Make leader: /)
    .first()
    .click();
  await button(page, 'Transfer leadership').click();
  await expect(page.getByRole('dialog')).toBeHidden();
  await expect.poll(async () => (await own.leader()) ?? before).not.toBe(before);

  await button(page, 'Make read-only').click();
  await button(page.getByRole('dialog'), 'Make read-only').click();
  await expect(page.getByText('The cluster is read-only for maintenance.')).toBeVisible();
  await expect(own.api('POST', '/projects', { name: 'paused' })).rejects.toThrow('read_only');
  await button(page, 'Accept changes').click();
  await button(page.getByRole('dialog'), 'Accept changes').click();
  await expect(button(page, 'Make read-only')).toBeVisible();
  await expect(page.getByRole('figure').first()).toContainText(/now \d/);
  await expectFitsDarkPhone(page);
});
