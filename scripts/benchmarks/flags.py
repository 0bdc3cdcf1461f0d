"""Instructions of a flag evaluation over OFREP, compared with those of a stale read.

One node runs under callgrind, as in the benchmark `instructions`. The flag has a rule with `ends_with`, `sem_ver` and a
`fractional` split, and every evaluation has another targeting key and reaches the split. The stale read fetches the
same config. Each request has an API key with only the permission that it needs.

A turn is a short series of each request; the order alternates. The result is the median of the turns, and the noise is
the range of their middle half. The target is a ratio of at most 1.5; a higher one fails nothing.
"""
from argparse import ArgumentParser, Namespace
from pathlib import Path

from connection import Connection

from .harness import Harness, require
from .instructions import WARM_UP, CountedNode, summary
from .options import add_number, add_program

CONFIG = "/environments/default/configs/checkout"
READ, EVALUATION = "read of the flag", "evaluation"
RATIO_MAX = 1.5
FLAG = {
    "state": "ENABLED",
    "variants": {"on": True, "off": False},
    "defaultVariant": "off",
    "targeting": {"if": [
        {"ends_with": [{"var": "email"}, "@staff.example"]}, "on",
        {"sem_ver": [{"var": "version"}, ">=", "2.1.0"]}, {"fractional": [["on", 25], ["off", 75]]},
        None,
    ]},
}


def add_options(parser: ArgumentParser) -> None:
    add_number(parser, "--turns", 5, "counts of each request; the noise needs at least two")
    add_number(parser, "--requests", 50, "requests of each kind in a turn")
    add_program(parser, 19420)


class FlagNode(CountedNode):
    """A node under callgrind that has the flag."""

    def __init__(self, harness: Harness, program: Path, port: int) -> None:
        super().__init__(harness, "flags", program, port)
        body = {"content": FLAG, "schema": {"name": "guardian.flag"}}
        self.connection.expect("PUT", f"{CONFIG}?overwrite=true", body)
        self.reader = self.connect("/api/v1/projects/bench", "config:document:read")
        self.evaluator = self.connect("/compat/ofrep/bench/default", "config:flag:evaluate")
        for operation in READ, EVALUATION:
            self.send(operation, WARM_UP)

    def connect(self, path: str, permission: str) -> Connection:
        body = {"name": permission.replace(":", "-"), "permissions": [permission]}
        return Connection(self.node.url + path, self.connection.expect("POST", "/api-keys", body).json()["key"])

    def send(self, operation: str, requests: int) -> None:
        for _ in range(requests):
            if operation == READ:
                self.reader.expect("GET", f"{CONFIG}?consistency=stale")
            elif operation == EVALUATION:
                self.evaluate()
            else:
                super().send(operation, 1)

    def evaluate(self) -> None:
        user = f"user-{next(self.numbers)}"
        context = {"targetingKey": user, "email": f"{user}@customer.example", "version": "2.4.1"}
        result = self.evaluator.expect("POST", "/ofrep/v1/evaluate/flags/checkout", {"context": context})
        if result.json()["reason"] != "TARGETING_MATCH":
            raise SystemExit(f"the evaluation did not reach the split: {result}")


def measure(harness: Harness, options: Namespace) -> None:
    require("valgrind", "as root: apt-get install valgrind")
    node = FlagNode(harness, harness.program, options.port)
    idle = node.idle_per_second()
    counts: dict[str, list[float]] = {READ: [], EVALUATION: []}
    reads, evaluations = counts.values()
    for turn in range(options.turns):
        for operation in [EVALUATION, READ] if turn % 2 else [READ, EVALUATION]:
            counts[operation].append(node.per_request(operation, options.requests, idle))
        print(f"turn {turn + 1}: {reads[-1]:,.0f} per stale read, {evaluations[-1]:,.0f} per evaluation")
    ratios = [evaluation / read for read, evaluation in zip(reads, evaluations, strict=True)]
    print(f"\n{'instructions per':<18} {'median':>12} {'noise':>8}")
    print(f"{'stale read':<18} {summary(reads, ',.0f')}")
    print(f"{'evaluation':<18} {summary(evaluations, ',.0f')}")
    print(f"{'ratio':<18} {summary(ratios, '.3f')}   target: at most {RATIO_MAX}")
