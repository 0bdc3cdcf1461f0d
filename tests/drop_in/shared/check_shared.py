"""What holds for all dialects: stable data during a rollout, the fleet, the logs and backups."""
import base64
import json
from urllib.parse import urlencode

from bed import EVENTUALLY_S, check
from nodes import wait_until

DIALECTS = ["consul", "eso", "ofrep", "spring"]


def read_everywhere(project, key, headers=None):
    """The body with which each dialect serves the config `app`."""
    name = project.name
    basic = {"Authorization": "Basic " + base64.b64encode(f"app:{key}".encode()).decode()}
    requests = [("GET", f"/compat/consul/{name}/default/v1/kv/app?raw&token={key}", {}),
                ("GET", f"/compat/eso/{name}/default/app", {"X-API-Key": key}),
                ("POST", f"/compat/ofrep/{name}/default/ofrep/v1/evaluate/flags/app", {"X-API-Key": key}),
                ("GET", f"/compat/spring/{name}/app/default", basic)]
    responses = [project.bed.call(method, path, {} if method == "POST" else None, own | (headers or {}))
                 for method, path, own in requests]
    assert [response.status for response in responses] == [200] * 4, [str(response) for response in responses]
    return [response.body.decode() for response in responses]


@check("shared", quick=True)
def a_rollout_reaches_no_dialect_before_its_end(bed):
    project = bed.project()
    revision = project.put("default", "app", {"text": "stable"})
    key = project.api_key(["config:document:read", "fleet:instance:report"])
    instance, path = {"Guardian-Instance": '"web-1"'}, project.config_path("default", "app")

    def gets_candidate():
        report = {"boot_id": "1", "applied_revision": revision, "keys": ["app"]}
        bed.call("PUT", f"{project.path}/environments/default/instances/web-1", report, key=key)
        return b"candidate" in bed.call("GET", f"{path}/content", headers=instance, key=key).body

    assert not gets_candidate()
    plan = json.dumps({"stages": [{"bake_seconds": 3600}]})
    query = urlencode({"overwrite": "true", "propose": "true", "plan": plan})
    change = bed.change("PUT", f"{path}?{query}", {"content": {"text": "candidate"}}, statuses=[202]).json()["id"]
    bed.change("POST", f"{project.path}/changes/{change}/apply", statuses=[200, 202])
    wait_until(gets_candidate, "the instance does not get the candidate", EVENTUALLY_S, 0.2)
    for body in read_everywhere(project, key, instance):
        assert "stable" in body and "candidate" not in body, body


@check("shared", quick=True)
def every_node_lists_the_readers_and_logs_no_key(bed):
    project = bed.project()
    project.put("default", "app", {"text": "one"})
    key = project.api_key()
    read_everywhere(project, key)

    def listed(node):
        found = node.call(bed.admin_key, "GET", f"{project.path}/environments/default/instances")
        return found.status == 200 and sorted(one["dialect"] for one in found.json()["silent_readers"])

    for node in bed.nodes:
        wait_until(lambda node=node: listed(node) == DIALECTS, f"{node.name} lacks a reader", EVENTUALLY_S)

    def logs():
        return "".join(node.log.read_text() for node in bed.nodes)

    wait_until(lambda: all(f"/compat/{name}/" in logs() for name in DIALECTS), "a dialect is not logged", EVENTUALLY_S)
    assert key not in logs()


@check("shared", quick=True)
def a_backup_with_flags_is_verified(bed):
    project, file = bed.project(), bed.folder() / "flags.backup"
    project.put_flag("default", "dark", {"state": "ENABLED", "variants": {"on": True}, "defaultVariant": "on"})
    project.environment("prod", base="default")
    project.put("prod", "dark", {"state": "DISABLED"}, mode="merge")
    bed.guardian("cluster", "backup", "--to", file)
    assert "revision" in bed.guardian("backup", "verify", file)
