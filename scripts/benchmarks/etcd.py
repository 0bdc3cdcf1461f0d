"""Throughput, idle CPU and watchers, compared with etcd, Consul and nginx.

Three nodes of each system run on this machine, and get the same load in alternating turns. A ratio is the median of the
ratios of the turns. Every write is a change, and is flushed to disk. Guardian has its default settings, including the
access log. The clients use several API keys and source addresses, and the report names any limit that is raised for
them. nginx answers reads from memory, as the limit of HTTP. Watchers are compared with etcd only. etcd is built from
tests/bench/etcd on first use. The load generator (tests/bench) takes these further options:

    always      [--configs 1000] [--turns 4] [--settling 6] [--threads 1] [--json FILE]
    requests    [--operations idle,write,linearizable-read,stale-read] [--seconds 4] [--warm-up 1]
                [--endpoints all|leader]
    watchers    [--changes 25] [--watch-idle 15] [--watchers-per-process 10000]

examples:
  scripts/bench etcd --systems guardian,etcd --operations stale-read --clients 64
  scripts/bench etcd --watchers 10000
  scripts/bench etcd --only guardian --watchers max --turns 1
"""
import resource
from argparse import ArgumentParser, ArgumentTypeError, Namespace
from pathlib import Path

from . import generator, peers
from .harness import Harness, built
from .options import add_number, positive

SYSTEMS = ["guardian", *peers.STARTS]
WATCHABLE = ["guardian", "etcd"]
# One project may use half of the highest `http.watchers_max`.
PROJECT_WATCHERS_MAX = 50_000
# A node keeps 416 descriptors and a sixteenth of all for itself. The rest of this number is for other connections.
DESCRIPTORS_SPARE = 750


def system_names(text: str) -> list[str]:
    if unknown := set(text.split(",")) - set(SYSTEMS):
        raise ArgumentTypeError(f"unknown: {', '.join(sorted(unknown))}")
    return text.split(",")


def numbers(text: str) -> list[int]:
    return [positive(part) for part in text.split(",")]


def sizes(text: str) -> list[int | None]:
    """`None` stands for `max`."""
    return [None if part == "max" else positive(part) for part in text.split(",")]


def add_options(parser: ArgumentParser) -> None:
    generator.add_options(parser)
    parser.add_argument("--systems", "--only", type=system_names, metavar="LIST",
                        help=f"some of {','.join(SYSTEMS)}; default: all that are available")
    parser.add_argument("--before", type=Path, metavar="BINARY", help="an earlier build, as one more system")
    parser.add_argument("--clients", type=numbers, default="1,16,64,256", metavar="LIST", help="default: %(default)s")
    parser.add_argument("--watchers", type=sizes, default=[], metavar="LIST",
                        help="measure these numbers of watchers instead of requests; `max` is all that the nodes hold")
    parser.add_argument("--watch-endpoints", choices=["leader", "all"], default="all",
                        help="the nodes that the watchers use; default: all")
    add_number(parser, "--nodes", 3, "the nodes of Guardian, if it runs without peers")


def choose_systems(options: Namespace) -> list[str]:
    chosen = list(options.systems or WATCHABLE)
    if not options.systems and not options.watchers:
        for name in ("consul", "nginx"):
            if peers.find(name):
                chosen.append(name)
            else:
                print(f"skipped    {name} is missing; {peers.ADVICE[name]}")
    if options.watchers and not set(chosen) <= set(WATCHABLE):
        raise SystemExit("--watchers: only guardian and etcd have watch streams")
    if options.nodes != 3 and chosen != ["guardian"]:
        raise SystemExit("--nodes needs --only guardian")
    return chosen


def plan_watchers(options: Namespace) -> tuple[list[str], dict[str, int]]:
    """The arguments of the load generator, and the limits of Guardian that would refuse the watchers."""
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
    nodes = options.nodes if options.watch_endpoints == "all" else 1
    most = nodes * min(files - files // 16 - DESCRIPTORS_SPARE, PROJECT_WATCHERS_MAX)
    counts = [count or most for count in options.watchers]
    if max(counts) > most:
        raise SystemExit(f"--watchers: {nodes} node(s) with {files} open files each hold {most} watchers; "
                         "see --watch-endpoints and --nodes")
    arguments = ["--watchers", ",".join(map(str, counts)), "--watch-endpoints", options.watch_endpoints]
    return arguments, generator.watcher_limits(max(counts), nodes)


def measure(harness: Harness, options: Namespace) -> None:
    systems = choose_systems(options)
    clients = ["--clients", ",".join(map(str, options.clients))]
    arguments, limits = plan_watchers(options) if options.watchers else (clients, {})
    generator.program()  # No build runs beside the nodes.
    arguments += generator.header(harness, "guardian" in systems)
    programs = {"guardian": harness.program} if "guardian" in systems else {}
    if options.before:
        programs["before"] = built("guardian", options.before)
        arguments += ["--before-version", f"{generator.version(programs['before'])} ({options.before})"]
    for number, (name, start) in enumerate(peers.STARTS.items()):
        if name in systems:
            pids = start(harness, 21000 + 1000 * number)
            arguments += [f"--{name}", ",".join(pids), f"--{name}-pids", ",".join(map(str, pids.values()))]
    variables = {f"GUARDIAN__{name.upper().replace('.', '__')}": str(value) for name, value in limits.items()}
    for name, program in programs.items():
        arguments += [f"--{name}", str(harness.dev(24000, options.nodes, variables, program).folder / "dev.json")]
    if programs:
        arguments += generator.changed(limits)
    generator.run(harness, options, arguments)
