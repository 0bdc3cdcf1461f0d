"""A fleet that starts at once and loses a node, compared with etcd.

Three nodes of each system take turns. Every instance has the same 20 configs of 2 KB, and compares each document with
the written one. An instance of Guardian behaves as the SDKs do: it follows the state stream, leaves a slow node, asks
for stale configs if its start is late, and reports all measures on a second connection, after the wait that the stream
allows. Up to 10,000 instances have one API key and default settings. An instance of etcd reads the range and then
watches it. Both reconnect to another node with the SDKs' pauses, and resume. A turn has these phases:

quiet      One steady writer changes a key that no instance reads. There are no instances yet.
start      All instances start at once, beside the writer.
change     A config changes several times, without the writer. After one further change, a follower is asked until it
           lists all instances as current: the earliest time at which `--wait` can return.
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
    launches.add_options(parser)
    add_number(parser, "--instances", 10_000, "the size of the fleet")


def measure(harness: Harness, options: Namespace) -> None:
    clusters = [launches.etcd(harness, options.instances)] if options.only != "guardian" else []
    if options.only != "etcd":
        clusters.append(launches.guardian(harness, options, "guardian", options.instances))
    if options.before:
        clusters.append(launches.guardian(harness, options, launches.BEFORE, options.instances))
    launches.run(harness, options, "storm", clusters)
