"""What a second region gets from a learner behind a link with 100 ms of delay.

Three voters are neighbours. All peer traffic of a fourth member, a learner, passes through a relay that adds the round
trip. The relay has no bandwidth limit, packet loss or slow start, so a real link is slower for large transfers.

Prints the time that the learner needs to join, and the latencies of its clients beside those at a follower, in
alternating turns. Then cuts the link for at least 12 s, and prints what the learner responds meanwhile and how soon it
is current again. The leader's writes are measured in each phase; the learner and the relay share its processors and its
disk. Fails if traffic is faster than the link allows.
"""
import http.client
import json
import re
import subprocess
import time
import uuid
from argparse import ArgumentParser, Namespace
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median

from cluster import Cluster
from connection import SUCCESS, Connection, Headers, Response
from nodes import Node, free_ports, wait_until

from .harness import Harness, OverLimit, forget_variables
from .link import Link
from .measures import percentile, timed
from .options import add_number, add_program

# The members listen on the first host, and the relay on the second, at the same ports.
DIRECT, RELAYED = "127.0.0.2", "127.0.0.3"
ENVIRONMENT = "/api/v1/projects/demo/environments/default"
STALE = "consistency=stale"
# As an SDK opens it.
STATE_STREAM = "/watch?form=state&reveal=true&key=app"
CONFIGS = 1000
SMALL_BYTES, LARGE_BYTES = 2000, 1_000_000
# After 3 s, a node knows no leader. After 10 s, the peers have given up their connections.
LEADERLESS_S, CUT_S = 4, 12
WITHIN_S = 30
POLL_S = 0.002


def add_options(parser: ArgumentParser) -> None:
    add_number(parser, "--round-trip-ms", 100, "the delay of the link, both directions together")
    add_number(parser, "--turns", 10, "measurements of each latency at each node")
    add_program(parser, 25600)


def document(size: int = SMALL_BYTES) -> str:
    return uuid.uuid4().hex.ljust(size, "x")


def read_until(stream: http.client.HTTPResponse, text: str) -> str:
    """The next line of a stream of events that contains the text."""
    until = time.monotonic() + WITHIN_S
    while time.monotonic() < until and (line := stream.readline().decode()):
        if text in line:
            return line.strip()
    raise SystemExit(f"a stream did not send {text[:40]}")


class Client(Connection):
    """A client of one node. Its paths are relative to the environment."""

    def __init__(self, node: Node, key: str) -> None:
        super().__init__(node.url + ENVIRONMENT, key, WITHIN_S)
        self.node = node

    def write(self, config: str, content: str) -> str:
        """Returns the revision."""
        response = self.expect("PUT", f"/configs/{config}?overwrite=true", {"content": content})
        return response.headers["Guardian-Revision"]

    def report(self, instance: str) -> Response:
        return self.call("PUT", f"/instances/{instance}", {"boot_id": "1", "applied_revision": 1, "keys": ["app"]})

    def wait_for(self, path: str) -> None:
        wait_until(lambda: self.call("GET", path).status == 200, f"{self.node.name} does not serve {path}", WITHIN_S,
                   POLL_S)

    def stream(self, path: str, headers: Headers = None) -> http.client.HTTPResponse:
        """Opens a stream on a connection of its own, which ends with the response."""
        connection = http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=WITHIN_S)
        sent = {"Authorization": f"Bearer {self.key}", "Connection": "close", **(headers or {})}
        connection.request("GET", self.prefix + path, headers=sent)
        return connection.getresponse()

    def watch(self) -> http.client.HTTPResponse:
        stream = self.stream("/watch?key=app")
        read_until(stream, "event: synced")
        return stream


def peer_port(node: Node) -> int:
    return node.port + 1


def start_at_new_address(node: Node, program: Path, peers_host: str) -> None:
    """Starts a node that listens on the host DIRECT, and whose settings name all members on `peers_host`."""
    node.config.write_text(re.sub(r'(?<=peer_addr = ")[\d.]+', peers_host, node.config.read_text()))
    node.settings["peer.listen"] = f"{DIRECT}:{peer_port(node)}"
    node.start(program)


def start_voters(harness: Harness, port: int) -> Cluster:
    """The cluster stores one address for each member, but the learner needs other addresses than the voters. So the
    voters move away from their stored addresses. Each member then falls back to the addresses in its own settings."""
    cluster = Cluster(harness.program, harness.folder, port)
    harness.callback(cluster.stop)
    cluster.expect(201, "POST", "/api/v1/projects", {"name": "demo"})
    for node in cluster.nodes:
        node.kill()
    for node in cluster.nodes:
        start_at_new_address(node, harness.program, DIRECT)
    for node in cluster.nodes:
        node.ready()
    return cluster


