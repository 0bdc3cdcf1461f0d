// The fixtures and steps that the tests of rollouts share.
import type { Locator, Page } from '@playwright/test';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Cluster } from './cluster';
import { Instances } from './instances';
import { button, expect, expectAccessible, field, test as base } from './test';

export const test = base.extend<{ instances: Instances; prometheus: { url: string; value: string } }>({
  // It depends on `own`, so that it stops before that cluster.
  instances: async ({ own }, use) => {
    const instances = new Instances();
    await use(instances);
    await instances.stop();
    await own.stop();
  },
  prometheus: async ({}, use) => {
    const prometheus = { url: '', value: '0.002' };
    const server = createServer((_, response) => {
      const data = { resultType: 'vector', result: [{ metric: {}, value: [Date.now() / 1000, prometheus.value] }] };
      response.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify({ status: 'success', data }));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    prometheus.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    await use(prometheus);
    server.close().closeAllConnections();
  },
});

export const ADMIN = 'admin@localhost';
export const group = (page: Page, name: string): Locator => page.getByRole('group', { name, exact: true });
export const rollout = (page: Page): Locator => page.getByRole('region', { name: 'Rollout', exact: true });
export const list = (page: Page, name: string): Locator => page.getByRole('list', { name, exact: true });
export const stages = (page: Page): Locator => page.getByRole('list', { name: 'Stages' }).getByRole('listitem');

/** A project with the config `limits` in `prod`. */
export async function createProject(cluster: Cluster, name: string) {
  const root = `/projects/${name}`;
  const config = `${root}/environments/prod/configs/limits`;
  await cluster.api('POST', '/projects', { name });
  await cluster.api('POST', `${root}/environments`, { name: 'prod', unprotected: true });
  await cluster.api('PUT', `${config}?overwrite=true`, { content: { items: 10 } });
  const items = async () => (await cluster.api('GET', config)).content.items;
  return { root, config, items, editor: `${root}/edit?env=prod&key=limits` };
}

export async function reviewItems(page: Page, items: number): Promise<void> {
  await field(page, 'items').fill(String(items));
  await button(page, /^Review/).click();
}

/** Clicks a button of the page, and the same one in its dialog. */
export async function choose(page: Page, name: string, reason?: string): Promise<void> {
  await button(page, name).click();
  if (reason) await field(page, 'Reason').fill(reason);
  await button(page.getByRole('dialog'), name).click();
  await expect(page.getByRole('dialog')).toBeHidden();
}

export async function expectFitsDarkPhone(page: Page): Promise<void> {
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.setViewportSize({ width: 390, height: 844 });
  await expectAccessible(page);
  const boxes = page.locator('main, dialog');
  expect(await boxes.evaluateAll((all) => all.filter((box) => box.scrollWidth > box.clientWidth).length)).toBe(0);
  await page.emulateMedia({ colorScheme: 'light' });
  await page.setViewportSize({ width: 1440, height: 900 });
}
