"""Agents that run through scripts/upgrade, and the rollouts that they take part in."""
import json
import re
import shutil
import subprocess
import uuid
from collections.abc import Callable, Container
from functools import partial
from pathlib import Path
from typing import Any

from cluster import Client, Cluster
from connection import SUCCESS, Response
from nodes import STOPPED_WITHIN_S, Node, wait_until

CONFIG = "/environments/default/configs/web"
AGENTS = 5
# The values of `pool` in the config, in their order. The health check of the agents refuses BAD.
FIRST, STAGED, BAD, LAST = 10, 20, 0, 30
PAUSE_S = 0.2
BAKE_S = 2


class Agent:
    """A process that writes the config to a file. Each reload appends that file to `served`."""

    def __init__(self, program: Path, folder: Path, servers: list[str], project: str, key: str) -> None:
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        self.name, self.log = folder.name, folder / "log"
        self.file, self.served = folder / "web.json", folder / "served"
        self.served.touch()
        (folder / "key").touch(0o600)
        (folder / "key").write_text(key)
        reload = ["sh", "-c", 'cat "$0" >> "$1"', str(self.file), str(self.served)]
        health = ["grep", "-q", "[1-9]", str(self.file)]
        (folder / "agent.toml").write_text(f"""
            [context]
            servers = {json.dumps(servers)}
            project = "{project}"
            api_key_file = "key"
            [[file]]
            key = "web"
            path = "web.json"
            reload = {{ command = {json.dumps(reload)} }}
            [instance]
            id = "{self.name}"
            labels = {{ zone = "{self.name}" }}
            health = {json.dumps(health)}
        """)
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen([program, "agent", "--config", folder / "agent.toml"], stdout=log,
                                            stderr=log)

    def history(self) -> list[int]:
        """The values with which the application was reloaded."""
        if self.process.poll() is not None:
            raise SystemExit(f"{self.name} exited with {self.process.returncode}; see {self.log}")
        return [int(value) for value in re.findall(r"\d+", self.served.read_text())]

    def has(self, history: list[int]) -> bool:
        """Whether it has served exactly these values, and its file has the last. Ends the script at any other value."""
        found = self.history()
        if found != history[:len(found)]:
            raise SystemExit(f"{self.name} has served {found}, expected {history}; see {self.log}")
        return found == history and json.loads(self.file.read_text()) == {"pool": history[-1]}


