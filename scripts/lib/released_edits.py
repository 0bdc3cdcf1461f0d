"""The queue, merged and stale requests, temporary changes and the marks of files in the released data."""
from typing import Any

from released_api import Api
from released_area import DEFAULT, Area, put_operation
from released_cohorts import DAY_S, HELD_PLAN
from released_projects import ANY

FLAG = {"state": "ENABLED", "variants": {"on": True, "off": False}, "defaultVariant": "on"}
MERGE_PATCH = ANY | {"Content-Type": "application/merge-patch+json"}


class Edited(Area):
    """Its config `web` has three values and a secret."""

    def __init__(self, api: Api, name: str) -> None:
        super().__init__(api, name)
        self.put("web", {"a": 1, "b": 1, "c": 1, "password": "first"}, secrets=["/password"])

    def patch(self, values: dict[str, Any], query: str = "", key: str = "web") -> Any:
        return self.send("PATCH", f"{DEFAULT}/configs/{key}?{query}", values, MERGE_PATCH)

    def request(self, handle: str, values: dict[str, Any], query: str = "propose=true", key: str = "web") -> None:
        self.handles[handle] = self.patch(values, query, key)["id"]

    def record(self) -> None:
        self.record_changes()
        self.api.record(f"{self.path}{DEFAULT}/configs/web?reveal=true", lasting=False, restored=False)


class Queue(Edited):
    """`rolling` waits in a manual stage. `queued` and `enqueued` wait for it, and each sets another value."""

    def fill(self) -> None:
        self.send("PUT", f"{DEFAULT}/policy", {"approvals": 0, "automatic": True, "min_plan": HELD_PLAN})
        self.request("rolling", {"a": 2}, "propose=true&apply=if_ready")
        self.wait_for(self.change("rolling"), "stage", 1)
        self.request("queued", {"b": 2}, "propose=true&apply=when_ready")
        self.request("enqueued", {"c": 2})
        self.step("enqueued", "apply?apply=when_ready")


class Merges(Edited):
    """Direct writes have passed `merged`, which is applied, and `open`. They have made `stale` and `killed` stale."""

    def fill(self) -> None:
        for handle, value in (("merged", "a"), ("open", "b"), ("stale", "c")):
            self.request(handle, {value: 2})
        self.patch({"c": 3})
        self.step("merged", "apply")

        self.put("cart", FLAG, schema={"name": "guardian.flag"})
        self.request("killed", {"defaultVariant": "off"}, key="cart")
        self.put("cart", FLAG | {"targeting": {"if": ["killed", "off", None]}})


class Temporary(Edited):
    """`a` returns to 1 at `end`, which has lost `b` to a later write. `c` has returned early. `proposed` is open."""

    def fill(self) -> None:
        self.write_for_a_day("end", {"a": 2, "b": 2})
        self.patch({"b": 3})
        self.write_for_a_day("ended", {"c": 2})
        self.step("ended", "undo")
        self.wait_for(self.change("ended"), "state", "applied")
        self.request("proposed", {"c": 4}, f"propose=true&for_seconds={DAY_S}")

    def write_for_a_day(self, handle: str, values: dict[str, Any]) -> None:
        self.patch(values, f"for_seconds={DAY_S}")
        self.handles[handle] = self.newest_change()


class Folder(Area):
    """A folder has written four configs. Then `hotfix` was changed, and `unmarked` lost its mark.

    A request has replaced the mark of `changed`, and another is open for `pending`.
    """

    def fill(self) -> None:
        keys = "changed", "hotfix", "unmarked", "pending"
        self.apply(keys, 1)
        self.put("hotfix", 2)
        self.send("POST", "/folder", {"files": [{"environment": "default", "key": "unmarked"}], "operations": []})
        self.handles["applied"] = self.apply(("changed",), 3, "?propose=true")["id"]
        self.step("applied", "apply")
        self.handles["pending"] = self.apply(("pending",), 2, "?propose=true")["id"]

    def apply(self, keys: tuple[str, ...], value: int, query: str = "") -> Any:
        files = [{"environment": "default", "key": key, "digest": 64 * str(value)} for key in keys]
        body = {"files": files, "operations": [put_operation(key, value) for key in keys]}
        return self.send("POST", f"/folder{query}", body)

    def record(self) -> None:
        self.record_changes()
        self.api.record(f"{self.path}{DEFAULT}/file-marks", lasting=False)
