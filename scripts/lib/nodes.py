"""Creates, starts and stops one node. Also has what that takes: free ports, and a wait with a deadline."""
import os
import socket
import subprocess
import time
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path

from connection import Connection, Response

READY_WITHIN_S = 120
STOPPED_WITHIN_S = 45
RESPONSE_WITHIN_S = 20


def wait_until(done: Callable[[], object], failure: str, within_s: float = READY_WITHIN_S,
               pause_s: float = 0.05) -> None:
    until = time.monotonic() + within_s
    while not done():
        if time.monotonic() > until:
            raise SystemExit(f"after {within_s} s: {failure}")
        time.sleep(pause_s)


def free_port(first: int, offsets: Iterable[int]) -> int:
    """A port, `first` or higher, such that the port at every offset from it is unused."""
    def is_free(port: int) -> bool:
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                return False
            return True

    needed = list(offsets)
    for base in range(first, first + 800, 20):
        if all(is_free(base + offset) for offset in needed):
            return base
    raise SystemExit(f"no free ports from {first}")


def free_ports(first: int, count: int) -> range:
    base = free_port(first, range(count))
    return range(base, base + count)


class Node:
    """A node whose files are in `home`/cluster. `settings` and `variables` apply from the next start."""

    process: subprocess.Popen[bytes] | None = None
    pid: int

    def __init__(self, home: Path, name: str, http_port: int, peer_port: int) -> None:
        self.name, self.log = name, home / f"{name}.log"
        self.config = home / "cluster" / name / "guardian.toml"
        self.port, self.url = http_port, f"http://127.0.0.1:{http_port}"
        self.settings: dict[str, object] = {"http.listen": f"127.0.0.1:{http_port}",
                                            "peer.listen": f"127.0.0.1:{peer_port}"}
        self.variables: dict[str, str] = {}
        self.member = f"{name}=127.0.0.1:{peer_port}={self.url}"

    def start(self, program: Path, wrapper: Sequence[str] = ()) -> None:
        """`wrapper` is a command that runs the program in its own process, such as valgrind."""
        command = [*wrapper, str(program), "server", "--config", str(self.config)]
        for key, value in self.settings.items():
            command += ["--set", f"{key}={value}"]
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env=os.environ | self.variables)
        self.pid = self.process.pid

    def call(self, key: str | None, method: str, path: str, body: object = None) -> Response:
        """Sends a request on a new connection."""
        with Connection(self.url, key, RESPONSE_WITHIN_S) as connection:
            return connection.call(method, path, body)

    def ready(self) -> None:
        def is_ready() -> bool:
            if self.process and self.process.poll() is not None:
                raise SystemExit(f"{self.name} exited with {self.process.returncode}; see {self.log}")
            return self.call(None, "GET", "/readyz").status == 200

        wait_until(is_ready, f"{self.name} is not ready; see {self.log}")

    def stop(self) -> None:
        """Stops the node cleanly."""
        assert self.process, f"{self.name} was not started"
        self.process.terminate()
        if (status := self.process.wait(STOPPED_WITHIN_S)) != 0:
            raise SystemExit(f"{self.name} exited with {status}; see {self.log}")

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait(STOPPED_WITHIN_S)


def create(program: Path, home: Path, nodes: Iterable[Node], *options: str) -> str:
    """Writes the files of a new cluster with `guardian init`. Returns its administrator key."""
    members = [f"--member={node.member}" for node in nodes]
    printed = subprocess.check_output([program, "init", "--out", home / "cluster", *members, *options], text=True,
                                      stderr=subprocess.PIPE, timeout=READY_WITHIN_S)
    return next(line.strip() for line in printed.splitlines() if line.strip().startswith("gdn_"))
