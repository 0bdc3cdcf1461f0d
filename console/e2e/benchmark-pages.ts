// Measures the pages Configs, Flags and Home on a large project. It prints the medians of its turns, and judges none.
import { FLAGS, LARGE, fillLargeProject } from './kit/large-project';
import { meterOf, type Cost } from './kit/meter';
import { openAs, test } from './kit/test';

const TURNS = 3;
const COLUMNS: Record<keyof Cost, string> = {
  shownMs: 'shown ms',
  loadedMs: 'loaded ms',
  busyMs: 'page CPU ms',
  requests: 'requests',
  sentKB: 'sent kB',
  plainKB: 'plain kB',
};

function report(name: string, cells: (string | number)[]): void {
  console.log(name.padEnd(44) + cells.map((cell) => String(cell).padStart(12)).join(''));
}

function medians(costs: Cost[]): number[] {
  return (Object.keys(COLUMNS) as (keyof Cost)[]).map((column) =>
    Math.round(costs.map((cost) => cost[column]).toSorted((a, b) => a - b)[Math.floor(costs.length / 2)] ?? 0),
  );
}

test('pages', async ({ own, page }) => {
  test.setTimeout(0);
  await own.start(['--nodes', '1']);
  await fillLargeProject(own);
  await openAs(page, own, 'admin@localhost', '/account');
  const measure = await meterOf(page);

  // A search by role would take more of the page's CPU time than the page itself.
  const shown = (selector: string, text: string) =>
    page.waitForFunction(
      (wanted) => [...document.querySelectorAll(wanted.selector)].some((one) => one.textContent.includes(wanted.text)),
      { selector, text },
      { polling: 20 },
    );
  const open = async (path: string, selector: string, text: string) => {
    await page.goto(`${own.url}/ui${path}`);
    await shown(selector, text);
  };
  let share = 30;
  const changeFlag = async (selector: string) => {
    share += 1;
    const fractional = [
      ['on', share],
      ['off', 100 - share],
    ];
    const content = { state: 'ENABLED', variants: { on: true, off: false }, targeting: { fractional } };
    await own.api('PUT', `${LARGE}/environments/default/configs/flag.000?overwrite=true`, {
      content: { ...content, defaultVariant: 'off' },
    });
    await shown(selector, `${share}% on`);
  };
  const steps: Record<string, () => Promise<unknown>> = {
    'Home: open': () => open('/', '.folded', 'more changes'),
    'Configs: open': () => open(LARGE, '.matrix', '% on'),
    'Configs: another user changes a flag': () => changeFlag('.matrix'),
    'Configs: open at flags with 5,000 users': () => open(`${LARGE}?prefix=flag.4`, '.matrix', '1 rule'),
    'Flags: open': () => open(`${LARGE}/flags`, '.flag-table', 'flag.049'),
    'Flags: another user changes a flag': () => changeFlag('.flag-table'),
    'Flags: search all': async () => {
      await page.locator('.filters input').first().fill('flag.');
      await shown('.flag-count', `Found ${FLAGS} of`);
    },
    'Flags: narrow to those with 5,000 users': async () => {
      await page.locator('.filters input').first().fill('flag.4');
      await shown('.flag-table', 'flag.449');
    },
  };

  const costs = new Map(Object.keys(steps).map((name) => [name, [] as Cost[]]));
  for (let turn = 0; turn < TURNS; turn += 1)
    for (const [name, step] of Object.entries(steps)) costs.get(name)?.push(await measure(step));
  report('', Object.values(COLUMNS));
  for (const [name, turns] of costs) report(name, medians(turns));
});
