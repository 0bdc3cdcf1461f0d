"""A project of the released data that has one area of capabilities."""
from abc import ABC, abstractmethod
from typing import Any

from released_api import Api, Headers, wait

DEFAULT = "/environments/default"
# Members of a change request that are computed for each response.
COMPUTED = ("actions", "checks", "rollout/detail")


def put_operation(key: str, content: Any, environment: str = "default") -> dict[str, Any]:
    return {"op": "put", "environment": environment, "key": key, "content": content, "expected_version": "any"}


class Area(ABC):
    """Paths are below the project."""

    def __init__(self, api: Api, name: str) -> None:
        self.api, self.name, self.path = api, name, f"/projects/{name}"
        # The ids and credentials with which the test continues.
        self.handles: dict[str, Any] = {}
        api.send("POST", "/projects", {"name": name})

    @abstractmethod
    def fill(self) -> None:
        """Returns once no background job has anything left to change."""

    @abstractmethod
    def record(self) -> None:
        """Records the responses that show what `fill` has stored."""

    def send(self, method: str, path: str, body: Any = None, headers: Headers | None = None) -> Any:
        return self.api.send(method, self.path + path, body, headers)

    def put(self, key: str, content: Any, environment: str = "default", query: str = "", **members: Any) -> Any:
        path = f"/environments/{environment}/configs/{key}?overwrite=true{query}"
        return self.send("PUT", path, {"content": content, **members})

    def propose(self, key: str, content: Any, headers: Headers | None = None, **members: Any) -> int:
        body = {"operations": [put_operation(key, content)], "message": f"change {key}", **members}
        return int(self.send("POST", "/changes", body, headers)["id"])

    def change(self, handle: str) -> str:
        return f"/changes/{self.handles[handle]}"

    def newest_change(self) -> int:
        return max(int(change["id"]) for change in self.send("GET", "/changes")["items"])

    def step(self, handle: str, step: str) -> None:
        self.send("POST", f"{self.change(handle)}/{step}")

    def wait_for(self, path: str, member: str, value: Any) -> None:
        wait(f"{self.path}{path} has the {member} {value}", lambda: self.send("GET", path).get(member) == value, 0.1)

    def record_changes(self) -> None:
        for change in self.send("GET", "/changes")["items"]:
            is_guarded = (change.get("guard") or {}).get("state") in ("watching", "waiting")
            is_closed = change["state"] not in ("open", "rolling") and not is_guarded
            # The progress of a rollout depends on reports, which are only in memory.
            without = COMPUTED if is_closed else (*COMPUTED, "rollout")
            self.api.record(f"{self.path}/changes/{change['id']}", lasting=is_closed, restored=is_closed,
                            without=without)
