// The reference of the API at /docs, which is a page of the node and not of the console. It has tens of thousands of
// elements, so the tests look within its parts, and use the page that gets no accessibility check.
import { expect, link, test } from './kit/test';

test('the reference shows values, alternatives and authentication', async ({ otherPage: page, demo }) => {
  await page.goto(`${demo.url}/docs#schema-LayerMode`);
  await expect(page.locator('#schema-LayerMode')).toBeInViewport();
  await expect(page.locator('#schema-LayerMode p')).toHaveText('Values: replace or merge or hide');

  await page.goto(`${demo.url}/docs#schema-PatchOperation`);
  const patch = page.locator('#schema-PatchOperation');
  await expect(patch.getByRole('listitem').first()).toContainText('PatchOperationAdd, if op is add');
  await link(patch, 'PatchOperationAdd').click();
  await expect(page.locator('#schema-PatchOperationAdd').getByRole('table')).toBeInViewport();

  await link(page.locator('nav'), 'authentication').click();
  await expect(
    page.locator('#section-authentication').getByRole('cell', { name: 'X-API-Key: <key>' }),
  ).toBeInViewport();
  await expect(page.locator('#put_config')).not.toContainText('`');
});

test('the search of the reference hides what does not match, until a link leads there', async ({
  otherPage: page,
  demo,
}) => {
  const search = page.locator('nav').getByRole('searchbox', { name: 'Search' });
  await page.goto(`${demo.url}/docs`);
  await search.fill('no such words anywhere xyzzy');
  await expect(page.locator('nav').getByRole('status')).toHaveText('0 found');

  await search.fill('PUT put_config');
  await expect(page.locator('#create_project')).toBeHidden();
  await page.locator('#put_config summary').click();
  await link(page.locator('#put_config'), 'ConfigPut').click();
  await expect(search).toHaveValue('');
  await expect(page.locator('#schema-ConfigPut').getByRole('table')).toBeInViewport();
});
