// The fixtures of the browser tests. Every test fails on an error in the browser's console, on a violation of the
// content security policy, and on a finding of axe in its last state.
import { test as base, expect, type BrowserContext, type Locator, type Page } from '@playwright/test';
import type axe from 'axe-core';
import { mkdirSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from './cluster';

export { expect };

const AXE = readFileSync(new URL('../../node_modules/axe-core/axe.min.js', import.meta.url), 'utf8');

const AXE_OPTIONS: axe.RunOptions = {
  runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'],
  // A rule of WCAG 2.1 that axe checks only on request.
  rules: { 'label-content-name-mismatch': { enabled: true } },
  resultTypes: ['violations'],
  preload: false,
};

/** What axe finds in the page, by default for WCAG 2.2 AA. */
export async function axeFindings(page: Page, options = AXE_OPTIONS): Promise<string[]> {
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(AXE);

  // Only the findings leave the page. The whole result also describes every rule that has passed.
  return page.evaluate(async (chosen) => {
    const { violations } = await (window as unknown as { axe: typeof axe }).axe.run(chosen);
    return violations.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html} ${node.failureSummary}`));
  }, options);
}

/** Fails on any finding of axe for WCAG 2.2 AA. */
export async function expectAccessible(page: Page): Promise<void> {
  await settled(page);
  expect(await axeFindings(page)).toEqual([]);
}

/** Waits until the page has its content. */
export async function settled(page: Page): Promise<void> {
  await expect(page.locator('h1')).toBeAttached();
  await expect(page.locator('.loading, [aria-busy=true], [role=tooltip]:text("Checking")')).toHaveCount(0);
}

export const button = (scope: Page | Locator, name: string | RegExp): Locator =>
  scope.getByRole('button', { name, exact: true });
export const link = (scope: Page | Locator, name: string | RegExp): Locator =>
  scope.getByRole('link', { name, exact: true });
export const field = (scope: Page | Locator, name: string): Locator => scope.getByLabel(name, { exact: true });

export const isFirefox = (context: BrowserContext): boolean => context.browser()?.browserType().name() === 'firefox';

/** The text of the file that a click saves. */
export async function downloaded(trigger: Locator): Promise<string> {
  const page = trigger.page();
  if (!isFirefox(page.context())) {
    const [download] = await Promise.all([page.waitForEvent('download'), trigger.click()]);
    return readFileSync(await download.path(), 'utf8');
  }
  // Playwright has no event for a file that Firefox saves from a blob.
  const folder = base.info().project.use.launchOptions?.downloadsPath ?? '';
  mkdirSync(folder, { recursive: true });
  const before = readdirSync(folder);
  const added = () => readdirSync(folder).filter((name) => !before.includes(name));
  const read = () => added().map((name) => (name.endsWith('.part') ? '' : readFileSync(join(folder, name), 'utf8')));
  await trigger.click();
  await expect.poll(read).toEqual([expect.stringMatching(/./)]);
  return read().join();
}

/** Types into a field as a user does: with a click, unless it has the focus. */
export async function type(input: Locator, text: string): Promise<void> {
  if (!(await input.evaluate((element) => element === document.activeElement))) await input.click();
  await input.fill(text);
}

/** Replaces the text of the text editor. */
export async function replaceText(editor: Locator, text: string): Promise<void> {
  await editor.click();
  await editor.press('ControlOrMeta+a');
  await editor.page().keyboard.insertText(text);
}

/** Expects that an action leads to a confirmation. The page records it, because it is shown only for a few seconds. */
export async function expectAnnounced(page: Page, text: string, action: () => Promise<void>): Promise<void> {
  const shown = await page.locator('#root > [role=status]').evaluateHandle((outlet: HTMLElement) => {
    const texts: string[] = [];
    new MutationObserver(() => texts.push(outlet.innerText)).observe(outlet, { childList: true });
    return texts;
  });
  await action();
  await expect.poll(() => shown.jsonValue()).toContain(text);
}

/** Waits until the dry run of an open review has succeeded. */
export async function accepted(page: Page): Promise<void> {
  await expect(page.getByRole('dialog').getByText('The server accepts this change.')).toBeVisible();
}

/** Finishes an open review with a message and a click. The page then shows the change. */
export async function confirm(page: Page, submit: string, message?: string): Promise<void> {
  const dialog = page.getByRole('dialog');
  await accepted(page);
  if (message !== undefined) await type(field(dialog, 'Message'), message);
  await button(dialog, submit).click();
  await expect(dialog).toBeHidden();
}

export async function signInWithPassword(page: Page, email: string, password: string): Promise<void> {
  await field(page, 'E-mail address').fill(email);
  await field(page, 'Password').fill(password);
  await button(page, 'Sign in').click();
}

/** Gives a browser the session of a user, and opens a page of the console. */
export async function openAs(page: Page, cluster: Cluster, user: string, path = '/projects/shop'): Promise<void> {
  const data = { email: user.includes('@') ? user : `${user}@example.com`, password: cluster.dev.admin.password };
  const response = await page.request.post(`${cluster.url}/api/v1/auth/login?mode=cookie`, { data });
  expect(response.ok(), await response.text()).toBe(true);
  await page.goto(`${cluster.url}/ui${path}`);
  await settled(page);
}

/** In Firefox, Playwright fills a field by assigning its value. React remembers such a value, and would see no change. */
function showFillsToReact(): void {
  const show = ({ isTrusted, target }: Event) => {
    if (isTrusted || !(target instanceof HTMLInputElement || target instanceof HTMLTextAreaElement)) return;
    if (target.type === 'file') return;
    const { value } = target;
    target.value = value ? '' : ' ';
    Reflect.set(Object.getPrototypeOf(target), 'value', value, target);
  };
  addEventListener('input', show, true);
}

async function watch(context: BrowserContext, errors: string[]): Promise<void> {
  context.on('weberror', (error) => errors.push(String(error.error().stack)));
  context.on('console', (message) => {
    // Chromium reports every refusal by the API, such as the 401 before a sign-in. The tests check what the page shows.
    const isRefusal =
      message.text().startsWith('Failed to load resource') && /\/(api\/v1\/|metrics)/.test(message.location().url);
    if (message.type() === 'error' && !isRefusal) errors.push(`${message.text()} at ${message.location().url}`);
  });
  context.on('dialog', (dialog) => {
    errors.push(`a script opened a dialog: ${dialog.message()}`);
    void dialog.dismiss();
  });
  if (isFirefox(context)) await context.addInitScript(showFillsToReact);
  await context.addInitScript(() => {
    document.addEventListener('securitypolicyviolation', (event) => console.error(`CSP: ${event.violatedDirective}`));
  });
}

/** Whether a project has the tests in Chromium, and not Firefox, the pictures or the benchmark. */
const isSuite = ({ name }: { name: string }): boolean => name === 'main' || name === 'rest';

interface Fixtures {
  errors: string[];
  /** The first tab of another browser. */
  otherPage: Page;
  /** The number of clicks in `page` so far. */
  clicks: () => Promise<number>;
  /** A cluster for this test alone, not started yet. */
  own: Cluster;
}

export const test = base.extend<Fixtures, { demo: Cluster }>({
  demo: [
    async ({}, use, { project }) => {
      const cluster = new Cluster();
      // A test that needs several nodes starts its own. The demo's policy would lock each changed key for minutes.
      await use(await cluster.start(['--demo', '--unprotected', '--nodes', isSuite(project) ? '1' : '3']));
      await cluster.remove();
    },
    { scope: 'worker', timeout: 300_000 },
  ],
  own: async ({}, use) => {
    const cluster = new Cluster();
    await use(cluster);
    await cluster.remove();
  },
  errors: async ({}, use) => {
    const errors: string[] = [];
    await use(errors);
    expect(errors).toEqual([]);
  },
  page: async ({ page, errors }, use, info) => {
    await watch(page.context(), errors);
    await use(page);
    if (info.status === 'passed' && isSuite(info.project)) await expectAccessible(page);
  },
  otherPage: async ({ browser, errors }, use) => {
    const context = await browser.newContext();
    await watch(context, errors);
    await use(await context.newPage());
    await context.close();
  },
  clicks: async ({ page }, use) => {
    await page.addInitScript(() => {
      addEventListener(
        'mousedown',
        () => localStorage.setItem('clicks', String(Number(localStorage.getItem('clicks')) + 1)),
        true,
      );
    });
    await use(() => page.evaluate(() => Number(localStorage.getItem('clicks'))));
  },
});
