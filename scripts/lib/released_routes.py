"""Broken routes, skipped bakes and untested guards in the released data."""
import time
from typing import Any

from released_api import side_by_side
from released_area import Area
from released_cohorts import DAY_S, EVERYONE, ZONE_A, Staged, Worker, has_alert, remove_hosts, with_past

ROUTE = "POST /checkout"
# A route counts as broken after 90 s. The script waits for the rest of that time.
BROKEN_FOR_S = 60


class RoutedWorker(Worker):
    """It reports one route, which has worked well. Once that is broken, it fails every second."""

    broken_at: float | None = None

    def follow(self) -> bool:
        past = {"elapsed_ms": 900_000, "successes": 900, "redirects": 0, "client_errors": 0, "failures": 0}
        route: dict[str, Any] = {"name": ROUTE, "last_call_ms": 0, "past": past}
        if self.broken_at is not None:
            age_s = time.monotonic() - self.broken_at
            route["run"] = {"kind": "failure", "results": 2 + int(age_s), "began_ms": int(1000 * age_s), "last_ms": 0}
        self.members["routes"] = {"items": [route]}
        return super().follow()


def report_for(rollout: Staged, seconds: int) -> None:
    for _ in range(seconds):
        for host in rollout.hosts.values():
            host.follow()
        time.sleep(1)


class Routes(Area):
    """A route breaks in the first stage of `aborted`, and after the last stage of `harmed`, which has no guard."""

    def fill(self) -> None:
        side_by_side(self.fill_aborted, self.fill_harmed)

    def start_service(self, name: str) -> tuple[Staged, list[RoutedWorker]]:
        rollout, workers = Staged(self, name), [RoutedWorker(self, name, host) for host in "ab"]
        rollout.hosts = {worker.name: worker for worker in workers}
        report_for(rollout, 30)
        return rollout, workers

    def fill_aborted(self) -> None:
        rollout, workers = self.start_service("aborted")
        rollout.start(ZONE_A | {"bake_seconds": DAY_S // 2})
        rollout.reach("a")
        report_for(rollout, 2)

        workers[0].broken_at = time.monotonic()
        report_for(rollout, BROKEN_FOR_S)
        rollout.play("aborted", 1)
        remove_hosts(rollout)

    def fill_harmed(self) -> None:
        rollout, workers = self.start_service("harmed")
        rollout.start(EVERYONE, max_unavailable_percent=100)
        rollout.play("applied", 1)
        report_for(rollout, 2)

        for worker in workers:
            worker.broken_at = time.monotonic()
        report_for(rollout, BROKEN_FOR_S)
        rollout.play("applied", 1, holds=lambda: has_alert(self, "harm_after_change"))
        remove_hosts(rollout)

    def record(self) -> None:
        self.record_changes()
        self.api.record(f"{self.path}/alerts", lasting=False, restored=False)


class Untested(Area):
    """No instance reads the change `unread`. The busy readers of `deserted` shut down during its guard."""

    def fill(self) -> None:
        side_by_side(self.fill_unread, self.fill_deserted)

    def protect(self, environment: str, stage: dict[str, Any]) -> None:
        plan = {"stages": [stage], "timeout_seconds": DAY_S, "max_unavailable_percent": 100}
        self.send("PUT", f"/environments/{environment}/policy", {"approvals": 0, "automatic": True, "min_plan": plan})

    def fill_unread(self) -> None:
        rollout, stage = Staged(self, "unread"), EVERYONE | {"bake_seconds": 3600}
        self.protect("unread", stage)
        rollout.start(stage)
        rollout.play("applied", 1)

    def fill_deserted(self) -> None:
        rollout = with_past(self, "deserted", 15)
        self.protect("deserted", EVERYONE)
        rollout.start(EVERYONE, guard_seconds=40, max_unavailable_percent=100)
        rollout.play("watching", 1)
        remove_hosts(rollout)
        rollout.hosts = {}
        rollout.play("untested", 1, holds=lambda: has_alert(self, "untested_guard"))

    def record(self) -> None:
        self.record_changes()
        self.api.record(f"{self.path}/alerts", lasting=False, restored=False)
