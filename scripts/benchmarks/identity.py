"""Cost of API keys, access tokens and sign-ins.

Runs one node. The cost of a request is the CPU time of the node, not of the client; key and token alternate in five
rounds. Then measures the p99 of reads, alternately without sign-ins and with as many sign-ins as the node accepts
(bcrypt, cost 12).
"""
import statistics
import time
from argparse import ArgumentParser, Namespace
from collections import Counter
from functools import partial

from connection import Connection

from .harness import DevCluster, Harness
from .measures import cpu_seconds, percentile, repeating
from .options import add_number, add_program

ROUNDS = 5
READERS = 4
SIGNING_IN = 4
CONFIG = "/api/v1/projects/demo/environments/default/configs/bench"
CONTENT = f"{CONFIG}/content"
LOGIN = "/api/v1/auth/login"
# Clients sign in continuously, which the rate limits would prevent.
NO_LIMITS = {"GUARDIAN__LIMITS__SIGN_IN_PER_MINUTE": "0", "GUARDIAN__LIMITS__READ_PER_SECOND": "0"}


def add_options(parser: ArgumentParser) -> None:
    add_number(parser, "--requests", 20_000, "reads with each kind of credential")
    add_number(parser, "--seconds", 10.0, "duration of the reads without sign-ins, and of those with them")
    add_program(parser, 18680)


def cost_us(cluster: DevCluster, credential: str, requests: int) -> float:
    """The node's CPU time for one read."""
    [node] = cluster.nodes
    connection, before = Connection(node.url, credential), cpu_seconds(node.pid)
    for _ in range(requests):
        connection.expect("GET", CONTENT)
    return (cpu_seconds(node.pid) - before) / requests * 1e6


def together(cluster: DevCluster, account: object, seconds: float, signing_in: int) -> tuple[list[float], list[int]]:
    """The latencies of the reads in milliseconds, and the statuses of the sign-ins."""
    statuses: list[int] = []

    def sign_in(connection: Connection) -> None:
        statuses.append(connection.expect("POST", LOGIN, account, statuses=range(200, 600)).status)

    sign_ins = [partial(sign_in, Connection(cluster.nodes[0].url)) for _ in range(signing_in)]
    reads = [partial(cluster.connect(project=None).expect, "GET", CONTENT) for _ in range(READERS)]
    with repeating(*sign_ins), repeating(*reads, pause_s=0.002) as latencies:
        time.sleep(seconds)
    return latencies, statuses


def measure(harness: Harness, options: Namespace) -> None:
    cluster = harness.dev(options.port, 1, NO_LIMITS)
    account = {name: cluster.record["admin"][name] for name in ("email", "password")}
    cluster.connect(project=None).expect("PUT", CONFIG, {"content": {"n": 1}}, {"If-None-Match": "*"})
    token = Connection(cluster.nodes[0].url).expect("POST", LOGIN, account).json()["access_token"]
    rounds = [[cost_us(cluster, one, options.requests // ROUNDS) for one in (cluster.key, token)]
              for _ in range(ROUNDS)]
    key_us, token_us = map(statistics.median, zip(*rounds, strict=True))
    if key_us == 0:
        raise SystemExit("too few --requests to measure their CPU time")
    print(f"a read, processor time of the node: {key_us:.0f} us with an API key, {token_us:.0f} us with an access "
          f"token, ratio {token_us / key_us:.2f} ({options.requests} reads of each, {ROUNDS} rounds)")
    quiet: list[float] = []
    busy: list[float] = []
    signed: Counter[int] = Counter()
    for latencies, signing_in in 2 * [(quiet, 0), (busy, SIGNING_IN)]:
        found, statuses = together(cluster, account, options.seconds / 2, signing_in)
        latencies += found
        signed.update(statuses)
    print(f"sign-ins, cost 12, {SIGNING_IN} clients: {signed[200] / options.seconds:.1f}/s of {options.seconds:.0f} s "
          f"({', '.join(f'{count} x {status}' for status, count in sorted(signed.items()))})")
    for name, found in (("no user signs in", quiet), ("users sign in", busy)):
        print(f"reads while {name}: {len(found)}, p50 {percentile(found, .5):.2f} ms, "
              f"p99 {percentile(found, .99):.2f} ms")
    print(f"p99 ratio {percentile(busy, .99) / percentile(quiet, .99):.2f}")
