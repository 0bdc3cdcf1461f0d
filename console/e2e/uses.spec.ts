// The day of a key's last use: its filters, the deletion of unused flags, and the warning for a key in use.
import { evaluate } from './kit/flags';
import { ADMIN, createProject, expectFitsDarkPhone } from './kit/rollouts';
import { button, confirm, expect, field, link, openAs, test } from './kit/test';

test('unused flags are found and deleted together, and one in use is warned of', async ({ page, demo }) => {
  const { root } = await createProject(demo, 'tidied');
  const dialog = page.getByRole('dialog');
  const status = page.getByRole('main').getByRole('status');
  await demo.api('POST', `${root}/environments`, { name: 'eu', base: 'prod' });
  const put = { op: 'put', environment: 'prod', expected_version: 'any' };
  const content = { state: 'ENABLED', variants: { on: true, off: false }, defaultVariant: 'on' };
  const operations = [
    ...Array.from({ length: 200 }, (_, at) => ({ ...put, key: `db-${at}`, content: at })),
    ...['listed', 'live', 'old', 'older'].map((key) => ({ ...put, key, schema: { name: 'guardian.flag' }, content })),
  ];
  await demo.api('POST', `${root}/transactions`, { operations });
  await demo.api('PUT', `${root}/environments/eu/configs/old?overwrite=true`, { mode: 'hide', content: null });
  await evaluate(demo, 'tidied', 'live', [{}]);
  await demo.api('GET', `${root}/environments/prod/configs?prefix=list&include=content`);
  await expect
    .poll(() => demo.api('GET', `${root}/uses?prefix=li`))
    .toMatchObject({ items: [{ state: 'unused' }, { unknown_reason: 'bulk' }, { state: 'used' }] });

  // The flag is beyond the first page of the matrix.
  await openAs(page, demo, ADMIN, `${root}?use=used`);
  await expect(page.getByRole('rowheader')).toHaveText([/^live Used (today|yesterday)$/]);
  await link(page, 'live in prod: set here, On Everyone gets on').click();
  await expect(page.getByRole('definition').filter({ hasText: /^Used/ })).toBeVisible();
  await button(page, 'Delete').click();
  await expect(dialog).toContainText('removes live from prod, where a program used it');

  await page.goto(`${demo.url}/ui${root}/flags?use=unknown`);
  await expect(page.getByRole('rowheader')).toHaveText(['listed']);
  await expect(page.getByText('A program fetches it only in bulk')).toBeVisible();
  await field(page, 'Last use').selectOption('Unused for 30 days');
  await expect(status).toHaveText('Found 0 of 4 flags.');

  // What cannot be read does not look unused.
  await page.route('**/uses?*', (route) => route.fulfill({ status: 500 }));
  await field(page, 'Last use').selectOption('Unused');
  await expect(status).toContainText('The last uses could not be read.');
  await expect(page.getByRole('rowheader')).toHaveCount(0);
  await page.unroute('**/uses?*');
  await button(page, 'Try again').click();
  await expect(page.getByRole('row').filter({ hasText: 'Unused since' })).toHaveText([/^old/, /^older/]);
  await expectFitsDarkPhone(page);
  await button(page, 'Choose flags to delete').click();
  await expect(dialog).toContainText('created in the last 7 days start unticked');
  await field(dialog, 'All (0 of 2 ticked)').click();
  await button(dialog, 'Review').click();
  await expect(dialog).toContainText('No program is known to have used a removed key');

  // A use that begins during the review stops the deletion.
  await evaluate(demo, 'tidied', 'older', [{}]);
  await expect.poll(() => demo.api('GET', `${root}/uses?prefix=older`)).toMatchObject({ items: [{ state: 'used' }] });
  await field(dialog, 'Message').fill('Unused');
  await button(dialog, 'Delete 2 flags').click();
  await expect(dialog.getByText('removes older from prod, where a program used it')).toBeInViewport();
  await expect(dialog).not.toContainText('No program is known');
  await button(dialog, 'Delete 2 flags').click();
  await field(dialog, 'Go on despite the warnings below').check();
  await demo.api('GET', `${root}/environments/prod/configs/older`);
  await confirm(page, 'Delete 2 flags', 'Unused');
  await expect(status).toHaveText('Found 0 of 2 flags.');
  await expect(demo.api('GET', `${root}/environments/eu/configs/old?layer=own`)).rejects.toThrow('config_not_found');
});

test('a list reads the last uses only as far as it shows keys', async ({ page, demo }) => {
  const { root } = await createProject(demo, 'lengthy');
  const put = { op: 'put', environment: 'prod', expected_version: 'any' };
  const content = { state: 'ENABLED', variants: { on: true, off: false }, defaultVariant: 'on' };
  const operations = [
    ...Array.from({ length: 1100 }, (_, at) => ({ ...put, key: `db-${at}`, content: at })),
    { ...put, key: 'late', schema: { name: 'guardian.flag' }, content },
  ];
  await demo.api('POST', `${root}/transactions`, { operations });
  const laterPages: string[] = [];
  page.on('request', (request) => /\/uses\?.*page_token/.test(request.url()) && laterPages.push(request.url()));

  await openAs(page, demo, ADMIN, root);
  await expect(page.getByRole('rowheader', { name: 'db-0' })).toContainText('Unused');
  expect(laterPages).toEqual([]);

  // The flag is beyond the first page of the uses.
  await page.goto(`${demo.url}/ui${root}/flags`);
  await expect(page.getByRole('row', { name: 'late' })).toContainText('Unused');
});