class Fleet:
    """The good rollout has one manual stage for each agent. Paths are below the project."""

    def __init__(self, cluster: Cluster, retried: tuple[int, ...], project: str) -> None:
        self.project = project
        self.cluster, self.client = cluster, Client(0, cluster, retried)
        self.agents: list[Agent] = []
        # What each agent must have served so far.
        self.histories = [[FIRST] for _ in range(AGENTS)]
        self.change, self.stage = "", 0

    def call(self, method: str, path: str, body: object = None, statuses: Container[int] = SUCCESS) -> Response:
        headers = None if method == "GET" else {"Idempotency-Key": str(uuid.uuid4())}
        response = self.client.send(method, f"/api/v1/projects/{self.project}{path}", body, headers)
        if response.status not in statuses:
            raise SystemExit(f"{method} {path}: {response}")
        return response

    def start(self, program: Path, home: Path, nodes: list[Node]) -> None:
        """Starts the agents, which know only these nodes."""
        self.cluster.expect(201, "POST", "/api/v1/projects", {"name": self.project})
        self.call("PUT", f"{CONFIG}?overwrite=true", {"content": {"pool": FIRST}})
        permissions = ["config:document:read", "fleet:instance:report"]
        key = self.call("POST", "/api-keys", {"name": "agents", "permissions": permissions}).json()["key"]
        urls = [node.url for node in nodes]
        for number in range(AGENTS):
            self.agents.append(Agent(program, home / f"{self.project}-{number + 1}", urls, self.project, key))
        self.check_files()
        wait_until(lambda: len(self.call("GET", "/environments/default/instances").json()["items"]) == AGENTS,
                   "the agents do not report", pause_s=PAUSE_S)

    def begin_manual_rollout(self) -> None:
        zones = [{"selector": {"zone": agent.name}, "bake_seconds": 0, "manual": True} for agent in self.agents[:-1]]
        self.roll_out(STAGED, [*zones, {"bake_seconds": 0, "manual": True}])
        self.enter_stage()

    def roll_out(self, pool: int, stages: list[Any]) -> None:
        put = {"op": "put", "environment": "default", "key": "web", "content": {"pool": pool},
               "expected_version": "any"}
        request = self.call("POST", "/changes", {"operations": [put], "plan": {"stages": stages}}).json()
        self.change = f"/changes/{request['id']}"
        self.call("POST", f"{self.change}/apply")

    def wait_for(self, what: str, holds: Callable[[Any], bool]) -> Any:
        """Returns the request once the condition holds. Ends the script if the rollout ends before."""
        def is_done() -> bool:
            request = self.call("GET", f"{self.change}?brief=true").json()
            if not holds(request) and request["state"] != "rolling":
                raise SystemExit(f"the rollout has ended before {what}: {request}")
            return holds(request)

        wait_until(is_done, f"not yet: {what}", pause_s=PAUSE_S)
        return self.call("GET", self.change).json()

    def enter_stage(self) -> None:
        self.histories[self.stage].append(STAGED)
        self.stage += 1
        self.wait_for(f"stage {self.stage} begins", lambda request: request["stage"] == self.stage)
        self.check_files()
        self.check_stable(FIRST, 1)

    def release(self) -> None:
        self.wait_for(f"stage {self.stage} is healthy", lambda request: request["rollout"]["phase"] == "manual")
        self.call("POST", f"{self.change}/advance")

    def advance(self) -> None:
        """Gives the candidate to one more agent."""
        self.release()
        self.enter_stage()

    def finish(self) -> None:
        self.release()
        self.wait_for("it is applied", lambda request: request["state"] == "applied")
        self.check_files()
        self.check_stable(STAGED, 2)

    def roll_out_with_bakes(self) -> None:
        """A bake ends only if the leader learns of reports in which nothing but counters has changed."""
        self.roll_out(STAGED, [{"percent": 100 // AGENTS, "bake_seconds": BAKE_S}, {"bake_seconds": BAKE_S}])
        self.wait_for("it is applied", lambda request: request["state"] == "applied")
        for history in self.histories:
            history.append(STAGED)
        self.check_files()

    def check_current(self, node: Node) -> None:
        """The node knows that every agent has applied the last change."""
        def is_current() -> bool:
            path = f"/api/v1/projects/{self.project}/environments/default/instances"
            response = node.call(self.cluster.key, "GET", path)
            return response.status == 200 and [one["state"] for one in response.json()["items"]] == ["current"] * AGENTS

        wait_until(is_current, f"{node.name} does not list all agents as current", pause_s=PAUSE_S)

    def roll_out_bad_change(self) -> None:
        """It must reach one agent, and end by itself. An ordinary write then reaches all."""
        self.roll_out(BAD, [{"percent": 100 // AGENTS, "bake_seconds": 60}])
        request = self.wait_for("it is aborted", lambda request: request["state"] == "aborted")
        rejecting = [one["id"] for one in request["rollout"]["instances"] if one["state"] == "rejected"]
        if (request["stage"], request["closed_by"], len(rejecting)) != (1, "system", 1):
            raise SystemExit(f"one rejection in the first stage must abort the bad change: {request}")
        self.histories[[agent.name for agent in self.agents].index(rejecting[0])] += [BAD, STAGED]
        self.check_files()
        self.check_stable(STAGED, 2)
        self.call("PUT", f"{CONFIG}?overwrite=true", {"content": {"pool": LAST}})
        for history in self.histories:
            history.append(LAST)
        self.check_files()

    def check_files(self) -> None:
        """Each agent still runs, and has served what it should, each value once and no other."""
        for agent, history in zip(self.agents, self.histories, strict=True):
            wait_until(partial(agent.has, history), f"{agent.name} has not served {history}; see {agent.log}")

    def check_stable(self, pool: int, version: int) -> None:
        config = self.call("GET", CONFIG).json()
        if (config["content"], config["version"]) != ({"pool": pool}, version):
            raise SystemExit(f"the stable config is {config}, expected the pool {pool} in version {version}")

    def stop(self) -> None:
        for agent in self.agents:
            agent.process.kill()
            agent.process.wait(STOPPED_WITHIN_S)
