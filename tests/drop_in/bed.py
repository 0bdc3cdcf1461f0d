"""The test bed of the drop-in endpoints: three nodes behind a load balancer, and the scenario of every real client."""
import contextlib
import itertools
import json
import os
import signal
import socket
import subprocess
import threading
import time
from pathlib import Path

from cluster import Cluster
from connection import Connection
from nodes import wait_until

ROOT = Path(__file__).resolve().parents[2]
HERE = Path(__file__).resolve().parent
EVENTUALLY_S = 180
READER = ["config:document:read"]
CHECKS = []


def check(dialect, *, package=None, quick=False):
    """Registers a function that takes a `Bed`. `package` names the real client, with its version, whose scenario the
    function runs. `--quick` runs only the checks that are `quick`."""
    def register(function):
        CHECKS.append((f"{dialect}/{function.__name__}", function, package, quick))
        return function
    return register


def tool(name, key, script):
    """The folder of a tool in the cache. If it is missing, the bash `script` fills it; the script runs in the folder,
    with this folder of tests as $HERE. `key` is all that the content depends on besides the script."""
    program = '. scripts/lib/cache.sh; fill() { mkdir -p "$2" && (cd "$2" && bash -euc "$1"); }; cached_tool "$@"'
    command = ["bash", "-c", program, "tool", name, key + script, "fill", script]
    return Path(subprocess.check_output(command, cwd=ROOT, env=os.environ | {"HERE": str(HERE)}, text=True).strip())


def conda(name, *packages):
    """The folder with the programs of these packages from conda-forge."""
    command = ["bash", "-c", '. scripts/lib/conda.sh; conda_programs "$@"', "conda", name, *packages]
    return Path(subprocess.check_output(command, cwd=ROOT, text=True).strip())


def sources(*paths):
    """The text of files below this folder, as the key of a tool that is built from them."""
    return "".join((HERE / path).read_text() for path in paths)


