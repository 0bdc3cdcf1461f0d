// The browser tests drive the real program (GUARDIAN_BIN) in the machine's Chromium. scripts/console runs them.
import { defineConfig } from '@playwright/test';
import { join } from 'node:path';

export default defineConfig({
  outputDir: 'results/failures',
  reporter: 'list',
  workers: 1,
  forbidOnly: true,
  // These limits only end a test that hangs. No test depends on them.
  timeout: 300_000,
  expect: { timeout: 60_000 },
  use: {
    launchOptions: { executablePath: process.env.GUARDIAN_CHROMIUM ?? '/usr/bin/chromium' },
    viewport: { width: 1440, height: 900 },
    actionTimeout: 60_000,
    screenshot: 'only-on-failure',
  },
  projects: [
    // Without a GPU, animations take CPU time from the nodes.
    { name: 'tests', testDir: 'e2e', testMatch: '*.spec.ts', use: { contextOptions: { reducedMotion: 'reduce' } } },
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
          downloadsPath: join(import.meta.dirname, 'results/failures/downloads'),
        },
      },
    },
    { name: 'pictures', testDir: 'e2e', testMatch: 'pictures.ts' },
    { name: 'benchmark', testDir: 'e2e', testMatch: 'benchmark.ts' },
  ],
});
