"""Webhooks, join tokens, enrolled instances and trust rules in the released data."""
import json
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from released_api import Api, Response, bearer, wait
from released_area import DEFAULT, Area, from_now
from released_keys import base64url, jwt, pem, public_key
from released_users import anonymous

# The test allows only 127.0.0.1, so its nodes never connect to a URL in an archive.
RECEIVER_ADDRESS = "127.0.0.2"
ISSUER = "https://issuer.invalid"
METRIC = {"resultType": "vector", "result": [{"metric": {}, "value": [0, "2.5"]}]}


class Receiver(BaseHTTPRequestHandler):
    """A Prometheus server whose every metric is 2.5, and an endpoint for webhooks."""

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path == "/api/v1/query":
            self.send_response_only(200)
            self.end_headers()
            self.wfile.write(json.dumps({"status": "success", "data": METRIC}).encode())
        elif self.path != "/mute":
            self.send_response_only(410 if b"undelivered" in body else 204)
            self.end_headers()


def start_receiver() -> str:
    """Returns its URL."""
    server = ThreadingHTTPServer((RECEIVER_ADDRESS, 0), Receiver)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://{RECEIVER_ADDRESS}:{server.server_port}"


class Webhooks(Area):
    """Webhook 1 has two secrets, and got 410 for an event. 2 is enabled, 3 is deleted, and a user has disabled 4."""

    def __init__(self, api: Api, name: str, receiver: str) -> None:
        super().__init__(api, name)
        self.receiver = receiver

    def fill(self) -> None:
        filters = {"events": ["config.*"], "environments": ["default"]}
        first = self.send("POST", "/webhooks", {"url": self.receiver, **filters})
        self.put("delivered", 1)
        self.put("undelivered", 1)
        self.handles["secrets"] = [first["secret"], self.send("POST", "/webhooks/1/rotate")["secret"]]
        for _ in range(3):
            self.send("POST", "/webhooks", {"url": f"{self.receiver}/mute", "events": ["schema.register"]})
        self.send("PATCH", "/webhooks/2", {"format": "slack"})
        self.send("POST", "/webhooks/2/test")
        self.send("DELETE", "/webhooks/3")
        self.send("PATCH", "/webhooks/4", {"enabled": False})
        self.wait_for("/webhooks/1", "state", "disabled")
        wait("the attempts are stored", lambda: len(self.attempts(1)) >= 2 and len(self.attempts(2)) == 1)
        self.send("POST", "/webhooks/1/redeliver", {"event_id": self.attempts(1)[-1]["event_id"]})
        wait("the redelivery is stored", lambda: len(self.attempts(1)) >= 3)

    def attempts(self, webhook: int) -> list[Any]:
        return list(self.send("GET", f"/webhooks/{webhook}/attempts")["items"])

    def record(self) -> None:
        self.api.record(f"{self.path}/webhooks/1", lasting=False)
        # An enabled webhook also advances past the changes of other projects.
        self.api.record(f"{self.path}/webhooks/2", lasting=False, restored=False, without=["delivered_revision"])
        self.api.record(f"{self.path}/webhooks/3", status=404)
        self.api.record(f"{self.path}/webhooks/4")
        self.api.record(f"{self.path}/alerts", lasting=False, restored=False)
        for webhook in (1, 2):
            self.api.record_list(f"{self.path}/webhooks/{webhook}/attempts", lasting=False)


class Enrolment(Area):
    """Hosts and jobs may read the config `web`, and not `other`. A host's key has the name of the host."""

    def enrol(self, token: Any, host: str) -> Response:
        body = {"token": token["token"], "instance": host, "public_key": pem("PUBLIC KEY", public_key(host))}
        return self.api.raw("POST", "/api/v1/auth/enrol", json.dumps(body), {})

    def fill(self) -> None:
        self.put("web", 1)
        self.put("other", 1)
        access = {"environments": ["default"], "key_prefixes": ["we"], "labels": {"zone": "a"},
                  "permissions": ["config:document:read", "fleet:instance:report"], "access_ends_at": from_now(days=30)}
        usable, spent, deleted = (self.send("POST", "/join-tokens", {"name": name, "uses": uses, **access})
                                  for name, uses in (("usable", 2), ("spent", 1), ("deleted", 1)))
        self.handles["join_token"] = usable["token"]
        for token, host in ((spent, "enrolled"), (usable, "deregistered")):
            self.handles[host] = json.loads(self.enrol(token, host).text)["subject"]
        if "join_token_spent" not in self.enrol(spent, "late").text:
            raise SystemExit("a spent join token is not refused")
        self.send("DELETE", "/enrolled-instances/deregistered")
        self.send("DELETE", f"/join-tokens/{deleted['id']}")

        key = {"kty": "OKP", "crv": "Ed25519", "kid": "issuer", "x": base64url(public_key("issuer")[-32:])}
        rule = {"issuer": ISSUER, "audience": "guardian", "claims": {"sub": "job:*"}, "keys": {"keys": [key]}, **access}
        for name in ("jobs", "deleted"):
            self.send("POST", "/trust-rules", {"name": name, **rule})
        self.send("DELETE", "/trust-rules/deleted")

    def record(self) -> None:
        self.api.record(f"{self.path}/join-tokens", lasting=False, restored=False)
        self.api.record_list(f"{self.path}/trust-rules")
        for path in ("/enrolled-instances", "/alerts"):
            self.api.record_list(self.path + path, lasting=False)
        now = int(time.time())
        host = {"assertion": jwt("enrolled", {"sub": self.handles["enrolled"], "iat": now})}
        claims = {"iss": ISSUER, "aud": "guardian", "sub": "job:1", "iat": now, "exp": now + 3600}
        job = {"project": self.name, "rule": "jobs", "token": jwt("issuer", claims)}
        for path, body in (("/instance-token", host), ("/exchange", job)):
            token = json.loads(anonymous(self.api, path, body).text)["access_token"]
            self.api.record(f"{self.path}{DEFAULT}/configs/web", headers=bearer(token), lasting=False, restored=False)
