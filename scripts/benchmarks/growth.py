"""Time and memory of each member, with a fleet and with a tenth of it.

Each turn has a new cluster of three voters. The instances are those of `scripts/bench storm`, spread over all members.
They start at once, stay idle for a while, take a change at once, and take another in stages of 5 %, 25 % and all. One
steady writer changes another key during the start and the rollout. A ratio above 10 means that a cost grows faster than
the fleet. With --before, the whole fleet on that build takes the place of the tenth. Fails unless each stage reaches
exactly its cohort. The load generator (tests/bench) starts the servers, and takes these options:

    [--bake 5] [--quiet 30] [--settling 3] [--writes-per-second 10] [--json FILE]
"""
from argparse import ArgumentParser, Namespace

from . import generator, launches
from .harness import Harness
from .options import add_number


def add_options(parser: ArgumentParser) -> None:
    generator.add_options(parser)
    add_number(parser, "--instances", 30_000, "the size of the whole fleet")
    add_number(parser, "--turns", 1, "how often each fleet is measured")
    parser.add_argument("--learners", type=int, choices=[0, 2], default=0, help="members beside the voters; default: 0")
    launches.add_options(parser)


def measure(harness: Harness, options: Namespace) -> None:
    other = (launches.BEFORE, options.instances) if options.before else ("tenth", options.instances // 10)
    fleets = [("guardian", options.instances), other]
    clusters = []
    for _ in range(options.turns):
        clusters += [launches.guardian(harness, options, name, size, options.learners) for name, size in fleets]
        fleets.reverse()
    launches.run(harness, options, "growth", clusters)
