// A reporter that appends the time of each test to the file GUARDIAN_TEST_TIMES, from which scripts/test lists the slowest.
import type { Reporter, TestCase, TestResult } from '@playwright/test/reporter';
import { appendFileSync } from 'node:fs';

export default class TimesReporter implements Reporter {
  onTestEnd(test: TestCase, result: TestResult): void {
    const file = process.env.GUARDIAN_TEST_TIMES;
    if (!file || result.status === 'skipped') return;

    appendFileSync(file, `${(result.duration / 1000).toFixed(2)}\tconsole: ${test.title}\n`);
  }

  printsToStdio(): boolean {
    return false;
  }
}
