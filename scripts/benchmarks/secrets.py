"""Instructions of a revealed read, and of plain reads and writes beside secrets.

One node runs under callgrind, as in the benchmark `instructions`. Two projects have the same plain config. One of them
also has configs with the same document whose password is sealed. All reads are stale, because the cheapest read shows
an added cost most. Each project has an API key with the same permissions. Every write is a change.

A turn is a short series of a request and of its baseline; the order alternates. The result is the median of the turns,
and the noise is the range of their middle half. A revealed read should cost at most 1.5 times a plain one, and the
other ratios should be 1; a higher one fails nothing. `scripts/bench instructions` compares with an earlier program.
"""
from argparse import ArgumentParser, Namespace
from collections.abc import Callable
from functools import partial

from connection import Connection

from .harness import Harness, require
from .instructions import WARM_UP, CountedNode, summary
from .options import add_number, add_program

CONFIGS = "/environments/default/configs"
PASSWORD = "seven quiet otters by the river"
PERMISSIONS = ["config:document:read", "config:document:write", "config:secret:read"]
REVEAL, READ, WRITE = "revealed read", "plain read", "plain write"
READ_BESIDE, WRITE_BESIDE = "read beside secrets", "write beside secrets"
# Request, baseline and target. Writes are last, so that their checkpoints do not fall into the counts of reads.
COMPARISONS = [(REVEAL, READ, "at most 1.5"), (READ_BESIDE, READ, "1"), (WRITE_BESIDE, WRITE, "1")]


def add_options(parser: ArgumentParser) -> None:
    add_number(parser, "--turns", 7, "counts of each request; the noise needs at least two")
    add_number(parser, "--reads", 50, "reads of each kind in a turn")
    add_number(parser, "--writes", 10, "writes of each kind in a turn")
    add_number(parser, "--configs", 10, "configs with a secret; the other project gets as many plain ones")
    add_program(parser, 19460)


class SecretNode(CountedNode):
    """A node under callgrind that has a project with secrets and one without."""

    def __init__(self, harness: Harness, options: Namespace) -> None:
        self.requests: dict[str, Callable[[], None]] = {}
        super().__init__(harness, "secrets", harness.program, options.port)
        normal, sealed = self.create_project("normal"), self.create_project("sealed")
        for number in range(options.configs):
            self.write(normal, f"db-{number}")
            self.write(sealed, f"db-{number}", secrets=["/password"])
        if PASSWORD.encode() in sealed.expect("GET", f"{CONFIGS}/db-0").body:
            raise SystemExit("the password was not sealed")
        self.requests = {
            WRITE: partial(self.write, normal, "open"),
            WRITE_BESIDE: partial(self.write, sealed, "open"),
            READ: partial(read, normal, "open?consistency=stale"),
            READ_BESIDE: partial(read, sealed, "open?consistency=stale"),
            REVEAL: partial(read, sealed, "db-0?consistency=stale&reveal=true"),
        }
        for operation in self.requests:
            self.send(operation, WARM_UP)

    def create_project(self, name: str) -> Connection:
        projects = f"{self.node.url}/api/v1/projects"
        with Connection(projects, self.connection.key) as admin:
            admin.expect("POST", "", {"name": name})
            created = admin.expect("POST", f"/{name}/api-keys", {"name": "bench", "permissions": PERMISSIONS})
        return Connection(f"{projects}/{name}", created.json()["key"])

    def write(self, project: Connection, key: str, **members: object) -> None:
        content = {"number": 1_000_000 + next(self.numbers), "password": PASSWORD, "text": "x" * 200}
        project.expect("PUT", f"{CONFIGS}/{key}?overwrite=true", {"content": content, **members})

    def send(self, operation: str, requests: int) -> None:
        request = self.requests.get(operation, partial(super().send, operation, 1))
        for _ in range(requests):
            request()


def read(project: Connection, target: str) -> None:
    response = project.expect("GET", f"{CONFIGS}/{target}")
    if response.json()["content"]["password"] != PASSWORD:
        raise SystemExit(f"the read did not return the password: {response}")


def measure(harness: Harness, options: Namespace) -> None:
    require("valgrind", "as root: apt-get install valgrind")
    node = SecretNode(harness, options)
    idle = node.idle_per_second()
    columns = (f"{name:>12} {'noise':>8}" for name in ["request", "baseline", "ratio"])
    table = [" ".join([f"{'instructions per':<20}", *columns, "  target"])]
    for request, baseline, target in COMPARISONS:
        counts: dict[str, list[float]] = {request: [], baseline: []}
        own, plain = counts.values()
        requests = options.writes if baseline == WRITE else options.reads
        for turn in range(options.turns):
            for operation in [request, baseline] if turn % 2 else [baseline, request]:
                counts[operation].append(node.per_request(operation, requests, idle))
            print(f"turn {turn + 1}: {own[-1]:,.0f} per {request}, {plain[-1]:,.0f} per {baseline}")
        ratios = [one / other for one, other in zip(own, plain, strict=True)]
        figures = f"{summary(own, ',.0f')} {summary(plain, ',.0f')} {summary(ratios, '.3f')}"
        table.append(f"{request:<20} {figures}   {target}")
    print("", *table, sep="\n")
