"""One program with its own node, and the meters of that node. It knows nothing of the rows that it is measured for."""
import contextlib
import itertools
import os
import re
import resource
import shlex
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

from connection import Connection, Response

from ..harness import SERVER_DEFAULTS, Harness
from .inputs import Inputs

PROJECT = "shop"
DONE_WITHIN_S = 600
# A node counts as idle if it uses less than this share of a core during one pause.
IDLE_SHARE = 0.1
IDLE_PAUSE_S = 0.02
IDLE_WITHIN_S = 5
REQUEST_COUNT = re.compile(r'^guardian_http_requests_total\{(?!.*route="/metrics").*\} (\d+)$', re.MULTILINE)


class WrongResult(Exception):
    """A command or a request has failed, or its result is not the expected one."""


@dataclass
class Cost:
    """What one action has taken. `client_s` is the CPU time of the programs that it has run."""

    wall_s: float = 0
    client_s: float = 0
    server_s: float = 0
    requests: int = 0


class Load(NamedTuple):
    """The cost of many requests to one endpoint."""

    cost: Cost
    connections: int


type Sample = Cost | Load


class Row(NamedTuple):
    """`measure` takes one turn, and raises `WrongResult` unless the result is right."""

    name: str
    measure: Callable[[Site], Sample]


def check(holds: object, failure: str) -> None:
    if not holds:
        raise WrongResult(failure)


def children_cpu_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class Site:
    def __init__(self, harness: Harness, program: Path, port: int, inputs: Inputs) -> None:
        self.program, self.inputs = program, inputs
        self.cluster = harness.dev(port, 1, SERVER_DEFAULTS, program)
        self.url = self.cluster.nodes[0].url
        self.admin = harness.enter_context(Connection(self.url, self.cluster.key, DONE_WITHIN_S))
        # The working folder of the commands.
        self.folder = harness.temporary(harness.folder)
        # The changes of configs that `fill` has written, which is the length of the feed.
        self.changes = 0
        # Gives each write a value or a name that no earlier one had.
        self.numbers = itertools.count(1000)

    def call(self, method: str, path: str, body: object = None) -> Response:
        """Sends a request as the administrator. `path` is relative to /api/v1."""
        response = self.admin.call(method, f"/api/v1{path}", body)
        check(200 <= response.status < 300, f"{method} {path}: {response}")
        return response

    def api(self, method: str, path: str, body: object = None) -> Any:
        """As `call`, with a path that is relative to the project. Returns the JSON of the response."""
        return self.call(method, f"/projects/{PROJECT}{path}", body).json()

    def run(self, line: str) -> str:
        """Runs a command of the program, by default for `prod`. Returns its output, and then its messages."""
        variables = {"GUARDIAN_CONFIG": str(self.cluster.folder / "config.toml"), "GUARDIAN_PROJECT": PROJECT,
                     "GUARDIAN_ENVIRONMENT": "prod", "HOME": str(self.folder)}
        done = subprocess.run([self.program, *shlex.split(line)], cwd=self.folder, env=os.environ | variables,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=DONE_WITHIN_S)
        messages = done.stderr.decode()
        check(done.returncode == 0, f"`{line}` exited with {done.returncode}: {messages[-500:].strip()}")
        return done.stdout.decode() + messages

    def server_cpu_s(self) -> float:
        # This is the clock of clock_getcpuclockid(3) on Linux. The times in /proc have steps of 10 ms.
        return time.clock_gettime((~self.cluster.nodes[0].pid << 3) | 2)

    def requests(self) -> int:
        counts = REQUEST_COUNT.findall(self.admin.expect("GET", "/metrics").body.decode())
        return sum(map(int, counts))

    def settle(self) -> None:
        """Waits for the background work of earlier requests, which would count as that of the next one."""
        until = time.monotonic() + IDLE_WITHIN_S
        while time.monotonic() < until:
            before = self.server_cpu_s()
            time.sleep(IDLE_PAUSE_S)
            if self.server_cpu_s() - before < IDLE_SHARE * IDLE_PAUSE_S:
                return

    @contextlib.contextmanager
    def metered(self) -> Iterator[Cost]:
        """Yields the cost of the block, which is filled in when the block ends."""
        cost = Cost()
        requests = self.requests()
        self.settle()
        server_s, client_s, began = self.server_cpu_s(), children_cpu_s(), time.monotonic()
        yield cost
        cost.wall_s = time.monotonic() - began
        cost.server_s = self.server_cpu_s() - server_s
        cost.client_s = children_cpu_s() - client_s
        cost.requests = self.requests() - requests