def join(harness: Harness, cluster: Cluster, learner: Node, revision: str) -> str:
    """Starts the learner, adds it, and waits until it has this revision. Returns its id."""
    member = f"--member={learner.name}={RELAYED}:{peer_port(learner)}={learner.url}"
    printed = subprocess.check_output([harness.program, "add-member", "--cluster", harness.folder / "cluster", member],
                                      text=True, timeout=WITHIN_S)
    body = json.loads(printed.splitlines()[-1])
    harness.callback(learner.kill)
    start_at_new_address(learner, harness.program, RELAYED)
    wait_until(lambda: learner.call(None, "GET", "/startupz").status == 200, "the learner does not start", WITHIN_S)
    since = time.monotonic()
    cluster.expect(201, "POST", "/api/v1/cluster/members", body | {"learner": True})
    wait_until(lambda: learner.call(None, "GET", "/readyz").status == 200, "the learner does not catch up", WITHIN_S)
    Client(learner, cluster.key).wait_for(f"/configs/app?{STALE}&min_revision={revision}")
    print(f"the learner joins and has {CONFIGS} configs of {SMALL_BYTES} bytes after {time.monotonic() - since:.2f} s")
    return str(body["id"])


def write_at_leader(leader: Client, phase: str) -> None:
    took = [1000 * timed(lambda: leader.write(f"c{uuid.uuid4().hex}", document())) for _ in range(CONFIGS)]
    print(f"{CONFIGS} writes at the leader, {phase}: median {median(took):.2f} ms, p99 {percentile(took, .99):.2f} ms")


def read_own_write(_: Client, client: Client) -> float:
    revision = client.write("app", document())
    return timed(lambda: client.expect("GET", f"/configs/app?{STALE}&min_revision={revision}"))


def watch_write(leader: Client, client: Client) -> float:
    with client.watch() as stream:
        content, since = document(), time.monotonic()
        leader.write("app", content)
        read_until(stream, content)
        return time.monotonic() - since


def report_to_leader(leader: Client, client: Client) -> float:
    instance, since = uuid.uuid4().hex, time.monotonic()
    if (response := client.report(instance)).status != 204:
        raise SystemExit(f"a report returned {response}")
    leader.wait_for(f"/instances/{instance}")
    return time.monotonic() - since


# Each measure takes the clients of the leader and of the measured node, and returns seconds. The number says how many
# round trips it needs at least. The learner opens the connections of reads and writes, and the leader opens the others.
MEASURES: dict[str, tuple[float, Callable[[Client, Client], float]]] = {
    "stale read": (0, lambda _, client: timed(lambda: client.expect("GET", f"/configs/app?{STALE}"))),
    "linearizable read": (1, lambda _, client: timed(lambda: client.expect("GET", "/configs/app"))),
    "write": (1, lambda _, client: timed(lambda: client.write("app", document()))),
    "stale read of own write, with min_revision": (0, read_own_write),
    "write at the leader, until a watcher has it": (0.5, watch_write),
    "write of 1 MB": (1, lambda _, client: timed(lambda: client.write("large", document(LARGE_BYTES)))),
    "report, until the leader lists it": (0.5, report_to_leader),
}


def compare(leader: Client, near: Client, far: Client, round_trip_s: float, turns: int) -> None:
    print(f"{f'median (largest) of {turns}, in ms':<45}{'follower':>18}{'learner':>18}")
    for name, (round_trips, measure_one) in MEASURES.items():
        took: dict[Client, list[float]] = {near: [], far: []}
        for client in [near, far] * turns:
            time.sleep(2 * round_trip_s)  # The last write and its commit have crossed the link.
            took[client].append(1000 * measure_one(leader, client))
        print(f"{name:<45}" + "".join(f"{median(one):.1f} ({max(one):.1f})".rjust(18) for one in took.values()))
        if min(took[far]) < 1000 * round_trips * round_trip_s:
            raise OverLimit(f"{name}: {min(took[far]):.1f} ms at the learner, so this traffic avoids the link")


def summary(response: Response) -> str:
    if response.status == 0:
        return str(response)
    body = response.json() or {}
    return f"{response.status} {body.get('status' if response.status in SUCCESS else 'code', '')}".strip()


