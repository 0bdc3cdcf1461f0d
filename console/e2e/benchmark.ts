// Measures the console with a large project and a large document. It prints figures, and judges none.
import type { Page } from '@playwright/test';
import { button, confirm, expect, field, link, openAs, test } from './kit/test';

const KEYS = 10_000;
const BATCH = 1000;
const ENVIRONMENTS = ['default', 'dev', 'test', 'staging', 'canary', 'prod'];

const report = (name: string, value: string | number) => console.log(`${name.padEnd(64)}${value}`);

async function timed(name: string, work: () => Promise<unknown>): Promise<void> {
  const began = performance.now();
  await work();
  report(`${name}, ms`, Math.round(performance.now() - began));
}

/** The median and the 95th percentile of the time between frames, while the matrix scrolls by some pixels in each. */
function frames(page: Page, pixels: number): Promise<number[]> {
  return page.locator('.matrix').evaluate(async (matrix, step) => {
    const gaps = [];
    for (let last = await new Promise(requestAnimationFrame); gaps.length < 300;) {
      matrix.scrollTop += step;
      const now = await new Promise(requestAnimationFrame);
      gaps.push(now - last);
      last = now;
    }
    gaps.sort((a, b) => a - b);
    return [gaps[150] ?? 0, gaps[285] ?? 0];
  }, pixels);
}

test('sizes', async ({ own, page }) => {
  test.setTimeout(0);
  await own.start();
  const project = '/projects/demo';
  for (const name of ENVIRONMENTS.slice(1))
    await own.api('POST', `${project}/environments`, { name, base: 'default', unprotected: true });
  for (const [at, environment] of ENVIRONMENTS.entries()) {
    // The base has every key, and each other environment overrides a tenth of them.
    const numbers = Array.from({ length: KEYS }, (_, n) => n).filter((n) => at === 0 || n % 10 === at);
    for (let first = 0; first < numbers.length; first += BATCH) {
      const operations = numbers.slice(first, first + BATCH).map((n) => ({
        op: 'put',
        key: `service-${String(n).padStart(5, '0')}.settings`,
        content: { replicas: at + 1, host: `host-${n}.${environment}.internal` },
        environment,
        expected_version: 0,
        mode: 'replace',
      }));
      await own.api('POST', `${project}/transactions`, { operations });
    }
  }

  await openAs(page, own, 'admin@localhost', project);
  await expect(link(page, /^service-00000.settings in prod/)).toBeVisible();
  const loaded = await page.evaluate(() =>
    (performance.getEntries() as PerformanceResourceTiming[])
      .filter((entry) => entry.encodedBodySize)
      .map(({ name, encodedBodySize }) => ({ name, size: encodedBodySize })),
  );
  const kB = (part: string) =>
    (loaded.filter(({ name }) => name.includes(part)).reduce((sum, { size }) => sum + size, 0) / 1000).toFixed(1);
  report('first page, compressed: files of the console, kB', kB('/ui/'));
  report('first page, compressed: data, kB', kB('/api/'));
  await timed('first rows after a reload', async () => {
    await page.reload();
    await link(page, /^service-00000.settings in prod/).waitFor();
  });
  await timed('one request for the first rows', () => own.text('GET', `${project}/matrix?page_size=200`));
  for (const turn of [1, 2, 3]) {
    const still = await frames(page, 0);
    const moving = await frames(page, 72);
    report(
      `turn ${turn}: frame while scrolling against at rest, median and p95`,
      moving.map((ms, at) => `${ms.toFixed(1)} / ${still[at]?.toFixed(1)} ms`).join(', '),
    );
  }
  await timed('search for a value of the last key', async () => {
    await page.keyboard.press('Control+k');
    await page.keyboard.type('host-9999.');
    await page.getByRole('option', { name: /service-09999/ }).waitFor();
  });

  const content = Object.fromEntries(
    Array.from({ length: 19_000 }, (_, n) => [`route-${n}`, { weight: n, target: `pool-${n}` }]),
  );
  report('large document, bytes', JSON.stringify(content).length);
  await own.api('PUT', `${project}/environments/prod/configs/routes?overwrite=true`, { content });
  await timed('large document: open the editor', async () => {
    await page.goto(`${own.url}/ui${project}/edit?env=prod&key=routes`);
    await field(page, 'Document').getByText('"weight": 1,').click();
  });
  await page.keyboard.press('End');
  await page.keyboard.press('ArrowLeft');
  await timed('large document: ten keystrokes', async () => {
    await page.keyboard.type('1234567890');
    await field(page, 'Document').getByText('11234567890').waitFor();
  });
  await timed('large document: review and save', async () => {
    await button(page, 'Review').click();
    await confirm(page, 'Save to prod', 'One weight');
  });
  expect((await own.api('GET', `${project}/environments/prod/configs/routes`)).content['route-1'].weight).toBe(
    11234567890,
  );
});
