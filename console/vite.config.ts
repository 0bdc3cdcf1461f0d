// The build of the bundle that the binary embeds. Paths are relative, so that it works under any prefix.
import react from '@vitejs/plugin-react';
import { defineConfig } from 'vitest/config';

export default defineConfig({
  base: './',
  plugins: [react()],
  build: {
    license: { fileName: 'licenses.txt' },
    modulePreload: { polyfill: false },
    chunkSizeWarningLimit: 600,
    rolldownOptions: {
      output: {
        // Libraries get their own files, which a change of the console leaves as they are.
        codeSplitting: {
          groups: [
            {
              name: 'libraries',
              test: /node_modules\/(react|react-dom|scheduler|wouter|@tanstack\/(react-query|query-core))\//,
            },
            { name: 'codemirror', test: /node_modules\/(@codemirror|@lezer)\// },
            { name: 'yaml', test: /node_modules\/yaml\// },
            { name: 'uplot', test: /node_modules\/uplot\// },
          ],
        },
      },
    },
  },
  test: {
    include: ['src/**/*.test.ts'],
    // One process loads each module once. The tests are of functions without state.
    isolate: false,
    maxWorkers: 1,
    // This limit only ends a test that hangs.
    testTimeout: 300_000,
  },
});