def first_event(client: Client, path: str, headers: Headers = None) -> str:
    with client.stream(path, headers) as stream:
        if stream.status != 200:
            return summary(Response(stream.status, stream.headers, stream.read()))
        event, data = read_until(stream, "event:"), json.loads(read_until(stream, "data:").removeprefix("data:"))
        return f"200, {event}{', leaderless' if data.get('leaderless') else ''}"


def probe(learner: Node, key: str, event_id: str) -> None:
    """Prints the responses of the learner. The requests run together, because some wait for a leader."""
    probes: dict[str, Callable[[Client], str]] = {
        "stale read": lambda client: summary(client.call("GET", f"/configs/app?{STALE}")),
        "linearizable-or-stale read":
            lambda client: summary(client.call("GET", "/configs/app?consistency=linearizable-or-stale")),
        "linearizable read": lambda client: summary(client.call("GET", "/configs/app")),
        "write": lambda client: summary(client.call("PUT", "/configs/cut?overwrite=true", {"content": 1})),
        "new state stream, as an SDK opens it": lambda client: first_event(client, STATE_STREAM),
        f"new state stream, with {STALE}": lambda client: first_event(client, f"{STATE_STREAM}&{STALE}"),
        "resumed state stream": lambda client: first_event(client, STATE_STREAM, {"Last-Event-ID": event_id}),
        "report": lambda client: summary(client.report("cut-off")),
        "/readyz": lambda _: summary(learner.call(None, "GET", "/readyz")),
        "/readyz?for=stale": lambda _: summary(learner.call(None, "GET", "/readyz?for=stale")),
    }

    def run(name: str) -> str:
        client, since = Client(learner, key), time.monotonic()
        with client:
            return f"    {name:<41}{probes[name](client)}, after {time.monotonic() - since:.2f} s"

    with ThreadPoolExecutor(len(probes)) as pool:
        print("the learner responds while the link is cut:", *pool.map(run, probes), sep="\n")


def cut(link: Link, leader: Client, far: Client, key: str) -> None:
    with far.stream(STATE_STREAM) as stream:
        event_id = read_until(stream, "id: ").removeprefix("id: ")
    with far.watch() as watch:
        link.cut()
        since, content = time.monotonic(), document()
        time.sleep(LEADERLESS_S)
        probe(far.node, key, event_id)
        write_at_leader(leader, "with the link cut")
        leader.write("app", content)
        time.sleep(max(0, since + CUT_S - time.monotonic()))
        has_write = far.expect("GET", f"/configs/app?{STALE}").json()["content"] == content
        if has_write or leader.call("GET", "/instances/cut-off").status != 404:
            raise OverLimit("a write or a report has crossed the link while it was cut")
        link.restore()
        print(f"the link returns after {time.monotonic() - since:.1f} s; the time from then until")
        waits: dict[str, Callable[[], object]] = {
            "a watch that stayed open is current": lambda: read_until(watch, content),
            "a linearizable read succeeds": lambda: far.wait_for("/configs/app"),
            "the leader lists the report": lambda: leader.wait_for("/instances/cut-off"),
        }
        with ThreadPoolExecutor(len(waits)) as pool:
            for name, took in zip(waits, pool.map(timed, waits.values()), strict=True):
                print(f"    {name:<41}{took:.2f} s")


def measure(harness: Harness, options: Namespace) -> None:
    forget_variables()
    cluster, round_trip_s = start_voters(harness, options.port), options.round_trip_ms / 1000
    learner = Node(harness.folder, "far", *free_ports(options.port, 2))
    ports = [peer_port(node) for node in [*cluster.nodes, learner]]
    link = Link({(RELAYED, port): (DIRECT, port) for port in ports}, round_trip_s)
    view = cluster.view()
    name = next(member["name"] for member in view["members"] if member["id"] == view["leader_id"])
    voters = sorted(cluster.nodes, key=lambda node: node.name != name)
    leader, near, far = (Client(node, cluster.key) for node in [*voters[:2], learner])
    print(f"a learner behind a round trip of {options.round_trip_ms} ms")
    write_at_leader(leader, "before the learner joins")
    learner_id = join(harness, cluster, learner, leader.write("app", document()))
    compare(leader, near, far, round_trip_s, options.turns)
    write_at_leader(leader, "with the learner")
    cut(link, leader, far, cluster.key)
    cluster.expect(204, "DELETE", f"/api/v1/cluster/members/{learner_id}")
    learner.kill()
    write_at_leader(leader, "after the learner has left")
    if cluster.view()["term"] != view["term"]:
        raise OverLimit("there was an election, so the figures may not describe the leader and a follower")
