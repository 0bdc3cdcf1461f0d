"""What one write or read costs the node that takes it, and a replica.

wrk sends requests for 1,000 configs with a schema to the leader of three nodes, and checks every response. The counts
include the background work until the nodes have settled, less what idle nodes use in the same time. They hardly depend
on the machine, except for the CPU time, and for the size of the batches that many clients cause.

Only `counting-guardian` counts allocations. Its quick build is enough for that, but not for the rates. Its page faults
and its memory are those of another allocator. The bytes to disk include the access log, and count a page each time that
it is written. With --before, both programs take turns, and a ratio is the median of the ratios of the turns. The last
lines have the leader's memory.

examples:
  scripts/build counting-guardian && scripts/bench writes target/debug/counting-guardian
  scripts/bench writes --before OLD --turns 5
"""
import json
import secrets
import statistics
import subprocess
import time
from argparse import ArgumentParser, Namespace
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from nodes import wait_until

from .harness import SERVER_DEFAULTS, Harness, built, require
from .node_counts import Counts, counts, resident_mb
from .options import add_number, add_program

CONFIGS = 1000
CREATORS = 32
IDLE_S = 5
DONE_WITHIN_S = 60
RATE = "requests/s"
# One key sends everything, from one address. Under this load, a quick build would miss the default election timeout.
SETTINGS = SERVER_DEFAULTS | {"GUARDIAN__LIMITS__READ_PER_SECOND": "0", "GUARDIAN__LIMITS__WRITE_PER_SECOND": "0",
                              "GUARDIAN__HTTP__CONNECTIONS_PER_ADDRESS": "0",
                              "GUARDIAN__RAFT__ELECTION_TIMEOUT_MS": "2000"}
LIMIT = {"type": "object", "properties": {"burst": {"type": "integer", "minimum": 0}}}
SCHEMA = {"type": "object", "required": ["sequence", "limits"], "additionalProperties": False, "properties": {
    "sequence": {"type": "string", "maxLength": 16},
    "limits": {"type": "array", "items": LIMIT},
}}


class Case(NamedTuple):
    clients: int = 64
    # 4 make a document of 256 bytes.
    items: int = 4
    environment: str = "default"
    is_keyed: bool = False
    # The consistency of a read.
    read: str | None = None


CASES = {
    "one-client": Case(clients=1),
    "64-clients": Case(),
    "idempotency-key": Case(is_keyed=True),
    "base": Case(environment="above"),
    "stale-read": Case(read="stale"),
    "linearizable-read": Case(read="linearizable"),
    # Last, because it leaves large documents.
    "10-kb": Case(items=180),
}


def body(case: Case, sequence: str) -> dict[str, object]:
    if case.environment != "default":
        return {"content": {"sequence": sequence}, "mode": "merge"}
    limits = [{"route": f"/orders/{number:04}", "burst": 200, "enabled": True} for number in range(case.items)]
    return {"content": {"sequence": sequence, "limits": limits}}


class Contender:
    """A cluster of one program, with its configs."""

    def __init__(self, harness: Harness, options: Namespace, program: Path) -> None:
        database = {"GUARDIAN__IDENTITY__DATABASE": new_database(harness, options.postgres)} if options.postgres else {}
        self.cluster = harness.dev(options.port, 3, SETTINGS | database, program)
        self.pids = [node.pid for node in self.cluster.nodes]
        self.idle: list[Counts] = []
        self.memory_mb = {"at the start": resident_mb(self.pids[self.leader()])}
        with self.cluster.connect() as api:
            api.expect("POST", "/schemas", {"name": "bench", "schema": SCHEMA})
            api.expect("POST", "/environments", {"name": "below"})
            api.expect("POST", "/environments", {"name": "above", "base": "below"})
            permissions = ["config:document:read", "config:document:write", "config:schema:read"]
            self.key = api.expect("POST", "/api-keys", {"name": "bench", "permissions": permissions}).json()["key"]
        self.fill("default", body(Case(), "0") | {"schema": {"name": "bench"}})
        if "base" in options.cases:
            self.fill("below", body(Case(), "0") | {"schema": {"name": "bench"}})
            self.fill("above", body(CASES["base"], "1"), "If-Match")

    def fill(self, environment: str, document: object, precondition: str = "If-None-Match") -> None:
        def create(first: int) -> None:
            with self.cluster.connect() as api:
                for number in range(first, CONFIGS, CREATORS):
                    path = f"/environments/{environment}/configs/bench-{number}"
                    api.expect("PUT", path, document, {precondition: "*"})

        with ThreadPoolExecutor(CREATORS) as pool:
            list(pool.map(create, range(CREATORS)))

    def leader(self) -> int:
        def leads(node: int) -> bool:
            with self.cluster.connect(node, None) as api:
                view = api.expect("GET", "/api/v1/cluster").json()
                return bool(view["leader_id"] == view["node_id"])

        wait_until(lambda: any(map(leads, range(3))), "no node leads")
        return next(filter(leads, range(3)))

    def snapshot(self) -> tuple[float, list[Counts]]:
        return time.monotonic(), [counts(pid) for pid in self.pids]

    def used_since(self, start: tuple[float, list[Counts]]) -> tuple[float, list[Counts]]:
        now, after = self.snapshot()
        pairs = zip(start[1], after, strict=True)
        return now - start[0], [{name: new[name] - old[name] for name in new} for old, new in pairs]

    def turn(self, case: Case, options: Namespace) -> dict[str, Counts]:
        """The counts of one request, for the leader and for the mean of the followers."""
        leader = self.leader()
        start = self.snapshot()
        requests, rate = send(self.cluster.nodes[leader].url, self.key, case, options.seconds)
        time.sleep(0 if case.read else options.settling)
        seconds, used = self.used_since(start)
        if self.leader() != leader:
            raise SystemExit("the leader has changed during a turn")

        each = [{name: (count - idle[name] * seconds) / requests for name, count in node.items()}
                for node, idle in zip(used, self.idle, strict=True)]
        taker = each.pop(leader)
        replica = {name: statistics.mean(node[name] for node in each) for name in taker}
        return {"taker": taker | {RATE: rate}, "replica": replica}


