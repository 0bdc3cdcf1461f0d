"""What format 4 adds to the released data, in the order in which it is written."""
import base64
from typing import Any

from released_api import side_by_side, wait
from released_area import Area
from released_cohorts import Cohorts, Findings, ForgottenPause
from released_controls import Access, SkippingWebhook, Suspension, Warnings
from released_integrations import RECEIVER_ADDRESS, start_receiver
from released_keys import derived, write_key
from released_node import Node, past_clock
from released_projects import CREATE
from released_requests import Policies, Requests
from released_users import Administrator


class Format4:
    """Most areas exist twice: a checkpoint has the projects `saved-*`, and only the log fills `logged-*`."""

    def __init__(self, node: Node) -> None:
        """Takes a node that runs in the past, and must be restarted afterwards."""
        self.api, self.receiver = node.api, start_receiver()
        self.logged: list[Area] = []
        self.users: dict[str, Any] = {}
        root_key, secret = node.folder / "secrets/root-1.key", node.folder / "security-webhook.secret"
        node.stop()
        root_key.unlink()
        secret.touch(0o600)
        secret.write_bytes(b"whsec_" + base64.b64encode(derived("security webhook")))
        settings = node.local_settings | {
            "egress.allow": RECEIVER_ADDRESS, "egress.prometheus[0].name": "main",
            "egress.prometheus[0].url": self.receiver, "egress.prometheus[0].projects": "*"}
        node.local_settings = settings | {"egress.security_webhook_url": self.receiver,
                                          "egress.security_webhook_secret_file": str(secret)}
        node.start(past_clock())
        # The security webhook runs only now, so its cursor stays before the first sign-in.
        node.local_settings = settings

        readable = SkippingWebhook(self.api, "sealed-later", self.receiver)
        readable.fill()
        write_key(root_key, "root")
        wait("the webhook is sealed", lambda: bool(readable.send("GET", "/audit?action=webhook.seal")["items"]), 0.5)
        self.warnings, forgotten = Warnings(self.api, "warnings"), ForgottenPause(self.api, "forgotten")
        side_by_side(self.warnings.fill, forgotten.fill)
        self.saved: list[Area] = [readable, self.warnings, forgotten]

    def fill_saved(self) -> None:
        api, findings = self.api, Findings(self.api, "findings")
        side_by_side(self.warnings.open_alerts, findings.fill)
        for name in ("erin", "paul"):
            user = Administrator(api, name)
            api.send("PUT", f"{findings.path}/environments/default/configs/{name}", {"content": 1},
                     user.headers | CREATE)
            self.users[name] = user.id
        approver = Administrator(api, "pia")
        saved, self.logged = ([
            Cohorts(api, f"{place}-cohorts"), Policies(api, f"{place}-policies"),
            Requests(api, f"{place}-requests", approver), Access(api, f"{place}-access"),
            Suspension(api, f"{place}-suspension"), SkippingWebhook(api, f"{place}-webhooks", self.receiver),
        ] for place in ("saved", "logged"))
        side_by_side(*(area.fill for area in saved))
        self.saved += [findings, *saved]
        api.send("DELETE", f"/users/{self.users['erin']}/personal-data")

    def fill_logged(self) -> None:
        """Must fit between two checkpoints."""
        side_by_side(*(area.fill for area in self.logged))

    def record(self) -> dict[str, Any]:
        """Returns the ids and credentials with which the test continues."""
        areas = [*self.saved, *self.logged]
        for area in areas:
            area.record()
        records = self.api.send("GET", "/audit/events?after=start")["items"]
        self.users["undelivered_record"] = next(
            one["number"] for one in records if one["action"].startswith("auth.") or one["outcome"] != "success")
        return {"users": self.users} | {area.name: area.handles for area in areas}
