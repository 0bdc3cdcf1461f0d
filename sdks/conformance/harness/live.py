"""A real cluster of three nodes, and a project on it, as their administrator sees them."""
import os
import subprocess
import time
import uuid
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from cluster import NODES, Cluster
from connection import Connection, Headers
from nodes import READY_WITHIN_S, Node, create

from .checks import DEADLINE_S, Failure, eventually, until_passes
from .driver import isolated_variables
from .ports import PortBlock
from .source import Source
from .states import Configs

READER = ("config:document:read", "fleet:instance:report")
# A busy machine should cause no election. The outages need none that waits for this time.
SETTINGS = {"raft.election_timeout_ms": 1000}
# Every instance gets the candidate, and keeps it until the case ends the rollout.
MANUAL_PLAN = {"stages": [{"bake_seconds": 0, "manual": True}], "max_unavailable_percent": 100}


class LiveCluster(Cluster):
    """Runs the program in GUARDIAN_BIN. The administrator's requests go to the node `entry`."""

    def __init__(self, home: Path) -> None:
        self.home, self.program = home, Path(os.environ["GUARDIAN_BIN"])
        self._ports = PortBlock(range(2 * NODES))
        super().__init__(self.program, home, self._ports.first, SETTINGS)
        self.urls, self.entry = [node.url for node in self.nodes], self.nodes[0]

    def __enter__(self) -> LiveCluster:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
        self._ports.close()

    def call(self, method: str, path: str, body: object = None, headers: Headers = None) -> Any:
        """Repeats the request while the cluster is unavailable."""
        if method != "GET":
            headers = {"Idempotency-Key": str(uuid.uuid4()), **(headers or {})}
        until = time.monotonic() + DEADLINE_S
        while True:
            with Connection(self.entry.url, self.key, DEADLINE_S) as connection:
                response = connection.call(method, path, body, headers)
            if 200 <= response.status < 300:
                return response.json()
            if response.status not in (0, 429, 503, 504) or time.monotonic() > until:
                raise Failure(f"{method} {path}: {response}")
            time.sleep(0.2)

    def project(self, name: str) -> Project:
        return Project(self, name)

    def leader_first(self) -> list[Node]:
        view = self.call("GET", "/api/v1/cluster")
        leaders = [member["name"] for member in view["members"] if member["id"] == view.get("leader_id")]
        return sorted(self.nodes, key=lambda node: node.name not in leaders)

    def back_up(self) -> None:
        self.command("cluster", "backup", "--to", self.home / "saved.backup")

    def command(self, *arguments: str | Path, **variables: str) -> None:
        """Runs the command line as the administrator, and checks that it succeeds."""
        self._run(*arguments, GUARDIAN_SERVER=",".join(self.urls), GUARDIAN_TOKEN=self.key, **variables)

    def restore(self) -> None:
        """Replaces the stopped cluster by a new one from its backup, at the same addresses."""
        lost = (self.home / "cluster").rename(self.home / "lost")
        create(self.program, self.home, self.nodes, "--cluster-id=restored", f"--secrets={lost}/n1/secrets")
        self._run("restore", "--from", self.home / "saved.backup", "--config", self.nodes[0].config)
        for node in self.nodes:
            node.start(self.program)
        for node in self.nodes:
            node.ready()

    def _run(self, *arguments: str | Path, **variables: str) -> None:
        result = subprocess.run([self.program, *arguments], env=isolated_variables(self.home) | variables,
                                capture_output=True, text=True, timeout=READY_WITHIN_S)
        if result.returncode != 0:
            raise Failure(f"guardian {arguments}: {result.stderr}")


class NodeWithDatabase(LiveCluster):
    """A cluster of one node, which can have its identity database in a file."""

    def __init__(self, home: Path) -> None:
        self.home, self.program = home, Path(os.environ["GUARDIAN_BIN"])
        self._ports = PortBlock(range(2))
        self.entry = Node(home, "n1", self._ports.first, self._ports.first + 1)
        self.nodes, self.urls = [self.entry], [self.entry.url]
        self.key = create(self.program, home, self.nodes)
        self.entry.settings["identity.database"] = f"sqlite:{home / 'identity.db'}"

    def start(self) -> None:
        self.entry.start(self.program)
        self.entry.ready()


class Project(Source):
    """A new project, with a key for an application. `environment` is the path that the other methods use."""

    def __init__(self, cluster: LiveCluster, name: str) -> None:
        self.cluster, self.name, self.urls, self.revision = cluster, name, cluster.urls, 0
        self.path = f"/api/v1/projects/{name}"
        self.environment = f"{self.path}/environments/default"
        cluster.call("POST", "/api/v1/projects", {"name": name})
        self.token = self.create_key([*READER, "config:secret:read"])["key"]

    def create_key(self, permissions: Sequence[str] = READER) -> Any:
        while True:
            body = {"name": f"application-{uuid.uuid4().hex}", "permissions": permissions}
            # The response to a repeated request lacks the secret.
            if (created := self.cluster.call("POST", f"{self.path}/api-keys", body)).get("key"):
                return created

    def call(self, method: str, path: str, body: object = None, headers: Headers = None) -> Any:
        return self.cluster.call(method, f"{self.environment}/{path}", body, headers)

    def command(self, *arguments: str) -> None:
        self.cluster.command(*arguments, GUARDIAN_PROJECT=self.name)

    def put(self, key: str, document: object, **fields: object) -> None:
        self.revision = self.call("PUT", f"configs/{key}?overwrite=true", {"content": document, **fields})["revision"]

    def instances(self) -> list[dict[str, Any]]:
        return list(self.call("GET", "instances")["items"])

    def report(self) -> dict[str, Any]:
        return next(iter(self.instances()), {})

    def roll_out(self, configs: Configs, plan: object = None, environment: str = "default") -> int:
        operations = [{"environment": environment, "key": key, "expected_version": "any",
                       **({"op": "delete"} if document is None else {"op": "put", "content": document})}
                      for key, document in configs.items()]
        body = {"operations": operations, "plan": plan or MANUAL_PLAN}
        number = int(self.cluster.call("POST", f"{self.path}/changes", body)["id"])
        self.cluster.call("POST", f"{self.path}/changes/{number}/apply")
        return number

    def change(self, number: int) -> Any:
        return self.cluster.call("GET", f"{self.path}/changes/{number}?brief=true")

    def abort(self, number: int) -> None:
        self.cluster.call("POST", f"{self.path}/changes/{number}/abort")

    def finish(self, number: int) -> None:
        """Advances a manual rollout as soon as the leader allows it."""
        until_passes(lambda: self.cluster.call("POST", f"{self.path}/changes/{number}/advance"))
        self.ends(number, "applied")

    def ends(self, number: int, state: str) -> str:
        """Waits for this state of a rollout, and returns its reason."""
        eventually(f"the state of rollout {number}", lambda: self.change(number)["state"], state)
        return str(self.change(number).get("reason"))