def new_database(harness: Harness, server: str) -> str:
    name = f"bench_{secrets.token_hex(4)}"
    psql = ["psql", "--quiet", server, "--command"]
    subprocess.run([*psql, f"CREATE DATABASE {name}"], check=True)
    harness.callback(subprocess.run, [*psql, f"DROP DATABASE {name} WITH (FORCE)"], check=True)
    return f"{server.rpartition('/')[0]}/{name}"


def send(url: str, key: str, case: Case, seconds: int) -> tuple[int, float]:
    """Returns the number of requests, and their rate."""
    request = [json.dumps(body(case, "%s"), separators=(",", ":")), str(case.is_keyed)]
    arguments = [f"/api/v1/projects/demo/environments/{case.environment}/configs/bench-", str(CONFIGS), key,
                 secrets.token_hex(4), *([f"/content?consistency={case.read}"] if case.read else request)]
    done = subprocess.run(["wrk", "--threads=1", f"--connections={case.clients}", f"--duration={seconds}s",
                           f"--timeout={DONE_WITHIN_S}s", f"--script={Path(__file__).with_suffix('.lua')}", url, "--",
                           *arguments], capture_output=True, text=True, timeout=seconds + DONE_WITHIN_S, check=True)
    responses, micros, failures, first_failure = done.stdout.partition("\nresult\t")[2].split("\t", 3)
    if int(failures) or not int(responses):
        raise SystemExit(f"{failures} of {responses} requests failed: {first_failure.strip()}")
    # wrk does not wait for the last request of each connection, but the node serves it.
    return int(responses) + case.clients, int(responses) / int(micros) * 1e6


def measure_idle(contenders: list[Contender], settling: float) -> None:
    time.sleep(settling)
    starts = [contender.snapshot() for contender in contenders]
    time.sleep(IDLE_S)
    for contender, start in zip(contenders, starts, strict=True):
        seconds, used = contender.used_since(start)
        contender.idle = [{name: count / seconds for name, count in node.items()} for node in used]


def report(name: str, turns: list[list[dict[str, Counts]]]) -> None:
    """`turns` has those of the program, and then those of the earlier build."""
    for node, first in turns[0][0].items():
        for count in first:
            values = [[turn[node][count] for turn in own] for own in turns if count in own[0][node]]
            line = f"{name:<18}{node:<9}{count:<17}" + "".join(f"{statistics.median(own):>12,.2f}" for own in values)
            if len(values) == 2 and min(values[1]) > 0:
                ratios = [new / old for new, old in zip(*values, strict=True)]
                line += f"   {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"
            print(line)


def add_options(parser: ArgumentParser) -> None:
    parser.add_argument("--cases", nargs="+", choices=CASES, default=list(CASES), metavar="CASE",
                        help=f"some of {', '.join(CASES)}; default: all")
    parser.add_argument("--before", type=Path, metavar="BINARY", help="an earlier build")
    parser.add_argument("--postgres", metavar="URL",
                        help="a database of a server on which psql may create others; by default, the nodes use SQLite")
    add_number(parser, "--turns", 1, "the turns of each program")
    add_number(parser, "--seconds", 5, "the duration of a turn")
    add_number(parser, "--settling", 6.0, "the seconds after a turn of writes, for the checkpoint and the audit log")
    add_number(parser, "--rest", 20.0, "the seconds after the last turn, before the memory is measured again")
    add_program(parser, 24000)


def measure(harness: Harness, options: Namespace) -> None:
    require("wrk", "install the Debian package wrk")
    programs = [harness.program, *([built("guardian", options.before)] if options.before else [])]
    contenders = [Contender(harness, options, program) for program in programs]
    measure_idle(contenders, options.settling)

    compared = f"{'before':>12}   ratio" if options.before else ""
    print(f"{'case':<18}{'node':<9}{'for each request':<17}{'now':>12}{compared}")
    for name in (name for name in CASES if name in options.cases):
        turns: list[list[dict[str, Counts]]] = [[] for _ in contenders]
        for turn in range(options.turns):
            for contender, own in list(zip(contenders, turns, strict=True))[::-1 if turn % 2 else 1]:
                own.append(contender.turn(CASES[name], options))
        report(name, turns)

    for moment, rest in (("after the last turn", 0), ("after the rest", options.rest)):
        time.sleep(rest)
        for contender in contenders:
            contender.memory_mb[moment] = resident_mb(contender.pids[contender.leader()])
    for moment in contenders[0].memory_mb:
        print(f"{'resident MB ' + moment:<44}" + "".join(f"{one.memory_mb[moment]:>12,.0f}" for one in contenders))
