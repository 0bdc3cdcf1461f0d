"""One queue for all jobs of a test run. The longest start first, so that none of them runs alone at the end."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from pathlib import Path

# Two tests keep a core busy. More only slow each other down, until a node misses one of its own time limits.
SLOTS_PER_CORE = 2
# Only ends a job that hangs.
JOB_SECONDS_MAX = 3600
STOP_SECONDS_MAX = 10
POLL_SECONDS = 0.1


class Load(Enum):
    """What may run beside a job."""

    SHARED = auto()
    # No clock can fail it. It takes no slot, and gets only the CPU time that the others leave.
    COMPUTES = auto()
    # It judges how soon a cluster recovers, so only jobs that compute run beside it.
    ALONE = auto()


@dataclass(frozen=True)
class Inputs:
    """The files that decide a job's result. Every file of the checkout counts, unless it is known to be unrelated."""

    # Patterns of paths, in which `*` also matches a slash.
    unrelated: Sequence[str]
    # Programs that cargo has built. Their sources count, whatever the patterns say.
    programs: Sequence[str] = ()


@dataclass(frozen=True)
class Job:
    """A command that runs once."""

    name: str
    command: Sequence[str]
    # Its approximate duration, which only orders the queue.
    seconds: int
    # How many tests it runs at a time.
    slots: int = 1
    load: Load = Load.SHARED
    folder: Path | None = None
    variables: Mapping[str, str] = field(default_factory=dict)
    # The names of tests that it must run.
    must_run: Sequence[str] = ()
    # With them, CI may skip it after a pass; see suite_passes.py. A test has none.
    inputs: Inputs | None = None


@dataclass(frozen=True)
class JobResult:
    job: Job
    log: Path
    seconds: float
    # Of the job and of the processes that it has waited for.
    cpu_seconds: float
    # Why the job failed, or None.
    failure: str | None


class RunningJob:
    """A job in a process group of its own, so that it can be stopped with all its child processes."""

    def __init__(self, job: Job, logs: Path) -> None:
        self.job = job
        self.log = logs / f"{job.name.replace(' ', '-')}.log"
        self.began = time.monotonic()
        self.deadline = self.began + JOB_SECONDS_MAX
        command = ["nice", "-n", "19", *job.command] if job.load is Load.COMPUTES else job.command
        with self.log.open("wb") as output:
            self.process = subprocess.Popen(
                command,
                cwd=job.folder,
                env={**os.environ, **job.variables},
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                preexec_fn=os.setpgrp,
            )

    def poll(self) -> JobResult | None:
        """The result, once the job has ended or has used up its time."""
        seconds = time.monotonic() - self.began
        pid, wait_status, usage = os.wait4(self.process.pid, os.WNOHANG)
        if pid:
            status = self.process.returncode = os.waitstatus_to_exitcode(wait_status)
            failure = f"exit status {status}" if status else None
            return JobResult(self.job, self.log, seconds, usage.ru_utime + usage.ru_stime, failure)
        if time.monotonic() > self.deadline:
            self.stop()
            return JobResult(self.job, self.log, seconds, 0, f"not finished after {seconds:.0f} s")
        return None

    def stop(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGTERM)
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(STOP_SECONDS_MAX)
            os.killpg(self.process.pid, signal.SIGKILL)


def cores_of_machine() -> int:
    return len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1


def may_start(job: Job, running: Sequence[Job], cores: int) -> bool:
    if job.load is Load.COMPUTES:
        return sum(other.load is Load.COMPUTES for other in running) < cores

    timed = [other for other in running if other.load is not Load.COMPUTES]
    if any(other.load is Load.ALONE for other in [job, *timed]):
        return not timed
    # One free slot is enough. Waiting for all the slots of a job would leave the machine idle.
    return sum(other.slots for other in timed) < SLOTS_PER_CORE * cores


def run_queue(jobs: Sequence[Job], cores: int, logs: Path, on_end: Callable[[JobResult], None]) -> None:
    """Runs every job once. A failure does not stop the others."""
    waiting = sorted(jobs, key=lambda job: (job.load is Load.ALONE, -job.seconds))
    running: list[RunningJob] = []
    try:
        while waiting or running:
            for job in list(waiting):
                if may_start(job, [started.job for started in running], cores):
                    waiting.remove(job)
                    running.append(RunningJob(job, logs))

            time.sleep(POLL_SECONDS)
            # A job that computes gets almost no CPU time beside the others, so its own time counts only after them.
            computing = [started for started in running if started.job.load is Load.COMPUTES]
            if len(computing) < len(running):
                for started in computing:
                    started.deadline = time.monotonic() + JOB_SECONDS_MAX

            for started in list(running):
                if result := started.poll():
                    running.remove(started)
                    on_end(result)
    finally:
        for started in running:
            started.stop()
