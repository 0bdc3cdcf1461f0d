"""Pauses that clients notice in a rolling restart.

Every node is restarted, one at a time. Clients write and read without a pause, and retry only after a lost connection
or a 503. Fails if a request fails in any other way.
"""
from argparse import ArgumentParser, Namespace

from cluster import Cluster

from .harness import Harness
from .options import add_number, add_program

# Number of writes and reads that the clients make in total between two restarts.
BETWEEN = 200


def add_options(parser: ArgumentParser) -> None:
    add_number(parser, "--rounds", 3, "restarts of each node")
    add_number(parser, "--clients", 4, "concurrent clients")
    add_number(parser, "--longest-ms", 500, "the target for a request with its retries; a miss is only reported")
    add_program(parser, 18980)


def measure(harness: Harness, options: Namespace) -> None:
    cluster = Cluster(harness.program, harness.folder, options.port)
    harness.callback(cluster.stop)
    cluster.load(options.clients)
    cluster.more(BETWEEN)
    print(f"without a restart: longest request {1000 * cluster.longest():.0f} ms")
    for number in range(1, options.rounds + 1):
        for client in cluster.clients:
            client.longest = 0.0
        cluster.replace(harness.program, BETWEEN)
        longest = 1000 * cluster.longest()
        print(f"round {number}: {cluster.rounds()} writes and reads so far, none failed; longest request with its "
              f"retries {longest:.0f} ms")
        print(f"latency: the longest request of restart round {number}: {longest:.0f} ms, "
              f"target {options.longest_ms} ms, {'met' if longest <= options.longest_ms else 'MISSED'}")
