"""Runs a suite of scripts/test on a finished build: `suite_main.py quick|rest|all LOGS`."""

import os
import signal
import sys
import time
from pathlib import Path

from suite_jobs import quick_jobs, read_programs, rest_jobs
from suite_queue import SLOTS_PER_CORE, cores_of_machine, run_queue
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
    print(f"scripts/test: running {len(jobs)} jobs; each prints a line when it ends, which can take minutes")
    print(f"scripts/test: their output grows in {logs}", flush=True)
    began = time.monotonic()
    run_queue(jobs, cores, logs, report.add)
    report.print_summary()
    print(f"scripts/test: {len(jobs)} jobs took {time.monotonic() - began:.0f} s")
    return int(report.failed > 0)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], Path(sys.argv[2])))
