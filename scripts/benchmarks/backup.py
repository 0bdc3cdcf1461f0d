"""Speed of backup and restore, and the recovery point.

Fills one node with documents of 16 KB and writes a backup. Then the node also writes increments. The recovery point is
the time from the response to a change until the backup files contain it. Finally, the benchmark kills the node,
restores a new cluster from the files, and reads the last change there. Fails if a write during the backup takes more
than 1 s, if a change is not in the files within 10 s, or if the restore takes more than 60 s.
"""
import base64
import os
import random
import subprocess
import time
from argparse import ArgumentParser, Namespace
from pathlib import Path

from connection import SUCCESS, Connection, Response
from nodes import Node, wait_until

from .harness import Command, Harness, OverLimit
from .measures import repeating, timed
from .options import add_number, add_program

DOCUMENT_BYTES = 16_000
BATCH = 100  # documents in one transaction
CHANGES = 5  # for which the recovery point is measured
COVERED_WITHIN_S = 10
RESTORED_WITHIN_S = 60
WRITE_WITHIN_S = 1  # during the backup
STEP_WITHIN_S = 600  # the deadline of steps without a limit
NEWEST = "/backup/environments/default/configs/newest"


def add_options(parser: ArgumentParser) -> None:
    add_number(parser, "--megabytes", 1000, "size of all documents; needs ten times as much free disk space")
    add_program(parser, 19180)


def send(node: Node, key: str, method: str, path: str, body: object = None) -> Response:
    """The successful response to a request below /projects. Waits while the node is overloaded."""
    until = time.monotonic() + STEP_WITHIN_S
    with Connection(f"{node.url}/api/v1/projects", key) as connection:
        while (response := connection.expect(method, path, body, statuses=(*SUCCESS, 503))).status == 503:
            if time.monotonic() > until:
                raise SystemExit(f"{method} {path}: {response} for {STEP_WITHIN_S} s")
            time.sleep(0.1)
    return response


def write(node: Node, key: str, content: object) -> int:
    """Returns the revision of the change."""
    return int(send(node, key, "PUT", f"{NEWEST}?overwrite=true", {"content": content}).headers["Guardian-Revision"])


def fill(node: Node, key: str, megabytes: int) -> None:
    send(node, key, "POST", "", {"name": "backup"})
    source, documents = random.Random(1), megabytes * 1_000_000 // DOCUMENT_BYTES
    for first in range(0, documents, BATCH):
        operations = [
            {"op": "put", "environment": "default", "key": f"doc-{number:07}", "expected_version": 0,
             "content": base64.b64encode(source.randbytes(DOCUMENT_BYTES * 3 // 4)).decode()}
            for number in range(first, min(first + BATCH, documents))
        ]
        send(node, key, "POST", "/backup/transactions", {"operations": operations})


def covered(folder: Path) -> int:
    """The newest revision that can be restored from these files."""
    def numbers(pattern: str) -> list[list[int]]:
        return sorted([int(number) for number in path.stem.split("-")[1:]] for path in folder.glob(pattern))

    reached = max((revision for [revision] in numbers("*.backup")), default=0)
    for after, revision in numbers("*.increment"):
        if after <= reached:
            reached = max(reached, revision)
    return reached


def measure(harness: Harness, options: Namespace) -> None:
    program, backups = harness.program, harness.folder / "backups"
    backups.mkdir()
    (node, key), (restored, _) = (harness.single(name, options.port) for name in ("old", "new"))
    for one in (node, restored):
        # By default, a project may write 4 MiB of large changes per second.
        one.settings |= {"shutdown.lame_duck_ms": 0, "limits.large_mib_per_second": 0}

    def duration(command: Command, variables: dict[str, str] | None = None) -> float:
        return timed(lambda: subprocess.check_output([program, *command], env=variables, timeout=STEP_WITHIN_S))

    def recovery_point(number: int, limit_s: int) -> float:
        revision = write(node, key, number)
        failure = f"revision {revision} is not in {backups}"
        return timed(lambda: wait_until(lambda: covered(backups) >= revision, failure, limit_s))

    node.start(program)
    node.ready()
    print(f"{options.megabytes} MB of documents written in {timed(lambda: fill(node, key, options.megabytes)):.1f} s")

    context = {"GUARDIAN_SERVER": node.url, "GUARDIAN_TOKEN": key, "XDG_CONFIG_HOME": str(harness.folder)}
    clean = {name: value for name, value in os.environ.items() if not name.startswith("GUARDIAN")}
    with repeating(lambda: write(node, key, [time.time_ns()]), pause_s=0.01) as writes:
        took = duration(["cluster", "backup", "--to", backups], clean | context)
    size = sum(path.stat().st_size for path in backups.iterdir()) / 1e6
    print(f"backup: {size:.0f} MB in {took:.1f} s, {size / took:.0f} MB/s; the longest write meanwhile took "
          f"{max(writes):.0f} ms")
    if max(writes) > 1000 * WRITE_WITHIN_S:
        raise OverLimit(f"the backup stalled a write for more than {WRITE_WITHIN_S} s")

    node.stop()
    node.settings["backup.dir"] = backups
    node.start(program)
    node.ready()
    # Not measured, and with a long limit: the node may write a full backup before its first increment.
    recovery_point(0, STEP_WITHIN_S)
    delays = [recovery_point(number, COVERED_WITHIN_S) for number in range(1, CHANGES + 1)]
    print(f"recovery point: at most {max(delays):.1f} s in {CHANGES} changes")

    node.kill()
    began = time.monotonic()
    took = duration(["restore", "--from", backups, "--config", restored.config])
    restored.start(program)
    restored.ready()
    newest = send(restored, key, "GET", NEWEST).json()["content"]
    total = time.monotonic() - began
    if newest != CHANGES:
        raise SystemExit(f"the restored cluster has change {newest}, not {CHANGES}")
    print(f"restore: {size:.0f} MB in {took:.1f} s, {size / took:.0f} MB/s; {total:.1f} s until the new cluster "
          "served the last change")
    if total > RESTORED_WITHIN_S:
        raise OverLimit(f"over the limit of {RESTORED_WITHIN_S} s")
