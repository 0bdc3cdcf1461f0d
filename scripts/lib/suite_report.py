"""What a test run prints: a line for each job, then the slowest tests, the failures and the totals."""

from __future__ import annotations

import re
from pathlib import Path

from suite_queue import JobResult

SLOWEST_COUNT = 10
FAILURE_LINES_MAX = 60
FAILURE_COLUMNS_MAX = 300

# What a test prints may come between the parts of libtest's line.
RUST_TEST = re.compile(r"test (\S+)(?: - should panic)? \.\.\. (?:skipped: .*\n)*(?:ok|FAILED) <([\d.]+)s>")
RUST_IGNORED = re.compile(r"^test (\S+) \.\.\. ignored,? ?(.*)$", re.MULTILINE)
RUST_TOTALS = re.compile(r"^test result: \w+\. (\d+) passed; (\d+) failed", re.MULTILINE)


class Report:
    """Collects the results. A job that is not a Rust test program counts as one test."""

    def __init__(self, times_file: Path) -> None:
        # Each line has the seconds of one test, a tab and its name. Jobs in other languages append to it.
        self.times_file = times_file
        self.times_file.touch()
        self.passed = 0
        self.failed = 0
        self.failures: list[str] = []
        self.ignored: list[str] = []
        self.passed_before: list[str] = []

    def add(self, result: JobResult) -> None:
        name = result.job.name
        text = result.log.read_text(errors="replace")
        times = dict(RUST_TEST.findall(text))
        with self.times_file.open("a") as file:
            file.writelines(f"{seconds}\t{name}: {test}\n" for test, seconds in times.items())
        self.ignored += [f"{name}: {test}: {why}" for test, why in RUST_IGNORED.findall(text)]

        failure = result.failure
        missing = [test for test in result.job.must_run if f"test {test} " not in text]
        if missing and not failure:
            failure = f"it has no test {', '.join(missing)}"

        totals = RUST_TOTALS.findall(text)
        passed = sum(int(count) for count, _ in totals) if totals else int(not failure)
        self.passed += passed
        self.failed += max(sum(int(count) for _, count in totals), int(bool(failure)))
        if failure:
            self.failures.append(f"\n-- {name}: {failure}; see {result.log}\n{failure_excerpt(text)}")

        count = f"{passed} passed" if totals else ""
        durations = f"{result.seconds:5.0f} s, {result.cpu_seconds:4.0f} s of CPU time"
        print(f"{'FAILED' if failure else 'ok':<6} {name:<44} {durations}  {count}".rstrip(), flush=True)

    def print_summary(self) -> None:
        lines = (line.split("\t", 1) for line in self.times_file.read_text().splitlines())
        slowest = sorted(((float(seconds), test) for seconds, test in lines), reverse=True)[:SLOWEST_COUNT]
        print(f"\nThe slowest tests; {self.times_file} has all:")
        for seconds, test in slowest:
            print(f"{seconds:7.1f} s  {test}")

        for ignored in self.ignored:
            print(f"not run by this job: {ignored}")
        for name in self.passed_before:
            print(f"skipped, because it has passed on this machine with the same inputs and tools: {name}")
        for failure in self.failures:
            print(failure)
        skipped = f", {len(self.passed_before)} skipped" if self.passed_before else ""
        print(f"\n{self.passed} passed, {self.failed} failed{skipped}")


def failure_excerpt(text: str) -> str:
    """The section `failures:` of a Rust test program, without its middle if it is long. Of other logs, the end."""
    _, heading, section = text.partition("\nfailures:\n")
    lines = [line[:FAILURE_COLUMNS_MAX] for line in (section if heading else text).splitlines() if line.strip()]
    omitted = len(lines) - FAILURE_LINES_MAX
    if omitted > 0:
        head = FAILURE_LINES_MAX // 2 if heading else 0
        lines[head : head + omitted] = [f"[{omitted} lines omitted]"]
    return "\n".join(lines)
