"""Exceptions, weekly freezes, steps, proposed unseals and retries in the released data."""
from datetime import UTC, datetime, timedelta

from released_api import Api, wait
from released_area import DEFAULT, Area, from_now
from released_cohorts import EVERYONE, FAILING, Staged
from released_users import Administrator


def weekday(days: int) -> str:
    """The name of the day that is this many days ahead."""
    return "mon tue wed thu fri sat sun".split()[(datetime.now(UTC) + timedelta(days=days)).weekday()]


class Policies(Area):
    """`default` has a minimum plan and an exception of each kind. In `weekly`, a weekly freeze is in force."""

    def fill(self) -> None:
        self.send("POST", "/schemas", {"name": "count", "schema": {"type": "integer"}})
        self.put("bound", 1, schema={"name": "count"})
        for key in ("free", "ui.colour", "staged", "other"):
            self.put(key, 1)
        minimum = {"stages": [{"percent": 10, "environments": ["default"], "bake_seconds": 300}], "guard_seconds": 600,
                   "max_unavailable_percent": 10, "signals": True, "min_events": 100, "untested": "refuse"}
        exceptions = [{"keys": ["free"], "prefixes": ["ui."], "approvals": 0}, {"schema": "count", "approvals": 0},
                      {"keys": ["staged"], "min_plan": {"stages": [EVERYONE], "guard_seconds": 60}}]
        self.send("PUT", f"{DEFAULT}/policy", {"approvals": 1, "min_plan": minimum, "exceptions": exceptions})
        self.handles["exempt"] = self.propose("ui.font", 1)
        self.send("POST", "/environments", {"name": "weekly"})
        freeze = {"from": f"{weekday(-1)} 06:00", "until": f"{weekday(3)} 08:00", "time_zone": "Europe/Berlin",
                  "reason": "the long weekend"}
        self.send("PUT", "/environments/weekly/policy", {"approvals": 0, "weekly_freezes": [freeze]})

    def record(self) -> None:
        self.record_changes()
        self.api.record_list(f"{self.path}/policies")


class Requests(Area):
    """Three steps for the config `sale`, a missed schedule, a proposed unseal, and a retry with a carried approval."""

    def __init__(self, api: Api, name: str, approver: Administrator) -> None:
        super().__init__(api, name)
        self.approver = approver.headers

    def fill(self) -> None:
        self.put("sale", 1)
        self.put("db", {"user": "now public", "password": "secret"}, secrets=["/user", "/password"])
        self.handles["missed"] = self.propose("missed", 1, not_before=from_now(days=1))
        self.put("missed", 2)
        self.send("PUT", f"{DEFAULT}/policy", {"approvals": 1})
        first, self.handles["second"] = (self.propose("sale", step, not_before=from_now()) for step in (2, 3))
        deletion = {"op": "delete", "environment": "default", "key": "sale", "expected_version": "any"}
        third = {"operations": [deletion], "not_before": from_now()}
        self.handles["third"] = self.send("POST", "/changes", third)["id"]
        sealed = self.send("GET", f"{DEFAULT}/configs/db")["content"]
        self.handles["unseal"] = self.put("db", sealed, query="&propose=true", unseal=["/user"])["id"]
        for change in (first, self.handles["third"], self.handles["unseal"]):
            self.approve_as(self.approver, change)
        self.fill_retry()
        self.wait_for(f"/changes/{first}", "state", "applied")
        wait("the missed schedule has its alert",
             lambda: any(alert["kind"] == "schedule_missed" for alert in self.send("GET", "/alerts")["items"]), 0.1)

    def fill_retry(self) -> None:
        rollout = Staged(self, "retried", "a")
        self.send("PUT", "/environments/retried/policy", {"approvals": 1})
        self.approve_as(self.approver, rollout.submit(EVERYONE | {"manual": True}))
        rollout.step("apply")
        rollout.reach("a")
        rollout.hosts["a"].health = FAILING
        rollout.play("aborted")
        self.handles["retry"] = rollout.step("retry")["id"]

    def record(self) -> None:
        self.record_changes()
        self.api.record(f"{self.path}/alerts", lasting=False, restored=False)
