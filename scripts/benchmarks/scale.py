"""Puts, memory, disk and restart by number of configs.

Compares one node of Guardian and one of etcd, on this machine, in one run. Both flush every write to disk. A million
configs of 1 KB take about 10 GB of disk and a quarter of an hour. The load generator (tests/bench) starts the servers,
and takes these options:

    [--sizes 1000,10000,100000] [--clients 16] [--seconds 4] [--rounds 3] [--warm-up 1] [--fillers 128] [--batch 1]
    [--list 10000] [--restarts 3]
"""
from argparse import ArgumentParser, Namespace

from nodes import free_port

from . import generator, peers
from .harness import Harness


def add_options(parser: ArgumentParser) -> None:
    generator.add_options(parser, comparison=True)


def measure(harness: Harness, options: Namespace) -> None:
    arguments = generator.header(harness, options.only != "etcd")
    if options.only != "etcd":
        arguments += ["--guardian", str(harness.program)]
    if options.only != "guardian":
        arguments += ["--etcd", peers.program("etcd")]
    if options.only:
        arguments.append(f"--only={options.only}")
    port = free_port(25000, [0, 1, 2, 3, 10, 11, 1010, 1011])
    generator.run(harness, options, ["scale", f"--port={port}", *arguments])
