"""Runs the load generator (tests/bench), which measures, prints and judges by itself."""
import functools
import os
import shlex
import subprocess
import sys
from argparse import ArgumentParser, Namespace
from pathlib import Path

from .harness import MANY_CLIENTS, ROOT, Command, DevCluster, Harness, built, require

# Far more than the longest documented run takes.
DONE_WITHIN_S = 12 * 3600
EXIT_USAGE = 2


@functools.cache
def program() -> Path:
    return built("bench", os.environ.get("BENCH_BIN"))


def add_options(parser: ArgumentParser, comparison: bool = False) -> None:
    """Lets the benchmark accept any option, for the load generator."""
    parser.set_defaults(forwarded=[])
    if comparison:
        parser.add_argument("--only", choices=["guardian", "etcd"], help="measure one system only")


def systems(options: Namespace) -> tuple[bool, bool]:
    """Whether a comparison measures Guardian, and whether it measures etcd."""
    if options.only != "guardian":
        require("etcd", "scripts/setup installs it")
    if options.only:
        options.forwarded.append(f"--only={options.only}")
    return options.only != "etcd", options.only != "guardian"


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
