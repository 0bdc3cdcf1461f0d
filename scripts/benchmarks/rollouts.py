"""Shows on 200 agents that bad changes stay in the first cohort.

Each agent is a process with an application, a shell script that records every document with which it starts. Four
changes are rolled out to 5 %, 25 % and all: one fails the agent's `check`, one makes the application exit after 3 s,
one only raises an error rate that a real Prometheus scrapes, and one is good. The result is read from the records of
the checks and the applications. Fails unless each bad change stays in the first cohort, every application runs the
stable document afterwards, and the good change reaches all. Needs prometheus.
"""
import contextlib
import http.server
import json
import math
import os
import threading
import time
from argparse import ArgumentParser, Namespace
from collections import Counter
from pathlib import Path

from connection import Connection
from nodes import free_port, wait_until

from . import changes
from .harness import MANY_CLIENTS, DevCluster, Harness, OverLimit, forget_variables, require
from .options import add_number, add_program

FIRST_PERCENT = 5
# The scripts run in the folder of an agent, which is their first argument.
CHECK = 'cd "$1"; read -r text <"$2"; echo "$text" >>offered; [ "$text" != invalid ]'
HEALTH = 'cd "$1"; read -r pid <pid; [ "/proc/$pid/cwd" -ef . ]'
# The application lives as long as the benchmark, whose process id is the second argument.
RESTART = """
cd "$1"; read -r text <app.txt; read -r old <pid
(
    echo "$text" >>started
    if [ "$text" = crashing ]; then sleep 3; exit 1; fi
    exec tail --pid="$2" --sleep-interval=5 --follow /dev/null
) >/dev/null 2>&1 &
echo $! >new; mv new pid
if [ "/proc/$old/cwd" -ef . ]; then kill "$old"; fi
"""
ERROR_RATE = ('sum(rate(errors_total{id=~"${instances}"}[10s]))'
              ' / sum(rate(requests_total{id=~"${instances}"}[10s]))')
# For each bad document: what it does, and a part of the reason for its abort.
BAD = {"invalid": ("fails the check", "the check failed"), "crashing": ("crashes after 3 s", "health"),
       "failing": ("raises the error rate", "error-rate")}


def add_options(parser: ArgumentParser) -> None:
    add_number(parser, "--agents", 200, "the number of agents")
    add_number(parser, "--bake", 15, "the bake time of each stage, in seconds")
    parser.add_argument("--former", type=Path, metavar="BINARY",
                        help="the program of the last release, which then runs every second agent")
    add_program(parser, 24000)


def record(home: Path, name: str) -> list[str]:
    return (home / name).read_text().split()


def runs(home: Path, document: str) -> bool:
    """Whether the application is alive, and was last started with this document."""
    try:
        is_alive = Path(f"/proc/{record(home, 'pid')[0]}/cwd").samefile(home)
    except OSError:
        return False
    return is_alive and record(home, "started")[-1:] == [document]


def start_agent(harness: Harness, program: Path, home: Path, cluster: DevCluster) -> None:
    def script(text: str, *arguments: str) -> str:
        return json.dumps(["sh", "-c", text, "sh", str(home), *arguments])

    home.mkdir()
    for name, text in {"offered": "", "started": "", "pid": "0\n"}.items():
        (home / name).write_text(text)
    (home / "agent.toml").write_text(f"""
[context]
servers = {json.dumps([node.url for node in cluster.nodes])}
project = "demo"
api_key_file = "../agents.key"
[[file]]
key = "app"
path = "app.txt"
format = "raw"
check = {script(CHECK, "{path}")}
reload = {{ command = {script(RESTART, str(os.getpid()))} }}
[instance]
id = "{home.name}"
health = {script(HEALTH)}
""")
    harness.spawn([program, "agent", "--config", home / "agent.toml"], "agents")


