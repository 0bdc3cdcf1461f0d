"""Sends many requests to one endpoint, and checks every response."""
import json
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from connection import Connection

from .site import DONE_WITHIN_S, Load, Site, check

LOAD_S = 1
WARM_UP_S = 0.2
REQUESTS_MIN = 2
CONNECTIONS_MAX = 16
# wrk abandons the open requests at its end. They are together at most this share of the work.
ABANDONED_SHARE = 0.05


class Request(NamedTuple):
    """A GET, or a POST if it has a body. The response must have the text `shows` at least `times` times."""

    path: str
    shows: str
    times: int = 1
    body: object = None


def send_in_turn(site: Site, key: str, requests: Sequence[Request], seconds: float) -> tuple[int, float]:
    """Sends one request after the other. Returns their number, and the median duration in seconds."""
    durations: list[float] = []
    with Connection(site.url, key, DONE_WITHIN_S) as connection:
        while sum(durations) < seconds or len(durations) < REQUESTS_MIN:
            path, shows, times, body = requests[len(durations) % len(requests)]
            began = time.monotonic()
            response = connection.call("POST" if body else "GET", path, body)
            durations.append(time.monotonic() - began)
            is_right = response.status == 200 and response.body.count(shows.encode()) >= times
            check(is_right, f"{path} does not show {shows!r} {times} times: {response}")
    return len(durations), sorted(durations)[len(durations) // 2]


def send_with_wrk(site: Site, key: str, file: Path, connections: int) -> int:
    """Returns the number of responses."""
    done = subprocess.run(["wrk", "--threads=1", f"--connections={connections}", f"--duration={LOAD_S}s",
                           f"--timeout={DONE_WITHIN_S}s", f"--script={Path(__file__).with_suffix('.lua')}", site.url,
                           "--", file, key], capture_output=True, text=True, timeout=DONE_WITHIN_S)
    check(done.returncode == 0 and not done.stderr, f"wrk exited with {done.returncode}: {done.stderr}")
    responses, failures, first_failure = done.stdout.partition("\nresult\t")[2].split("\t", 2)
    check(int(responses) and not int(failures), f"{failures} of {responses} requests failed: {first_failure.strip()}")
    return int(responses)


def time_load(site: Site, key: str, requests: Sequence[Request]) -> Load:
    """The requests are repeated in their order. wrk only looks for the first `shows` and the length of a response,
    because counting would make it the bottleneck."""
    _, duration_s = send_in_turn(site, key, requests, WARM_UP_S)
    connections = max(1, min(int(ABANDONED_SHARE * LOAD_S / duration_s), CONNECTIONS_MAX))
    file = site.folder / "requests.tsv"
    file.write_text("".join(f"{path}\t{shows}\t{times}\t{json.dumps(body) if body else ''}\n"
                            for path, shows, times, body in requests))
    with site.metered() as cost:
        if connections > 1:
            responses = send_with_wrk(site, key, file, connections)
        else:
            responses, _ = send_in_turn(site, key, requests, LOAD_S)
    cost.requests = responses
    return Load(cost, connections)
