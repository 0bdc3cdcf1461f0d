"""Policies, change requests, contracts, rollouts and their alerts in the released data."""
import json
from typing import Any

from released_api import Api, Headers, bearer, wait
from released_area import DEFAULT, Area, from_now
from released_projects import ANY
from released_users import Administrator

CHECK = {"name": "errors", "server": "main", "query": "up", "min": 0.25, "max": 1.5, "interval_seconds": 5}
CHECKED_PLAN = {
    "stages": [{"percent": 10, "selector": {"zone": "a"}, "bake_seconds": 300, "manual": True}],
    "checks": [CHECK], "abort_after_failures": 2, "timeout_seconds": 900, "enrolled_only": True,
}


class Reviews(Area):
    """A request in each state that needs no rollout. `leaver` is deactivated."""

    def __init__(self, api: Api, name: str, approver: Administrator, leaver: Administrator) -> None:
        super().__init__(api, name)
        self.approver, self.leaver = approver, leaver

    def approve(self, change: int, headers: Headers | None = None) -> int:
        return self.approve_as(headers or self.approver.headers, change)

    def fill(self) -> None:
        self.send("POST", "/schemas", {"name": "port", "schema": {"type": "integer"}})
        self.put("port", 80, schema={"name": "port"})
        self.send("PUT", f"{DEFAULT}/policy", {"approvals": 1})
        self.propose("expired", 1, not_after=from_now(seconds=1.5))
        scheduled = self.approve(self.propose("scheduled", 1, not_before=from_now(seconds=1)))
        self.handles["unapproved"] = unapproved = self.approve(self.propose("unapproved", 1), self.leaver.headers)
        self.propose("orphaned", 1, self.leaver.headers)
        self.api.send("DELETE", f"/users/{self.leaver.id}")
        self.fill_requests()
        self.fill_policies()
        self.wait_for(f"/changes/{scheduled}", "state", "applied")
        self.wait_for(f"/changes/{unapproved}", "approvals", [])
        # A request reads as expired before its end is stored.
        wait("the expiry is stored", lambda: bool(self.send("GET", "/audit?action=change.expire")["items"]), 0.1)

    def fill_requests(self) -> None:
        self.send("POST", f"/changes/{self.approve(self.propose('applied', 1))}/apply")
        self.send("POST", f"/changes/{self.propose('rejected', 1)}/reject?message=no", None, self.approver.headers)
        self.send("POST", f"/changes/{self.propose('withdrawn', 1)}/withdraw?message=mistake")
        replaced = self.propose("open", 1)
        self.send("POST", f"/changes/{replaced}/comments", {"text": "Gr\u00f6\u00dfer?"}, self.approver.headers)
        permissions = ["change:request:propose", "config:document:read"]
        key = self.send("POST", "/api-keys", {"name": "pipeline", "permissions": permissions})
        key = self.send("POST", f"/api-keys/{key['id']}/rotate", None, self.approver.headers)
        self.handles |= {
            "open": self.propose("open", 2, replaces=replaced),
            "approved": self.approve(self.propose("approved", 2)),
            "later": self.approve(self.propose("later", 1, not_before=from_now(days=1), not_after=from_now(days=2))),
            "stale": self.approve(self.propose("urgent", 1)),
            "by_rotated_key": self.propose("piped", 1, bearer(key["key"])),
            "schema": self.send("PUT", "/schemas/port?propose=true", {"schema": {"maximum": 99}}, ANY)["id"],
            "policy": self.send("DELETE", f"{DEFAULT}/policy?propose=true")["id"],
        }
        self.put("urgent", 2, query="&emergency=outage")
        self.send("POST", "/alerts/1/acknowledge", None, self.approver.headers)
        self.put("urgent", 3, query="&emergency=again")

    def fill_policies(self) -> None:
        freeze = {"from": from_now(hours=-1), "until": from_now(days=3), "reason": "the sale"}
        policies = {"frozen": {"approvals": 0, "freezes": [freeze]}, "freed": {"approvals": 0},
                    "careful": {"approvals": 1, "approvers": [self.approver.id], "min_plan": CHECKED_PLAN}}
        for name, policy in policies.items():
            self.send("POST", "/environments", {"name": name})
            self.send("PUT", f"/environments/{name}/policy", policy)
        self.send("DELETE", "/environments/freed/policy")
        self.send("POST", f"/changes/{self.put('checked', 1, 'careful', '&propose=true')['id']}/withdraw")

    def record(self) -> None:
        self.record_changes()
        for path in ("/policies", "/alerts", "/activity"):
            self.api.record_list(self.path + path, lasting=False)
        for name in ("frozen", "careful"):
            self.api.record(f"{self.path}/environments/{name}/policy")
        for key in ("applied", "scheduled", "urgent"):
            self.api.record_list(f"{self.path}{DEFAULT}/configs/{key}/history")


