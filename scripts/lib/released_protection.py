"""Automatic policies, changes without stages, and secret fields without a value in the released data."""
from typing import Any

from released_area import DEFAULT, Area, put_operation
from released_cohorts import DAY_S, EVERYONE
from released_projects import ANY

FLAG = {"state": "ENABLED", "variants": {"on": True, "off": False}, "defaultVariant": "on"}
PLAN = {"stages": [EVERYONE | {"manual": True}], "untested": "allow", "timeout_seconds": DAY_S}


class Protection(Area):
    """`default` has an automatic policy. That of `reviewed` also demands an approval."""

    def fill(self) -> None:
        self.send("POST", "/environments", {"name": "reviewed"})
        self.put("cart", FLAG, schema={"name": "guardian.flag"})
        for environment, approvals in (("default", 0), ("reviewed", 1)):
            for key, value in (("back", 1), ("back", 2), ("web", 1), ("web", 2)):
                self.put(key, value, environment)
            policy = {"approvals": approvals, "automatic": True, "min_plan": PLAN}
            self.send("PUT", f"/environments/{environment}/policy", policy)

        self.put("cart", FLAG | {"targeting": {"if": ["killed", "off", None]}})
        self.roll_back("default", "")
        self.handles["rollback"] = self.roll_back("reviewed", "?propose=true")["id"]

        body = {"operations": [put_operation("new", 1)], "plan": PLAN | {"ignore_routes": ["GET /old"]}}
        self.handles["ignoring"] = self.send("POST", "/changes", body)["id"]
        self.send("POST", f"/changes/{self.handles['ignoring']}/apply")
        self.wait_for(f"/changes/{self.handles['ignoring']}", "stage", 1)

    def roll_back(self, environment: str, query: str) -> Any:
        return self.send("POST", f"/environments/{environment}/configs/back/rollback{query}", {"to_version": 1}, ANY)

    def record(self) -> None:
        self.record_changes()
        for environment in ("default", "reviewed"):
            self.api.record(f"{self.path}/environments/{environment}/policy")
        for key in ("cart", "back"):
            self.api.record_list(f"{self.path}{DEFAULT}/configs/{key}/history")


class EmptySeals(Area):
    """The password of `db` is secret, and has no value. `copied` and `moved` come from it."""

    def fill(self) -> None:
        self.put("db", {"host": "a", "password": "first"}, secrets=["/password"])
        self.put("db", {"host": "a"})
        self.send("POST", "/copies", {"from": "db", "to": "copied"})
        self.send("POST", "/copies", {"from": "db", "to": "moved", "move": True})

    def record(self) -> None:
        for key in ("copied", "moved"):
            self.api.record(f"{self.path}{DEFAULT}/configs/{key}?version=1")
