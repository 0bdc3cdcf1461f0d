// Takes pictures of the console: those of the README and the manual, and every page in every look, to be judged by eye.
import type { Page } from '@playwright/test';
import { join } from 'node:path';
import { ROOT, configPath } from './kit/cluster';
import { PAGES } from './kit/pages';
import { button, confirm, expect, field, link, openAs, settled, test } from './kit/test';

test('the manual', async ({ page, own }) => {
  await own.start(['--demo', '--nodes', '1']);
  await page.setViewportSize({ width: 1440, height: 860 });
  await openAs(page, own, 'ana');
  await expect(page.getByText('Live', { exact: true })).toBeVisible();
  await page.screenshot({ path: join(ROOT, 'docs/pictures/matrix.png') });
  await page.goto(`${own.url}/ui/projects/shop/edit?env=base&key=checkout.service`);
  await field(page, 'attempts').fill('2');
  await button(page, /^Review/).click();
  await field(page, 'Message').fill('Retries doubled the load in the last outage');
  await expect(page.getByText('The server accepts this change.')).toBeVisible();
  await page.screenshot({ path: join(ROOT, 'docs/pictures/review.png') });

  await page.setViewportSize({ width: 1440, height: 720 });
  await page.keyboard.press('Escape');
  page.on('dialog', (question) => void question.accept());
  await page.goto(`${own.url}/ui/projects/shop/flags?env=prod&key=search.typo-tolerance`);
  await button(page, 'Evaluate for this context').click();
  await expect(page.getByText('The targeting chose it')).toBeVisible();
  await expect(page.getByText('Live', { exact: true })).toBeVisible();
  await page.screenshot({ path: join(ROOT, 'docs/pictures/flag.png') });
});

async function inEveryLook(page: Page, name: string): Promise<void> {
  for (const width of [1440, 390]) {
    await page.setViewportSize({ width, height: 900 });
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: `results/pictures/${name}-${width}-${colorScheme}.png` });
    }
  }
}

test('a change request', async ({ page, otherPage: ben, own }) => {
  await own.start(['--demo', '--unprotected', '--nodes', '1']);
  const shop = '/projects/shop';
  const [from, until] = [20, 23].map((days) => new Date(Date.now() + days * 86_400_000).toISOString());
  await own.api('PUT', `${shop}/environments/prod/policy`, {
    approvals: 2,
    freezes: [{ from, until, reason: 'Spring sale' }],
  });
  await own.api('PUT', `${shop}/environments/staging/policy`, { approvals: 1 });
  await openAs(ben, own, 'ben', `${shop}/edit?env=base&key=checkout.service`);
  await field(ben, 'attempts').fill('2');
  await button(ben, 'Review and propose').click();
  await field(ben, 'At a later time').check();
  await inEveryLook(ben, 'protected-proposal');
  await field(ben, 'As a change request').check();
  await confirm(ben, 'Propose', 'Retries doubled the load in the last outage');
  await openAs(ben, own, 'admin@localhost', `${shop}/changes/1`);
  await field(ben, 'Comment').fill('The load test passes with two attempts.');
  await button(ben, 'Add comment').click();
  await expect(field(ben, 'Comment')).toHaveValue('');
  await button(ben, 'Approve').click();
  await expect(ben.getByText('1 of 2')).toBeVisible();

  await page.setViewportSize({ width: 1440, height: 1040 });
  await openAs(page, own, 'ana', `${shop}/changes/1`);
  await expect(page.getByText('Live', { exact: true })).toBeVisible();
  await expect(link(page, /^Inbox\s*1$/)).toBeVisible();
  await page.screenshot({ path: join(ROOT, 'docs/pictures/change-request.png') });

  const take = async (name: string, path: string) => {
    await page.goto(`${own.url}/ui${path}`);
    await settled(page);
    await inEveryLook(page, `protected-${name}`);
  };
  await take('request', `${shop}/changes/1`);
  await take('inbox', '/inbox');
  await take('config', `${shop}/config?env=prod&key=checkout.service`);
  // The node itself is the endpoint. It has no such route, so the attempts fail.
  await own.api('POST', `${shop}/webhooks`, { url: `${own.url}/hook`, events: ['alert.*', 'change.*'] });
  const emergency = `${configPath('prod/checkout.service')}?overwrite=true&emergency=Checkout+is+down`;
  await own.api('PUT', emergency, {
    content: { timeout_ms: 5000 },
    mode: 'merge',
    message: 'Wait longer for the bank',
  });
  await take('stale', `${shop}/changes/1`);
  for (const name of ['changes', 'policies', 'alerts', 'activity', 'webhooks']) await take(name, `${shop}/${name}`);
  await take('webhook', `${shop}/webhooks?id=1`);
  await button(page, 'Change').click();
  await inEveryLook(page, 'protected-webhook-form');
  await page.goto(`${own.url}/ui${shop}/policies`);
  await button(page, 'Change the policy of prod').click();
  await expect(page.getByRole('checkbox', { name: 'Ana' })).toBeVisible();
  await inEveryLook(page, 'protected-policy-form');
});

