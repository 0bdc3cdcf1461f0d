"""The users of the released data: what is written, and which responses are recorded."""
import base64
import hmac
import json
import time
from typing import Any

from released_api import Api, Response, bearer

PASSWORD = "seven quiet otters by the river"
BOOTSTRAP_TOKEN = "the bootstrap token of the released data"
# Addresses as their users enter them.
ENTERED = ["\u00c4RGER@example.org", "Jose\u0301@example.org"]


def anonymous(api: Api, path: str, body: Any) -> Response:
    response = api.raw("POST", f"/api/v1/auth{path}", json.dumps(body), {})
    if response.status >= 300:
        raise SystemExit(f"POST /auth{path}: {response.status} {response.text}")
    return response


def sign_in(api: Api, name: str, query: str = "") -> Response:
    return anonymous(api, f"/login{query}", {"email": f"{name}@example.org", "password": PASSWORD, "device": "desk"})


def create_first_user(api: Api) -> None:
    first = {"token": BOOTSTRAP_TOKEN, "email": "root@example.org", "name": "Root", "password": PASSWORD}
    anonymous(api, "/bootstrap", first)


def create_user(api: Api, email: str) -> str:
    return str(api.send("POST", "/users", {"email": email, "name": "A User", "password": PASSWORD})["id"])


def one_time_code(secret: str) -> str:
    """The current code by RFC 6238."""
    mac = hmac.digest(base64.b32decode(secret), (int(time.time()) // 30).to_bytes(8, "big"), "sha1")
    start = mac[-1] % 16
    return f"{int.from_bytes(mac[start:start + 4], 'big') % 2**31 % 10**6:06}"


def fill_users(api: Api) -> dict[str, Any]:
    """Needs the projects `shop` and `edited`. Returns the credentials with which the test continues."""
    names = "ann", "bob", "tess", "rita", "left"
    ann, bob, _, rita, left = (create_user(api, f"{name}@example.org") for name in names)
    sign_ins = {email: create_user(api, email) for email in ENTERED}
    api.send("DELETE", f"/users/{left}")

    api.send("PUT", "/roles/auditor", {"description": "Reads", "permissions": ["config:document:read"]})
    api.send("PUT", "/groups/staff", {"display_name": "Staff"})
    api.send("PUT", "/groups/on-call", {"display_name": "On call", "parent": "staff"})
    api.send("PUT", f"/groups/on-call/members/{bob}")
    api.send("PUT", "/organisations/retail", {"display_name": "Retail"})
    api.send("PUT", "/organisations/retail/projects/shop")
    api.send("PUT", "/organisations/retail/members/group:staff", {"role": "auditor"})
    api.send("PUT", f"/projects/edited/members/{ann}", {"role": "editor"})
    limited = {"role": "viewer", "environments": ["default"], "key_prefixes": ["we"]}
    api.send("PUT", f"/projects/shop/members/{ann}", limited)

    tess = bearer(json.loads(sign_in(api, "tess").text)["access_token"])
    enrolment = api.send("POST", "/auth/second-factor/enrolment", {"password": PASSWORD}, tess)
    codes = api.send("POST", "/auth/second-factor/confirmation", {"code": one_time_code(enrolment["secret"])}, tess)

    permissions = ["config:document:read", "project:member:write"]
    inviter = api.send("POST", "/projects/edited/api-keys", {"name": "inviter", "permissions": permissions})["key"]
    invitations = {}
    for name, secret in (("by-user", json.loads(sign_in(api, "root").text)["access_token"]), ("by-key", inviter)):
        invitation = {"email": f"{name}@example.org", "role": {"role": "auditor", "project": "edited"}}
        invitations[invitation["email"]] = api.send("POST", "/invitations", invitation, bearer(secret))["token"]

    session = json.loads(sign_in(api, "ann").text)
    return {
        "password": PASSWORD,
        "sign_ins": sign_ins,
        "invitations": invitations,
        "access_token": session["access_token"],
        "refresh_token": session["refresh_token"],
        "cookie": "; ".join(cookie.split(";")[0] for cookie in sign_in(api, "bob", "?mode=cookie").cookies),
        "totp_uri": enrolment["uri"],
        "recovery_code": codes["recovery_codes"][0],
        "reset_token": api.send("POST", f"/users/{rita}/password-reset")["token"],
    }


def record_users(api: Api, credentials: dict[str, Any]) -> None:
    for user in api.record_list("/users", lasting=False):
        api.record(f"/users/{user['id']}", lasting=user["email"] not in ("rita@example.org", "lena@example.org"))
        api.record(f"/users/{user['id']}/sessions", lasting=False)
    for path in ("/invitations", "/projects/edited/members"):
        api.record_list(path, lasting=False)
    for path in ("/members", "/groups", "/groups/on-call/members", "/organisations", "/projects/shop/members",
                 "/organisations/retail/members", "/organisations/retail/projects"):
        api.record_list(path)
    api.record("/roles/auditor")
    ann, bob = bearer(credentials["access_token"]), {"Cookie": credentials["cookie"]}
    for headers, text_status in ((ann, 403), (bob, 200)):
        api.record("/auth/me", headers=headers)
        api.record("/projects/shop/environments/default/configs/web", headers=headers)
        api.record("/projects/shop/environments/default/configs/text", headers=headers, status=text_status)
