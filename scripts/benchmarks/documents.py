"""Documents that follow a schema, and a client that writes beside a change of them. For `schemas` and `layers`."""
import json
import time
from collections.abc import Callable, Iterable
from itertools import islice
from typing import NamedTuple

from connection import Connection, Response

from .harness import DevCluster
from .measures import percentile, repeating

BATCH = 128  # operations in one transaction
QUIET_S = 2
BYSTANDER = "/environments/default/configs/bystander"
ANY_VERSION = {"If-Match": "*"}
NEW = {"If-None-Match": "*"}


class Change(NamedTuple):
    """A measured change. `report` has the latencies of other writes before it and beside it."""

    response: Response
    seconds: float
    longest_other_ms: float
    report: str


def schema(limit: int) -> object:
    number = {"type": "integer", "maximum": limit}
    item = {"type": "object", "properties": {"name": {"type": "string", "maxLength": 64}, "n": number},
            "required": ["name", "n"]}
    properties = {"n": number, "items": {"type": "array", "items": item}}
    return {"type": "object", "properties": properties, "required": ["n", "items"]}


def document(number: int, size: int) -> object:
    one = {"n": number % 10, "items": [{"name": f"item-{number}-{k}", "n": k} for k in range(20)], "padding": ""}
    return one | {"padding": "x" * max(0, size - len(json.dumps(one, separators=(",", ":"))))}


def prepare(connection: Connection, schema_name: str) -> None:
    connection.expect("POST", "/schemas", {"name": schema_name, "schema": schema(1000)})
    connection.expect("PUT", BYSTANDER, {"content": 0}, NEW)


def put_all(connection: Connection, environment: str, configs: Iterable[dict[str, object]]) -> None:
    """Creates configs in transactions. Each config has the key and the content of its operation."""
    operations = ({"op": "put", "environment": environment, "expected_version": 0} | config for config in configs)
    while batch := list(islice(operations, BATCH)):
        connection.expect("POST", "/transactions", {"operations": batch})


def beside_writes(cluster: DevCluster, change: Callable[[], Response]) -> Change:
    """Makes a change while a client of another node writes one document repeatedly."""
    other = cluster.connect(1)

    def write() -> None:
        other.expect("PUT", BYSTANDER, {"content": 1}, ANY_VERSION)

    def summary(times: list[float]) -> str:
        return (f"{len(times)} other writes: median {percentile(times, .5):.1f} ms, "
                f"p99 {percentile(times, .99):.1f} ms, longest {max(times):.1f} ms")

    with repeating(write) as before:
        time.sleep(QUIET_S)
    with repeating(write) as beside:
        since = time.monotonic()
        response = change()
        took = time.monotonic() - since
    return Change(response, took, max(beside), f"  before: {summary(before)}\n  beside: {summary(beside)}")
