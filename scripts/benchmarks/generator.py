"""Runs the load generator (tests/bench), which measures, prints and judges by itself."""
import functools
import math
import os
import shlex
import subprocess
import sys
from argparse import ArgumentParser, Namespace
from collections.abc import Mapping
from pathlib import Path

from .harness import MANY_CLIENTS, ROOT, Command, DevCluster, Harness, built

# Far more than the longest documented run takes.
DONE_WITHIN_S = 12 * 3600
EXIT_USAGE = 2
# The watches that a node of any release holds by default.
WATCHERS_DEFAULT = 10_000


@functools.cache
def program() -> Path:
    return built("bench", os.environ.get("BENCH_BIN"))


def add_options(parser: ArgumentParser, comparison: bool = False) -> None:
    """Lets the benchmark accept any option, for the load generator."""
    parser.set_defaults(forwarded=[])
    if comparison:
        parser.add_argument("--only", choices=["guardian", "etcd"], help="measure one system only")


def watcher_limits(watchers: int, nodes: int) -> dict[str, int]:
    """The settings that must change for so many watchers of one project, which may use half of a node's slots."""
    slots = 2 * math.ceil(watchers / nodes)
    return {"http.watchers_max": slots} if slots > WATCHERS_DEFAULT else {}


def changed(settings: Mapping[str, int]) -> list[str]:
    """The arguments that name Guardian's changed settings in the report, with those of the environment."""
    lines = [f"{name} = {value}" for name, value in settings.items()]
    lines += [f"{name} from the environment" for name in os.environ if name.startswith("GUARDIAN__")]
    lines += [f"{name} = {value}" for name, value in os.environ.items() if name.startswith("TOKIO_")]
    return [f"--changed=guardian: {line}" for line in lines]


def start_guardian(harness: Harness) -> DevCluster:
    program()  # No build runs beside the nodes.
    # All clients share one API key. One key may use only a quarter of `http.watchers_max`.
    return harness.dev(24000, variables=MANY_CLIENTS | {"GUARDIAN__HTTP__WATCHERS_MAX": "40000"})


def version(guardian: Path) -> str:
    output = subprocess.check_output([guardian, "--version"], text=True, timeout=60)
    return output.splitlines()[0].removeprefix("guardian ")


def header(harness: Harness, guardian: bool = True) -> list[str]:
    """The arguments from which the load generator makes the header of its report."""
    arguments = ["--data-dir", str(harness.folder), "--command", shlex.join(["scripts/bench", *sys.argv[1:]])]
    if guardian:
        commit = subprocess.getoutput(f"git -C {shlex.quote(str(ROOT))} describe --always --dirty 2>/dev/null")
        arguments += ["--guardian-version", f"{version(harness.program)} ({commit or 'no commit'})"]
    return arguments


def run(harness: Harness, options: Namespace, arguments: Command) -> None:
    process = harness.spawn([program(), *arguments, *options.forwarded], variables={"RUST_BACKTRACE": "0"})
    status = process.wait(DONE_WITHIN_S)
    if status == EXIT_USAGE:
        raise SystemExit(status)  # The logs of the servers would bury the message about the option.
    if status != 0:
        raise SystemExit(f"the load generator exited with {status}")
