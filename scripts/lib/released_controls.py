"""Networks, grants, merged changes, suspensions, sealed webhooks and warnings in the released data."""
from released_api import Api, bearer, wait
from released_area import DEFAULT, Area, from_now
from released_integrations import ISSUER
from released_keys import base64url, public_key

READ = "config:document:read"
WARNINGS = {"quota_nearly_used", "secrets_overdue", "api_key_expiring"}
# A range for documentation, from which no test connects.
FAR = ["192.0.2.0/24"]


class Access(Area):
    """Credentials with networks, an API key with a granted permission, and quotas that two changes have set."""

    def fill(self) -> None:
        self.put("web", 1)
        near, far = (self.send("POST", "/api-keys", {"name": name, "permissions": [READ], "networks": networks})
                     for name, networks in (("near", ["127.0.0.0/8", "fd00::/8"]), ("far", FAR)))
        self.send("POST", f"/api-keys/{near['id']}/permissions", {"permissions": ["config:document:write"]})
        access = {"environments": ["default"], "permissions": [READ], "networks": FAR}
        token = self.send("POST", "/join-tokens", {"name": "hosts", "uses": 1, **access})
        key = {"kty": "OKP", "crv": "Ed25519", "kid": "issuer", "x": base64url(public_key("issuer")[-32:])}
        rule = {"issuer": ISSUER, "audience": "guardian", "claims": {"sub": "job:*"}, "keys": {"keys": [key]}}
        self.send("POST", "/trust-rules", {"name": "jobs", **rule, **access})
        self.handles |= {"near": near["key"], "far": far["key"], "join_token": token["token"]}
        self.send("PATCH", "", {"quotas": {"bytes": 1000}})
        self.send("PATCH", "", {"quotas": {"documents": 50}}, {"Guardian-Keep": "bytes"})

    def record(self) -> None:
        for path in ("", "/api-keys"):
            self.api.record(self.path + path, lasting=False, restored=False)
        self.api.record(f"{self.path}/join-tokens", restored=False)
        self.api.record_list(f"{self.path}/trust-rules")


class Suspension(Area):
    """The project was suspended, resumed, and suspended again."""

    def fill(self) -> None:
        self.put("web", 1)
        self.send("PUT", "/suspension", {"reason": "unpaid"})
        self.send("DELETE", "/suspension")
        self.put("web", 2)
        self.send("PUT", "/suspension", {"reason": "incident 4711"})

    def record(self) -> None:
        self.api.record(self.path, lasting=False)


class SkippingWebhook(Area):
    """The webhook has two secrets. It got 410 for an event, which is skipped, and `next` waits."""

    def __init__(self, api: Api, name: str, receiver: str) -> None:
        super().__init__(api, name)
        self.receiver = receiver

    def fill(self) -> None:
        first = self.send("POST", "/webhooks", {"url": self.receiver})
        self.send("PATCH", "/webhooks/1", {"events": ["config.*"]})
        rotated = self.send("POST", "/webhooks/1/rotate?overlap_seconds=604800")
        self.handles["secrets"] = [first["secret"], rotated["secret"]]
        self.put("undelivered", 1)
        self.put("next", 1)
        self.wait_for("/webhooks/1", "state", "disabled")
        wait("the attempt is stored", lambda: bool(self.send("GET", "/webhooks/1/attempts")["items"]), 0.1)
        refused = self.send("GET", "/webhooks/1/attempts")["items"][0]
        self.send("POST", "/webhooks/1/skip", {"event_id": refused["event_id"]})

    def record(self) -> None:
        self.api.record(f"{self.path}/webhooks/1", lasting=False)


class Warnings(Area):
    """Filled in the past. `open_alerts` then takes over a minute."""

    def fill(self) -> None:
        self.put("db", {"host": "a", "password": "old"}, secrets=["/password"])
        self.send("PUT", "/secret-policy", {"max_age_days": 1})
        self.send("PATCH", "", {"quotas": {"documents": 1}})

    def open_alerts(self) -> None:
        """Afterwards, prunes the version that shows the age of the secret value."""
        def kinds() -> set[str]:
            return {alert["kind"] for alert in self.send("GET", "/alerts?state=open")["items"]}

        key = self.send("POST", "/api-keys", {"name": "old", "permissions": [READ], "expires_at": from_now(days=10)})
        sealed = self.send("GET", f"{DEFAULT}/configs/db", None, bearer(key["key"]))["content"]
        revision = self.put("db", sealed | {"host": "b"})["revision"]
        for boot in "1234":
            self.send("PUT", f"{DEFAULT}/instances/web", {"boot_id": boot, "applied_revision": revision})
        wait("the restarts open an alert", lambda: "instances_restarting" in kinds(), 1)
        self.send("DELETE", f"{DEFAULT}/instances/web")
        wait("only the warnings are open", lambda: kinds() == WARNINGS, 1)
        self.send("PATCH", "", {"retention": {"versions": 1}})
        wait("the history is pruned", lambda: self.api.status(f"{self.path}{DEFAULT}/configs/db/history/1") != 200, 1)

    def record(self) -> None:
        for path in ("/secret-policy", "/alerts"):
            self.api.record(self.path + path, lasting=False)
