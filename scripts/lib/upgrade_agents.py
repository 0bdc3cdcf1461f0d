"""Agents that run through scripts/upgrade, and the rollouts that they and other instances take part in."""
import json
import re
import shutil
import subprocess
import uuid
from abc import ABC, abstractmethod
from collections.abc import Callable, Container
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

from cluster import Client, Cluster
from connection import SUCCESS, Response
from nodes import STOPPED_WITHIN_S, Node, wait_until
from programs import HOME

CONFIG = "/environments/default/configs/web"
INSTANCES = 5
# The values of `max` in the config, in their order. Every instance refuses BAD.
FIRST, STAGED, BAD, LAST = 10, 20, 0, 30
PAUSE_S = 0.2
BAKE_S = 2


def document(value: int) -> object:
    """The health check of an agent refuses the number of BAD, and the callback of a driver refuses its note."""
    return {"max": value, "note": "refuse" if value == BAD else ""}


class Instance(ABC):
    """A member of a fleet. Its label `zone` is its name."""

    name: str
    log: Path

    @abstractmethod
    def history(self) -> list[int]:
        """The values that the application was given, in their order."""

    @abstractmethod
    def held(self) -> object:
        """The document that the application has now."""

    def has(self, history: list[int]) -> bool:
        """Whether it has served exactly these values, and holds the last. Ends the script at any other value."""
        found = self.history()
        if found != history[:len(found)]:
            raise SystemExit(f"{self.name} has served {found}, expected {history}; see {self.log}")
        return found == history and self.held() == document(history[-1])


class Agent(Instance):
    """A process that writes the config to a file. Each reload appends that file to `served`.

    Its health check fails for the number of BAD, and for a number in the file `harmful`.
    """

    def __init__(self, stack: ExitStack, program: Path, name: str, servers: list[str], project: str, key: str) -> None:
        folder = HOME / name
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        self.name, self.log = name, folder / "log"
        self.file, self.served = folder / "web.json", folder / "served"
        self.served.touch()
        (folder / "key").touch(0o600)
        (folder / "key").write_text(key)
        reload = ["sh", "-c", 'cat "$0" >> "$1"', str(self.file), str(self.served)]
        self.harmful = folder / "harmful"
        self.harmful.touch()
        health = ["sh", "-c", 'grep -q "[1-9]" "$0" && ! grep -qf "$1" "$0"', str(self.file), str(self.harmful)]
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
        stack.callback(self.process.wait, STOPPED_WITHIN_S)
        stack.callback(self.process.kill)

    def history(self) -> list[int]:
        if self.process.poll() is not None:
            raise SystemExit(f"{self.name} exited with {self.process.returncode}; see {self.log}")
        return [int(value) for value in re.findall(r"\d+", self.served.read_text())]

    def held(self) -> object:
        return json.loads(self.file.read_text())


