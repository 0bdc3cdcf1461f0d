// Feature flags: from the first one to a change that needs an approval.
import { button, confirm, expect, field, link, openAs, test } from './kit/test';

const ROOT = '/projects/flags';
const MARKUP = '<img id=x src=x onerror=alert(1)>';

test('a flag is created, switched, split and evaluated, and a viewer only reads it', async ({ page, demo }) => {
  const config = (environment: string) => `${ROOT}/environments/${environment}/configs/shop%2Fbanner`;
  const layer = async () => (await demo.api('GET', `${config('prod')}?layer=own`)).content;
  const toggle = page.getByRole('switch', { name: 'shop/banner' });
  await demo.api('POST', '/projects', { name: 'flags' });
  await demo.api('POST', `${ROOT}/environments`, { name: 'prod', base: 'default' });
  await demo.api('PUT', `${ROOT}/environments/default/configs/limits?overwrite=true`, { content: 1 });

  await openAs(page, demo, 'admin@localhost', `${ROOT}/flags`);
  await expect(page.getByRole('group', { name: 'Base URL' })).toHaveText(`${demo.url}/compat/ofrep/flags/prod`);
  await button(page, 'New flag').click();
  await field(page, 'Key').fill('shop/banner');
  await field(page, 'Create in').selectOption('default');
  await button(page, 'Review').click();
  await confirm(page, 'Create flag');
  await link(page, 'prod').click();
  await button(page, 'Evaluate for this context').click();
  const evaluation = page.getByRole('region', { name: 'Evaluate' });
  await expect(evaluation).toContainText('This flag is off.');
  await expect(toggle).toBeEnabled();
  await toggle.press('Space');
  await confirm(page, 'Turn on', 'Start');
  await expect(evaluation.getByRole('definition')).toHaveText(['on', 'true', 'The flag has no targeting']);
  await toggle.click();
  await confirm(page, 'Turn off', 'Kill');
  await expect(evaluation.getByRole('definition')).toHaveText(['off', 'false', 'The targeting chose it']);
  await expect(toggle).toHaveText('Killed');
  await toggle.click();
  await confirm(page, 'Turn on', 'Back');
  await expect(toggle).toBeChecked();
  expect(await layer()).toEqual({ state: 'ENABLED' });

  // The base gets a rule while the percentages are edited. It is replaced only after a warning.
  await field(page, 'Name of variant 2').fill(MARKUP);
  await field(page, 'Percentages of the users').check();
  await field(page, 'Percent of variant 1').fill('0');
  await expect(button(page, 'Review')).toHaveAccessibleDescription('The percentages add up to 0, not to 100.');
  await field(page, 'Percent of variant 2').fill('100');
  const { content } = await demo.api('GET', config('default'));
  const targeting = { if: [{ '==': [{ var: 'plan' }, MARKUP] }, 'on'] };
  await demo.api('PUT', `${config('default')}?overwrite=true`, { content: { ...content, targeting } });
  await expect(page.getByRole('group', { name: 'Rule', exact: true })).toContainText(MARKUP);
  await expect(button(page, 'Review')).toBeDisabled();
  await button(page, 'Merge into my draft').click();
  await button(page, 'Review').click();
  await expect(page.getByRole('dialog')).toContainText('This change removes the hand-written rule from prod.');
  await confirm(page, 'Save to prod', 'Split');
  await expect(evaluation.getByRole('definition')).toHaveText([MARKUP, 'false', 'The targeting chose it']);
  expect(await layer()).toEqual({
    state: 'ENABLED',
    variants: { [MARKUP]: false, off: null },
    targeting: { fractional: Object.entries({ on: 0, [MARKUP]: 100 }), if: null },
  });

  await demo.api('PUT', `${ROOT}/environments/prod/policy`, { approvals: 1 });
  await link(page, 'All flags').click();
  const rows = page.getByRole('table', { name: 'Flags' }).locator('tbody tr');
  await expect(rows).toContainText([`100% ${MARKUP}`]);
  await toggle.click();
  await confirm(page, 'Propose', 'Stop');
  await expect(page).toHaveURL(/changes\/1$/);

  const { key } = await demo.api('POST', `${ROOT}/api-keys`, { name: MARKUP, permissions: ['config:flag:evaluate'] });
  const headers = { Authorization: `Bearer ${key}`, 'Content-Type': 'application/json' };
  const url = `${demo.url}/compat/ofrep/flags/prod/ofrep/v1/evaluate/flags?consistency=linearizable`;
  expect((await fetch(url, { method: 'POST', headers, body: '{"context":{"targetingKey":"a"}}' })).status).toBe(200);
  await link(page, 'Fleet').click();
  await expect(page.getByRole('table', { name: 'Readers that do not report' })).toContainText(`${MARKUP}OpenFeature`);

  // This viewer may read neither all keys nor the base, which has the binding.
  const viewer = await demo.addUser('flags@example.com');
  await demo.api('PUT', `${ROOT}/members/${viewer}`, {
    role: 'viewer',
    environments: ['prod'],
    key_prefixes: ['shop/'],
  });
  await openAs(page, demo, 'flags', `${ROOT}/flags`);
  await expect(rows).toHaveCount(1);
  await expect(toggle).toBeChecked();
  await expect(toggle).toHaveAccessibleDescription(/You need the role editor/);
  await expect(button(page, 'New flag')).toBeDisabled();
  await link(page, 'shop/banner').click();
  await expect(page.getByText('An open request changes this config')).toBeVisible();
  await expect(toggle).toHaveAccessibleDescription(/You need the role editor/);
  await expect(page.getByRole('region', { name: 'Variants and targeting' }).locator('input:enabled')).toHaveCount(0);
});
