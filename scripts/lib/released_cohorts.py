"""Instances and rollouts, from which the areas of the released data are made."""
import time
from collections.abc import Callable
from typing import Any

from released_api import wait
from released_area import Area, put_operation

EVERYONE = {"bake_seconds": 0}
DAY_S = 86400
# A rollout with this plan stays in its only stage.
HELD_PLAN: dict[str, Any] = {"stages": [EVERYONE | {"manual": True}], "untested": "allow", "timeout_seconds": DAY_S}


class Host:
    """An instance that applies what it reads. Its zone is the first letter of its name."""

    def __init__(self, area: Area, environment: str, name: str, bad_percent: int | None = None) -> None:
        self.area, self.path, self.name = area, f"/environments/{environment}", name
        self.health = {"state": "ok"}
        # What it has last read.
        self.content: Any = None
        # Further members of its reports.
        self.members: dict[str, Any] = {}
        # With a `bad_percent`, each report counts 100 further events.
        self.bad_percent, self.counts = bad_percent, {"total": 0, "bad": 0}

    def follow(self) -> bool:
        """Reads and reports once. Returns whether it runs a candidate."""
        revision = self.area.api.send("GET", "/cluster")["revision"]
        identity = {"Guardian-Instance": f'"{self.name}";zone="{self.name[0]}"'}
        config = self.area.send("GET", f"{self.path}/configs/web", None, identity)
        self.content, change = config["content"], config.get("change_request")
        report = {"boot_id": "1", "labels": {"zone": self.name[0]}, "applied_revision": revision, "sdk": "released/1",
                  "pending": [], "health": self.health,
                  "changes": [{"id": change, "state": "applied"}] if change else []}
        if self.bad_percent is not None:
            self.counts = {"total": self.counts["total"] + 100, "bad": self.counts["bad"] + self.bad_percent}
            report["signals"] = {"http": self.counts}
        self.area.send("PUT", f"{self.path}/instances/{self.name}", report | self.members)
        return bool(change)

    def leave(self) -> None:
        self.area.send("DELETE", f"{self.path}/instances/{self.name}")


class Staged:
    """A rollout that changes the config `web` from 1 to 2, in an environment with the name of its handle."""

    def __init__(self, area: Area, name: str) -> None:
        self.area, self.name = area, name
        area.send("POST", "/environments", {"name": name})
        area.put("web", 1, name)
        self.hosts: dict[str, Host] = {}

    def start(self, *stages: dict[str, Any], **terms: Any) -> None:
        # The second report gives the rates of signals.
        for host in 2 * list(self.hosts.values()):
            host.follow()
        body = {"operations": [put_operation("web", 2, self.name)],
                "plan": {"stages": stages, "timeout_seconds": DAY_S, **terms}}
        self.area.handles[self.name] = self.area.send("POST", "/changes", body)["id"]
        self.area.step(self.name, "apply")

    def report_for(self, seconds: int) -> None:
        for _ in range(seconds):
            for host in self.hosts.values():
                host.follow()
            time.sleep(1)

    def play(self, state: str, pause_s: float = 0.1, *, holds: Callable[[], bool] = lambda: True) -> None:
        """Lets the instances report until the request or its guard has this state, and the condition holds."""
        def is_done() -> bool:
            for host in self.hosts.values():
                host.follow()
            return state_of(self.area, self.name) == state and holds()

        wait(f"the rollout {self.name} of {self.area.name} is {state}", is_done, pause_s)

    def remove_hosts(self) -> None:
        """Otherwise they would be lost, and open an alert."""
        for host in self.hosts.values():
            host.leave()


def state_of(area: Area, handle: str) -> str:
    """The state of the guard of a request, or else that of the request."""
    request = area.send("GET", f"{area.change(handle)}?brief=true")
    return str((request.get("guard") or request)["state"])


class Worker(Host):
    """An instance with measures. It finishes 50 requests a second."""

    def __init__(self, area: Area, environment: str, name: str) -> None:
        super().__init__(area, environment, name, bad_percent=0)
        self.began = time.monotonic()

    def follow(self) -> bool:
        uptime_ms = int(1000 * (time.monotonic() - self.began))
        count = uptime_ms // 20
        work = {"started": count, "finished": count, "failed": 0, "client_errors": 0, "throttled": 0,
                "oldest_open_ms": 0, "durations": [count] + 29 * [0]}
        self.members["measures"] = {"uptime_ms": uptime_ms, "cpu_ms": count, "work": work}
        return super().follow()


def with_past(area: Area, name: str, seconds: int) -> Staged:
    """Returns when the workers `a` and `b` have run well for this long."""
    rollout = Staged(area, name)
    rollout.hosts = {host: Worker(area, name, host) for host in "ab"}
    rollout.report_for(seconds)
    return rollout


def has_alert(area: Area, kind: str) -> bool:
    return any(alert["kind"] == kind for alert in area.send("GET", "/alerts")["items"])
