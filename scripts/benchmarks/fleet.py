"""The speed of an abort, the cost of 10,000 instances, and the rate limit of a cluster.

The instances are HTTP clients in this script. Each part has a new cluster.

abort  1,000 instances, each with a watch, run a candidate. One rejects it, at a follower. Prints the time from just
       before that report until the last watch has the stable document. Target: 1 s.
table  10,000 instances report as fast as the nodes allow. Prints the time from the last response until every node
       lists all (target: 2 s), and the growth of each node's resident memory (target: 5 KB each). Then compares the CPU
       time of the nodes for one report of each in 15 s with that for 1,000 linearizable reads a second.
limit  One API key with a limit of 100 reads a second sends 200 a second to each node. Prints the accepted reads of the
       first and the second ten seconds, as a multiple of the limit. Target: 1.3.

A missed target fails nothing.
"""
import contextlib
import math
import selectors
import socket
import time
from argparse import ArgumentParser, Namespace
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from connection import Connection
from nodes import wait_until

from . import changes
from .changes import CONFIG, ENVIRONMENT
from .harness import MANY_CLIENTS, DevCluster, Harness, forget_variables, stop
from .measures import cpu_seconds, resident_kb, timed
from .options import add_number, add_program

THREADS = 12
INSTANCES_PER_KEY = 500
HEARTBEAT_S = 15
READS_PER_SECOND = 1000
LIMIT_PER_SECOND = 100


def add_options(parser: ArgumentParser) -> None:
    parser.add_argument("--only", choices=list(PARTS), help="runs one part")
    add_number(parser, "--watchers", 1000, "the instances of the part `abort`")
    add_number(parser, "--turns", 5, "the aborts")
    add_number(parser, "--instances", 10_000, "the instances of the part `table`")
    parser.add_argument("--nodes", type=int, choices=range(2, 8), default=3, help="the members; default: 3")
    add_program(parser, 24000)


def send(cluster: DevCluster, count: int, request: Callable[[Connection, int], object],
         per_second: float = math.inf) -> None:
    """Makes the requests with the numbers up to `count` through all nodes, at most at this rate."""
    since = time.monotonic()

    def work(thread: int) -> None:
        with cluster.connect(thread) as connection:
            for number in range(thread, count, THREADS):
                time.sleep(max(0, since + number / per_second - time.monotonic()))
                request(connection, number)

    with ThreadPoolExecutor(THREADS) as pool:
        list(pool.map(work, range(THREADS)))


