"""Measures what a change of a tiny bound config costs an application, alone and beside 5.1 MB of unbound configs.

Each turn starts a new driver against a scripted node. A change has ended when it is reported and in the cache, so the
driver is not polled. CPU time and peak resident memory are those of the whole driver with its runtime, from Linux's
/proc. A figure is the median of the turns, with the lowest and the highest.
"""
import argparse
import contextlib
import re
import signal
import statistics
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from harness.checks import DEADLINE_S, equal, eventually
from harness.driver import PROGRAMS, Driver
from harness.script import Script
from harness.starts import BIG
from harness.states import Configs, large_configs, limits

WARM_UP_CHANGES, CHANGES = 5, 20


class Cost(NamedTuple):
    cpu_ms: float
    peak_mb: float


def is_cached(folder: Path, value: int) -> bool:
    """False while the file is being replaced."""
    with contextlib.suppress(FileNotFoundError):
        files = list(folder.iterdir())
        return len(files) == 1 and b"%d" % value in files[0].read_bytes()
    return False


def change(script: Script, cache: Path, value: int) -> None:
    script.publish({"a": limits(value)})
    script.hears()
    eventually("the cache has the change", lambda: is_cached(cache, value))


def peak_mb(driver: Driver) -> float:
    [kibibytes] = re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{driver.process.pid}/status").read_text())
    return int(kibibytes) * 1024 / 1e6


def measure(language: str, programs: Path, unbound: Configs) -> Cost:
    with contextlib.ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="guardian-cost-")))
        script = stack.enter_context(contextlib.closing(Script({**unbound, "a": limits(1)}, nodes=1)))
        script.sends_parts = True
        driver = stack.enter_context(Driver(language, home, programs=programs))
        app, cache = driver.client(), home / "cache"
        app.call("open", **script.options(), cache_dir=str(cache), timeout_ms=DEADLINE_S * 1000)
        app.bind("a")

        values = range(BIG, BIG + WARM_UP_CHANGES + CHANGES)
        for value in values[:WARM_UP_CHANGES]:
            change(script, cache, value)
        before_s = driver.cpu_s()
        for value in values[WARM_UP_CHANGES:]:
            change(script, cache, value)
        cost = Cost((driver.cpu_s() - before_s) * 1000 / CHANGES, peak_mb(driver))

        equal("the last value", app.max("a"), values[-1])
        return cost


def spread(figures: Sequence[float], digits: int) -> str:
    return f"{statistics.median(figures):.{digits}f} ({min(figures):.{digits}f} to {max(figures):.{digits}f})"


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/sdks cost", description=__doc__)
    parser.add_argument("languages", nargs="+")
    parser.add_argument("--turns", type=int, default=3, help="how often each driver is measured (default: 3)")
    parser.add_argument("--against", type=Path, metavar="FOLDER",
                        help="also measures the drivers in another checkout's `target/sdks`, in alternating turns")
    arguments = parser.parse_intermixed_args()
    folders = {"this": PROGRAMS} | ({"other": arguments.against} if arguments.against else {})
    if arguments.turns < 1:
        parser.error("--turns must be at least 1")
    for driver in (folder / language / "driver" for folder in folders.values() for language in arguments.languages):
        if not driver.exists():
            parser.error(f"there is no {driver}; run `scripts/sdks build` in that checkout")

    signal.signal(signal.SIGTERM, signal.default_int_handler)
    print(f"{'SDK':8}{'Unbound':9}{'Driver':8}{'CPU of a change, ms':28}Peak memory, MB", flush=True)
    for language in arguments.languages:
        for size, unbound in (("none", {}), ("5.1 MB", large_configs())):
            turns = [[measure(language, folder, unbound) for folder in folders.values()]
                     for _ in range(arguments.turns)]
            for name, costs in zip(folders, zip(*turns, strict=True), strict=True):
                cpu, memory = spread([cost.cpu_ms for cost in costs], 1), spread([cost.peak_mb for cost in costs], 0)
                print(f"{language:8}{size:9}{name:8}{cpu:28}{memory}", flush=True)


if __name__ == "__main__":
    main()
