"""Changes and watchers in environments with bases.

Creates an inheritance tree of three levels: a base, a middle environment, and the leaves. Prints:

- puts and reads in a project without bases, before and after the tree exists; with --before, also puts with another
  binary, in turns
- the time until watchers of three levels of the tree receive a change to the base, and the memory of a watcher
- the duration of two changes, and the latency of other writes during them: a new base for the whole tree, and a new
  version of the schema that all documents follow

Fails if one of these two changes takes more than 5 s, or if a concurrent write takes more than 200 ms.
"""
import selectors
import socket
import statistics
import time
from argparse import ArgumentParser, Namespace
from functools import partial
from pathlib import Path

from connection import Connection

from .documents import ANY_VERSION, NEW, beside_writes, document, prepare, put_all, schema
from .harness import MANY_CLIENTS, DevCluster, Harness, OverLimit
from .measures import percentile, resident_kb, timed
from .options import add_number, add_program

ROUNDS = 5
CHANGE_MAX_S = 5  # for the whole tree
OTHER_WRITE_MAX_MS = 200
CHANGES = 20  # to the watched config
EVENTS_WITHIN_S = 60
SILENT_S = 1  # in which no event may arrive a second time
SMALL = {"environments": 6, "own": 2, "keys": 50, "watchers": 60, "calls": 200}
WATCHED = "/environments/one/configs/watched"


def add_options(parser: ArgumentParser) -> None:
    parser.add_argument("--small", action="store_true", help="do all of it with little data")
    add_number(parser, "--environments", 62, "leaves")
    parser.add_argument("--own", type=int, default=8, metavar="N", help="leaves with their own layers; default: 8")
    add_number(parser, "--keys", 1000, "configs in the base")
    add_number(parser, "--watchers", 10_000, "watchers of one config")
    add_number(parser, "--nodes", 3, "size of the cluster")
    parser.add_argument("--before", type=Path, metavar="OLD_BINARY", help="the program to compare puts with")
    add_program(parser, 18580)
    parser.set_defaults(calls=2000)


def grow(connection: Connection, options: Namespace) -> None:
    """Creates the tree. `one` and `two` have all keys. `middle` inherits from `one`, the rest from `middle`."""
    prepare(connection, "limits")
    keys = [f"doc-{number:05}" for number in range(options.keys)]
    for name in ["one", "two"]:
        connection.expect("POST", "/environments", {"name": name})
        put_all(connection, name, ({"key": key, "content": document(number, 1024), "schema": {"name": "limits"}}
                                   for number, key in enumerate(keys)))
    connection.expect("POST", "/environments", {"name": "middle", "base": "one"})
    for number in range(options.environments):
        name = f"top-{number:02}"
        connection.expect("POST", "/environments", {"name": name, "base": "middle"})
        if number < options.own:
            put_all(connection, name, ({"key": key, "mode": "merge", "content": {"own": number}} for key in keys))


def median_ms(connection: Connection, calls: int, method: str) -> float:
    """The median latency in an environment without a base."""
    def call(number: int) -> None:
        query, body = ("?overwrite=true", {"content": {"n": number}}) if method == "PUT" else ("", None)
        connection.expect(method, f"/environments/default/configs/plain-{number % 50}{query}", body)

    return 1000 * statistics.median(timed(partial(call, number)) for number in range(calls))


class Watcher:
    """One connection that watches the config `watched`. It is a bare socket, so that one thread can read thousands."""

    def __init__(self, port: int, key: str, environment: str) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=EVENTS_WITHIN_S)
        path = f"/api/v1/projects/demo/environments/{environment}/watch?key=watched"
        head = f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nAuthorization: Bearer {key}\r\n\r\n"
        self.socket.sendall(head.encode())
        self.text, until = b"", time.monotonic() + EVENTS_WITHIN_S
        while not any(b"event: synced" in event for event in self.events()):
            assert time.monotonic() < until, "the watch does not start"
        self.socket.setblocking(False)

    def events(self) -> list[bytes]:
        """The complete events that have arrived."""
        received = self.socket.recv(65536)
        assert received, "the watch ended"
        *complete, self.text = (self.text + received).split(b"\n\n")
        return complete


