"""Runs a suite of scripts/test on a finished build: `suite_main.py quick|rest|all LOGS`.

`.ci/run` sets GUARDIAN_PASSED_JOBS to the folder in which it remembers passed jobs. Without it, every job runs.
"""

import os
import signal
import sys
import time
from pathlib import Path

from suite_jobs import ROOT, quick_jobs, read_programs, rest_jobs
from suite_passes import PassedJobs
from suite_queue import SLOTS_PER_CORE, JobResult, cores_of_machine, run_queue
from suite_report import Report


def main(suite: str, logs: Path) -> int:
    # As an exception, a signal also stops the running jobs.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _: sys.exit(128 + received))

    cores = cores_of_machine()
    slots = SLOTS_PER_CORE * cores
    programs = read_programs(logs / "tests.json")
    jobs = []
    if suite != "rest":
        jobs += quick_jobs(programs, slots)
    if suite != "quick":
        jobs += rest_jobs(programs, slots, logs)

    report = Report(logs / "times.tsv")
    os.environ["GUARDIAN_TEST_TIMES"] = str(report.times_file)

    passed = None
    if folder := os.environ.pop("GUARDIAN_PASSED_JOBS", ""):
        passed = PassedJobs(Path(folder), ROOT, (logs / "began").stat().st_ctime)
        report.passed_before = [job.name for job in jobs if passed.has(job)]
        jobs = [job for job in jobs if job.name not in report.passed_before]

    def on_end(result: JobResult) -> None:
        report.add(result)
        if passed:
            passed.add(result)

    print(f"scripts/test: running {len(jobs)} jobs; each prints a line when it ends, which can take minutes")
    print(f"scripts/test: their output grows in {logs}", flush=True)
    began = time.monotonic()
    run_queue(jobs, cores, logs, on_end)
    report.print_summary()
    print(f"scripts/test: {len(jobs)} jobs took {time.monotonic() - began:.0f} s")
    return int(report.failed > 0)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], Path(sys.argv[2]).resolve()))
