"""A cluster of real nodes with clients that write and read without a pause. Used by scripts that replace its nodes."""
import http.client
import json
import shutil
import signal
import socket
import subprocess
import threading
import time
import urllib.parse

NODES = 3
READY_WITHIN_S = 60
STOPPED_WITHIN_S = 45
REQUEST_WITHIN_S = 60
PROJECT = "load"


def free_ports(base):
    """Two ports for each node."""
    def is_free(port):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) != 0

    for first in range(base, base + 1000, 2 * NODES):
        ports = range(first, first + 2 * NODES)
        if all(map(is_free, ports)):
            return ports
    raise SystemExit(f"no free ports from {base}")


def connect(url):
    return http.client.HTTPConnection(urllib.parse.urlparse(url).netloc, timeout=20)


def exchange(connection, method, path, key, body=None, headers=None):
    """The status, headers and body of the response; status 0 without a response. Reopens a closed connection."""
    headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json", **(headers or {})}
    try:
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        answer = connection.getresponse()
        return answer.status, answer.headers, answer.read()
    except (OSError, http.client.HTTPException):
        connection.close()
        return 0, {}, b""


def call(url, method, path, key, body=None):
    """As `exchange`, on a new connection."""
    connection = connect(url)
    try:
        return exchange(connection, method, path, key, body)
    finally:
        connection.close()


class Node:
    def __init__(self, home, name, http_port, peer_port):
        self.name, self.log, self.process = name, home / f"{name}.log", None
        self.config = home / "cluster" / name / "guardian.toml"
        self.url = f"http://127.0.0.1:{http_port}"
        self.settings = {"http.listen": f"127.0.0.1:{http_port}", "peer.listen": f"127.0.0.1:{peer_port}"}
        self.member = f"{name}=127.0.0.1:{peer_port}={self.url}"

    def start(self, program):
        command = [program, "server", "--config", self.config]
        for key, value in self.settings.items():
            command += ["--set", f"{key}={value}"]
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)

    def stop(self):
        """Stops the node cleanly."""
        self.process.send_signal(signal.SIGTERM)
        status = self.process.wait(STOPPED_WITHIN_S)
        if status != 0:
            raise SystemExit(f"{self.name} exited with {status}; see {self.log}")

    def ready(self, key):
        until = time.monotonic() + READY_WITHIN_S
        while call(self.url, "GET", "/readyz", key)[0] != 200:
            if self.process.poll() is not None or time.monotonic() > until:
                raise SystemExit(f"{self.name} is not ready; see {self.log}")
            time.sleep(0.05)


class Client(threading.Thread):
    """Writes and reads one config through all nodes in turn. Retries only after a lost connection or a status in
    `retried`. A retried write keeps its Idempotency-Key."""

    def __init__(self, number, cluster, retried):
        super().__init__(daemon=True)
        self.number, self.cluster, self.retried = number, cluster, retried
        self.key = cluster.key
        self.rounds, self.longest, self.failure, self.idle = 0, 0.0, None, False
        self.connections = [connect(node.url) for node in cluster.nodes]

    def send(self, method, path, body=None, headers=None):
        began = time.monotonic()
        at = self.number + self.rounds
        while True:
            at += 1
            connection = self.connections[at % NODES]
            status, answer_headers, answer = exchange(connection, method, path, self.key, body, headers)
            took = time.monotonic() - began
            if status not in (0, *self.retried):
                self.longest = max(self.longest, took)
                return status, answer_headers, answer
            if took > REQUEST_WITHIN_S:
                raise RuntimeError(f"{method} {path}: no response in {took:.0f} s, last status {status}")
            time.sleep(0.01)

    def before_round(self):
        """Called before each write."""

    def run(self):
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
                status, answer_headers, answer = self.send("PUT", path, {"content": content}, headers)
                if status not in (200, 201):
                    raise RuntimeError(f"write {self.rounds}: {status} {answer.decode()}")
                precondition = {"If-Match": answer_headers["ETag"]}
                status, _, answer = self.send("GET", path)
                if status != 200 or json.loads(answer)["content"] != content:
                    raise RuntimeError(f"read {self.rounds}: {status} {answer.decode()}")
                self.rounds += 1
        except Exception as error:  # Reported by the main thread.
            self.failure = error


