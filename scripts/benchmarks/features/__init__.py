"""Every feature, through the command line and HTTP.

Each size gets a new node with the default limits and the access log on. Its documents are drawn from the seed.

    small   A base and three environments. 200 configs of 1 KB with a schema were written twice, and each environment
            overrides a tenth of them. There are 30 flags, two segments of 100 users, a document of 25 KB, texts of 500
            lines, and a config with 100 versions. Another project has exactly 5 flags.
    large   Fifteen times as many configs, flags and segments, a document of 500 KB, texts of 10,000 lines, a config
            with 2,000 versions, and a segment of 5,000 users in 50 flags. The other project has exactly 350 flags.
    huge    100,000 configs and layers in 25 projects, for the search and the feed alone. Its fill is slow, so it is
            measured only if --sizes names it.

A command has its wall time, the CPU time of the client and of the node, and its HTTP requests. An endpoint has the
requests a second that it reached, and the requests for each second of the node's CPU time. A low rate beside a high
figure for the CPU is a wait. wrk makes the load with up to 16 connections, and fewer if the responses are slow. Each
figure is the median of the turns. Every result is checked, and the benchmark exits with 1 if a row has failed.

With --before, each program has its own node, and they take alternating turns. A gain above 1 means that the measured
program is better. On a busy machine, trust the CPU times more than the wall times.
"""
import shutil
import subprocess
import time
from argparse import ArgumentParser, ArgumentTypeError, Namespace
from collections.abc import Sequence
from pathlib import Path

from ..generator import version
from ..harness import Harness, OverLimit, built, forget_variables, require, stop
from ..options import add_number, add_program
from . import endpoints, feed, folder, reads, report, writes
from .fill import fill, fill_huge
from .inputs import HUGE, SIZES, Inputs, Size
from .site import Row, Sample, Site, WrongResult

# The rows that only read come first, so that they see the same data in every run.
ROWS = [*endpoints.ROWS, *feed.ROWS, *reads.ROWS, *folder.ROWS, *writes.ROWS]
HUGE_ROWS = [*feed.ROWS, *reads.HUGE_ROWS]


def parse_sizes(text: str) -> list[Size]:
    if unknown := [name for name in text.split(",") if name not in SIZES]:
        raise ArgumentTypeError(f"{unknown[0]!r} is not one of {', '.join(SIZES)}")
    return [SIZES[name] for name in text.split(",")]


def add_options(parser: ArgumentParser) -> None:
    parser.add_argument("--only", nargs="+", metavar="WORD", help="only the rows whose names contain one of the words")
    parser.add_argument("--sizes", type=parse_sizes, default="small,large", metavar="LIST",
                        help="the sizes; default: small,large")
    parser.add_argument("--before", type=Path, metavar="PROGRAM", help="another program, to compare with")
    parser.add_argument("--seed", type=int, default=1, metavar="N", help="the seed of all inputs; default: 1")
    add_number(parser, "--turns", 3, "the most turns of a row")
    add_number(parser, "--seconds", 2.0, "a row begins no further turn after this time for each program")
    add_program(parser, 27600)


def select(size: Size, words: Sequence[str] | None) -> list[Row]:
    rows = HUGE_ROWS if size is HUGE else ROWS
    return [row for row in rows if not words or any(word.lower() in row.name.lower() for word in words)]


def take_turns(row: Row, sites: Sequence[Site], options: Namespace) -> list[list[Sample]]:
    """The samples of each site. All sites get the same number of turns, so their data stay alike."""
    samples: dict[Site, list[Sample]] = {site: [] for site in sites}
    until = time.monotonic() + options.seconds * len(sites)
    for turn in range(options.turns):
        for site in reversed(sites) if turn % 2 else sites:
            try:
                samples[site].append(row.measure(site))
            except (WrongResult, subprocess.TimeoutExpired) as error:
                raise WrongResult(f"{site.program}: {error}") from error
        if time.monotonic() > until:
            break
    return list(samples.values())


def sweep(harness: Harness, options: Namespace, programs: Sequence[Path], size: Size) -> int:
    """Measures and prints the rows of one size. Returns how many have failed."""
    began = time.monotonic()
    inputs = Inputs(size, options.seed)
    sites = [Site(harness, program, options.port, inputs) for program in programs]
    for site in sites:
        try:
            (fill_huge if size is HUGE else fill)(site)
        except WrongResult as error:
            raise SystemExit(f"{site.program} could not be filled: {error}") from error
    print(f"\n{size.name}: {sites[0].changes:,} changes, filled in {time.monotonic() - began:.0f} s")
    table = report.Table(is_comparison=len(sites) > 1)
    failures = 0
    for row in select(size, options.only):
        try:
            table.add(row.name, take_turns(row, sites, options))
        except WrongResult as error:
            table.add_failure(row.name, error)
            failures += 1
    for site in sites:
        stop(site.cluster.process)
        # The next size may get the same port, and with it this folder.
        shutil.rmtree(site.cluster.folder)
    return failures


def measure(harness: Harness, options: Namespace) -> None:
    selected = [row for size in options.sizes for row in select(size, options.only)]
    for word in options.only or []:
        if not any(select(size, [word]) for size in options.sizes):
            raise SystemExit(f"--only: no row has {word!r} in its name")
    if any(row in endpoints.ROWS for row in selected):
        require("wrk", "install Debian's package wrk")
    forget_variables()
    programs = [harness.program, *([built("guardian", options.before)] if options.before else [])]
    for role, program in zip(("measured", "before"), programs, strict=False):
        print(f"{role:<10}{program}, {version(program)}")
    print(f"{'seed':<10}{options.seed}")
    failures = sum(sweep(harness, options, programs, size) for size in options.sizes if select(size, options.only))
    if failures:
        raise OverLimit(f"{failures} of {len(selected)} rows have failed")
