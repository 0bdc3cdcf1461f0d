"""Builds the programs of a benchmark, starts its servers, and removes all processes and data at its end."""
import contextlib
import functools
import json
import os
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from connection import Connection
from nodes import Node, create, free_port, free_ports, wait_until

ROOT = Path(__file__).resolve().parents[2]
STOPPED_WITHIN_S = 10
LOG_LINES = 20
# An access log can have gigabytes.
LOG_BYTES = 64 * 1024
# The defaults of `guardian server` that `guardian dev` replaces to suit a busy machine.
SERVER_DEFAULTS = {
    "GUARDIAN__RAFT__ELECTION_TIMEOUT_MS": "300",
    "GUARDIAN__HTTP__REQUEST_TIMEOUT_MS": "10000",
    "GUARDIAN__IDENTITY__BCRYPT_COST": "12",
}
# `guardian dev` uses this distance between the HTTP port and the peer port of a node.
PEER_PORT_OFFSET = 1000
# For many clients, which all share one address.
MANY_CLIENTS = {"GUARDIAN__HTTP__CONNECTIONS_PER_ADDRESS": "0", "GUARDIAN__LOG__ACCESS_EVERY": "0"}
Command = Sequence[str | Path]


class OverLimit(SystemExit):
    """A measured figure misses its limit. The logs of the servers do not explain that, so they are not printed."""


@dataclass
class DevCluster:
    """A cluster of `guardian dev`. `record` is the content of its dev.json."""

    folder: Path
    record: Any
    key: str
    nodes: list[Node]
    process: subprocess.Popen[bytes]

    def connect(self, node: int = 0, project: str | None = "demo") -> Connection:
        """A connection whose paths are relative to a project, or to the node."""
        prefix = f"/api/v1/projects/{project}" if project else ""
        return Connection(self.nodes[node % len(self.nodes)].url + prefix, self.key)


def built(package: str, given: str | Path | None) -> Path:
    """The given program, or else the release build of a package."""
    if not given and os.environ.get("BENCH_BUILD") != "0":
        subprocess.run(["cargo", "build", "--release", "--locked", "-p", package], cwd=ROOT, check=True)
    program = Path(given or ROOT / "target/release" / package).absolute()
    if not program.is_file():
        raise SystemExit(f"the program {program} does not exist")
    return program


def require(program: str, advice: str) -> None:
    if not shutil.which(program):
        raise SystemExit(f"{program} is missing; {advice}")


def children(pid: int) -> list[int]:
    found: list[int] = []
    for thread in Path(f"/proc/{pid}/task").glob("*"):
        with contextlib.suppress(OSError):  # The thread has ended.
            found += map(int, (thread / "children").read_text().split())
    return found


def stop(process: subprocess.Popen[bytes]) -> None:
    """Ends a process, and then the children that it leaves behind."""
    if process.poll() is not None:
        return
    orphans = children(process.pid)
    process.terminate()
    try:
        process.wait(STOPPED_WITHIN_S)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait(STOPPED_WITHIN_S)
    for pid in orphans:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)


def kill_orphan(pid: int, folder: Path) -> None:
    """Kills a node that outlived `guardian dev`, unless the process id now belongs to another program."""
    with contextlib.suppress(OSError):
        if bytes(folder) in Path(f"/proc/{pid}/cmdline").read_bytes():
            os.kill(pid, signal.SIGKILL)