class Cluster:
    """Three nodes in `home`, created and started with `program` and these further settings."""

    def __init__(self, program, home, port, settings=None):
        shutil.rmtree(home / "cluster", ignore_errors=True)
        home.mkdir(parents=True, exist_ok=True)
        ports = free_ports(port)
        self.nodes = [Node(home, f"n{n + 1}", ports[2 * n], ports[2 * n + 1]) for n in range(NODES)]
        self.paused, self.stopping, self.clients = False, False, []
        command = [program, "init", "--out", home / "cluster"]
        for node in self.nodes:
            command += ["--member", node.member]
            node.settings.update(settings or {})
            node.log.unlink(missing_ok=True)
        printed = subprocess.run(command, capture_output=True, text=True, check=True).stdout
        self.key = next(line.strip() for line in printed.splitlines() if line.strip().startswith("gdn_"))
        for node in self.nodes:
            node.start(program)
        for node in self.nodes:
            node.ready(self.key)

    def ask(self, method, path, body=None):
        return call(self.nodes[0].url, method, path, self.key, body)

    def expect(self, status, method, path, body=None):
        found, _, answer = self.ask(method, path, body)
        if found != status:
            raise SystemExit(f"{method} {path}: {found} {answer.decode()}, expected {status}")
        return json.loads(answer) if answer else None

    def view(self):
        return json.loads(self.ask("GET", "/api/v1/cluster")[2])

    def load(self, clients, retried=(503,), content=lambda number: number):
        """Starts the clients. `content` returns the document for the write with this number."""
        self.content = content
        self.expect(201, "POST", "/api/v1/projects", {"name": PROJECT})
        self.clients = [Client(number, self, retried) for number in range(clients)]
        for client in self.clients:
            client.start()

    def rounds(self):
        return sum(client.rounds for client in self.clients)

    def longest(self):
        """The duration of the longest request with its retries, in seconds."""
        return max(client.longest for client in self.clients)

    def wait(self, done, what):
        until = time.monotonic() + READY_WITHIN_S
        while not done():
            for client in self.clients:
                if client.failure:
                    raise SystemExit(f"client {client.number}: {client.failure}")
            if time.monotonic() > until:
                raise SystemExit(what)
            time.sleep(0.02)

    def more(self, rounds):
        """Waits until the clients have made this many further writes and reads."""
        goal = self.rounds() + rounds
        self.wait(lambda: self.rounds() >= goal, "the clients make no progress")

    def replace(self, program, rounds):
        """Restarts every node with this program, one at a time, the leader last. The clients continue."""
        view = self.view()
        leader = next(member["name"] for member in view["members"] if member["id"] == view["leader_id"])
        for node in sorted(self.nodes, key=lambda node: node.name == leader):
            node.stop()
            self.more(rounds)
            node.start(program)
            node.ready(self.key)
            self.more(rounds)

    def compare(self):
        """Checks that all members have the same audit head."""
        def agree():
            views = [call(node.url, "GET", "/api/v1/cluster", self.key)[2] for node in self.nodes]
            views = [json.loads(view) for view in views if view]
            return len(views) == NODES and len({(view["revision"], view["audit_head"]) for view in views}) == 1

        self.paused = True
        self.wait(lambda: all(client.idle for client in self.clients), "the clients do not pause")
        self.wait(agree, "the members have different audit heads")
        self.paused = False

    def stop(self):
        self.stopping = True
        for node in self.nodes:
            if node.process:
                node.process.kill()
                node.process.wait()
