"""Throughput and watchers, compared with etcd.

Three nodes of each system run on this machine, and get the same load in turns. Both flush every write to disk. The
load generator (tests/bench) takes these options:

    [--operations write,linearizable-read,stale-read] [--clients 1,16,64,256] [--seconds 4] [--turns 4] [--warm-up 1]
    [--settling 6] [--endpoints all|leader] [--threads 1] [--json FILE] [--watchers 1,100,1000,10000]
"""
from argparse import ArgumentParser, Namespace

from . import generator
from .harness import Harness


def add_options(parser: ArgumentParser) -> None:
    generator.add_options(parser, comparison=True)


def measure(harness: Harness, options: Namespace) -> None:
    guardian, etcd = generator.systems(options)
    arguments = generator.header(harness, guardian)
    if guardian:
        arguments += ["--guardian", str(generator.start_guardian(harness).folder / "dev.json")]
    if etcd:
        pids = harness.etcd(23000)
        arguments += ["--etcd", ",".join(pids), "--etcd-pids", ",".join(map(str, pids.values()))]
    generator.run(harness, options, arguments)