class Balancer:
    """Forwards each TCP connection to the first node that accepts it, as a Service of Kubernetes would."""

    def __init__(self, ports):
        self.ports = list(ports)
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            client, _ = self.listener.accept()
            threading.Thread(target=self.serve, args=[client], daemon=True).start()

    def serve(self, client):
        with client:
            for port in list(self.ports):
                with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as node:
                    for end in client, node:
                        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    threading.Thread(target=self.pump, args=[client, node], daemon=True).start()
                    self.pump(node, client)
                    return

    @staticmethod
    def pump(source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class Program:
    """A process in its own group, with its output in a file."""

    def __init__(self, log, command, env=None, cwd=None):
        self.log = log
        with open(log, "wb") as output:
            self.process = subprocess.Popen([str(part) for part in command], stdout=output, stderr=output, cwd=cwd,
                                            stdin=subprocess.DEVNULL, env=os.environ | (env or {}),
                                            start_new_session=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

    def output(self):
        return self.log.read_text(errors="replace")

    def until(self, done, failure):
        """Waits for a condition. Fails at once if the process exits before it holds."""
        def is_done():
            exited = self.process.poll() is not None
            found = done()
            assert found or not exited, f"{failure}: it exited\n{self.output()[-4000:]}"
            return found

        wait_until(is_done, f"{failure}; see {self.log}", EVENTUALLY_S, 0.1)


class Project:
    """A new project, which has the environment `default`."""

    def __init__(self, bed, name):
        self.bed, self.name, self.path = bed, name, f"/api/v1/projects/{name}"
        bed.change("POST", "/api/v1/projects", {"name": name})

    def environment(self, name, **options):
        """`options` are further members of the request, such as `base`."""
        self.bed.change("POST", f"{self.path}/environments", {"name": name, "unprotected": True, **options})

    def api_key(self, permissions=READER, **scope):
        """The secret of a new API key, once all nodes know it."""
        body = {"name": f"key-{next(self.bed.numbers)}", "permissions": permissions, **scope}
        secret = self.bed.change("POST", f"{self.path}/api-keys", body, retried=False).json()["key"]
        self.bed.settle()
        return secret

    def config_path(self, environment, key):
        return f"{self.path}/environments/{environment}/configs/{key.replace('/', '%2F')}"

    def put(self, environment, key, content, **options):
        """Writes a document; `content` may be bytes of JSON. Returns the revision."""
        text = content if isinstance(content, bytes) else json.dumps(content).encode()
        body = json.dumps(options | {"message": "test"}).encode()[:-1] + b',"content":' + text + b"}"
        path = self.config_path(environment, key)
        exists = self.bed.change("GET", path, statuses=(200, 404)).status == 200
        written = self.bed.change("PUT", path, body, {"If-Match" if exists else "If-None-Match": "*"})
        return int(written.headers["Guardian-Revision"])

    def put_flag(self, environment, key, definition):
        return self.put(environment, key, definition, schema={"name": "guardian.flag"})

    def delete(self, environment, key):
        deleted = self.bed.change("DELETE", self.config_path(environment, key), headers={"If-Match": "*"})
        return int(deleted.headers["Guardian-Revision"])


class Bed:
    """A cluster that all checks of a run share. Each check leaves it with all nodes running."""

    def __init__(self, program, home, port):
        self.program, self.home, self.numbers = program, home, itertools.count(1)
        self.cluster = Cluster(program, home, port, {"limits.anonymous_per_second": 0})
        self.nodes, self.admin_key = self.cluster.nodes, self.cluster.key
        self.balancer = Balancer(node.port for node in self.nodes)
        self.address, self.url = self.balancer.address, f"http://{self.balancer.address}"

    def project(self, stem="shop"):
        return Project(self, f"{stem}-{next(self.numbers)}")

    def folder(self):
        """A new, empty folder."""
        folder = self.home / f"files-{next(self.numbers)}"
        folder.mkdir()
        return folder

    def start(self, command, env=None, cwd=None):
        return Program(self.home / f"program-{next(self.numbers)}.log", command, env, cwd)

    def call(self, method, path, body=None, headers=None, key=None):
        """One request through the balancer, without a retry."""
        with Connection(self.url, key, EVENTUALLY_S) as connection:
            return connection.call(method, path, body, headers)

    def change(self, method, path, body=None, headers=None, statuses=(200, 201, 204), retried=True):
        """A request of the administrator, repeated while the cluster elects a leader."""
        once = {"Idempotency-Key": f"bed-{next(self.numbers)}"} if retried and method != "GET" else {}
        until = time.monotonic() + EVENTUALLY_S
        while True:
            response = self.call(method, path, body, once | (headers or {}), self.admin_key)
            if response.status not in (0, 503, 504) or time.monotonic() > until:
                assert response.status in statuses, f"{method} {path}: {response}"
                return response
            time.sleep(0.1)

    def guardian(self, *arguments, project=None):
        """Runs the command line as the administrator, and returns what it prints."""
        env = {"GUARDIAN_SERVER": self.url, "GUARDIAN_TOKEN": self.admin_key, "HOME": str(self.home),
               **({"GUARDIAN_PROJECT": project.name} if project else {})}
        done = subprocess.run([self.program, *map(str, arguments)], env=env, capture_output=True, text=True,
                              timeout=EVENTUALLY_S)
        assert done.returncode == 0, f"guardian {arguments}: {done.stdout}{done.stderr}"
        return done.stdout

    def running(self):
        return [node for node in self.nodes if node.process.poll() is None]

    def settle(self):
        """Waits until every running node has applied all changes, so that a stale read shows them."""
        for node in self.running():
            wait_until(lambda node=node: node.call(self.admin_key, "GET", "/api/v1/projects").status == 200,
                       f"{node.name} does not catch up", EVENTUALLY_S)

    def use_leader(self):
        """Sends all new connections to the leader, and returns it."""
        views = []
        wait_until(lambda: views.append(self.change("GET", "/api/v1/cluster").json()) or views[-1].get("leader_id"),
                   "no leader", EVENTUALLY_S)
        name = next(member["name"] for member in views[-1]["members"] if member["id"] == views[-1]["leader_id"])
        leader = next(node for node in self.nodes if node.name == name)
        self.balancer.ports.sort(key=lambda port: port != leader.port)
        return leader

    def revive(self):
        for node in self.nodes:
            if node not in self.running():
                node.start(self.program)
        for node in self.nodes:
            node.ready()

    @contextlib.contextmanager
    def without_leader(self):
        """Kills two nodes. The balancer leads to the third, which can serve only stale reads."""
        self.settle()
        survivor = self.use_leader()
        for node in self.nodes:
            if node is not survivor:
                node.kill()
        try:
            yield
        finally:
            self.revive()

    def scenario(self, command, write, env=None, cwd=None):
        """The scenario of every client: it reads, sees a change, loses its node, which is the leader, and sees another.

        `write(text)` stores a value. The command runs until it is killed, and prints a line `value TEXT` for each value
        that its library gives it. Any value that was not written, such as an empty one or a default, fails the check.
        Returns all that the command printed.
        """
        write("one")
        self.settle()
        leader = self.use_leader()
        with self.start(command, env, cwd) as client:
            def seen():
                lines = client.output().split("\n")[:-1]
                return [line.removeprefix("value").strip() for line in lines if line.split(" ")[0] == "value"]

            client.until(lambda: "one" in seen(), "the client does not read")
            write("two")
            client.until(lambda: "two" in seen(), "the client does not see a change")
            self.settle()
            leader.kill()
            write("three")
            client.until(lambda: "three" in seen(), "the client does not survive the loss of its node")
            values = [value for value, _ in itertools.groupby(seen())]
            assert values == ["one", "two", "three"], f"the client saw {values}; see {client.log}"
        self.revive()
        return client.output()
