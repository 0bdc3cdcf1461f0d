"""How much snapshots slow down writes on three nodes.

Prints throughput and p99 without and with snapshots, and their ratios. --behind also measures writes while a member
receives a snapshot of the whole state. A million revisions take about three minutes. The load generator (tests/bench)
takes these options:

    [--revisions 200000,1000000] [--clients 64] [--seconds 4] [--turns 4] [--behind]
"""
from argparse import Namespace

from . import generator
from .harness import Harness

add_options = generator.add_options


def measure(harness: Harness, options: Namespace) -> None:
    generator.run(harness, options, ["snapshots", "--guardian", generator.start_guardian(harness).folder / "dev.json"])
