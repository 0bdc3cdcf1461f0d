// A change keeps what its author meant: stopped steps return, an edit keeps its terms, and flags are read as sentences.
import type { Locator, Page } from '@playwright/test';
import { button, confirm, expect, expectAccessible, field, link, openAs, test } from './kit/test';

const FLAG = { state: 'ENABLED', variants: { on: true, off: false }, defaultVariant: 'off' };
const inDays = (days: number): string => new Date(Date.now() + days * 86_400_000).toISOString();
const words = (scope: Page | Locator): Locator => scope.getByRole('list', { name: 'In words' });

test('steps that an edit of their flag stops return with one click, and outlast that of a segment', async ({
  page,
  demo,
}) => {
  const root = '/projects/renewal';
  const config = (environment: string, key: string) => `${root}/environments/${environment}/configs/${key}`;
  const open = async () => (await demo.api('GET', `${root}/changes?state=open`)).items;
  const beta = { if: ['segment:beta', false, false] };
  const targeting = { if: [{ in: [{ var: 'targetingKey' }, ['ann']] }, 'on', beta, 'on'] };
  await demo.api('POST', '/projects', { name: 'renewal' });
  await demo.api('POST', `${root}/environments`, { name: 'prod', base: 'default', unprotected: true });
  await demo.api('PUT', `${config('default', 'beta')}?overwrite=true`, {
    content: { users: ['cy'] },
    schema: { name: 'guardian.segment' },
  });
  await demo.api('PUT', `${config('default', 'sale')}?overwrite=true`, {
    content: { ...FLAG, targeting },
    schema: { name: 'guardian.flag' },
  });

  await openAs(page, demo, 'admin@localhost', `${root}/flags?env=prod&key=sale`);
  const dialog = page.getByRole('dialog');
  await button(page, 'Schedule steps').click();
  await button(dialog, 'Remove step 2').click();
  for (const step of [1, 2]) await field(dialog, `Time of step ${step}`).fill(inDays(step + 1).slice(0, 16));
  await button(dialog, 'Review').click();
  await field(dialog, 'Message').fill('Launch');
  await button(dialog, 'Schedule 2 steps').click();
  await expect(dialog).toBeHidden();
  const terms = (await open()).map(({ not_before, message }: Record<string, string>) => ({
    not_before,
    message,
    stale: false,
  }));
  const renew = async () => {
    await expect(words(dialog)).toContainText(['New Everyone else gets 10% on', 'New Everyone else gets 100% on']);
    await expectAccessible(page);
    await button(dialog, 'Schedule 2 steps again').click();
    await expect(dialog).toBeHidden();
    expect(await open()).toMatchObject(terms);
  };

  // The steps have copied the rules of the base, which now change.
  await link(page, 'default').click();
  await field(page, 'Values').fill('ann\nben');
  await button(page, 'Review').click();
  await expect(words(dialog)).toContainText('Adds “ben”.');
  await expect(dialog).toContainText('This stops 2 scheduled steps');
  await field(dialog, 'Message').fill('Add Ben');
  await button(dialog, 'Save to default').click();
  await button(dialog, 'Not now').click();
  await page.goto(`${demo.url}/ui${root}`);
  const attention = page.getByRole('region', { name: 'Needs attention' });
  await expect(attention.getByRole('listitem')).toHaveCount(2);
  await button(attention, 'Schedule again').first().click();
  await renew();
  await expect(attention).toBeHidden();

  const { id } = await demo.api('PUT', `${config('default', 'beta')}?overwrite=true&propose=true`, {
    content: { users: ['cy', 'dee'] },
  });
  await page.goto(`${demo.url}/ui${root}/changes/${id}`);
  await expect(words(page)).toContainText(['Adds “dee”.', 'The segment beta has other members.']);
  await expect(page.getByText('This stops')).toBeHidden();
  await expect(page.getByRole('group', { name: 'Differences' })).toHaveCount(0);
  await button(page, 'Apply').click();
  await button(dialog, 'Apply').click();
  await expect(dialog).toBeHidden();
  expect(await open()).toMatchObject(terms);
  const last = await demo.text('GET', `${config('prod', 'sale')}?scheduled_at=${inDays(9)}`);
  expect(last).toMatch(/\["ann","ben"\].*\["on",100\]/);
});

test('a promotion over a kill and its history are sentences, and an edit keeps its terms', async ({ page, demo }) => {
  const root = '/projects/sentences';
  const put = (environment: string, key: string, body: object) =>
    demo.api('PUT', `${root}/environments/${environment}/configs/${key}?overwrite=true`, body);
  const flag = (targeting: object) => ({ content: { ...FLAG, targeting }, schema: { name: 'guardian.flag' } });
  await demo.api('POST', '/projects', { name: 'sentences' });
  await demo.api('POST', `${root}/environments`, { name: 'prod', unprotected: true });
  await put('default', 'sale', flag({ fractional: Object.entries({ on: 20, off: 80 }) }));
  await put('prod', 'sale', flag({ if: ['killed', 'off', null] }));

  await openAs(page, demo, 'admin@localhost', `${root}/compare`);
  const dialog = page.getByRole('dialog');
  await button(page, 'Details of sale').click();
  await expect(words(page)).toContainText('prod The flag is killed');
  await field(page, 'Choose all').check();
  await button(page, 'Promote 1 key to prod').click();
  await expect(dialog.getByRole('radio').last()).toHaveAccessibleName(/^Keep in prod: The flag is killed/);
  await dialog.getByRole('radio', { name: 'for when the kill in prod has ended: Everyone gets 20% on' }).check();
  await button(dialog, 'Review').click();
  await expect(dialog).toContainText('prod/sale stays killed');
  await confirm(page, 'Promote', 'Release');
  await page.goto(`${demo.url}/ui${root}/flags?env=prod&key=sale`);
  await link(page, 'History').click();
  await button(page, 'Differences').first().click();
  await expect(words(page)).toContainText('New Everyone gets 20% on, 80% off.');

  const terms = { not_before: inDays(1), not_after: inDays(3), message: 'The new price' };
  const plan = { stages: [{ percent: 100, bake_seconds: 7 }], untested: 'allow' };
  const query = new URLSearchParams({ ...terms, propose: 'true', plan: JSON.stringify(plan) });
  await put('prod', 'price', { content: { cents: 1 } });
  // Only its author may edit a request.
  const { email, password } = demo.dev.admin;
  const session = await page.request.post(`${demo.url}/api/v1/auth/login?mode=cookie`, { data: { email, password } });
  const proposal = await page.request.put(`${demo.url}/api/v1${root}/environments/prod/configs/price?${query}`, {
    headers: { 'X-CSRF-Token': (await session.json()).csrf_token, 'If-Match': '*' },
    data: { content: { cents: 2 } },
  });
  expect(proposal.status(), await proposal.text()).toBe(202);
  const freezes = [{ from: inDays(0.5), until: inDays(2), reason: 'stocktaking' }];
  await demo.api('PUT', `${root}/environments/prod/policy`, { approvals: 0, freezes });
  await page.goto(`${demo.url}/ui${root}/changes/1`);
  await link(page, 'Edit').click();
  await field(page, 'cents').fill('3');
  await button(page, 'Review and propose').click();
  await expect(dialog).toContainText(/frozen/);
  await expect(dialog).not.toContainText('This stops');
  await expect(field(dialog, 'At a later time')).toBeChecked();
  await confirm(page, 'Schedule');
  expect(await demo.api('GET', `${root}/changes/2`)).toMatchObject({ ...terms, plan, replaces: 1 });
});
