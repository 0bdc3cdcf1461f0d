"""Rolls changes out to a Deployment under `guardian run`, which has a liveness probe and no other health check.

What a pod ran is read from a file to which every start of the application adds a line, not from Guardian's counts.
"""

import json
import os
import time
import urllib.request
from pathlib import Path

from agents import HTTP, Node
from cluster import Failure, output, step, within

IMAGE = "localhost/web:1"
PODS = 6
# The first stage takes 2 of the 6 pods.
COHORT = 2
PLAN = {"stages": [{"percent": 25, "bake_seconds": 30}]}
WITHIN_S = 600
APPLICATION = """
echo "$POD $WEB_MODE" >>/record/starts
while :; do
    [ "$WEB_MODE" = hanging ] || echo alive >"/record/$POD"
    /bin/sleep 1
done
"""
PROBE = {"exec": {"command": ["/bin/sh", "-c", '[ -s "/record/$POD" ] && : >"/record/$POD"']},
         "initialDelaySeconds": 3, "periodSeconds": 3, "timeoutSeconds": 10, "failureThreshold": 3}


def kubectl(*words, text=None):
    return output("kubectl", "--namespace", "default", *words, text=text)


def call(method, path, body=None):
    """A request below the project, as the administrator."""
    headers = {"Authorization": f"Bearer {os.environ['GUARDIAN_TOKEN']}", "Content-Type": "application/json"}
    request = urllib.request.Request(f"{os.environ['GUARDIAN_SERVER']}/api/v1/projects/try/{path}",
                                     body and json.dumps(body).encode(), headers, method=method)
    with HTTP.open(request, timeout=30) as response:
        return json.load(response)


def start(mode):
    """Starts a rollout. Returns the path of its request."""
    request = call("POST", "changes", {"operations": Node.operations({"web": {"mode": mode}}), "plan": PLAN})
    call("POST", f"changes/{request['id']}/apply")
    return f"changes/{request['id']}?brief=true"


def follow(path, state, condition=lambda _: False):
    """Waits until the request meets the condition or has ended. It must then have this state."""
    def read():
        time.sleep(0.5)
        request = call("GET", path)
        return (request["state"] != "rolling" or condition(request)) and request

    request = within(WITHIN_S, f"{path} makes progress", read)
    if request["state"] != state:
        raise Failure(f"the change is {request['state']} instead of {state}: {request['rollout']['detail']}")
    return request


class ProbedService:
    """The Deployment `web`. It needs the project `try` on GUARDIAN_SERVER."""

    def __init__(self, host, program):
        self.host = host
        self.program = program
        self.record = Path(host.work, "record")

    def run(self):
        self.deploy()
        self.stop_hanging_change()
        self.pass_harmless_change()
        kubectl("delete", "deployment", "web", "--cascade=foreground")

    def deploy(self):
        self.host.add_image(self.program, [IMAGE], tools=["/bin/sh", "/bin/sleep"])
        self.record.mkdir()
        self.record.chmod(0o777)
        call("POST", "transactions", {"operations": Node.operations({"web": {"mode": "stable"}})})
        permissions = ["config:document:read", "fleet:instance:report"]
        variables = {"GUARDIAN_SERVER": os.environ["GUARDIAN_SERVER"], "GUARDIAN_PROJECT": "try",
                     "GUARDIAN_TOKEN": call("POST", "api-keys", {"name": "web", "permissions": permissions})["key"]}
        container = {
            "name": "web", "image": IMAGE, "livenessProbe": PROBE,
            "args": ["run", "--service", "web", "--key", "web", "--", "/bin/sh", "-c", APPLICATION],
            "env": [{"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}},
                    *({"name": name, "value": value} for name, value in variables.items())],
            "volumeMounts": [{"name": "record", "mountPath": "/record"}]}
        pod = {"containers": [container], "volumes": [{"name": "record", "hostPath": {"path": str(self.record)}}]}
        kubectl("create", "-f", "-", text=json.dumps({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"},
            "spec": {"replicas": PODS, "minReadySeconds": 3, "selector": {"matchLabels": {"app": "web"}},
                     "template": {"metadata": {"labels": {"app": "web"}}, "spec": pod}}}))
        self.all_run("stable", PODS)

    def starts(self):
        """The pod and the mode of each start of the application, the oldest first."""
        return [line.split() for line in (self.record / "starts").read_text(encoding="ascii").splitlines()]

    def all_run(self, mode, count):
        def is_so():
            time.sleep(0.5)
            pods = self.host.call("GET", "/api/v1/namespaces/default/pods")["items"]
            modes = dict(self.starts())
            return ([modes.get(pod["metadata"]["name"]) for pod in pods] == [mode] * count
                    and call("GET", "environments/default/instances")["counts"]["current"] == count)

        within(180, f"{count} pods run the {mode} config", is_so)

    def stop_hanging_change(self):
        step("a change that hangs the application")
        request = follow(start("hanging"), "aborted")
        step(f"aborted in stage {request['stage']}: {request['reason']}")
        self.all_run("stable", PODS)
        hung = {pod for pod, mode in self.starts() if mode == "hanging"}
        step(f"{len(hung)} of {PODS} pods ran it, and all are back on the stable config")
        # A member whose container is slow to return may be replaced once.
        is_by_exits = request["rollout"].get("reason_code") in ("restart_loop", "repeated_exits")
        if request["stage"] != 1 or not is_by_exits or not 0 < len(hung) <= 2 * COHORT:
            raise Failure("the change was not stopped in its first stage because of the probe")

    def pass_harmless_change(self):
        step("a harmless change, during a restart of the Deployment and a scale-in")
        path = start("harmless")
        follow(path, "rolling", lambda request: request["rollout"]["phase"] == "baking")
        kubectl("rollout", "restart", "deployment/web")
        kubectl("rollout", "status", "deployment/web", f"--timeout={WITHIN_S}s")
        follow(path, "rolling", lambda request: request["stage"] == 2 and request["rollout"]["phase"] == "baking")
        kubectl("scale", "deployment/web", f"--replicas={PODS // 2}")
        follow(path, "applied")
        step("applied")
        self.all_run("harmless", PODS // 2)
