"""Plays the cases to the drivers of the given languages. `scripts/sdks conformance` starts it."""
import argparse
import contextlib
import importlib
import os
import shutil
import signal
import sys
import tempfile
import threading
import time
import traceback
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

from harness.driver import PATIENCE, PROGRAMS, Driver
from harness.live import LiveCluster
from harness.testbed import CASES, Case, Testbed

# Cases that run at the same time. Those on the cluster share one leader, so each lengthens the waits of the others.
SCRIPTED_CASES_MAX, CLUSTER_CASES_MAX = 12, 6
# Each failure may take a whole deadline, so a broken SDK would otherwise hold the run for a long time.
FAILURES_MAX = 20


class Run(contextlib.ExitStack):
    """Owns what the cases share: the drivers of each language, and the cluster."""

    def __init__(self, home: Path, is_verbose: bool) -> None:
        super().__init__()
        self.home, self.is_verbose = home, is_verbose
        self.passed: list[str] = []
        self.failed: list[str] = []
        self._patient_drivers: dict[str, Driver] = {}
        self._plain_drivers: dict[str, Driver] = {}
        self._cluster: Future[LiveCluster] = Future()
        self._starting = threading.Lock()

    def play_all(self, cases: list[Case], languages: list[str]) -> None:
        for language in languages:
            self._patient_drivers[language] = self.enter_context(Driver(language, self.home, PATIENCE))
            self._plain_drivers[language] = self.enter_context(Driver(language, self.home))

        scripted, live = ThreadPoolExecutor(SCRIPTED_CASES_MAX), ThreadPoolExecutor(CLUSTER_CASES_MAX)
        try:
            live_plays = self._submit(live, [case for case in cases if not case.is_scripted], languages)
            scripted_plays = self._submit(scripted, [case for case in cases if case.is_scripted], languages)
            for play in live_plays:
                play.result()
            for case in cases:
                if case.is_outage:
                    self._play(case, languages)
            for play in scripted_plays:
                play.result()
        finally:
            scripted.shutdown(wait=False, cancel_futures=True)
            live.shutdown(cancel_futures=True)

    def cluster(self) -> LiveCluster:
        with self._starting:
            if not self._cluster.done():
                try:
                    self._cluster.set_result(self.enter_context(LiveCluster(self.home)))
                except (Exception, SystemExit) as error:
                    self._cluster.set_exception(error)
        return self._cluster.result()

    def _submit(self, pool: ThreadPoolExecutor, cases: list[Case], languages: list[str]) -> list[Future[None]]:
        """Starts with the cases that wait for a time limit, because they take longest."""
        ordered = sorted(cases, key=lambda case: not case.awaits_sdk_limit)
        return [pool.submit(self._play, case, [language])
                for case in ordered for language in languages if not case.is_outage and case.applies_to(language)]

    def _play(self, case: Case, languages: list[str]) -> None:
        if len(self.failed) >= FAILURES_MAX:
            return
        title, began = f"{','.join(languages)} {case.name}", time.monotonic()
        drivers = self._plain_drivers if case.awaits_sdk_limit else self._patient_drivers
        beds = [Testbed(language, drivers[language], self.home, self.cluster) for language in languages]

        try:
            with contextlib.ExitStack() as stack:
                case.play([stack.enter_context(bed) for bed in beds])
        except (Exception, SystemExit) as error:
            logs = " ".join(str(bed.driver.log) for bed in beds)
            say(f"FAILED {title}\n{describe(error)}\n    log: {logs}")
            self.failed.append(title)
            return

        self.passed += languages
        if self.is_verbose:
            say(f"ok {title} ({time.monotonic() - began:.1f} s)")


def say(text: str) -> None:
    print(text + "\n", end="", flush=True)


def describe(error: BaseException) -> str:
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if "/cases/" in frame.filename]
    lines = [f"    {Path(frame.filename).name}:{frame.lineno}: {frame.line}" for frame in frames]
    return "\n".join([*lines, f"    {type(error).__name__}: {error}"])


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/sdks conformance", description=__doc__)
    parser.add_argument("languages", nargs="+")
    parser.add_argument("-k", action="append", metavar="WORD", help="only cases with one of these words in their name")
    parser.add_argument("-v", action="store_true", help="also prints each case that passes")
    parser.add_argument("--list", action="store_true", help="only prints the names of the cases")
    arguments = parser.parse_intermixed_args()
    for module in sorted(Path(__file__).with_name("cases").glob("[a-z]*.py"), reverse=True):
        importlib.import_module(f"cases.{module.stem}")
    cases = [case for case in CASES if any(word in case.name for word in arguments.k or [""])]
    if not cases:
        parser.error("no case has such a name")
    if arguments.list:
        say("\n".join(case.name for case in cases))
        return 0
    for language in arguments.languages:
        if not (PROGRAMS / language / "driver").exists():
            parser.error(f"there is no driver; run `scripts/sdks build {language}`")
    for case in cases:
        if lacking := [language for language in arguments.languages if not case.applies_to(language)]:
            say(f"not for {', '.join(lacking)} (no {case.needs}): {case.name}")

    signal.signal(signal.SIGTERM, signal.default_int_handler)
    home, began = Path(tempfile.mkdtemp(prefix="guardian-conformance-")), time.monotonic()
    with Run(home, arguments.v) as run:
        run.play_all(cases, arguments.languages)
    passed = ", ".join(f"{language} {run.passed.count(language)}" for language in arguments.languages)
    say(f"conformance: passed {passed}; {len(run.failed)} failed; "
        f"{time.monotonic() - began:.0f} s, {sum(os.times()[:4]):.0f} s of CPU")
    if len(run.failed) >= FAILURES_MAX:
        say(f"No case was started after {FAILURES_MAX} failures.")
    if run.failed:
        return 1
    shutil.rmtree(home)
    return 0


if __name__ == "__main__":
    sys.exit(main())