class Fleet:
    """The good rollout has one manual stage for each instance. Paths are below the project."""

    def __init__(self, cluster: Cluster, retried: tuple[int, ...], project: str) -> None:
        self.project = project
        self.cluster, self.client = cluster, Client(0, cluster, retried)
        self.instances: list[Instance] = []
        # What each instance must have served so far.
        self.histories = [[FIRST] for _ in range(INSTANCES)]
        self.change, self.stage = "", 0

    def call(self, method: str, path: str, body: object = None, statuses: Container[int] = SUCCESS) -> Response:
        headers = None if method == "GET" else {"Idempotency-Key": str(uuid.uuid4())}
        response = self.client.send(method, f"/api/v1/projects/{self.project}{path}", body, headers)
        if response.status not in statuses:
            raise SystemExit(f"{method} {path}: {response}")
        return response

    def start(self, launch: Callable[[str, list[str], str, str], Instance], nodes: list[Node]) -> None:
        """Starts the instances, which know only these nodes. `launch` takes a name, servers, a project and a key."""
        self.cluster.expect(201, "POST", "/api/v1/projects", {"name": self.project})
        self.call("PUT", f"{CONFIG}?overwrite=true", {"content": document(FIRST)})
        permissions = ["config:document:read", "fleet:instance:report"]
        key = self.call("POST", "/api-keys", {"name": "instances", "permissions": permissions}).json()["key"]
        urls = [node.url for node in nodes]
        for number in range(INSTANCES):
            self.instances.append(launch(f"{self.project}-{number + 1}", urls, self.project, key))
        self.check_values()
        wait_until(lambda: len(self.reports()) == INSTANCES, f"not all of {self.project} report", pause_s=PAUSE_S)

    def reports(self) -> Any:
        return self.call("GET", "/environments/default/instances").json()["items"]

    def begin_manual_rollout(self) -> None:
        zones = [{"selector": {"zone": one.name}, "bake_seconds": 0, "manual": True} for one in self.instances[:-1]]
        self.roll_out(STAGED, [*zones, {"bake_seconds": 0, "manual": True}])
        self.enter_stage()

    def roll_out(self, value: int, stages: list[Any], **terms: Any) -> None:
        put = {"op": "put", "environment": "default", "key": "web", "content": document(value),
               "expected_version": "any"}
        request = self.call("POST", "/changes", {"operations": [put], "plan": {"stages": stages, **terms}}).json()
        self.change = f"/changes/{request['id']}"
        self.call("POST", f"{self.change}/apply")

    def wait_for(self, what: str, holds: Callable[[Any], bool]) -> Any:
        """Returns the request once the condition holds. Ends the script if the rollout ends before."""
        def is_done() -> bool:
            request = self.call("GET", f"{self.change}?brief=true").json()
            if not holds(request) and request["state"] != "rolling":
                raise SystemExit(f"{self.project}: the rollout has ended before {what}: {request}")
            return holds(request)

        wait_until(is_done, f"{self.project}: not yet: {what}", pause_s=PAUSE_S)
        return self.call("GET", self.change).json()

    def enter_stage(self) -> None:
        self.histories[self.stage].append(STAGED)
        self.stage += 1
        self.wait_for(f"stage {self.stage} begins", lambda request: request["stage"] == self.stage)
        self.check_values()
        self.check_stable(FIRST, 1)

    def release(self) -> None:
        self.wait_for(f"stage {self.stage} is healthy", lambda request: request["rollout"]["phase"] == "manual")
        self.call("POST", f"{self.change}/advance")

    def advance(self) -> None:
        """Gives the candidate to one more instance."""
        self.release()
        self.enter_stage()

    def finish(self) -> None:
        self.release()
        self.wait_for("it is applied", lambda request: request["state"] == "applied")
        self.check_values()
        self.check_stable(STAGED, 2)

    def roll_out_with_bakes(self, **terms: Any) -> None:
        """A bake ends only if the leader learns of reports in which nothing but counters has changed."""
        stages = [{"percent": 100 // INSTANCES, "bake_seconds": BAKE_S}, {"bake_seconds": BAKE_S}]
        self.roll_out(STAGED, stages, **terms)
        self.wait_for("it is applied", lambda request: request["state"] == "applied")
        for history in self.histories:
            history.append(STAGED)
        self.check_values()

    def check_current(self, node: Node) -> None:
        """The node knows that every instance has applied the last change."""
        def is_current() -> bool:
            path = f"/api/v1/projects/{self.project}/environments/default/instances"
            response = node.call(self.cluster.key, "GET", path)
            reports = response.json()["items"] if response.status == 200 else []
            return [one["state"] for one in reports] == ["current"] * INSTANCES

        wait_until(is_current, f"{node.name} does not list all instances as current", pause_s=PAUSE_S)

    def roll_out_bad_change(self) -> None:
        """It must reach one instance, and end by itself. An ordinary write then reaches all."""
        self.roll_out(BAD, [{"percent": 100 // INSTANCES, "bake_seconds": 60}])
        request = self.wait_for("it is aborted", lambda request: request["state"] == "aborted")
        rejecting = [one["id"] for one in request["rollout"]["instances"] if one["state"] == "rejected"]
        if (request["stage"], request["closed_by"], len(rejecting)) != (1, "system", 1):
            raise SystemExit(f"one rejection in the first stage must abort the bad change: {request}")
        zone = next(one["labels"]["zone"] for one in self.reports() if one["id"] == rejecting[0])
        self.histories[[instance.name for instance in self.instances].index(zone)] += [BAD, STAGED]
        self.check_values()
        self.check_stable(STAGED, 2)
        self.call("PUT", f"{CONFIG}?overwrite=true", {"content": document(LAST)})
        for history in self.histories:
            history.append(LAST)
        self.check_values()

    def check_values(self) -> None:
        """Each instance still runs, and has served what it should, each value once and no other."""
        for instance, history in zip(self.instances, self.histories, strict=True):
            wait_until(partial(instance.has, history), f"{instance.name} has not served {history}; see {instance.log}")

    def check_stable(self, value: int, version: int) -> None:
        config = self.call("GET", CONFIG).json()
        if (config["content"], config["version"]) != (document(value), version):
            raise SystemExit(f"the stable config is {config}, expected the value {value} in version {version}")
