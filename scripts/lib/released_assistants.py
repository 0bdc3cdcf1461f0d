"""The keys and proposals of assistants, the overlaps of rotations, and last uses in the released data."""
import json

from released_api import Api, Headers, bearer, wait
from released_area import DEFAULT, Area
from released_users import Administrator, create_user, sign_in

READ = "config:document:read"
PROPOSE = "change:request:propose"


class Member:
    """A new user with the address `PROJECT@example.org`, who has a role in the project, and is signed in."""

    def __init__(self, area: Area, role: dict[str, object]) -> None:
        self.id = create_user(area.api, f"{area.name}@example.org")
        area.send("PUT", f"/members/{self.id}", role)
        self.headers = bearer(json.loads(sign_in(area.api, area.name).text)["access_token"])


class Assistants(Area):
    """An editor of the keys `we*` has an assistant, and so has an API key. `default` demands an approval."""

    def __init__(self, api: Api, name: str, approver: Administrator) -> None:
        super().__init__(api, name)
        self.approver, self.editor = approver, Member(self, {"role": "editor", "key_prefixes": ["we"]})
        self.handles["editor"] = self.editor.id

    def fill(self) -> None:
        self.put("other", 1)
        self.send("PUT", f"{DEFAULT}/policy", {"approvals": 1})
        parent = self.send("POST", "/api-keys", {"name": "parent", "permissions": [READ, PROPOSE]})
        self.handles["parent"] = parent["id"]
        self.create_key("of_key", bearer(parent["key"]))
        assistant = self.create_key("of_user", self.editor.headers)

        self.handles["proposed"] = self.propose("web", 1, assistant)
        self.handles["confirmed"] = self.confirm(self.propose("week", 1, assistant))
        applied = self.approve_as(self.approver.headers, self.confirm(self.propose("weight", 1, assistant)))
        self.send("POST", f"/changes/{applied}/apply")

    def create_key(self, handle: str, creator: Headers) -> Headers:
        body = {"name": handle, "permissions": [], "assistant": True}
        self.handles[handle] = self.send("POST", "/api-keys", body, creator)["key"]
        return bearer(self.handles[handle])

    def confirm(self, proposal: int) -> int:
        return int(self.send("POST", f"/changes/{proposal}/confirm", None, self.editor.headers)["id"])

    def record(self) -> None:
        self.record_changes()
        self.api.record_list(f"{self.path}/api-keys", lasting=False)
        self.api.record_list(f"{self.path}{DEFAULT}/configs/weight/history")


class Overlaps(Area):
    """A user's API key has created `early`, lost its secret at once, created `late`, and was rotated again."""

    def __init__(self, api: Api, name: str) -> None:
        super().__init__(api, name)
        self.leaver = Member(self, {"role": "admin"})
        self.handles["leaver"] = self.leaver.id

    def fill(self) -> None:
        body = {"name": "parent", "permissions": [READ, "project:key:write"]}
        parent = self.send("POST", "/api-keys", body, self.leaver.headers)
        self.send("POST", "/api-keys", {"name": "early", "permissions": [READ]}, bearer(parent["key"]))
        rotated = self.send("POST", f"/api-keys/{parent['id']}/rotate?overlap_seconds=0")
        self.send("POST", "/api-keys", {"name": "late", "permissions": [READ]}, bearer(rotated["key"]))
        self.send("POST", f"/api-keys/{parent['id']}/rotate?overlap_seconds=3600")

    def record(self) -> None:
        """The audit is recorded anyway."""


class Uses(Area):
    """A program has fetched `named`, listed the keys `bulk*`, and followed `followed`. None has read `unread`."""

    def __init__(self, api: Api, name: str) -> None:
        """Needs the clock of two days ago. Only the first day of the record then shows that `unread` is unused."""
        super().__init__(api, name)
        self.put("unread", 1)

    def fill(self) -> None:
        for key in ("named", "bulk", "followed"):
            self.put(key, 1)
        report = {"boot_id": "1", "applied_revision": 1, "keys": ["followed"], "uses_more": True}
        self.send("PUT", f"{DEFAULT}/instances/a", report)
        self.send("DELETE", f"{DEFAULT}/instances/a")
        self.send("GET", f"{DEFAULT}/configs/named")
        self.send("GET", f"{DEFAULT}/configs?prefix=bulk&include=content")
        wait("the use is noted", lambda: "last_used_on" in json.dumps(self.send("GET", "/uses")))

    def record(self) -> None:
        self.api.record(f"{self.path}/uses")