class Instances:
    """Instances with three labels that read one config."""

    def __init__(self, cluster: DevCluster, count: int) -> None:
        self.cluster, self.count, node = cluster, count, cluster.connect()
        self.keys = [changes.instance_key(node, f"key {at}") for at in range(math.ceil(count / INSTANCES_PER_KEY))]
        self.revision = changes.write(node, "stable")
        for at in range(len(cluster.nodes)):
            cluster.connect(at).expect("GET", CONFIG)  # The node then knows the keys.

    @staticmethod
    def labels(number: int) -> dict[str, str]:
        return {"service": "checkout", "version": "1.42.0", "zone": f"zone-{number % 3}"}

    def report(self, node: Connection, number: int, *verdicts: object) -> None:
        node.key = self.keys[number // INSTANCES_PER_KEY]
        body = {"labels": self.labels(number), "boot_id": f"{number:032x}", "applied_revision": self.revision,
                "keys": ["app"], "changes": verdicts}
        node.expect("PUT", f"{ENVIRONMENT}/instances/checkout-{number}", body, statuses=[204])

    def report_all(self, *verdicts: object) -> None:
        send(self.cluster, self.count, lambda node, number: self.report(node, number, *verdicts))

    def wait_listed(self) -> None:
        nodes = [self.cluster.connect(at) for at in range(len(self.cluster.nodes))]
        wait_until(lambda: all(sum(changes.counts(node).values()) == self.count for node in nodes),
                   "a node does not list all instances", pause_s=0.1)

    def watch(self, number: int) -> socket.socket:
        """With HTTP/1.0, the events arrive without the framing of chunks."""
        labels = "".join(f';{name}="{value}"' for name, value in self.labels(number).items())
        node = self.cluster.nodes[number % len(self.cluster.nodes)]
        stream = socket.create_connection(("127.0.0.1", node.port), changes.WITHIN_S)
        stream.sendall(f"GET /api/v1/projects/demo{ENVIRONMENT}/watch?key=app&snapshot=one HTTP/1.0\r\n"
                       f"Host: localhost\r\nAuthorization: Bearer {self.keys[number // INSTANCES_PER_KEY]}\r\n"
                       f'Guardian-Instance: "checkout-{number}"{labels}\r\n\r\n'.encode())
        return stream


def receive(streams: list[socket.socket], document: str) -> None:
    """Waits until every watch has sent this document."""
    until = time.monotonic() + changes.WITHIN_S
    with selectors.DefaultSelector() as waiting:
        for stream in streams:
            waiting.register(stream, selectors.EVENT_READ, bytearray())
        while waiting.get_map():
            if time.monotonic() > until:
                raise SystemExit(f"{len(waiting.get_map())} watches did not send the document {document}")
            for key, _ in waiting.select(1):
                assert isinstance(key.fileobj, socket.socket)
                if not (data := key.fileobj.recv(65536)):
                    raise SystemExit(f"a watch ended: {key.data[-500:]}")
                key.data.extend(data)
                if f'"content":"{document}"'.encode() in key.data:
                    waiting.unregister(key.fileobj)


def abort(cluster: DevCluster, options: Namespace) -> None:
    instances, node = Instances(cluster, options.watchers), cluster.connect()
    with contextlib.ExitStack() as opened:
        streams = [opened.enter_context(instances.watch(number)) for number in range(instances.count)]
        receive(streams, "stable")
        durations = []
        for turn in range(options.turns):
            instances.report_all()
            instances.wait_listed()
            plan = {"stages": [{"bake_seconds": 3600}], "max_unavailable_percent": 100}
            change = changes.start(node, f"candidate-{turn}", plan)
            receive(streams, f"candidate-{turn}")
            instances.report_all({"id": change, "state": "applied"})
            request = changes.follow(node, change, lambda request: request["rollout"]["phase"] == "baking")
            if request["state"] != "rolling":
                raise SystemExit(f"the rollout ended before the rejection: {request.get('reason')}")
            views = [one.call(cluster.key, "GET", "/api/v1/cluster").json() for one in cluster.nodes]
            follower = next(at for at, view in enumerate(views) if view["node_id"] != view["leader_id"])
            since = time.monotonic()
            instances.report(cluster.connect(follower), 0, {"id": change, "state": "rejected", "reason": "no"})
            receive(streams, "stable")
            durations.append(time.monotonic() - since)
    print(f"from a rejection until {instances.count} instances have the stable document:",
          ", ".join(f"{duration:.2f} s" for duration in durations))


def table(cluster: DevCluster, options: Namespace) -> None:
    instances, pids = Instances(cluster, options.instances), [node.pid for node in cluster.nodes]

    def cost(what: str, per_second: float, request: Callable[[Connection, int], object]) -> float:
        count, before = round(per_second * HEARTBEAT_S), cpu_seconds(*pids)
        took = timed(lambda: send(cluster, count, request, per_second))
        used = cpu_seconds(*pids) - before
        print(f"{count} {what} in {took:.1f} s: {used:.2f} s of CPU time on all nodes")
        return used

    reads = cost("reads", READS_PER_SECOND, lambda node, _: node.expect("GET", CONFIG))
    before = [resident_kb(pid) for pid in pids]
    sent, listed = timed(instances.report_all), timed(instances.wait_listed)
    print(f"{instances.count} first reports in {sent:.1f} s; every node lists all {listed:.2f} s after the last")
    reports = cost("reports", instances.count / HEARTBEAT_S, instances.report)
    print(f"the reports cost {reports / reads:.2f} times the CPU time of the reads")
    grown = [(resident_kb(pid) - kb) * 1024 // instances.count for pid, kb in zip(pids, before, strict=True)]
    print(f"resident memory per instance on each node, in bytes: {grown}")


def limit(cluster: DevCluster, _: Namespace) -> None:
    key, since = Instances(cluster, 1).keys[0], time.monotonic()
    results: list[tuple[float, int]] = []

    def read(node: Connection, _: int) -> None:
        node.key = key
        results.append((time.monotonic() - since, node.expect("GET", CONFIG, statuses=[200, 429]).status))

    per_second = 2 * LIMIT_PER_SECOND * len(cluster.nodes)
    send(cluster, 20 * per_second, read, per_second)
    for first in (0, 10):
        statuses = [status for at, status in results if first <= at < first + 10]
        print(f"seconds {first} to {first + 10}: {statuses.count(200)} of {len(statuses)} reads accepted, "
              f"{statuses.count(200) / (10 * LIMIT_PER_SECOND):.2f} times the limit")


PARTS = {"abort": abort, "table": table, "limit": limit}


def measure(harness: Harness, options: Namespace) -> None:
    forget_variables()
    for number, (name, part) in enumerate(PARTS.items()):
        if options.only in (None, name):
            limits = {"GUARDIAN__LIMITS__READ_PER_SECOND": str(LIMIT_PER_SECOND)} if part is limit else {}
            cluster = harness.dev(options.port + 20 * number, options.nodes, MANY_CLIENTS | limits)
            part(cluster, options)
            stop(cluster.process)
