"""A fleet that starts at once and loses a node, compared with etcd.

Three nodes of each system take turns. Every instance has the same 20 configs of 2 KB, and compares each document with
the written one. An instance of Guardian behaves as the SDKs do: it follows the state stream, leaves a slow node, and
reports on a second connection. An instance of etcd reads the range and then watches it. Both reconnect to another node
with the SDKs' pauses, and resume. A turn has these phases:

quiet      One steady writer changes a key that no instance reads. There are no instances yet.
start      All instances start at once, beside the writer.
change     A config changes several times, without the writer.
connected  The writer runs beside the idle instances.
kill       A follower gets SIGKILL, and a config changes at once, beside the writer.

The load generator (tests/bench) starts the servers, and takes these options:

    [--turns 3] [--changes 10] [--quiet 3] [--settling 3] [--writes-per-second 100] [--json FILE]
"""
from argparse import ArgumentParser, Namespace

from . import generator, launches
from .harness import Harness
from .options import add_number


def add_options(parser: ArgumentParser) -> None:
    generator.add_options(parser, comparison=True)
    add_number(parser, "--instances", 10_000, "the size of the fleet")


def measure(harness: Harness, options: Namespace) -> None:
    clusters = [launches.etcd(harness)] if options.only != "guardian" else []
    if options.only != "etcd":
        clusters.append(launches.guardian(harness, "guardian", launches.limits(options.instances)))
    launches.run(harness, options, "storm", clusters)
