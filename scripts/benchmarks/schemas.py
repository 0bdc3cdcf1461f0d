"""Dry run of a schema change over many documents.

Binds the documents to one schema, and makes dry runs of three versions. All documents satisfy the first. One value per
document violates the second. All numbers violate the third. During each dry run, another client writes one document
repeatedly. Prints the duration of each dry run and the latency of the other writes.
"""
import time
from argparse import ArgumentParser, Namespace
from functools import partial

from .documents import beside_writes, document, prepare, put_all, schema
from .harness import Harness
from .options import add_number, add_program

# The name of a dry run, the maximum of all numbers in its version, and the expected status.
VERSIONS = [("all satisfy it", 999, 200), ("one value of each violates it", 18, 422),
            ("every number violates it", -1, 422)]


def add_options(parser: ArgumentParser) -> None:
    add_number(parser, "--documents", 100_000, "documents that follow the schema")
    add_number(parser, "--bytes", 2048, "size of a document")
    add_number(parser, "--nodes", 3, "size of the cluster")
    add_program(parser, 18480)


def measure(harness: Harness, options: Namespace) -> None:
    cluster = harness.dev(options.port, options.nodes)
    connection, since = cluster.connect(), time.monotonic()
    prepare(connection, "plan")
    put_all(connection, "default", (
        {"key": f"doc-{number:07}", "content": document(number, options.bytes), "schema": {"name": "plan"}}
        for number in range(options.documents)))
    print(f"{options.documents} documents of {options.bytes} bytes written in {time.monotonic() - since:.1f} s")
    for name, limit, status in VERSIONS:
        dry_run = partial(connection.expect, "PUT", "/schemas/plan?dry_run=true", {"schema": schema(limit)})
        change = beside_writes(cluster, partial(dry_run, statuses=[status]))
        body = change.response.json()
        print(f"{name}: {change.seconds:.2f} s, {body.get('total', 0)} documents fail, "
              f"{len(body.get('failures', []))} listed\n{change.report}")
