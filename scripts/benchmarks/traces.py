"""CPU time that traces and metrics add to a write.

Each round starts two clusters of three nodes. One of them exports traces, and its metrics are read every 5 s. Each
client alternates between the clusters, so both get the same writes at the same time, and machine noise affects both
equally. Prints the median and the range of the rounds. Fails if traces and metrics add more than 3 %. With
OTEL_SDK_DISABLED=true, the result shows the remaining noise.
"""
import http.server
import os
import statistics
import subprocess
import threading
import time
from argparse import ArgumentParser, Namespace
from functools import partial

from connection import Connection

from . import generator
from .harness import MANY_CLIENTS, DevCluster, Harness, OverLimit
from .measures import cpu_seconds, repeating
from .options import add_number, add_program

LIMIT_PERCENT = 3
# Wait after the last write, so that the CPU time includes later work: checkpoints and the audit.
SETTLING_S = 2
WARM_UP_S = 2
SCRAPE_EVERY_S = 5


def add_options(parser: ArgumentParser) -> None:
    add_number(parser, "--rounds", 8, "pairs of new clusters")
    add_number(parser, "--seconds", 12.0, "duration of the writes in a round")
    add_number(parser, "--clients", 16, "concurrent clients")
    parser.add_argument("--sampler", help="OTEL_TRACES_SAMPLER, such as parentbased_always_on for every write")
    add_program(parser, 18880)


class Receiver(http.server.BaseHTTPRequestHandler):
    """An OTLP receiver that counts bytes."""

    protocol_version = "HTTP/1.1"
    received = 0

    def do_POST(self) -> None:
        Receiver.received += len(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


def write_to_both(connections: list[Connection], number: int) -> None:
    for connection in connections:
        body = {"content": {"number": time.time_ns(), "text": "x" * 200}}
        connection.expect("PUT", f"/environments/default/configs/trace-{number}?overwrite=true", body)


def costs_us(plain: DevCluster, traced: DevCluster, clients: int, seconds: float) -> list[float]:
    """The CPU time of the nodes for one write in each cluster."""
    def used() -> list[float]:
        return [cpu_seconds(*(node.pid for node in cluster.nodes)) for cluster in (plain, traced)]

    before, until = used(), time.monotonic() + seconds
    writes = [partial(write_to_both, [plain.connect(one), traced.connect(one)], one) for one in range(clients)]
    with repeating(*writes) as written:
        while until - time.monotonic() > SCRAPE_EVERY_S:
            time.sleep(SCRAPE_EVERY_S)
            for node in traced.nodes:
                with Connection(node.url) as connection:
                    connection.expect("GET", "/metrics")
        time.sleep(max(0, until - time.monotonic()))
    time.sleep(SETTLING_S)
    return [(new - old) / len(written) * 1e6 for old, new in zip(before, used(), strict=True)]


def measure(harness: Harness, options: Namespace) -> None:
    program, recorder = harness.program, generator.program().with_name("metrics")
    if not recorder.is_file():
        raise SystemExit(f"the program {recorder} does not exist")
    receiver = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
    threading.Thread(target=receiver.serve_forever, daemon=True).start()
    tracing = {"OTEL_EXPORTER_OTLP_ENDPOINT": f"http://127.0.0.1:{receiver.server_port}"}
    if options.sampler:
        tracing["OTEL_TRACES_SAMPLER"] = options.sampler
    rounds = []
    for number in range(options.rounds):
        with Harness(program) as servers:
            clusters = {traces: servers.dev(options.port, variables=MANY_CLIENTS | (tracing if traces else {}))
                        for traces in (number % 2 == 0, number % 2 != 0)}
            costs_us(clusters[False], clusters[True], options.clients, WARM_UP_S)
            rounds.append(costs_us(clusters[False], clusters[True], options.clients, options.seconds))
    if Receiver.received == 0 and "OTEL_SDK_DISABLED" not in os.environ:
        raise SystemExit("no trace was exported")
    write = statistics.median(plain for plain, _ in rounds)
    print(f"a write takes {write:.0f} us of CPU time on three nodes; load {os.getloadavg()[0]:.1f}")
    percents = sorted((traced / plain - 1) * 100 for plain, traced in rounds)
    exporting = statistics.median(percents)
    print(f"traces, and reading the metrics: {exporting:+.1f} % ({percents[0]:+.1f} to {percents[-1]:+.1f})")
    # Both clusters record metrics, so comparing them does not show the cost of recording. Another program measures it.
    nanoseconds = int(subprocess.check_output([recorder], timeout=600).split()[0])
    recording = nanoseconds / 1000 / write * 100
    print(f"recording of metrics: {nanoseconds} ns, {recording:.1f} %")
    # A negative cost is noise, and must not hide the cost of the other part.
    total = max(exporting, 0) + recording
    print(f"together: {total:.1f} %")
    if total > LIMIT_PERCENT:
        raise OverLimit(f"more than {LIMIT_PERCENT} %")
