"""Starts rollouts of the config `app`, and follows them."""
import json
import urllib.parse
from collections.abc import Callable
from typing import Any

from connection import Connection
from nodes import wait_until

ENVIRONMENT = "/environments/default"
CONFIG = f"{ENVIRONMENT}/configs/app"
WITHIN_S = 600


def write(node: Connection, document: str) -> int:
    """Changes the config without a rollout. Returns the revision."""
    response = node.expect("PUT", f"{CONFIG}?overwrite=true", {"content": document})
    return int(response.headers["Guardian-Revision"])


def instance_key(node: Connection, name: str) -> str:
    """A new API key that may read and report."""
    body = {"name": name, "permissions": ["config:document:read", "fleet:instance:report"]}
    return str(node.expect("POST", "/api-keys", body).json()["key"])


def counts(node: Connection) -> dict[str, int]:
    """The numbers of instances that a node lists, by state."""
    return dict(node.expect("GET", f"{ENVIRONMENT}/instances?page_size=1").json()["counts"])


def start(node: Connection, document: str, plan: object) -> int:
    """Returns the id of the change request."""
    query = urllib.parse.urlencode({"overwrite": "true", "propose": "true", "plan": json.dumps(plan)})
    change = node.expect("PUT", f"{CONFIG}?{query}", {"content": document}, statuses=[202]).json()["id"]
    node.expect("POST", f"/changes/{change}/apply")
    return int(change)


def follow(node: Connection, change: int, done: Callable[[Any], bool]) -> Any:
    """Waits until the change request meets a condition or has ended, and returns it."""
    def read() -> Any:
        return node.expect("GET", f"/changes/{change}?brief=true&consistency=stale").json()

    wait_until(lambda: (request := read())["state"] != "rolling" or done(request),
               f"the change {change} makes no progress", WITHIN_S, 0.2)
    return read()
