"""Time and memory of one rollout, with a fleet and with a tenth of it.

Each size has a new cluster of three nodes. The instances are those of `scripts/bench storm`. They connect at once, stay
idle for a while, and then take a change in stages of 5 %, 25 % and all. One steady writer changes another key while
they connect and during the rollout. A ratio above 10 means that a cost grows faster than the fleet. Fails unless each
stage reaches exactly its cohort. The load generator (tests/bench) starts the servers, and takes these options:

    [--bake 5] [--quiet 30] [--settling 3] [--writes-per-second 10] [--json FILE]
"""
from argparse import ArgumentParser, Namespace

from . import generator, launches
from .harness import Harness
from .options import add_number


def add_options(parser: ArgumentParser) -> None:
    generator.add_options(parser)
    add_number(parser, "--instances", 30_000, "the size of the whole fleet")


def measure(harness: Harness, options: Namespace) -> None:
    limits = launches.limits(options.instances)
    launches.run(harness, options, "growth", [launches.guardian(harness, name, limits) for name in ("tenth", "whole")])
