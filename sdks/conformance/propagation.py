"""Measures how soon an application has a written value, and the CPU of an idle one. `scripts/sdks bench` starts it.

Writes go to the leader of three nodes, and the SDK streams from a follower, which learns of a commit last. The driver
is polled, so each time includes at least one command; that cost is printed too. The CPU is that of the whole driver
with its runtime, from Linux's /proc.
"""
import contextlib
import signal
import statistics
import sys
import tempfile
import time
from collections.abc import Mapping
from pathlib import Path

from harness.checks import DEADLINE_S, Failure
from harness.driver import Client, Driver
from harness.live import LiveCluster, Project
from harness.states import limits

WARM_UP_WRITES, WRITES = 20, 100
WRITE_PAUSE_S, POLL_PAUSE_S = 0.05, 0.0002
# Four heartbeats and reports. One tick of the CPU clock is then 0.017 % of a core.
SETTLE_S, IDLE_S = 10, 60


def wait_ms(app: Client, value: int) -> float:
    began = time.perf_counter()
    while app.max("a") != value:
        if time.perf_counter() - began > DEADLINE_S:
            raise Failure(f"the application did not get the value {value}")
        time.sleep(POLL_PAUSE_S)
    return (time.perf_counter() - began) * 1000


def propagation(project: Project, app: Client) -> str:
    delays_ms, polls_ms = [], []
    for value in range(1, WARM_UP_WRITES + WRITES + 1):
        project.put("a", limits(value))
        delays_ms.append(wait_ms(app, value))
        time.sleep(WRITE_PAUSE_S)
        polls_ms.append(wait_ms(app, value))
    del delays_ms[:WARM_UP_WRITES], polls_ms[:WARM_UP_WRITES]
    return (f"median {statistics.median(delays_ms):5.1f} ms, p90 {statistics.quantiles(delays_ms, n=10)[-1]:5.1f} ms; "
            f"one poll takes {statistics.median(polls_ms):.1f} ms")


def idle_percent(drivers: Mapping[str, Driver]) -> dict[str, float]:
    time.sleep(SETTLE_S)
    before = {language: driver.cpu_s() for language, driver in drivers.items()}
    time.sleep(IDLE_S)
    if ended := [language for language, driver in drivers.items() if driver.process.poll() is not None]:
        raise Failure(f"these drivers have ended: {ended}")
    return {language: (driver.cpu_s() - before[language]) / IDLE_S * 100 for language, driver in drivers.items()}


def main(languages: list[str]) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with contextlib.ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="guardian-propagation-")))
        cluster = stack.enter_context(LiveCluster(home))
        drivers = {language: stack.enter_context(Driver(language, home)) for language in languages}
        print(f"From a write's acknowledgement to the application, {WRITES} writes with {cluster.program}", flush=True)
        for language, driver in drivers.items():
            project, app = cluster.project(language), driver.client()
            cluster.entry, follower, _ = cluster.leader_first()
            project.put("a", limits(0))
            app.call("open", **project.options() | {"servers": [follower.url], "timeout_ms": DEADLINE_S * 1000})
            print(f"  {language:7} {propagation(project, app.bind('a'))}", flush=True)
        print(f"CPU of a connected driver, idle for {IDLE_S} s", flush=True)
        for language, percent in idle_percent(drivers).items():
            print(f"  {language:7} {percent:.2f} % of a core")


if __name__ == "__main__":
    main(sys.argv[1:])