class Harness(contextlib.ExitStack[None]):
    """Owns a new folder and the processes that it starts. After a failure, it prints the ends of their logs."""

    def __init__(self, program: Path | None) -> None:
        super().__init__()
        self.given = program
        # Each connection needs a descriptor in the client and in a node.
        files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
        self.folder = self.temporary(Path(os.environ.get("BENCH_DIR") or ROOT / "target/bench"))
        self.push(self.print_logs)

    @functools.cached_property
    def program(self) -> Path:
        return built("guardian", self.given or os.environ.get("GUARDIAN_BIN"))

    def temporary(self, parent: Path) -> Path:
        parent.mkdir(parents=True, exist_ok=True)
        folder = Path(tempfile.mkdtemp(prefix="guardian-bench.", dir=parent.resolve()))
        self.callback(shutil.rmtree, folder)
        return folder

    def print_logs(self, _kind: object, error: BaseException | None, _trace: object) -> None:
        # The exit after a signal has a number as its code.
        if not error or isinstance(error, OverLimit) or isinstance(getattr(error, "code", None), int):
            return
        for log in sorted(log for name in ("*.log", "*/*.log", "**/log.txt") for log in self.folder.glob(name)):
            with log.open("rb") as file:
                file.seek(max(0, log.stat().st_size - LOG_BYTES))
                lines = file.read().decode(errors="replace").splitlines()[-LOG_LINES:]
            print(f"--- {log}", *lines, sep="\n", file=sys.stderr)

    def spawn(self, command: Command, log: str | None = None,
              variables: Mapping[str, str] | None = None) -> subprocess.Popen[bytes]:
        """Starts a process with further environment variables. Without `log`, it shares the output of the script."""
        output = self.enter_context(open(self.folder / f"{log}.log", "ab")) if log else None
        process = subprocess.Popen(command, stdout=output, stderr=output, env={**os.environ, **(variables or {})})
        self.callback(stop, process)
        return process

    def dev(self, port: int, count: int = 3, variables: Mapping[str, str] | None = None,
            program: Path | None = None, options: Sequence[str] = ()) -> DevCluster:
        """Starts `guardian dev`, and waits until its nodes are ready. Each node has a worker thread for every core, as
        with `guardian server`, unless TOKIO_WORKER_THREADS is set."""
        port = free_port(port, [offset + node for offset in (0, PEER_PORT_OFFSET) for node in range(count)])
        home = self.folder / f"dev-{port}"
        folder = home / "cluster"
        command: Command = [program or self.program, "dev", f"--nodes={count}", f"--port={port}", "--data-dir", folder]
        threads = os.environ.get("TOKIO_WORKER_THREADS") or str(len(os.sched_getaffinity(0)))
        # Another program may be a release without these settings.
        defaults = {"TOKIO_WORKER_THREADS": threads} | (SERVER_DEFAULTS if program in (None, self.program) else {})
        all_variables = {**defaults, **(variables or {})}
        process = self.spawn([*command, *options], home.name, all_variables)
        wait_until(lambda: (folder / "dev.json").exists() or process.poll() is not None, "guardian dev is not ready")
        if process.poll() is not None:
            raise SystemExit(f"guardian dev exited with {process.returncode}")
        record = json.loads((folder / "dev.json").read_text())
        nodes = []
        for number, entry in enumerate(record["nodes"]):
            node = Node(home, entry["name"], port + number, port + number + PEER_PORT_OFFSET)
            node.pid = entry["pid"]
            node.variables = all_variables
            nodes.append(node)
            self.callback(kill_orphan, node.pid, folder)
            self.callback(node.kill)
        # Stops the cluster before the callbacks above look for what is left of it.
        self.callback(stop, process)
        return DevCluster(folder, record, record["api_key"], nodes, process)

    def single(self, name: str, port: int, program: Path | None = None) -> tuple[Node, str]:
        """The only node of a new cluster with this name, not yet started, and its administrator key."""
        home = self.folder / name
        home.mkdir()
        node = Node(home, "a", *free_ports(port, 2))
        self.callback(node.kill)
        return node, create(program or self.program, home, [node], "--cluster-id", name)


def forget_variables() -> None:
    """Unsets the GUARDIAN variables of the calling shell, which would override the context of a client command."""
    for name in [name for name in os.environ if name.startswith("GUARDIAN") and name != "GUARDIAN_BIN"]:
        del os.environ[name]
