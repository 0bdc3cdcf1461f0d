"""Three simulated hosts. They run no pods, and only report the pod states that a test sets."""

import threading
import time
from datetime import datetime, timezone

from cluster import Failure, Refused
from programs import IMAGE, container_status

NAMES = ["host-1", "host-2", "host-3"]
PATCH = "application/strategic-merge-patch+json"
# Hosts report that they are alive every 10 s.
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"


def now():
    return datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def condition(kind, holds):
    return {"type": kind, "status": str(holds), "lastTransitionTime": now()[:19] + "Z"}


class SimulatedHosts(threading.Thread):
    """Starts and ends pods immediately. Pods are ready, except those whose names are in `unready`. Jobs succeed."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.unready = set()
        # The lowest number of ready pods in the StatefulSet since a test last reset this value.
        self.fewest = 0
        self.error = None

    def run(self):
        try:
            for name in NAMES:
                self.add(name)
            beat = 0
            while True:
                if time.monotonic() - beat > 10:
                    beat = time.monotonic()
                    for name in NAMES:
                        self.cluster.call("PATCH", f"{LEASES}/{name}", {"spec": {"renewTime": now()}}, PATCH)
                pods = self.cluster.call("GET", "/api/v1/pods")["items"]
                self.fewest = min(self.fewest, sum(self.report(pod) for pod in pods))
                time.sleep(0.1)
        except (Failure, OSError) as error:
            self.error = error

    def add(self, name):
        self.cluster.call("POST", "/api/v1/nodes", {"metadata": {
            "name": name, "labels": {"kubernetes.io/hostname": name}}})
        room = {"cpu": "8", "memory": "32Gi", "pods": "110"}
        self.cluster.call("PATCH", f"/api/v1/nodes/{name}/status", {"status": {
            "capacity": room, "allocatable": room, "conditions": [condition("Ready", True)]}}, PATCH)
        self.cluster.call("POST", LEASES, {"metadata": {"name": name}, "spec": {
            "holderIdentity": name, "leaseDurationSeconds": 40, "renewTime": now()}})

    def run_program(self, path: str, pod: dict) -> None:
        """Reports what the program of `programs.py` does in a pod."""
        container = container_status(self.cluster, pod)
        if container:
            status = {"phase": "Running", "conditions": [condition("Ready", container["ready"])],
                      "containerStatuses": [container]}
            self.cluster.call("PATCH", f"{path}/status", {"status": status}, "application/merge-patch+json")

    def report(self, pod):
        """Advances a pod to its next state. Returns whether it is a ready pod of a StatefulSet."""
        name, spec, status = pod["metadata"]["name"], pod["spec"], pod["status"]
        path = f"/api/v1/namespaces/{pod['metadata']['namespace']}/pods/{name}"
        if "nodeName" not in spec or status["phase"] == "Succeeded":
            return False
        try:
            if "deletionTimestamp" in pod["metadata"]:
                self.cluster.call("DELETE", path, {"gracePeriodSeconds": 0})
                return False
            if spec["restartPolicy"] != "Always":
                self.cluster.call("PATCH", f"{path}/status", {"status": {"phase": "Succeeded"}}, PATCH)
                return False
            if spec["containers"][0]["image"] == IMAGE:
                self.run_program(path, pod)
                return False
            ready = name not in self.unready
            if ("Ready", str(ready)) not in [(one["type"], one["status"]) for one in status.get("conditions", [])]:
                self.cluster.call("PATCH", f"{path}/status", {"status": {
                    "phase": "Running", "conditions": [condition("Ready", ready)]}}, PATCH)
            return ready
        except Refused as refused:
            # Another client deleted the pod.
            if refused.status in (404, 409):
                return False
            raise
