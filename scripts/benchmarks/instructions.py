"""Instructions per read and write, in two binaries.

Each binary runs as a cluster of one node under valgrind's callgrind, which counts the instructions of all threads in
user space. The node has one worker thread and no access log. One client with an API key sends stale reads, linearizable
reads and writes of a small config. Every write is a change. Both binaries must be built with the same profile; debug
builds will do.

Start-up and a warm-up are not counted. A turn is a short series of requests to each node; the node that goes first
alternates. The instructions of an idle node for the same duration are subtracted. The result is the median of the
turns, which leaves out periodic work such as checkpoints. The noise is the range of the middle half of the turns, in
percent of the median. No figure has a limit. The count leaves out the kernel, the disk and replication.
"""
import itertools
import statistics
import subprocess
import time
from argparse import ArgumentParser, Namespace
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

from connection import Connection

from .harness import Harness, built, require
from .measures import timed
from .options import add_number, add_program

CONFIG = "/environments/default/configs/small"
OPERATIONS = ["stale read", "linearizable read", "write"]
IDLE_S = 1
WARM_UP = 5  # requests of each operation
COMMAND_WITHIN_S = 60


def add_options(parser: ArgumentParser) -> None:
    parser.add_argument("--before", type=Path, required=True, metavar="OLD_BINARY", help="the program to compare with")
    add_number(parser, "--turns", 7, "counts of each operation; the noise needs at least two")
    add_number(parser, "--reads", 50, "reads of each consistency in a turn")
    add_number(parser, "--writes", 10, "writes in a turn; a turn must be much shorter than the 5 s between checkpoints")
    add_program(parser, 19380)


class CountedNode:
    """A node under callgrind."""

    def __init__(self, harness: Harness, name: str, program: Path, port: int) -> None:
        self.node, key = harness.single(name, port, program)
        self.home, self.numbers = harness.folder / name, itertools.count()
        self.pipes = f"--vgdb-prefix={self.home}/vgdb"
        self.node.settings["log.access_every"] = 0
        self.node.start(program, ["env", "TOKIO_WORKER_THREADS=1", "valgrind", "--tool=callgrind", "--instr-atstart=no",
                                  "--dump-line=no", self.pipes, f"--callgrind-out-file={self.home}/counts"])
        self.node.ready()
        Connection(self.node.url, key).expect("POST", "/api/v1/projects", {"name": "bench"})
        self.connection = Connection(f"{self.node.url}/api/v1/projects/bench", key)
        self.command("instrumentation", "on")
        for operation in reversed(OPERATIONS):
            self.send(operation, WARM_UP)

    def command(self, *words: str) -> None:
        subprocess.run(["vgdb", self.pipes, f"--pid={self.node.pid}", *words], check=True, capture_output=True,
                       timeout=COMMAND_WITHIN_S)

    def send(self, operation: str, requests: int) -> None:
        for _ in range(requests):
            if operation == "write":
                body = {"content": {"number": 1_000_000 + next(self.numbers), "text": "x" * 200}}
                self.connection.expect("PUT", f"{CONFIG}?overwrite=true", body)
            else:
                self.connection.expect("GET", f"{CONFIG}?consistency={operation.split()[0]}")

    def count(self, action: Callable[[], None]) -> tuple[int, float]:
        """The instructions of the node during an action, and its duration in seconds."""
        self.command("zero")
        seconds = timed(action)
        self.command("dump")
        [dump] = self.home.glob("counts.*")
        instructions = int(dump.read_bytes().rsplit(b"\ntotals:", 1)[1])
        dump.unlink()
        return instructions, seconds

    def idle_per_second(self) -> float:
        instructions, seconds = self.count(lambda: time.sleep(IDLE_S))
        return instructions / seconds

    def per_request(self, operation: str, requests: int, idle_per_second: float) -> float:
        instructions, seconds = self.count(lambda: self.send(operation, requests))
        if instructions <= idle_per_second * seconds:
            raise SystemExit(f"{operation}: too few requests to tell their instructions from those of an idle node")
        return (instructions - idle_per_second * seconds) / requests


def summary(values: Sequence[float], form: str) -> str:
    """The median and the noise."""
    if len(values) == 1:
        return f"{values[0]:>12{form}} {'unknown':>8}"
    low, median, high = statistics.quantiles(values, method="inclusive")
    return f"{median:>12{form}} {100 * (high - low) / median:>6.1f} %"


def measure(harness: Harness, options: Namespace) -> None:
    require("valgrind", "as root: apt-get install valgrind")
    programs = {"before": built("guardian", options.before), "after": harness.program}
    nodes = [CountedNode(harness, name, program, options.port) for name, program in programs.items()]
    table = [" ".join([f"{'instructions per':<18}", *(f"{name:>12} {'noise':>8}" for name in [*programs, "ratio"])])]

    def compare(name: str, count: Callable[[CountedNode], float]) -> dict[CountedNode, float]:
        """Adds a row to the table. Returns the median of each node."""
        counts: dict[CountedNode, list[float]] = {node: [] for node in nodes}
        before, after = counts.values()
        for turn in range(options.turns):
            for node in nodes[::-1] if turn % 2 else nodes:
                counts[node].append(count(node))
            print(f"{name}, turn {turn + 1}: {before[-1]:,.0f} before, {after[-1]:,.0f} after")
        ratios = [new / old for old, new in zip(before, after, strict=True)]
        table.append(f"{name:<18} {summary(before, ',.0f')} {summary(after, ',.0f')} {summary(ratios, '.3f')}")
        return {node: statistics.median(found) for node, found in counts.items()}

    def per_request(operation: str, node: CountedNode) -> float:
        return node.per_request(operation, options.writes if operation == "write" else options.reads, idle[node])

    idle = compare("idle second", CountedNode.idle_per_second)
    # Writes are last, so that their checkpoints do not fall into the counts of reads.
    for operation in OPERATIONS:
        compare(operation, partial(per_request, operation))
    print("", *table, sep="\n")
