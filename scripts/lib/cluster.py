"""A cluster of real nodes with clients that write and read without a pause. Used by scripts that replace its nodes."""
import shutil
import threading
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from connection import SUCCESS, Connection, Headers, Response
from nodes import RESPONSE_WITHIN_S, Node, create, free_ports, wait_until

NODES = 3
PROGRESS_WITHIN_S = 60
REQUEST_WITHIN_S = 60
PROJECT = "load"


class Client(threading.Thread):
    """Writes and reads one config through all nodes in turn. Retries only after a lost connection or a status in
    `retried`. A retried write keeps its Idempotency-Key."""

    failure: Exception | None = None

    def __init__(self, number: int, cluster: Cluster, retried: tuple[int, ...]) -> None:
        super().__init__(daemon=True)
        self.number, self.cluster, self.retried = number, cluster, retried
        self.key = cluster.key
        self.rounds, self.longest, self.idle = 0, 0.0, False
        self.connections = [Connection(node.url, timeout_s=RESPONSE_WITHIN_S) for node in cluster.nodes]

    def send(self, method: str, path: str, body: object = None, headers: Headers = None) -> Response:
        began = time.monotonic()
        at = self.number + self.rounds
        while True:
            at += 1
            connection = self.connections[at % NODES]
            connection.key = self.key
            response = connection.call(method, path, body, headers)
            took = time.monotonic() - began
            if response.status not in (0, *self.retried):
                self.longest = max(self.longest, took)
                return response
            if took > REQUEST_WITHIN_S:
                raise RuntimeError(f"{method} {path}: no response in {took:.0f} s, last {response}")
            time.sleep(0.01)

    def before_round(self) -> None:
        """Called before each write."""

    def run(self) -> None:
        path = f"/api/v1/projects/{PROJECT}/environments/default/configs/client-{self.number}"
        precondition = {"If-None-Match": "*"}
        try:
            while not self.cluster.stopping:
                self.idle = self.cluster.paused
                if self.idle:
                    time.sleep(0.01)
                    continue
                self.before_round()
                headers = {**precondition, "Idempotency-Key": f"{self.number}-{self.rounds}"}
                content = self.cluster.content(self.rounds)
                written = self.send("PUT", path, {"content": content}, headers)
                if written.status not in SUCCESS:
                    raise RuntimeError(f"write {self.rounds}: {written}")
                precondition = {"If-Match": written.headers["ETag"]}
                read = self.send("GET", path)
                if read.status != 200 or read.json()["content"] != content:
                    raise RuntimeError(f"read {self.rounds}: {read}")
                self.rounds += 1
        except Exception as error:  # Reported by the main thread.
            self.failure = error


class Cluster:
    """Three nodes in `home`, created and started with `program` and these further settings."""

    def __init__(self, program: Path, home: Path, port: int, settings: Mapping[str, object] | None = None) -> None:
        shutil.rmtree(home / "cluster", ignore_errors=True)
        home.mkdir(parents=True, exist_ok=True)
        ports = free_ports(port, 2 * NODES)
        self.nodes = [Node(home, f"n{n + 1}", ports[2 * n], ports[2 * n + 1]) for n in range(NODES)]
        self.paused, self.stopping = False, False
        self.clients: list[Client] = []
        self.key = create(program, home, self.nodes)
        try:
            for node in self.nodes:
                node.settings.update(settings or {})
                node.log.unlink(missing_ok=True)
                node.start(program)
            for node in self.nodes:
                node.ready()
        except BaseException:
            self.stop()
            raise

    def expect(self, status: int, method: str, path: str, body: object = None) -> Any:
        with Connection(self.nodes[0].url, self.key) as connection:
            return connection.expect(method, path, body, statuses=[status]).json()

    def view(self) -> Any:
        return self.expect(200, "GET", "/api/v1/cluster")

    def load(self, clients: int, retried: tuple[int, ...] = (503,),
             content: Callable[[int], object] = lambda number: number) -> None:
        """Starts the clients. `content` returns the document for the write with this number."""
        self.content = content
        self.expect(201, "POST", "/api/v1/projects", {"name": PROJECT})
        self.clients = [Client(number, self, retried) for number in range(clients)]
        for client in self.clients:
            client.start()

    def rounds(self) -> int:
        return sum(client.rounds for client in self.clients)

    def longest(self) -> float:
        """The duration of the longest request with its retries, in seconds."""
        return max(client.longest for client in self.clients)

    def wait(self, done: Callable[[], bool], failure: str) -> None:
        def is_done() -> bool:
            for client in self.clients:
                if client.failure:
                    raise SystemExit(f"client {client.number}: {client.failure}")
            return done()

        wait_until(is_done, failure, PROGRESS_WITHIN_S, 0.02)

    def more(self, rounds: int) -> None:
        """Waits until the clients have made this many further writes and reads."""
        goal = self.rounds() + rounds
        self.wait(lambda: self.rounds() >= goal, "the clients make no progress")

    def replace(self, program: Path, rounds: int) -> None:
        """Restarts every node with this program, one at a time, the leader last. The clients continue."""
        view = self.view()
        leader = next(member["name"] for member in view["members"] if member["id"] == view["leader_id"])
        for node in sorted(self.nodes, key=lambda node: node.name == leader):
            node.stop()
            self.more(rounds)
            node.start(program)
            node.ready()
            self.more(rounds)

    def compare(self) -> None:
        """Checks that all members have the same audit head."""
        def agree() -> bool:
            responses = [node.call(self.key, "GET", "/api/v1/cluster") for node in self.nodes]
            views = [response.json() for response in responses if response.status == 200]
            return len(views) == NODES and len({(view["revision"], view["audit_head"]) for view in views}) == 1

        self.paused = True
        self.wait(lambda: all(client.idle for client in self.clients), "the clients do not pause")
        self.wait(agree, "the members have different audit heads")
        self.paused = False

    def stop(self) -> None:
        self.stopping = True
        for node in self.nodes:
            node.kill()
