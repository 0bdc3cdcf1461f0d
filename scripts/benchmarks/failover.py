"""How long writes fail after the loss of the leader, and how often a working leader is replaced.

Each round ends the leader of three nodes with SIGKILL, or stops it with SIGSTOP, as if its machine had vanished. A
write is then sent to a surviving node every 10 ms until one succeeds, and the old leader is restarted. For each signal,
prints the time until the first successful write: median, p90, largest.

The part `load` stops no node. 64 clients write through all nodes of a new cluster beside busy loops, and every election
is needless. Prints by how much the Raft term has risen, the failed writes, and the longest write.

Environment variables, such as GUARDIAN__ settings, apply to all nodes, also after their restarts.
"""
import functools
import os
import signal
import subprocess
import sys
import threading
import time
import uuid
from argparse import ArgumentParser, Namespace
from collections import Counter
from pathlib import Path

from connection import SUCCESS, Connection
from nodes import Node, wait_until

from .harness import MANY_CLIENTS, DevCluster, Harness, stop
from .measures import percentile, repeating
from .options import add_number, add_program

# The leader must have led for a while, so that its followers have a lease.
SETTLED_S = 1.2
PAUSE_S = 0.01
WRITTEN_WITHIN_S = 60
CONFIG = "/api/v1/projects/demo/environments/default/configs/failover?overwrite=true"
SIGNALS = {"kill": signal.SIGKILL, "stop": signal.SIGSTOP}
# The statuses of a write while there is no leader.
UNAVAILABLE = 0, 503, 504
WRITERS = 64
DOCUMENT_BYTES = 2000


def add_options(parser: ArgumentParser) -> None:
    add_number(parser, "--kills", 50, "rounds for each signal")
    parser.add_argument("--by", choices=["all", *SIGNALS, "load"], default="all",
                        help="what causes the elections; default: all")
    parser.add_argument("--busy", action="store_true", help="run one busy loop per processor during the rounds")
    add_number(parser, "--seconds", 60, "the duration of the part `load`")
    add_number(parser, "--loops", 4, "busy loops per processor in the part `load`")
    add_program(parser, 18780)


def has_exited(pid: int) -> bool:
    """Whether all threads of a process have ended. Only then are its ports free."""
    try:
        status = Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return True
    return "State:\tZ" in status and "Threads:\t1\n" in status


def find_leader(cluster: DevCluster) -> Node:
    """Waits until there is a leader and all members are reachable."""
    names: list[str] = []

    def is_complete() -> bool:
        response = cluster.nodes[0].call(cluster.key, "GET", "/api/v1/cluster")
        view = response.json() if response.status == 200 else {"members": []}
        names[:] = [member["name"] for member in view["members"] if member["id"] == view.get("leader_id")]
        return bool(names) and all(member["reachable"] for member in view["members"])

    wait_until(is_complete, "the cluster is not ready")
    return next(node for node in cluster.nodes if node.name in names)


def first_success(node: Node, key: str, body: object) -> float:
    """The time of the first successful write. A new write begins every few milliseconds, because a write that was sent
    to an unresponsive leader blocks until its timeout."""
    succeeded: list[float] = []

    def write() -> None:
        response = node.call(key, "PUT", CONFIG, body)
        if response.status in SUCCESS:
            succeeded.append(time.monotonic())
        elif response.status not in UNAVAILABLE:
            print(f"a write returned {response}", file=sys.stderr)

    def is_written() -> bool:
        if not succeeded:
            threading.Thread(target=write, daemon=True).start()
        return bool(succeeded)

    wait_until(is_written, "no write succeeds", WRITTEN_WITHIN_S, PAUSE_S)
    return succeeded[0]


def lose_leader(cluster: DevCluster, program: Path, number: int, by: signal.Signals) -> float:
    """Seconds from the loss of the leader to the next successful write through a survivor."""
    leader, body = find_leader(cluster), {"content": {"round": number}}
    if (response := leader.call(cluster.key, "PUT", CONFIG, body)).status not in SUCCESS:
        raise SystemExit(f"a write to the leader returned {response}")
    time.sleep(SETTLED_S)
    survivors = [node for node in cluster.nodes if node is not leader]
    began = time.monotonic()
    os.kill(leader.pid, by)
    took = first_success(survivors[number % 2], cluster.key, body) - began
    if by == signal.SIGSTOP:
        os.kill(leader.pid, signal.SIGKILL)
    wait_until(lambda: has_exited(leader.pid), f"{leader.name} does not exit", pause_s=PAUSE_S)
    leader.start(program)
    leader.ready()
    return took


def start_busy_loops(harness: Harness, per_processor: int) -> list[subprocess.Popen[bytes]]:
    count = per_processor * (os.cpu_count() or 1)
    return [harness.spawn([sys.executable, "-c", "while True: pass"]) for _ in range(count)]


def highest_term(cluster: DevCluster) -> int:
    find_leader(cluster)
    return max(int(cluster.connect(at, None).expect("GET", "/api/v1/cluster").json()["term"])
               for at in range(len(cluster.nodes)))


def count_needless_elections(harness: Harness, options: Namespace) -> None:
    cluster = harness.dev(options.port + 20, variables=MANY_CLIENTS)
    statuses: list[int] = []

    def write(node: Connection, number: int) -> None:
        path = f"/environments/default/configs/load-{number}?overwrite=true"
        body = {"content": uuid.uuid4().hex.ljust(DOCUMENT_BYTES, "x")}
        statuses.append(node.expect("PUT", path, body, statuses=SUCCESS + UNAVAILABLE).status)

    before, loops = highest_term(cluster), start_busy_loops(harness, options.loops)
    with repeating(*(functools.partial(write, cluster.connect(at), at) for at in range(WRITERS))) as took_ms:
        time.sleep(options.seconds)
    for loop in loops:
        stop(loop)
    failed = Counter(status for status in statuses if status not in SUCCESS)
    print(f"{options.seconds} s with {WRITERS} writers and {len(loops)} busy loops, load {os.getloadavg()[0]:.1f}: "
          f"{highest_term(cluster) - before} needless elections; {len(statuses)} writes, "
          f"failed by status {dict(failed) or 'none'}, longest {max(took_ms) / 1000:.3f} s")
    stop(cluster.process)


def measure(harness: Harness, options: Namespace) -> None:
    program = harness.program
    if options.by in ("all", "load"):
        count_needless_elections(harness, options)
    if options.by == "load":
        return
    start_busy_loops(harness, 1 if options.busy else 0)
    cluster = harness.dev(options.port)
    for by in SIGNALS.values() if options.by == "all" else [SIGNALS[options.by]]:
        took = [lose_leader(cluster, program, number, by) for number in range(options.kills)]
        print(f"{options.kills} times {by.name} of the leader{', with --busy' if options.busy else ''}, load "
              f"{os.getloadavg()[0]:.1f}: next write after median {percentile(took, .5):.3f} s, "
              f"p90 {percentile(took, .9):.3f} s, largest {max(took):.3f} s")
