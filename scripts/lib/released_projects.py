"""The projects of the released data: what is written, and which responses are recorded."""
import json
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from released_api import Api, bearer

CREATE, ANY = {"If-None-Match": "*"}, {"If-Match": "*"}
RETRIED = '{"content":{"attempt":1}}'

SERVICE = {
    "type": "object",
    "required": ["port"],
    "properties": {"port": {"$ref": "schema:port"}, "hosts": {"type": "array", "items": {"$ref": "#/$defs/host"}}},
    "$defs": {"host": {"type": "string", "minLength": 1}},
}


@dataclass
class Keys:
    """The secrets of a project's API keys."""

    scoped: str
    before_rotation: str
    after_rotation: str
    revoked: str


def fill_project(api: Api, name: str, **of_prod: bool) -> Keys:
    """Creates a project with each kind of change."""
    project = f"/projects/{name}"
    configs = f"{project}/environments/default/configs"
    api.send("POST", "/projects", {"name": name, "display_name": f"Projekt {name} \u00fc"})
    api.send("PATCH", project, {"quotas": {"documents": 500}})
    api.send("POST", f"{project}/environments", {"name": "prod", **of_prod})
    api.send("POST", f"{project}/schemas", {"name": "port", "schema": {"type": "integer", "maximum": 65535}})
    api.send("POST", f"{project}/schemas", {"name": "service", "schema": SERVICE})
    api.send("PUT", f"{configs}/web", {"content": {"port": 80}, "schema": {"name": "service"}}, CREATE)
    api.send("PUT", f"{configs}/web", {"content": {"port": 8080, "hosts": ["a"]}, "message": "move"}, ANY)
    api.send("PUT", f"{configs}/web", {"content": {"port": 8080, "hosts": ["a"]}, "message": "the same text"}, ANY)
    api.send("PATCH", f"{configs}/web", {"port": 443}, {"Content-Type": "application/merge-patch+json", **ANY})
    api.send("POST", f"{configs}/web/rollback", {"to_version": 2}, ANY)
    api.send("PUT", f"{project}/schemas/service", {"schema": SERVICE | {"title": "Service"}}, ANY)
    api.send("PUT", f"{configs}/pinned", {"content": 22, "schema": {"name": "port", "version": 1}}, CREATE)
    api.send("PUT", f"{configs}/text", '{"content": {"z": 1.10, "a": 12345678901234567890123, "s": "\\u00e9"}}', CREATE)
    api.send("PUT", f"{configs}/gone", {"content": None}, CREATE)
    api.send("PUT", f"{configs}/retried", RETRIED, {"Idempotency-Key": name, **CREATE})
    api.send("POST", f"{project}/transactions", {"message": "release", "operations": [
        {"op": "put", "environment": "prod", "key": "web", "content": {"port": 1}, "expected_version": 0},
        {"op": "put", "environment": "default", "key": "pinned", "content": 22, "expected_version": 1},
        {"op": "delete", "environment": "default", "key": "gone", "expected_version": 1},
    ]})
    api.send("POST", f"{project}/environments", {"name": "staging", "base": "default"})
    api.send("PUT", f"{project}/environments/staging/configs/App%2FFlags", {"content": [True]}, CREATE)
    return create_keys(api, project)


def create_keys(api: Api, project: str) -> Keys:
    def create(name: str, **scope: list[str]) -> Any:
        return api.send("POST", f"{project}/api-keys", {"name": name, "permissions": ["config:document:read"], **scope})

    scoped = create("scoped", environments=["default"], key_prefixes=["we"])
    rotated, revoked = create("rotated"), create("revoked")
    renewed = api.send("POST", f"{project}/api-keys/{rotated['id']}/rotate")
    api.send("DELETE", f"{project}/api-keys/{revoked['id']}")
    return Keys(scoped["key"], rotated["key"], renewed["key"], revoked["key"])


def record_project(api: Api, name: str, keys: Keys, *, lasting: bool) -> None:
    project = f"/projects/{name}"
    configs = f"{project}/environments/default/configs"
    api.record(project, lasting=lasting)
    api.record(f"{project}/export", lasting=lasting)
    api.record_list(f"{project}/api-keys", lasting=lasting)
    for schema in api.record_list(f"{project}/schemas", lasting=lasting):
        for rest in ("", "/versions/1", "/failures"):
            api.record(f"{project}/schemas/{schema['name']}{rest}", lasting=lasting)
    for environment in api.record_list(f"{project}/environments", lasting=lasting):
        listed = f"{project}/environments/{environment['name']}/configs"
        for config in api.record_list(listed, lasting=lasting):
            path = f"{listed}/{quote(config['key'], safe='')}"
            api.record(path, lasting=lasting)
            api.record(f"{path}/content", lasting=lasting)
    for key in ("web", "pinned", "gone"):
        for version in api.record_list(f"{configs}/{key}/history", lasting=lasting):
            api.record(f"{configs}/{key}/history/{version['version']}", lasting=lasting)
    first = json.loads(api.record(f"{configs}/web?version=1"))
    api.record(f"{configs}/web?revision={first['revision']}")
    api.record(f"{configs}/gone", status=404)
    api.record(f"{configs}/retried", headers={"Idempotency-Key": name, **CREATE}, method="PUT", body=RETRIED,
               status=201)
    # The previous secret of a key is valid for a day.
    for secret, key, status in ((keys.scoped, "web", 200), (keys.scoped, "text", 403), (keys.revoked, "web", 401),
                                (keys.before_rotation, "web", 200),
                                (keys.after_rotation, "web", 200)):
        api.record(f"{configs}/{key}?version=1", headers=bearer(secret), status=status)
