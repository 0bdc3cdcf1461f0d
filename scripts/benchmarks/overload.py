"""Three nodes under ten times the load they can answer.

Measures the highest throughput, then the throughput in an open loop, also with clients that repeat refused requests
immediately. Fails if the throughput falls below 80 % of the highest, the leader changes, another tenant is refused,
or the peak memory of a node exceeds --memory-mb. The other tenant's p99 is only printed. A request may fail only with
503 or 429 and Retry-After. Runs once with cheap writes and once with costly writes. Takes six minutes. The load
generator (tests/bench) takes these options:

    [--factor 10] [--connections 3000] [--clients 128] [--turns 3] [--seconds 5] [--memory-mb 1024] [--good-min 0.8]
"""
from argparse import Namespace

from . import generator
from .harness import Harness

add_options = generator.add_options


def measure(harness: Harness, options: Namespace) -> None:
    record = generator.start_guardian(harness).folder / "dev.json"
    generator.run(harness, options, ["overload", "--guardian", record, *generator.header(harness)])
