// A config that is a text: made, shown, edited and compared as a file, byte for byte.
import type { Locator } from '@playwright/test';
import { ADMIN, group } from './kit/rollouts';
import { button, confirm, expect, expectAccessible, field, openAs, test } from './kit/test';

const ROOT = '/projects/texts';
const LINES = Array.from({ length: 2000 }, (_, at) => `\tsetting-${at + 1} "<b>on</b>"`);
/** It has a BOM, tabs, both endings, a lone carriage return, and no final newline. */
const MIXED = `\ufeff# start\r\n${LINES.join('\n')}\r\nlone\rreturn\nend`;

const changed = (scope: Locator): Locator => scope.locator('.diff :is(.removed, .added)');

test('a text is edited as a file, and compared line by line wherever it differs', async ({ page, demo }) => {
  const config = (environment: string) => `${ROOT}/environments/${environment}/configs/app.conf`;
  const stored = async (environment: string) => (await demo.api('GET', config(environment))).content;
  const open = (path: string) => page.goto(`${demo.url}/ui${ROOT}/${path}`);
  const editor = page.getByRole('textbox', { name: 'Text' });
  const dialog = page.getByRole('dialog');
  const main = page.getByRole('main');
  await demo.api('POST', '/projects', { name: 'texts' });
  for (const name of ['staging', 'prod']) await demo.api('POST', `${ROOT}/environments`, { name, unprotected: true });

  // A new config keeps the endings of what is pasted, and later gives them to new lines.
  await openAs(page, demo, ADMIN, `${ROOT}/edit?env=staging&key=app.conf`);
  await button(page, 'Paste text').click();
  await editor.evaluate((element) => {
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', 'a {\r\n\tb;\r\n}\r\n');
    element.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
  });
  await button(page, 'Review').click();
  await confirm(page, 'Save to staging', 'First');
  await expect(page.getByRole('group', { name: 'Text' })).toContainText('a {\n\tb;\n}');
  await open('edit?env=staging&key=app.conf');
  await editor.getByText('b;').click();
  await page.keyboard.type('\nc;');
  await button(page, 'Review').click();
  await confirm(page, 'Save to staging', 'Second');
  expect(await stored('staging')).toBe('a {\r\n\tb;\r\n\tc;\r\n}\r\n');

  for (const name of ['staging', 'prod']) await demo.api('PUT', `${config(name)}?overwrite=true`, { content: MIXED });
  await open('edit?env=staging&key=app.conf');
  await editor.getByText('# start').click();
  await page.keyboard.type(' here');
  await page.keyboard.press('ControlOrMeta+End');
  await page.keyboard.press('Enter');
  await button(page, 'Review').click();
  const edits = ['1-U+FEFF# startCRLF', '1+U+FEFF# start hereCRLF', '2003-endno final newline', '2003+endLF'];
  await expect(changed(dialog)).toHaveText(edits);
  await button(dialog, '⋯ 1,995 unchanged lines').click();
  await expect(group(page, 'Differences').getByText('setting-23 "<b>on</b>"')).toBeVisible();
  await expect(group(page, 'Differences').getByText('setting-24 ')).toBeHidden();
  await expectAccessible(page);
  await confirm(page, 'Save to staging', 'Third');
  expect(await stored('staging')).toBe(`${MIXED.replace('# start', '# start here')}\n`);

  await open('config?env=staging&key=app.conf&tab=history');
  await button(page, 'Differences').first().click();
  await expect(changed(main)).toHaveText(edits);

  await open('compare');
  await button(page, 'Details of app.conf').click();
  await expect(changed(main)).toHaveText(edits);
  await field(page, 'Choose all').check();
  await button(page, 'Promote 1 key to prod').click();
  await expect(dialog).toContainText('The environments disagree');
  await expect(changed(dialog)).toHaveText(edits);

  // Somebody else changes the text during an edit.
  await open('edit?env=prod&key=app.conf');
  await editor.getByText('# start').click();
  await page.keyboard.type(' mine');
  const theirs = MIXED.replace('# start', '# theirs');
  await demo.api('PUT', `${config('prod')}?overwrite=true`, { content: theirs });
  await expect(changed(page.getByRole('region', { name: 'Merge' }))).toHaveText([/-.*# theirs/, /\+.*# start mine/]);

  const proposal = { content: theirs.replace('setting-1000 ', 'other ') };
  await demo.api('PUT', `${config('prod')}?overwrite=true&propose=true`, proposal);
  await open('changes/1');
  await expect(changed(main)).toHaveText([/^1001-\s*setting-1000/, /^1001\+\s*other/]);
  await expect(button(page, 'Unfold all')).toBeHidden();
});
