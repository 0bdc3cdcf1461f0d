// The table of configs and the page of one: copies and moves, the filter of differences, and long values.
import { ADMIN, createProject, expectFitsDarkPhone, group } from './kit/rollouts';
import { button, confirm, expect, field, openAs, test } from './kit/test';

test('a copy keeps layers and secrets, and moving percentages needs a tick', async ({ page, demo }) => {
  const dialog = page.getByRole('dialog');
  const root = '/projects/copied';
  const config = (name: string) => `${root}/environments/${name.replace('/', '/configs/')}`;
  const put = (name: string, body: object) => demo.api('PUT', `${config(name)}?overwrite=true`, body);
  const reviewKey = async (key: string) => {
    await field(dialog, 'New key').fill(key);
    await button(dialog, 'Review').click();
  };
  await demo.api('POST', '/projects', { name: 'copied' });
  await demo.api('POST', `${root}/environments`, { name: 'prod', base: 'default', unprotected: true });
  await put('default/db', { content: { host: 'test', pool: 1 } });
  await put('prod/db', { mode: 'merge', content: { host: 'live', password: 'hunter2' }, secrets: ['/password'] });
  const targeting = { fractional: Object.entries({ on: 10, off: 90 }) };
  await put('default/cart', {
    schema: { name: 'guardian.flag' },
    content: { state: 'ENABLED', variants: { on: true, off: false }, defaultVariant: 'off', targeting },
  });
  await page.request.post(`${demo.url}/compat/ofrep/copied/prod/ofrep/v1/evaluate/flags/cart`, {
    headers: { Authorization: `Bearer ${demo.dev.api_key}` },
    data: { context: { targetingKey: 'ann' } },
    failOnStatusCode: true,
  });

  await openAs(page, demo, ADMIN, `${root}/config?env=default&key=db`);
  await button(page, 'Copy').click();
  for (const [key, fault] of Object.entries({ db: 'another key', 'a b': 'A key has up to', cart: 'already' })) {
    await reviewKey(key);
    await expect(dialog.getByRole('alert')).toContainText(fault);
  }
  await reviewKey('database');
  await expect(group(page, 'Environments reached')).toContainText('prod');
  await expect(group(page, 'Readers')).toContainText(/0 live instances\..*also has clients of OpenFeature/);
  await expect(dialog).not.toContainText('hunter2');
  await confirm(page, 'Copy');
  await expect(page.locator('h1')).toHaveText('database');
  for (const key of ['db', 'database']) {
    expect(await demo.api('GET', `${config(`prod/${key}`)}?reveal=true`)).toMatchObject({
      content: { host: 'live', pool: 1, password: 'hunter2' },
      secrets: ['/password'],
    });
  }

  await page.goto(`${demo.url}/ui${root}/config?env=prod&key=cart`);
  await button(page, 'Move').click();
  await reviewKey('basket');
  const tick = field(dialog, 'Let its percentages select other users');
  await expect(button(dialog, 'Move')).toHaveAccessibleDescription('The server refuses this change.');
  await tick.check();
  await confirm(page, 'Move');
  await expect(page.locator('h1')).toHaveText('basket');
  await expect(demo.api('GET', config('prod/cart'))).rejects.toThrow('config_not_found');

  await demo.api('PUT', `${root}/environments/prod/policy`, { approvals: 1 });
  await button(page, 'Move').click();
  await reviewKey('trolley');
  await tick.check();
  await confirm(page, 'Propose');
  await expect(page).toHaveURL(/changes\/1$/);
});

test('a phone starts at production, and only real differences are shown', async ({ page, demo }) => {
  const { root } = await createProject(demo, 'differing');
  const put = (environment: string, key: string, content: unknown) =>
    demo.api('PUT', `${root}/environments/${environment}/configs/${key}?overwrite=true`, { content });
  const half = 'a'.repeat(5000);
  await demo.api('POST', `${root}/environments`, { name: 'staging' });
  await put('staging', 'limits', { items: 10 });
  await put('prod', 'terms', { text: half + half });
  await put('staging', 'terms', { text: `${half}!${half}` });

  await page.setViewportSize({ width: 390, height: 844 });
  await openAs(page, demo, ADMIN, root);
  await expect(page.getByRole('columnheader', { name: 'prod' })).toBeInViewport({ ratio: 0.95 });
  await expect(page.getByRole('rowheader')).toHaveText([/^limits /, /^terms /]);
  // The empty environment `default` makes no difference.
  await field(page, 'Only differences').check();
  await expect(page.getByRole('rowheader')).toHaveText([/^terms /]);

  await page.goto(`${demo.url}/ui${root}/compare?from=staging&to=prod`);
  await button(page, 'Details of terms').click();
  const diff = group(page, 'Differences');
  await expect(diff.getByRole('mark')).toHaveText(['!']);
  expect((await diff.innerText()).length).toBeLessThan(1000);
  await expectFitsDarkPhone(page);
  await button(page, 'Show whole lines').click();
  await expect(diff).toContainText(`${half}!${half}`);
});
