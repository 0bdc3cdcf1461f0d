"""Alarms, switch backs, guards that wait for a start, and a single crash in the released data."""
import time

from released_api import Api, bearer, side_by_side
from released_area import Area
from released_cohorts import EVERYONE, HELD_PLAN, Host, Staged, Worker, has_alert, with_past

# How long the instances run well before a change.
PAST_S = 40


class Alarms(Area):
    """An alarm has aborted `aborted`, and has ended. In `prod`, the guard of the write `kept` outlasts a later one."""

    def __init__(self, api: Api, name: str) -> None:
        super().__init__(api, name)
        self.rollout = Staged(self, "aborted")
        self.send("POST", "/environments", {"name": "prod"})
        self.put("web", {"a": 1, "b": 1}, "prod")

    def fill(self) -> None:
        monitor = {"name": "pager", "monitor": True, "environments": ["aborted", "prod"]}
        self.handles["monitor"] = self.send("POST", "/api-keys", monitor)["key"]
        self.rollout.start(*HELD_PLAN["stages"], untested="allow")
        self.wait_for(self.change("aborted"), "stage", 1)
        self.send_alarm("firing")
        self.rollout.play("aborted")
        self.send_alarm("resolved")

        # A write gets a guard because a client without reports has read the config.
        self.send("GET", "/environments/prod/configs/web")
        self.put("web", {"a": 2, "b": 1}, "prod")
        self.handles["kept"] = self.newest_change()
        self.put("web", {"a": 2, "b": 2}, "prod")

    def send_alarm(self, status: str) -> None:
        alarm = {"status": status, "labels": {"alertname": "WrongPrices", "service": "shop"}}
        self.send("POST", "/environments/aborted/alarms", alarm, bearer(self.handles["monitor"]))

    def record(self) -> None:
        self.record_changes()
        self.api.record(f"{self.path}/api-keys", lasting=False)


class Sufferer(Host):
    """Half of its events are bad while it has a value that is in `harmful`."""

    def __init__(self, area: Area, environment: str, name: str, harmful: set[int]) -> None:
        super().__init__(area, environment, name, bad_percent=0)
        self.harmful = harmful

    def follow(self) -> bool:
        self.bad_percent = 50 if self.content in self.harmful else 0
        return super().follow()


class SwitchBacks(Area):
    """A switch back has shown that `undone` was to blame for the errors during its guard, and that `outage` was not."""

    def fill(self) -> None:
        side_by_side(self.fill_undone, self.fill_outage)

    def guard(self, name: str, harmful: set[int]) -> Staged:
        rollout = Staged(self, name)
        rollout.hosts = {host: Sufferer(self, name, host, harmful) for host in "abc"}
        rollout.report_for(PAST_S)
        rollout.start(EVERYONE, guard_seconds=60, max_unavailable_percent=100)
        rollout.play("watching", 1)
        return rollout

    def fill_undone(self) -> None:
        harmful: set[int] = set()
        rollout = self.guard("undone", harmful)
        harmful.add(2)
        rollout.play("undone", 1)
        rollout.remove_hosts()

    def fill_outage(self) -> None:
        harmful: set[int] = set()
        rollout = self.guard("outage", harmful)
        harmful |= {1, 2}
        rollout.play("watching", 1, holds=lambda: any(host.content == 1 for host in rollout.hosts.values()))
        harmful.clear()
        rollout.report_for(60)
        rollout.play("passed", 1)
        rollout.remove_hosts()

    def record(self) -> None:
        self.record_changes()
        self.api.record(f"{self.path}/alerts", lasting=False, restored=False)


class Starts(Area):
    """The readers read `web` only at their start. One has started with `tested`, and none with `waiting`."""

    def fill(self) -> None:
        side_by_side(self.fill_tested, lambda: self.wait_for_start("waiting").remove_hosts())

    def wait_for_start(self, name: str) -> Staged:
        rollout = with_past(self, name, PAST_S)
        for host in rollout.hosts.values():
            host.members |= {"at_start": ["web"], "needs_restart": ["web"]}
        stages = [{"percent": 50, "bake_seconds": 600}, {"bake_seconds": 600}]
        plan = {"stages": stages, "guard_seconds": 20}
        self.send("PUT", f"/environments/{name}/policy", {"approvals": 0, "automatic": True, "min_plan": plan})
        rollout.start(*stages, guard_seconds=20, timeout_seconds=600)
        rollout.play("waiting", 1)
        return rollout

    def fill_tested(self) -> None:
        rollout = self.wait_for_start("tested")
        rollout.hosts["a"].leave()
        rollout.hosts["a"] = restarted = Worker(self, "tested", "a")
        restarted.members |= {"boot_id": "2", "at_start": ["web"]}
        rollout.play("passed", 1)
        rollout.remove_hosts()

    def record(self) -> None:
        self.record_changes()


class Crash(Area):
    """One instance has crashed during the guard of `survived`, which has then passed."""

    def fill(self) -> None:
        rollout = with_past(self, "survived", PAST_S)
        rollout.start(EVERYONE, guard_seconds=20, max_unavailable_percent=100)
        rollout.play("watching", 1)

        crashed = rollout.hosts["a"]
        crashed.members["crash"] = "out of memory"
        crashed.follow()
        time.sleep(1)
        rollout.hosts["a"] = restarted = Worker(self, "survived", "a")
        restarted.members["boot_id"] = "2"
        rollout.play("passed", 1, holds=lambda: has_alert(self, "guard_crash"))
        rollout.remove_hosts()

    def record(self) -> None:
        self.record_changes()
        self.api.record(f"{self.path}/alerts", lasting=False, restored=False)
