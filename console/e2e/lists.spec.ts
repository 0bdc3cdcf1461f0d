// Long lists: their filters reach beyond the first page, and are part of the URL.
import type { Page } from '@playwright/test';
import { ADMIN, createProject, expectFitsDarkPhone } from './kit/rollouts';
import { button, confirm, expect, field, link, openAs, test } from './kit/test';

const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
const status = (page: Page) => page.getByRole('main').getByRole('status');

test('a flag beyond the first page is found by its text, its state and its age', async ({ page, demo }) => {
  const { root } = await createProject(demo, 'many-flags');
  const operations = range(60).map((at) => ({
    op: 'put',
    environment: 'prod',
    key: `flag-${100 + at}`,
    expected_version: 'any',
    schema: { name: 'guardian.flag' },
    content: {
      state: at === 59 ? 'DISABLED' : 'ENABLED',
      variants: { on: true, off: false },
      description: `Number ${at}`,
      metadata: { team: at % 20 === 19 ? 'payments' : 'search' },
    },
  }));
  await demo.api('POST', `${root}/transactions`, { operations });

  await openAs(page, demo, ADMIN, `${root}/flags`);
  await expect(status(page)).toHaveText('More than 50 flags. The first 50 are shown.');
  await field(page, 'Filter').fill('team Payments');
  await expect(status(page)).toHaveText('Found 3 of 60 flags.');
  await field(page, 'State').selectOption('Disabled');
  await field(page, 'Last change').selectOption('In the last 7 days');
  await page.reload();
  await expect(page.getByRole('rowheader')).toHaveText(['flag-159Number 59 · team: payments']);
  await field(page, 'Last change').selectOption('Over 30 days ago');
  await expect(page.getByText('No flag matches')).toBeVisible();
  await link(page, 'Flags').click();
  await expect(field(page, 'Filter')).toHaveValue('');

  await page.goto(`${demo.url}/ui${root}/flags?q=flag-15`);
  await expect(status(page)).toHaveText('Found 10 of 60 flags.');
  await field(page, 'Filter').fill('');
  await expect(status(page)).toHaveText('More than 50 flags. The first 50 are shown.');
});

test('a ticket number finds an ended request beyond the first page', async ({ page, demo }) => {
  const { root, config } = await createProject(demo, 'many-requests');
  for (const at of range(52)) {
    const body = { content: { items: 100 + at }, message: `Raise the limit for OPS-${4700 + at}` };
    await demo.api('PUT', `${config}?overwrite=true&propose=true`, body);
    await demo.api('POST', `${root}/changes/${at + 1}/withdraw`, {});
  }

  await openAs(page, demo, ADMIN, `${root}/changes`);
  await field(page, 'Filter').fill('ops-4700');
  await expect(status(page)).toHaveText('Found 1 of 52 requests.');
  await expect(field(page, 'State')).toHaveValue('all');
  await link(page, 'Raise the limit for OPS-4700').click();
  await page.goBack();
  await expect(page.getByRole('list', { name: 'Change requests' }).getByRole('listitem')).toHaveCount(1);
});

test('a comparison counts all differences, has a row for each, and keeps a choice', async ({ page, demo }) => {
  const { root } = await createProject(demo, 'many-differences');
  for (const environment of ['default', 'prod']) {
    const operations = range(60).map((at) => ({
      op: 'put',
      environment,
      key: `db-${100 + at}`,
      expected_version: 'any',
      content: { host: `${environment}-${100 + at}.internal`, ports: environment === 'prod' ? [1, 2, 3] : [1, 3] },
    }));
    await demo.api('POST', `${root}/transactions`, { operations });
  }
  await demo.api('PUT', `${root}/environments/default/configs/new?overwrite=true`, '{"content":9007199254740993}');
  const cells = (key: string) => page.getByRole('rowgroup', { name: key }).getByRole('cell').filter({ hasText: /./ });

  await openAs(page, demo, ADMIN, `${root}/compare`);
  await expect(status(page)).toHaveText('122 differences in 62 configs.');
  await expect(cells('new')).toContainText(['the document', 'no such config', '9007199254740993']);
  await page.getByRole('checkbox', { name: 'new' }).check();
  await field(page, 'Filter').fill('prod-159');
  await expect(status(page)).toHaveText(/^Found 1 difference in 1 config, of 122 .* Not shown: 1 chosen key\.$/);
  await expect(page).toHaveURL(/q=prod-159/);
  await button(page, '⋯ 1 more difference in this config').click();
  await expect(cells('db-159')).toContainText(['/host', 'prod-159', 'default-159', '/ports/1', '2', 'absent']);
  await expectFitsDarkPhone(page);
  await button(page, 'Promote 1 key to prod').click();
  await confirm(page, 'Promote', 'Only the new one');
  await expect(status(page)).toContainText('of 121 differences in 61 configs.');
});
