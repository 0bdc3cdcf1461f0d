// The first visit: from no project to an application that reports, and what guards its names and secrets.
import type { Locator, Page } from '@playwright/test';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './kit/cluster';
import { button, confirm, expect, expectAccessible, field, link, openAs, test } from './kit/test';

const shown = (scope: Page | Locator, name: string) => scope.getByRole('group', { name, exact: true }).innerText();

test('a new project leads to an application that reports', async ({ page, demo }) => {
  const dialog = page.getByRole('dialog');
  const step = page.locator('[aria-current=step] h2');
  await openAs(page, demo, 'admin@localhost', '/');
  await button(page, 'New project').click();
  await field(dialog, 'Name').fill('My Shop');
  await expect(dialog.getByRole('alert')).toContainText('lower case');
  await button(dialog, 'Use my-shop').click();
  await expect(field(dialog, 'Display name')).toHaveValue('My Shop');
  await field(dialog, 'Environments').fill('dev, staging, prod');
  await dialog.getByRole('checkbox', { name: 'Let them inherit' }).check();
  await page.route('**/my-shop/environments', (route) =>
    route.request().postData()?.includes('staging') ? route.abort() : route.continue(),
  );
  await button(dialog, 'Create project').click();
  await expect(dialog.getByRole('alert')).toContainText(/my-shop is created, but.*staging is not created/);
  await page.unrouteAll();
  await field(dialog, 'Protect prod').uncheck();
  await button(dialog, 'Create project').click();
  await expect(step).toContainText('Write a first config');
  await expect(page.locator('.steps .environment')).toHaveText(['base', 'dev', 'staging', 'prod']);

  await button(page, 'Write a config').click();
  await field(dialog, 'Key').fill('web/app');
  await field(dialog, 'Document').fill('{"id": 18446744073709551617}');
  await page.keyboard.press('Escape');
  await button(page, 'Write a config').click();
  await expect(field(dialog, 'Document')).toHaveValue('{"id": 18446744073709551617}');
  await button(dialog, 'Review').click();
  await confirm(page, 'Save to base');
  await expect(step).toContainText('Create an API key');
  const sealed = { content: { password: 'hunter2' }, secrets: ['/password'] };
  await demo.api('PUT', '/projects/my-shop/environments/base/configs/web.database?overwrite=true', sealed);

  await button(page, 'New API key').click();
  await expect(field(dialog, 'Expires')).toBeInViewport({ ratio: 1 });
  await field(dialog, 'Name').fill('Web server');
  await dialog.getByRole('checkbox', { name: 'Read secret values' }).check();
  await field(dialog, 'All environments').uncheck();
  await button(dialog, 'Create API key').click();
  await expect(dialog.getByRole('alert')).toContainText('at least one environment');
  await field(dialog, 'staging').check();
  await button(dialog, 'Create API key').click();
  const secret = await shown(dialog, 'Secret');
  const settings = await shown(dialog, 'In your shell');
  for (const [key, text] of Object.entries({ 'web.database': 'hunter2', 'web/app': '{"id":18446744073709551617}' })) {
    await field(dialog, 'Config').selectOption(key);
    const curl = `${settings}\n${await shown(dialog, 'Run')}`;
    expect(execFileSync('bash', ['-c', curl], { input: secret, encoding: 'utf8' })).toContain(text);
  }
  await field(dialog, 'Python').check();
  writeFileSync(join(demo.home, 'app.py'), await shown(dialog, 'app.py'));
  const python = `${settings}\nexec ${await shown(dialog, 'Run')}`;

  await page.keyboard.press('Escape');
  await expect(dialog.getByRole('group', { name: 'Secret' })).toBeInViewport();
  await expect(button(dialog, 'Keep it open')).toBeFocused();
  await expectAccessible(page);
  await button(dialog, 'Keep it open').click();
  await dialog.getByRole('group', { name: 'Secret' }).click();
  await page.keyboard.press('ControlOrMeta+c');
  await page.keyboard.press('Escape');
  await expect(dialog).toBeHidden();

  await expect(step).toContainText('Connect your application');
  await expect(field(page, 'Environment')).toHaveValue('staging');
  const env = { ...process.env, PYTHONPATH: join(ROOT, 'sdks/python/src'), GUARDIAN_CACHE_DIR: demo.home };
  const app = spawn('bash', ['-c', python], { cwd: demo.home, env, stdio: ['pipe', 'ignore', 'inherit'] });
  const exit = once(app, 'exit');
  try {
    app.stdin.end(secret);
    await expect(page.getByText(/has 1 instance/)).toContainText(/staging.*:web-server:/);
    await expect(step).toContainText('Change a config in stages');
    await button(page, 'Protect staging').click();
    await confirm(page, 'Protect staging');
    await expect(link(page, 'Change web.database in staging')).toBeVisible();
  } finally {
    app.kill();
    await exit;
  }
  // Only a normal exit reports the shutdown.
  expect(app.exitCode).toBe(0);
});

test('a project with only its default has a next step, and a secret outlasts Back', async ({ page, demo }) => {
  const dialog = page.getByRole('dialog');
  const root = '/projects/untouched';
  await demo.api('POST', '/projects', { name: 'untouched' });
  await openAs(page, demo, 'admin@localhost', root);
  const card = page.getByRole('region', { name: 'Next step' });
  await expect(card).toContainText('Choose the environments');
  await link(card, 'Continue the setup').click();
  await button(page, 'Add environments').click();
  await dialog.getByRole('checkbox', { name: 'Let them inherit' }).check();
  await button(dialog, 'Create environments').click();
  await expect(page.locator('.steps .environment')).toHaveText(['base', 'dev', 'prod']);

  await button(page, 'New API key').click();
  await field(dialog, 'Name').fill('deploy');
  await dialog.getByRole('radio', { name: 'A pipeline' }).check();
  await expect(dialog.getByRole('checkbox', { name: 'All environments' })).toBeChecked();
  await button(dialog, 'Create API key').click();
  const secret = await shown(dialog, 'Secret');
  await page.goBack();
  await expect(dialog.getByRole('alert')).toContainText('You have not copied it');
  expect(await shown(dialog, 'Secret')).toBe(secret);
  await button(dialog, 'Close without copying').click();
  await expect(card).toContainText('Write a first config');
  await button(card, 'Hide the next step').click();
  await expect(card).toBeHidden();
});

test('a viewer meets no refusal on the page Access', async ({ page, demo }) => {
  const refused: string[] = [];
  page.on('response', (response) => response.status() === 403 && refused.push(response.url()));
  await openAs(page, demo, 'dara', '/projects/shop/access');
  await expect(page.getByRole('table', { name: 'Your roles' })).toContainText('viewer');
  for (const tab of ['Members', 'Invitations', 'API keys', 'Enrolment', 'Rights']) {
    await link(page, tab).click();
    await expect(link(page, tab)).toHaveAttribute('aria-current', 'page');
    await expect(page.getByText('Your role does not show')).toBeVisible();
  }
  expect(refused).toEqual([]);
});
