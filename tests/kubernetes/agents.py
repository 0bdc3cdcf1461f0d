"""A node of Guardian and agents, as processes beside the control plane."""

import base64
import json
import os
import re
import subprocess
import urllib.request
from pathlib import Path

from cluster import ACCOUNT, ADDRESS, PORT, Failure, output, within

NAMESPACE = "shop"
PROJECT = "shop"
SERVER = "http://127.0.0.1:8080"
EVENTUALLY = 90
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def kubectl(*words, text=None):
    return output("kubectl", "--namespace", NAMESPACE, *words, text=text)


class Node:
    """A cluster of one node, and its administrator."""

    def __init__(self, cluster, program):
        self.cluster, self.program = cluster, program
        self.folder = Path(cluster.work, "guardian")

    def start(self):
        self.cluster.run("guardian", self.program, "dev", "--nodes=1", f"--data-dir={self.folder}")
        within(EVENTUALLY, "Guardian is ready", lambda: self.call("GET", "/api/v1/projects"))

    def stop(self):
        process = self.cluster.processes.pop("guardian")
        process.terminate()
        process.wait(EVENTUALLY)

    def call(self, method, path, body=None):
        """A relative path is below the project."""
        key = (self.folder / "admin.key").read_text(encoding="ascii").strip()
        url = SERVER + (path if path.startswith("/") else f"/api/v1/projects/{PROJECT}/{path}")
        request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), method=method,
                                         headers={"Authorization": f"Bearer {key}", "Content-Type": "application/json"})
        with HTTP.open(request, timeout=EVENTUALLY) as response:
            return json.load(response)

    @staticmethod
    def operations(documents):
        """`None` deletes a config."""
        return [{"environment": "default", "key": key, "expected_version": "any"}
                | ({"op": "delete"} if document is None else {"op": "put", "content": document})
                for key, document in documents.items()]

    def change(self, documents):
        """Changes configs in one transaction. Returns its revision."""
        return self.call("POST", "transactions", {"operations": self.operations(documents)})["revision"]


class Agent:
    """An agent that runs within a `with` block, and serves its metrics on `port`."""

    def __init__(self, command, log, port, **options):
        self.command, self.log, self.port, self.options = command, log, port, options
        self.process = None

    def __enter__(self):
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log, **self.options)
        return self

    def __exit__(self, kind, *_):
        self.process.kill()
        self.process.wait()
        if kind:
            print(f"-- {self.log.name}\n{self.log.read_text(encoding='utf-8')[-3000:]}", flush=True)

    def stop(self) -> None:
        """Lets the agent leave the fleet."""
        self.process.terminate()
        self.process.wait(EVENTUALLY)

    def once(self, status):
        """Runs the agent with --once. Returns its log."""
        done = subprocess.run([*self.command, "--once"], capture_output=True, text=True, timeout=EVENTUALLY,
                              check=False, **self.options)
        if done.returncode != status:
            raise Failure(f"--once has the status {done.returncode} instead of {status}: {done.stderr}")
        return done.stderr

    def get(self, path):
        with HTTP.open(f"http://127.0.0.1:{self.port}{path}", timeout=EVENTUALLY) as response:
            return response.read().decode()

    def metric(self, name):
        """The value of the first series that begins with this text."""
        found = re.search(f"^guardian_agent_{re.escape(name)}.* (\\S+)$", self.get("/metrics"), re.MULTILINE)
        return float(found[1]) if found else 0

    def reaches(self, name, state, reason="", revision=0):
        """Waits until the metrics and the log show this state of a ConfigMap."""
        path = f"configmap/{NAMESPACE}/{name}"

        def fits():
            lines = self.log.read_text(encoding="utf-8").splitlines()
            last = [line for line in lines if line.startswith(f"{path}: {state},")][-1:]
            return (last and reason in last[0] and self.metric(f'target_revision{{path="{path}"') >= revision
                    and self.metric(f'target_state{{path="{path}",state="{state}"') == 1)

        within(EVENTUALLY, f"{path} is {state}: {reason}", fits)


def agent_of_pod(cluster, program, pod):
    """Does the work of a kubelet for the pod of an agent: its volumes, its token, its variables and its user."""
    spec = pod["spec"]
    container, volumes = spec["containers"][0], {volume["name"]: volume for volume in spec["volumes"]}
    for mount in container["volumeMounts"]:
        volume, folder = volumes[mount["name"]], Path(mount["mountPath"]).resolve()
        if not folder.is_relative_to("/run"):
            raise Failure(f"{folder} is not on the private file system of this test")
        files = {}
        if "configMap" in volume:
            files = json.loads(kubectl("get", "configmap", volume["configMap"]["name"], "-o", "json"))["data"]
        elif "secret" in volume:
            data = json.loads(kubectl("get", "secret", volume["secret"]["secretName"], "-o", "json"))["data"]
            files = {name: base64.b64decode(text).decode() for name, text in data.items()}
        elif folder == ACCOUNT:
            token = kubectl("create", "token", spec["serviceAccountName"], "--bound-object-kind=Pod",
                            f"--bound-object-name={pod['metadata']['name']}")
            certificate = Path(cluster.work, "certificates", "apiserver.crt").read_text(encoding="ascii")
            files = {"token": token, "namespace": NAMESPACE, "ca.crt": certificate}
        folder.mkdir(parents=True, exist_ok=True)
        folder.chmod(0o777 if "emptyDir" in volume else 0o755)
        for name, text in files.items():
            (folder / name).write_text(text, encoding="utf-8")
    # The name of the Service, and a path of the program that every user can reach. Both mounts are private.
    Path("/run/hosts").write_text("127.0.0.1 localhost guardian.guardian\n", encoding="ascii")
    Path("/run/program").touch()
    output("mount", "--bind", "/run/hosts", "/etc/hosts")
    output("mount", "--bind", program, "/run/program")
    return Agent(["/run/program", *container["args"]], Path(cluster.work, "pod.log"),
                 container["ports"][0]["containerPort"], user=spec["securityContext"]["runAsUser"], cwd="/",
                 env={"KUBERNETES_SERVICE_HOST": ADDRESS, "KUBERNETES_SERVICE_PORT": str(PORT)})


def agent_outside(node, settings, *, port=9101, credential='api_key_file = "../reader"', timeout_ms=60000):
    """An agent without stored state that names the API server, and uses the files `reader` and `token` of the test."""
    work = Path(node.cluster.work)
    folder = work / f"agent-{len(list(work.glob('agent-*')))}"
    folder.mkdir()
    (folder / "agent.toml").write_text(f"""
[context]
servers = ["{SERVER}"]
project = "{PROJECT}"
{credential}
[api]
metrics_listen = "127.0.0.1:{port}"
[kubernetes]
server = "https://{ADDRESS}:{PORT}"
token_file = "../token"
ca_file = "../certificates/apiserver.crt"
poll_ms = 300
timeout_ms = {timeout_ms}
[[configmap]]
namespace = "{NAMESPACE}"
{settings}
""", encoding="utf-8")
    return Agent([node.program, "agent", "--config", str(folder / "agent.toml")], folder / "log", port,
                 env={"PATH": os.environ["PATH"]})
