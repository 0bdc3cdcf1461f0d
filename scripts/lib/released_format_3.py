"""What format 3 adds to the released data, in the order in which it is written."""
import hashlib
import json
from typing import Any

from released_api import Api, bearer, side_by_side, wait
from released_area import Area
from released_documents import Documents, Losses, Secrets
from released_integrations import RECEIVER_ADDRESS, Enrolment, Webhooks, start_receiver
from released_keys import P256, base64url, derived, public_key, write_key
from released_node import Node
from released_reviews import Contracts, FailedCheck, FleetAlerts, Reviews, Rollouts
from released_users import PASSWORD, Administrator, anonymous, create_user, sign_in

ORIGIN = "http://localhost"


class Format3:
    """Most areas exist twice: a checkpoint has the projects `saved-*`, and only the log fills `logged-*`."""

    def __init__(self, node: Node) -> None:
        """Takes a node that runs in the past, and must be restarted afterwards."""
        self.node, self.api, self.receiver = node, node.api, start_receiver()
        self.losses = Losses(self.api, "losses")
        self.saved: list[Area] = []
        self.logged: list[Area] = []
        self.users: dict[str, str] = {}
        self.losses.fill()
        node.settings["http.public_url"] = ORIGIN
        node.local_settings |= {"egress.allow": RECEIVER_ADDRESS, "egress.prometheus[0].name": "main",
                                "egress.prometheus[0].url": self.receiver, "egress.prometheus[0].projects": "*"}

    def fill_losses(self) -> None:
        """Loses the root key, a change of rights, and the start of the audit chain. This ends all sessions."""
        api = self.api
        self.users["locked"] = user = create_user(api, "lena@example.org")
        write_key(self.node.folder / "secrets/root-1.key", "earlier root")
        with self.node.losing_database_changes():
            api.send("PUT", f"/projects/losses/members/{user}", {"role": "viewer"})
            wait("the audit is complete", self.node.is_settled)
        wait("the user is locked", lambda: bool(api.send("GET", "/locked-users")["items"]))
        wait("the seed is lost", lambda: api.send("GET", "/cluster/secret-key")["state"] == "unavailable")
        api.send("POST", "/cluster/secret-key/discard", {"project": "losses"})
        self.losses.put("db", {"password": "set again"})
        api.send("PUT", "/cluster/audit-retention", {"age_days": 1})
        wait("the audit chain is pruned", lambda: bool(api.send("GET", "/cluster/audit-retention")["anchor"]))
        api.send("PUT", "/cluster/audit-retention", {"age_days": None})

    def fill_saved(self) -> None:
        api, approver = self.api, Administrator(self.api, "pia")
        self.saved, self.logged = ([
            Reviews(api, f"{place}-reviews", approver, Administrator(api, f"{place}-leaver")),
            Contracts(api, f"{place}-contracts"), Rollouts(api, f"{place}-rollouts"),
            Webhooks(api, f"{place}-webhooks", self.receiver), Enrolment(api, f"{place}-enrolment"),
            Secrets(api, f"{place}-secrets"), Documents(api, f"{place}-documents"),
        ] for place in ("saved", "logged"))
        self.saved += [FleetAlerts(api, "fleet"), FailedCheck(api, "metrics")]
        side_by_side(*(area.fill for area in self.saved))
        self.users["sign_in_code"] = api.send("POST", "/auth/codes", None, approver.headers)["code"]
        add_security_key(api)
        earlier = api.send("GET", "/cluster/secret-key")["current_root_key"]
        write_key(self.node.folder / "secrets/root-2.key", "root")
        wait("the node has the new root key",
             lambda: api.send("GET", "/cluster/secret-key")["current_root_key"] not in (earlier, None))

    def fill_logged(self) -> None:
        """Must fit between two checkpoints."""
        self.api.send("POST", "/cluster/secret-key/rotate", {})
        self.api.send("PUT", "/cluster/audit-retention", {"age_days": 400})
        side_by_side(*(area.fill for area in self.logged))

    def record(self) -> dict[str, Any]:
        """Returns the ids and credentials with which the test continues."""
        areas = [self.losses, *self.saved, *self.logged]
        for area in areas:
            area.record()
        self.api.record("/cluster/audit-retention", without=["entries"])
        self.api.record_list("/locked-users", lasting=False)
        return {"users": self.users} | {area.name: area.handles for area in areas}


def add_security_key(api: Api) -> None:
    """Gives `kim` a security key, and begins each exchange that such a user can have pending."""
    create_user(api, "kim@example.org")
    kim, password = bearer(json.loads(sign_in(api, "kim").text)["access_token"]), {"password": PASSWORD}
    challenge = api.send("POST", "/auth/security-keys/options", password, kim)["options"]["challenge"]
    added = api.send("POST", "/auth/security-keys", {"name": "blue", "credential": attestation(challenge)}, kim)
    answer = {"challenge": json.loads(sign_in(api, "kim").text)["challenge"],
              "recovery_code": added["recovery_codes"][0]}
    kim = bearer(json.loads(anonymous(api, "/second-factor", answer).text)["access_token"])
    for path in ("/auth/security-keys/options", "/auth/second-factor/enrolment"):
        api.send("POST", path, password, kim)
    anonymous(api, "/second-factor/key-options", {"challenge": json.loads(sign_in(api, "kim").text)["challenge"]})


def attestation(challenge: str) -> dict[str, Any]:
    """What a browser sends for a new WebAuthn credential, in the attestation format `none`."""
    identifier, point = derived("credential id"), public_key("security key", P256)[-64:]
    # CBOR: {kty: EC2, alg: ES256, crv: P-256, x, y}.
    key = bytes.fromhex("a5010203262001215820") + point[:32] + bytes.fromhex("225820") + point[32:]
    # The flags say that the user is present and that a credential follows. The counter and the model are zero.
    data = hashlib.sha256(b"localhost").digest() + b"\x41" + bytes(20) + b"\x00\x20" + identifier + key
    whole = b"\xa3\x63fmt\x64none\x67attStmt\xa0\x68authData\x58" + bytes([len(data)]) + data
    client = json.dumps({"type": "webauthn.create", "challenge": challenge, "origin": ORIGIN}).encode()
    return {"id": base64url(identifier), "rawId": base64url(identifier), "type": "public-key",
            "response": {"attestationObject": base64url(whole), "clientDataJSON": base64url(client)}}
