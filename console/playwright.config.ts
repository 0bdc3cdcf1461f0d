// The browser tests drive the real program (GUARDIAN_BIN) in the machine's Chromium. scripts/console runs them.
import { defineConfig, type Project } from '@playwright/test';
import { join } from 'node:path';

const CHROMIUM = process.env.GUARDIAN_CHROMIUM ?? '/usr/bin/chromium';

/** Most CPU time goes to scripts that run for the first time. With these flags, later pages find them compiled. */
const ONE_RENDERER = [
  '--disable-site-isolation-trials',
  '--renderer-process-limit=1',
  // No page lives long enough to gain from the optimizing compilers.
  '--js-flags=--no-flush-bytecode --no-maglev --no-turbofan',
];

/** A part of the tests in Chromium. Each part has its own folder, so that the parts can run at the same time. */
function part(name: string): Project {
  return {
    name,
    testDir: 'e2e',
    testMatch: '*.spec.ts',
    outputDir: `results/failures/${name}`,
    use: {
      launchOptions: { executablePath: CHROMIUM, args: [...ONE_RENDERER, '--disable-gpu', '--in-process-gpu'] },
      // A new context would get a new renderer. Playwright clears the cookies, the storage and the clock instead.
      reuseContext: true,
      // Without a GPU, animations take CPU time from the nodes.
      contextOptions: { reducedMotion: 'reduce' },
    },
  };
}

export default defineConfig({
  outputDir: 'results/failures/other',
  reporter: [['list'], ['./e2e/kit/times.ts']],
  workers: 1,
  forbidOnly: true,
  // These limits only end a test that hangs. No test depends on them.
  timeout: 300_000,
  expect: { timeout: 60_000 },
  use: {
    launchOptions: { executablePath: CHROMIUM },
    viewport: { width: 1440, height: 900 },
    actionTimeout: 60_000,
    screenshot: 'only-on-failure',
  },
  projects: [
    // Only this file is loaded, which takes less time.
    { ...part('main'), testMatch: 'jobs.spec.ts', grep: /@main/ },
    { ...part('rest'), grepInvert: /@main/ },
    {
      name: 'firefox',
      testDir: 'e2e',
      testMatch: '*.spec.ts',
      grep: /@firefox/,
      // This channel drives an unmodified Firefox, through WebDriver BiDi. From 1.65 on, Playwright sends a command that
      // Firefox ESR 153 lacks.
      use: {
        browserName: 'firefox',
        // For a screenshot, Playwright adds a style that the content security policy refuses.
        screenshot: 'off',
        channel: 'moz-firefox',
        launchOptions: {
          executablePath: process.env.GUARDIAN_FIREFOX,
          downloadsPath: join(import.meta.dirname, 'results/failures/other/downloads'),
        },
      },
    },
    { name: 'pictures', testDir: 'e2e', testMatch: 'pictures.ts' },
    { name: 'benchmark', testDir: 'e2e', testMatch: 'benchmark*.ts' },
  ],
});
