// A beta: segments that flags share, and switches that act on what the screen shows.
import { evaluate, fillCondition, group } from './kit/flags';
import { button, confirm, expect, expectAccessible, field, link, openAs, test } from './kit/test';

test('a beta reaches only its segment, follows its edits, and is turned on with the rules on the screen', async ({
  page,
  demo,
}) => {
  const root = '/projects/beta';
  const config = (environment: string, key: string) => `${root}/environments/${environment}/configs/${key}`;
  const users = [...['ann', '42', 'cy', 'stranger'].map((targetingKey) => ({ targetingKey })), { premium: true }];
  const variants = async () => (await evaluate(demo, 'beta', 'checkout', users)).join(' ');
  const dialog = page.getByRole('dialog');
  const rule = (number: number) => group(page, `Rule ${number}`);
  await demo.api('POST', '/projects', { name: 'beta' });
  for (const name of ['staging', 'prod']) await demo.api('POST', `${root}/environments`, { name, unprotected: true });

  await openAs(page, demo, 'admin@localhost', `${root}/segments`);
  await button(page, 'New segment').click();
  await field(page, 'Key').fill('testers');
  await field(page, 'Users').fill('ann, 42');
  await button(page, 'Split into lines').click();
  await button(page, 'Review').click();
  await confirm(page, 'Create segment');
  await expect(page.getByRole('region', { name: 'Used by' })).toContainText('No flag uses this segment');

  await link(page, 'Flags').click();
  await button(page, 'New flag').click();
  await field(page, 'Key').fill('checkout');
  await button(page, 'Review').click();
  await confirm(page, 'Create flag');
  await button(page, 'Add a segment').click();
  await expect(button(page, 'Save and turn on')).toHaveAccessibleDescription('Rule 1: Choose a segment.');
  await field(rule(1), 'Segment').selectOption('testers');
  await field(rule(1), 'These users get').selectOption({ label: 'on' });
  await expect(rule(1)).toContainText('is one of “ann”, “42”');
  await expect(button(page, 'Schedule steps')).toHaveAccessibleDescription(/Save or discard your changes/);

  // The table does not show the draft, so its switch refuses.
  await link(page, 'All flags').click();
  const toggle = page.getByRole('switch', { name: 'checkout in prod' });
  await expect(page.getByRole('cell')).toContainText(['No such flag', 'Disabled', 'draft']);
  await expect(page.getByRole('rowheader')).toHaveText(['checkout']);
  await expect(toggle).toHaveAccessibleDescription(/unsaved changes/);
  await link(page, 'checkout').click();
  await button(page, 'Save and turn on').click();
  await expect(dialog).toContainText('If the user is in the segment testers, users get on.');
  await confirm(page, 'Save and turn on');
  await expect(button(page, 'Discard draft')).toBeHidden();
  expect(await variants()).toBe('on on off off off');

  await field(page, 'Everyone else gets').selectOption({ label: 'on' });
  await expect(group(page, 'Fallback')).toContainText('Everyone gets on, whether a rule matches or not.');
  await button(page, 'Give everyone else off').click();

  // A kill neither waits for a draft nor saves it.
  await button(page, 'Add a rule').click();
  await toggle.click();
  await expect(dialog).toContainText('stay a draft');
  await confirm(page, 'Kill flag');
  await fillCondition(rule(2), 'premium', 'is', 'true');
  await field(rule(2), 'These users get').selectOption({ label: 'on' });
  await expectAccessible(page);

  // Two people edit the segment. The kill stays, and the flag's draft has no conflict.
  await link(page, 'Open the segment').click();
  await field(page, 'Users').fill('ann\n42\ncy');
  await demo.api('PUT', `${config('prod', 'testers')}?overwrite=true`, { content: { users: ['42'] } });
  await expect(page.getByRole('region', { name: 'Members' })).toContainText('Removes “ann”.');
  await button(page, 'Merge into my draft').click();
  await button(page, 'Review').click();
  await confirm(page, 'Save to prod', 'Invite Cy');
  await expect(page.getByRole('list', { name: 'History' })).toContainText('Invite Cy');
  expect(await variants()).toBe('off off off off off');
  await link(page.getByRole('region', { name: 'Used by' }), 'checkout').click();
  await toggle.click();
  await confirm(page, 'Save and turn on');
  expect(await variants()).toBe('off on on off on');

  await link(page, 'Segments').click();
  await expect(page.getByRole('cell')).toContainText(['No such segment', '2 users', '2 users']);
  await link(page, 'testers').click();
  await field(page, 'Who is in it').selectOption('condition');
  await fillCondition(group(page, 'Condition 1'), 'targetingKey', 'starts with', 'a');
  await button(page, 'Review').click();
  await confirm(page, 'Save to prod', 'Invite by name');
  expect(await variants()).toBe('on off off off on');
  await page.setViewportSize({ width: 390, height: 844 });
  expect(await page.getByRole('main').evaluate((main) => main.scrollWidth - main.clientWidth)).toBe(0);
});