test('a rollout', async ({ page, own }) => {
  await own.start(['--demo', '--nodes', '1']);
  const shop = '/projects/shop';
  const propose = async (timeout: string, message: string) => {
    await page.goto(`${own.url}/ui${shop}/edit?env=prod&key=checkout.service`);
    await field(page, 'timeout_ms').fill(timeout);
    await button(page, /^Review/).click();
    await expect(page.getByText('The server accepts this change.')).toBeVisible();
    await inEveryLook(page, 'rollout-proposal');
    await confirm(page, 'Save to prod', message);
  };
  await openAs(page, own, 'ana', `${shop}/fleet`);
  await expect(link(page, /^Current 36/)).toBeVisible();
  await propose('400', 'Fail fast when the bank is slow');
  await expect(page.getByRole('heading', { name: 'Stopped in stage 1' })).toBeVisible();
  await expect(page.locator('.toast')).toBeHidden();
  await expect(button(page, 'Return all now')).toBeHidden();
  await inEveryLook(page, 'rollout-aborted');
  await page.emulateMedia({ colorScheme: 'light' });
  await page.setViewportSize({ width: 1400, height: 810 });
  await page.reload();
  await expect(page.getByText('Live', { exact: true })).toBeVisible();
  await settled(page);
  await page.screenshot({ path: join(ROOT, 'docs/pictures/rollout.png') });

  await propose('3000', 'Give up on the bank a little sooner');
  await expect(page.getByText(/Baking: 4\ds/)).toBeVisible();
  await inEveryLook(page, 'rollout-baking');
  for (const name of ['fleet?key=checkout.service', 'changes?state=all', 'alerts']) {
    await page.goto(`${own.url}/ui${shop}/${name}`);
    await settled(page);
    await inEveryLook(page, `rollout-${name.replace(/\?.*/, '')}`);
  }
});

test('every page', async ({ page, demo }) => {
  test.setTimeout(0);
  await page.goto(`${demo.url}/ui/`);
  await settled(page);
  await inEveryLook(page, 'demo-sign-in');
  await openAs(page, demo, 'admin@localhost');
  await page.keyboard.press('Control+k');
  await page.keyboard.type('internal');
  await expect(page.getByRole('dialog').getByRole('option').first()).toContainText('orders');
  await inEveryLook(page, 'demo-palette');
  for (const [name, [path, text]] of Object.entries(PAGES)) {
    await page.goto(`${demo.url}/ui${path}`);
    await expect(page.getByRole('main')).toContainText(text);
    await settled(page);
    if (name === 'cluster') await expect(page.getByRole('figure').first()).toContainText(/now \d/);
    await inEveryLook(page, `demo-${name}`);
  }
  for (const [name, [path]] of Object.entries(PAGES).filter(([, [path]]) => path.includes('/shop'))) {
    await page.goto(`${demo.url}/ui${path.replace('/shop', '/demo').replace('env=prod', 'env=default')}`);
    await settled(page);
    await inEveryLook(page, `empty-${name}`);
  }
  // The real server refuses these requests: their credential is replaced by one that may read nothing here.
  const { key } = await demo.api('POST', '/projects/demo/api-keys', {
    name: 'none',
    permissions: ['config:schema:read'],
  });
  await page.route(/api\/v1\/(?!auth\/(me|actions))/, (route) =>
    route.continue({ headers: { Authorization: `Bearer ${key}` } }),
  );
  for (const [name, [path]] of Object.entries(PAGES)) {
    await page.goto(`${demo.url}/ui${path}`);
    await settled(page);
    await inEveryLook(page, `error-${name}`);
  }
});
