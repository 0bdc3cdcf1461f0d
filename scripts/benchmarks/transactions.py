"""Pause that a transaction causes to another project.

One client writes a small config in a loop on three nodes. In each turn, another client sends transactions of several
sizes, up to the largest: 2,000 configs with 8 MiB, the longest keys and the longest message. The pause is the slowest
small write from the start of a transaction until a second after it.
"""
import json
import statistics
import time
from argparse import ArgumentParser, Namespace

from .harness import DevCluster, Harness
from .measures import repeating, timed
from .options import add_number, add_program

MIB = 1024 * 1024
# The number of configs, the bytes of their documents in total, and whether keys and message are as long as possible.
SIZES = [(0, 0, False), (128, 8 * MIB, True), (2000, 2000 * 200, False), (2000, 8 * MIB, True)]
# Lets the project's rate of large writes recover, so that no transaction waits for the one before it.
REST_S = 3


def add_options(parser: ArgumentParser) -> None:
    add_number(parser, "--turns", 5, "transactions of each size")
    add_program(parser, 18490)


def transaction(configs: int, size: int, longest: bool, turn: int) -> bytes:
    content = str(turn).ljust(size // configs - 2, "x")
    operations = [
        {"op": "put", "environment": "default", "key": f"k{number}-".ljust(255 if longest else 20, "x"),
         "content": content, "expected_version": "any"}
        for number in range(configs)
    ]
    return json.dumps({"operations": operations, "message": "m" * (1000 if longest else 40)}).encode()


def durations_ms(cluster: DevCluster, body: bytes | None) -> tuple[float, float]:
    """The duration of the transaction and of the slowest other write."""
    def write() -> None:
        with cluster.connect(1, "other") as other:
            other.expect("PUT", "/environments/default/configs/small?overwrite=true", {"content": time.monotonic()})

    with repeating(write, pause_s=0.005) as writes, cluster.connect(0, "large") as large:
        took = timed(lambda: large.expect("POST", "/transactions", body)) if body else 0
        time.sleep(1)
    return 1000 * took, max(writes)


def measure(harness: Harness, options: Namespace) -> None:
    cluster = harness.dev(options.port)
    for name in ("large", "other"):
        cluster.connect(project=None).expect("POST", "/api/v1/projects", {"name": name})
    results: list[list[tuple[float, float]]] = [[] for _ in SIZES]
    for turn in range(options.turns):
        for (configs, size, longest), found in zip(SIZES, results, strict=True):
            found.append(durations_ms(cluster, transaction(configs, size, longest, turn) if configs else None))
            time.sleep(REST_S if configs else 0)
    for (configs, size, _), found in zip(SIZES, results, strict=True):
        took, pauses = zip(*found, strict=True)
        what = f"{configs} configs, {size / MIB:.1f} MiB, in {statistics.median(took):.0f} ms"
        pause = f"median {statistics.median(pauses):.0f} ms, {min(pauses):.0f} to {max(pauses):.0f} ms"
        print(f"{what if configs else 'no transaction'}: slowest other write of a turn: {pause}")