def watch(cluster: DevCluster, count: int) -> None:
    """Measures the time until watchers of the base, of `middle` and of the environments above receive a change."""
    connection, node, selector = cluster.connect(), cluster.nodes[0], selectors.DefaultSelector()
    connection.expect("PUT", WATCHED, {"content": {"number": 0}}, NEW)
    before, levels = resident_kb(node.pid), ["one", "middle", "top-00"]
    watchers = [Watcher(node.port, cluster.key, levels[number % 3]) for number in range(count)]
    each = (resident_kb(node.pid) - before) / count
    for one in watchers:
        selector.register(one.socket, selectors.EVENT_READ, one)
    latencies: list[float] = []

    def receive() -> None:
        """Reads from the sockets with data. Each watcher receives each change once, in order."""
        for found, _ in selector.select(SILENT_S):
            for event in found.data.events():
                if b"event: put" in event:
                    assert f'"number":{number}}}'.encode() in event and found.data in waiting, (number, event)
                    waiting.remove(found.data)
                    latencies.append(1000 * (time.monotonic() - since))

    for number in range(1, CHANGES + 1):
        waiting, since = set(watchers), time.monotonic()
        connection.expect("PUT", WATCHED, {"content": {"number": number}}, ANY_VERSION)
        while waiting:
            assert time.monotonic() < since + EVENTS_WITHIN_S, f"{len(waiting)} watchers missed a change"
            receive()
    quiet = time.monotonic() + SILENT_S
    while time.monotonic() < quiet:
        receive()
    for one in watchers:
        one.socket.close()
    print(f"{count} watchers of three levels received each of {CHANGES} changes once")
    print(f"  median {percentile(latencies, .5):.0f} ms, p99 {percentile(latencies, .99):.0f} ms, "
          f"{each:.0f} KB of memory for each watcher")


def measure_tree(harness: Harness, options: Namespace) -> list[str]:
    """Returns the limits that were exceeded."""
    # All clients share one API key. One key may use only a quarter of `http.watchers_max`.
    variables = MANY_CLIENTS | {"GUARDIAN__HTTP__WATCHERS_MAX": str(4 * options.watchers)}
    cluster = harness.dev(options.port, options.nodes, variables)
    cluster.connect(project=None).expect("POST", "/api/v1/projects", {"name": "plain"})
    connection, plain = cluster.connect(), cluster.connect(project="plain")
    before = {method: median_ms(plain, options.calls, method) for method in ("PUT", "GET")}
    grow(connection, options)
    for method, old in before.items():
        new = median_ms(plain, options.calls, method)
        print(f"{method} in a project without bases, while the tree exists: {new:.2f} ms, ratio {new / old:.2f}")
    watch(cluster, options.watchers)
    environments = options.environments + 2
    print(f"{environments} environments have {environments * options.keys} documents, {options.own} with their own "
          "layers")
    exceeded = []
    for name, request in {
        "a new base for all": partial(connection.expect, "PATCH", "/environments/middle", {"base": "two"}, ANY_VERSION),
        "a new schema version for all": partial(connection.expect, "PUT", "/schemas/limits", {"schema": schema(999)}),
    }.items():
        change = beside_writes(cluster, request)
        print(f"{name}: {change.seconds:.2f} s\n{change.report}")
        if change.seconds > CHANGE_MAX_S:
            exceeded.append(f"{name}: more than {CHANGE_MAX_S} s")
        if change.longest_other_ms > OTHER_WRITE_MAX_MS:
            exceeded.append(f"{name}: another write took more than {OTHER_WRITE_MAX_MS} ms")
    return exceeded


def measure(harness: Harness, options: Namespace) -> None:
    if options.small:
        vars(options).update(SMALL)
    with Harness(harness.program) as servers:
        exceeded = measure_tree(servers, options)
    if options.before:
        programs = options.before.absolute(), harness.program
        connections = [harness.dev(options.port, 1, MANY_CLIENTS, program).connect() for program in programs]
        rounds = [[median_ms(connection, options.calls, "PUT") for connection in connections] for _ in range(ROUNDS)]
        before, after = map(statistics.median, zip(*rounds, strict=True))
        print(f"puts without bases: median {before:.2f} ms before, {after:.2f} ms after, ratio {after / before:.2f}")
    else:
        print("puts without bases are compared with an earlier binary only if --before names it")
    if exceeded:
        raise OverLimit("over the limit: " + ", ".join(exceeded))