class Contracts(Area):
    """The consumer `proxy` has a contract for each config. The key says what became of it."""

    def fill(self) -> None:
        for key in ("resumed", "waived", "kept", "deleted"):
            self.put(key, 1)
            contract = {"schema": {"maximum": 5}, "permanent": key == "kept"}
            self.send("PUT", f"{DEFAULT}/configs/{key}/contracts/proxy", contract)
        self.put("resumed", 9, query="&emergency=outage")
        self.wait_for(f"{DEFAULT}/configs/resumed/contracts/proxy", "suspended", True)
        self.put("resumed", 2)
        self.send("DELETE", f"{DEFAULT}/configs/deleted/contracts/proxy")
        self.send("POST", f"/changes/{self.propose('waived', 9, waive=['proxy'])}/apply")
        self.wait_for(f"{DEFAULT}/configs/waived/contracts/proxy", "suspended", True)
        self.wait_for(f"{DEFAULT}/configs/resumed/contracts/proxy", "suspended", False)

    def record(self) -> None:
        self.record_changes()
        for path in (f"{DEFAULT}/contracts", "/alerts"):
            self.api.record_list(self.path + path, lasting=False)
        self.api.record(f"{self.path}{DEFAULT}/configs/kept/contracts/proxy")


class Rollouts(Area):
    """Each rollout changes a config from 1 to 2. The key says what became of it."""

    def start(self, key: str, *stages: dict[str, Any]) -> int:
        self.put(key, 1, schema={"name": "count"})
        plan = {"stages": [{"bake_seconds": 0, **stage} for stage in stages], "timeout_seconds": 86400}
        self.handles[key] = change = self.propose(key, 2, plan=plan)
        self.send("POST", f"/changes/{change}/apply")
        return change

    def fill(self) -> None:
        self.send("POST", "/schemas", {"name": "count", "schema": {"type": "integer"}})
        instance = f"{DEFAULT}/instances/web-1"
        report = {"boot_id": "1", "labels": {"zone": "a"}, "applied_revision": self.put("first", 1)["revision"]}
        self.send("PUT", instance, report)
        manual = {"selector": {"zone": "a"}, "manual": True}
        finished, rolling = self.start("finished", {"manual": True}), self.start("rolling", {"percent": 50}, manual)
        rejected, paused, aborted = (self.start(key, manual) for key in ("rejected", "paused", "aborted"))
        changes = [{"id": change, "state": "applied"} for change in (finished, rolling, paused, aborted)]
        changes.append({"id": rejected, "state": "rejected", "reason": "too large"})
        self.send("PUT", instance, report | {"changes": changes})
        advance = f"/api/v1{self.path}/changes/{finished}/advance"
        wait("a stage is released",
             lambda: self.api.raw("POST", advance, None, self.api.authorised(None)).status == 200)
        self.wait_for(f"/changes/{rolling}", "stage", 2)
        wait("the instance is a member", lambda: self.send("GET", f"/changes/{paused}")["rollout"]["counts"]["applied"])
        for change, step in ((aborted, "pause"), (aborted, "resume"), (aborted, "abort"), (paused, "pause")):
            self.send("POST", f"/changes/{change}/{step}?message=latency")
        self.wait_for(f"/changes/{rejected}", "state", "aborted")
        self.wait_for(f"/changes/{finished}", "state", "applied")
        # A lost instance would abort the others.
        self.send("DELETE", instance)

    def record(self) -> None:
        self.record_changes()
        self.api.record_list(f"{self.path}/alerts", lasting=False)
        self.api.record_list(f"{self.path}{DEFAULT}/configs/finished/history")
        for key in ("rolling", "paused"):
            candidate = self.api.record(f"{self.path}{DEFAULT}/configs/{key}", lasting=False, restored=False,
                                        headers={"Guardian-Instance": '"web-1";zone="a"'})
            if json.loads(candidate)["content"] != 2:
                raise SystemExit(f"the cohort does not get the candidate: {candidate}")


class FailedCheck(Area):
    """A rollout that a metric check has aborted."""

    def fill(self) -> None:
        report = {"boot_id": "1", "applied_revision": self.put("web", 1)["revision"]}
        change = self.propose("web", 2, plan={"stages": [{"bake_seconds": 300}], "checks": [CHECK]})
        self.send("POST", f"/changes/{change}/apply")
        self.send("PUT", f"{DEFAULT}/instances/web-1", report | {"changes": [{"id": change, "state": "applied"}]})
        self.wait_for(f"/changes/{change}", "state", "aborted")
        self.send("DELETE", f"{DEFAULT}/instances/web-1")
        results = self.send("GET", f"/changes/{change}")["rollout"]["checks"]
        if not any(result["failures"] for result in results):
            raise SystemExit(f"no check has aborted the rollout: {results}")

    def record(self) -> None:
        self.record_changes()


class FleetAlerts(Area):
    """The three alerts on instances. They end resolved, as their causes are only in memory. Takes over a minute."""

    def fill(self) -> None:
        report = {"boot_id": "1", "applied_revision": self.put("web", 1)["revision"]}
        self.put("web", 2)
        self.send("PUT", f"{DEFAULT}/instances/lost", report)

        def open_alerts() -> int:
            return len(self.send("GET", "/alerts?state=open")["items"])

        def all_are_open() -> bool:
            self.send("PUT", f"{DEFAULT}/instances/behind", report)
            self.send("PUT", f"{DEFAULT}/instances/rejecting", report | {"rejected": [{"key": "web", "reason": "no"}]})
            return open_alerts() == 3

        wait("the alerts on instances open", all_are_open, 1)
        for name in ("lost", "behind", "rejecting"):
            self.send("DELETE", f"{DEFAULT}/instances/{name}")
        wait("the alerts on instances resolve", lambda: open_alerts() == 0, 1)

    def record(self) -> None:
        self.api.record_list(f"{self.path}/alerts")
