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
