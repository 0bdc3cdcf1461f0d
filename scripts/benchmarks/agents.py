"""Latency and cost of 1,000 agents, and memory of one.

Runs 1,000 agents in 10 processes against three nodes, then a single agent. Prints the time from a change until it is
in the agents' files, the CPU time of the nodes per agent, and the memory of one agent with 100 configs of 10 KB. Fails
if the p99 exceeds 100 ms. Takes four minutes. The files of the agents are in /dev/shm, or in AGENTS_DIR, because in
production each agent has a disk of its own. The load generator (tests/bench) takes these options:

    [--agents 1000] [--processes 10] [--receivers 1,100,1000] [--changes 20] [--idle 30]
"""
import os
from argparse import Namespace
from pathlib import Path

from . import generator
from .harness import Harness, forget_variables

add_options = generator.add_options


def measure(harness: Harness, options: Namespace) -> None:
    forget_variables()
    default = "/dev/shm" if os.access("/dev/shm", os.W_OK) else harness.folder
    files = harness.temporary(Path(os.environ.get("AGENTS_DIR") or default))
    record = generator.start_guardian(harness).folder / "dev.json"
    generator.run(harness, options, ["agents", "--agents-dir", files, "--guardian", record,
                                     "--program", harness.program, *generator.header(harness)])
