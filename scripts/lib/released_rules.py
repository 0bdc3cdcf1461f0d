"""Commands that only the rules of format 7 accept, or decide differently. A restore decides them again."""
import json

from released_api import Api, bearer
from released_area import Area, put_operation
from released_cohorts import DAY_S, EVERYONE, HELD_PLAN
from released_edits import FLAG, MERGE_PATCH
from released_projects import ANY
from released_users import create_user, sign_in

READ, WRITE = "config:document:read", "config:document:write"


class Rules(Area):
    def __init__(self, api: Api, name: str) -> None:
        super().__init__(api, name)
        self.editor = create_user(api, f"{name}@example.org")
        self.send("PUT", f"/members/{self.editor}", {"role": "editor"})

    def fill(self) -> None:
        self.move_with_exception()
        self.complete_plan()
        self.remove_empty_environments()
        self.acknowledge_own_abort()
        self.kill_rolling_flag()
        self.write_abstract_base()
        self.end_temporary_change_in_stages()

    def protect(self, name: str, **rules: object) -> None:
        self.send("PUT", f"/environments/{name}/policy", {"approvals": 0, "min_plan": HELD_PLAN, **rules})

    def create(self, name: str, **members: object) -> None:
        self.send("POST", "/environments", {"name": name, **members})

    def start_held(self, handle: str, content: object) -> None:
        self.handles[handle] = self.propose(handle, content, plan=HELD_PLAN)
        self.step(handle, "apply")
        self.wait_for(self.change(handle), "stage", 1)

    def move_with_exception(self) -> None:
        self.create("moves")
        self.put("price", 1, "moves")
        exception = {"keys": ["price"], "approvals": 1}
        self.send("PUT", "/environments/moves/policy", {"approvals": 0, "exceptions": [exception]})
        self.send("POST", "/copies?emergency=renamed", {"from": "price", "to": "cost", "move": True})

    def complete_plan(self) -> None:
        self.create("completed")
        self.protect("completed", min_plan=HELD_PLAN | {"stages": [{"percent": 5, "bake_seconds": 60}, EVERYONE]})
        body = {"operations": [put_operation("web", 1, "completed")], "plan": HELD_PLAN}
        self.handles["completed"] = self.send("POST", "/changes", body)["id"]

    def remove_empty_environments(self) -> None:
        self.create("empty")
        for name in ("deleted", "rebased"):
            self.create(name)
            self.protect(name)
        self.send("DELETE", "/environments/deleted")
        self.send("PATCH", "/environments/rebased", {"base": "empty"}, ANY)

    def acknowledge_own_abort(self) -> None:
        editor = bearer(json.loads(sign_in(self.api, self.name).text)["access_token"])
        self.start_held("aborted", 1)
        self.send("POST", f"{self.change('aborted')}/abort", None, editor)
        alert = next(alert for alert in self.send("GET", "/alerts")["items"] if alert["kind"] == "rollout_aborted")
        self.send("POST", f"/alerts/{alert['id']}/acknowledge", None, editor)

    def kill_rolling_flag(self) -> None:
        self.put("killed", FLAG, schema={"name": "guardian.flag"})
        self.start_held("killed", FLAG | {"defaultVariant": "off"})
        self.put("killed", FLAG | {"targeting": {"if": ["killed", "off", None]}})
        self.wait_for(self.change("killed"), "state", "aborted")

    def write_abstract_base(self) -> None:
        self.create("common", abstract=True)
        key = self.send("POST", "/api-keys", {"name": "pipeline", "permissions": [READ, WRITE, "config:schema:write"]})
        self.handles["pipeline"] = key["key"]
        self.send("POST", "/transactions", {"operations": [put_operation("web", 1, "common")]}, bearer(key["key"]))

    def end_temporary_change_in_stages(self) -> None:
        """After a write to another value, the end yields a document that has never run."""
        self.create("temporary")
        self.put("web", {"a": 1, "b": 1}, "temporary")
        self.put("web", {"a": 2, "b": 1}, "temporary", f"&for_seconds={DAY_S}")
        self.handles["end"] = self.newest_change()
        self.send("PATCH", "/environments/temporary/configs/web", {"b": 2}, MERGE_PATCH)
        self.protect("temporary")
        self.step("end", "undo")
        self.wait_for(self.change("end"), "stage", 1)

    def record(self) -> None:
        self.record_changes()
        self.api.record(f"{self.path}/environments/moves/policy")
        self.api.record_list(f"{self.path}/environments")
        self.api.record(f"{self.path}/alerts", lasting=False, restored=False)
