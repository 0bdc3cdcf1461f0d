"""A simulated program for the pods of `hosts.py`. It reads its ConfigMap whenever its container starts.

The variable MODE says what it does: `crash` exits at once, `hang` never becomes ready, and any other value works. A
pod with the annotation `simulated/crashing` crashes whatever it has read.
"""

from typing import Any

from cluster import Cluster

IMAGE = "reads-mode"
CRASHING = "simulated/crashing"


def container_status(cluster: Cluster, pod: dict[str, Any]) -> dict[str, Any] | None:
    """The next status of the pod's container; `None` if it stays as it is."""
    container = pod["spec"]["containers"][0]
    last = pod["status"].get("containerStatuses", [None])[0]
    must_crash = CRASHING in pod["metadata"].get("annotations", {})
    if last and "running" in last["state"] and not must_crash:
        return None

    config_map = container["envFrom"][0]["configMapRef"]["name"]
    path = f"/api/v1/namespaces/{pod['metadata']['namespace']}/configmaps/{config_map}"
    mode = "crash" if must_crash else cluster.call("GET", path)["data"]["MODE"]

    status = {
        "name": container["name"],
        "image": IMAGE,
        "imageID": IMAGE,
        "restartCount": last["restartCount"] + 1 if last else 0,
        "ready": mode not in ("crash", "hang"),
        "state": {"running": {}},
    }
    if mode == "crash":
        status["state"] = {"waiting": {"reason": "CrashLoopBackOff"}}
        status["lastState"] = {"terminated": {"exitCode": 1}}
    return status
