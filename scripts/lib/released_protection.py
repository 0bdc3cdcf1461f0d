"""Protection by name, environments in order, inherited contracts and ended secrets in the released data."""
from released_api import Api, bearer
from released_area import DEFAULT, Area, put_operation
from released_cohorts import Host

ENVIRONMENTS = "staging", "prod", "prod-eu", "prod-us"


class Protection(Area):
    """`prod` has the policy of its name. `prod-us` follows `prod-eu`, which has an exception that keeps its plan."""

    def __init__(self, api: Api, name: str) -> None:
        super().__init__(api, name)
        self.put("web", 1)
        self.put("limit", 1)

    def fill(self) -> None:
        self.send("PUT", f"{DEFAULT}/configs/limit/contracts/shop", {"schema": {"type": "integer"}})
        for name in ENVIRONMENTS:
            self.send("POST", "/environments", {"name": name, "base": "default"})
        plan = self.send("GET", "/environments/prod/policy")["min_plan"]
        policy = {"approvals": 0, "automatic": True, "min_plan": plan}
        exception = {"keys": ["price"], "approvals": 1}
        self.send("PUT", "/environments/prod-eu/policy", policy | {"exceptions": [exception]})
        self.send("PUT", "/environments/prod-us/policy", policy | {"after": ["prod-eu"]})

        hosts = [Host(self, name, "a") for name in ENVIRONMENTS]
        for host in hosts:
            host.follow()
        self.handles["ordered"] = self.send("POST", "/changes", {"operations": [put_operation("web", 2)]})["id"]
        for host in hosts:
            host.leave()

    def record(self) -> None:
        self.record_changes()
        for name in ENVIRONMENTS[1:]:
            self.api.record(f"{self.path}/environments/{name}/policy")


class EndedSecrets(Area):
    """An API key has made a request, an assistant and an invitation, and was then rotated without an overlap."""

    def fill(self) -> None:
        permissions = ["config:document:read", "config:document:write", "change:request:propose",
                       "project:member:write"]
        self.api.send("PUT", f"/roles/{self.name}", {"description": "Reads", "permissions": permissions[:1]})
        key = self.send("POST", "/api-keys", {"name": "leaked", "permissions": permissions})
        leaked, email = bearer(key["key"]), f"{self.name}@example.org"
        self.handles["request"] = self.propose("web", 1, leaked)
        assistant = {"name": "assistant", "permissions": [], "assistant": True}
        self.handles["assistant"] = self.send("POST", "/api-keys", assistant, leaked)["key"]
        body = {"email": email, "role": {"role": self.name, "project": self.name}}
        invitation = self.api.send("POST", "/invitations", body, leaked)
        self.handles |= {"email": email, "invitation": invitation["token"]}
        self.send("POST", f"/api-keys/{key['id']}/rotate?overlap_seconds=0")

    def record(self) -> None:
        self.record_changes()