def start_prometheus(harness: Harness, homes: list[Path], port: int) -> str:
    """Between two scrapes, each application serves ten requests. With the document `failing`, five fail."""
    counters: Counter[str] = Counter()

    class Exporter(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            for home in homes:
                counters[f'requests_total{{id="{home.name}"}}'] += 10
                counters[f'errors_total{{id="{home.name}"}}'] += 5 if runs(home, "failing") else 0
            with contextlib.suppress(ConnectionError):  # The scrape has timed out.
                self.send_response(200)
                self.send_header("Content-Type", "text/plain; version=0.0.4")
                self.end_headers()
                self.wfile.write("".join(f"{series} {value}\n" for series, value in counters.items()).encode())

        def log_message(self, *_: object, **__: object) -> None:
            pass

    exporter = harness.enter_context(http.server.HTTPServer(("127.0.0.1", 0), Exporter))
    threading.Thread(target=exporter.serve_forever, daemon=True).start()
    harness.callback(exporter.shutdown)
    scrape = {"job_name": "app", "static_configs": [{"targets": [f"127.0.0.1:{exporter.server_port}"]}]}
    settings = harness.folder / "prometheus.yml"
    settings.write_text(json.dumps({"global": {"scrape_interval": "1s"}, "scrape_configs": [scrape]}))
    harness.spawn(["prometheus", f"--config.file={settings}", f"--storage.tsdb.path={harness.folder}/prometheus",
                   f"--web.listen-address=127.0.0.1:{port}"], "prometheus")
    return f"http://127.0.0.1:{port}"


def roll(node: Connection, document: str, bake: int, homes: list[Path]) -> None:
    check = {"name": "error-rate", "server": "main", "query": ERROR_RATE, "max": 0.05, "interval_seconds": 2}
    stages = [{"percent": percent, "bake_seconds": bake} for percent in (FIRST_PERCENT, 25, 100)]
    since = time.monotonic()
    change = changes.start(node, document, {"stages": stages, "checks": [check]})
    request = changes.follow(node, change, lambda _: False)
    took = time.monotonic() - since
    final = "stable" if request["state"] == "aborted" else document
    wait_until(lambda: all(runs(home, final) for home in homes), f"not every application runs {final}")
    offered, started = (sum(document in record(home, name) for home in homes) for name in ("offered", "started"))
    what, cause = BAD.get(document, ("is good", ""))
    print(f"a change that {what}: {request['state']} in stage {request['stage']} after {took:.1f} s; "
          f"{offered} of {len(homes)} agents got it, {started} applications started with it")
    if document not in BAD:
        if request["state"] != "applied":
            raise OverLimit(f"the good change was aborted: {request['reason']}")
        return
    reason = request.get("reason", "")
    print(f"    {reason}")
    cohort = math.ceil(len(homes) * FIRST_PERCENT / 100)
    if request["state"] != "aborted" or cause not in reason or not 0 < offered <= cohort:
        raise OverLimit(f"expected an abort because of `{cause}`, with at most {cohort} agents")


def measure(harness: Harness, options: Namespace) -> None:
    forget_variables()
    require("prometheus", "scripts/setup installs it")
    homes = [harness.folder / f"app-{number}" for number in range(options.agents)]
    port = free_port(options.port + 900, [0])
    cluster = harness.dev(options.port, variables=MANY_CLIENTS, options=[f"--prometheus=main=http://127.0.0.1:{port}"])
    node = cluster.connect()
    changes.write(node, "stable")
    key = harness.folder / "agents.key"
    key.touch(0o600)
    key.write_text(changes.instance_key(node, "agents"))
    for number, home in enumerate(homes):
        start_agent(harness, options.former.absolute() if options.former and number % 2 else harness.program, home,
                    cluster)
    prometheus = Connection(start_prometheus(harness, homes, port))
    wait_until(lambda: all(runs(home, "stable") for home in homes), "the applications do not start")
    wait_until(lambda: b"app-0" in prometheus.call("GET", "/api/v1/query?query=rate(errors_total[10s])").body,
               "Prometheus has no samples", pause_s=0.5)
    for document in [*BAD, "good"]:
        wait_until(lambda: all(changes.counts(cluster.connect(at))["current"] == len(homes) for at in range(3)),
                   "not every agent is current on every node", pause_s=0.5)
        if document == "good":
            time.sleep(10)  # The errors of the last change leave the range of the query.
        roll(node, document, options.bake, homes)
