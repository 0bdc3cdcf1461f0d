"""What a running node has used so far, from /proc and from the allocator of tests/allocations."""
import contextlib
import os
import socket
from pathlib import Path

ALLOCATIONS, ALLOCATED, SWITCHES, FAULTS, WRITTEN, CPU = (
    "allocations", "allocated bytes", "context switches", "page faults", "bytes to disk", "CPU µs")
type Counts = dict[str, float]
switches_by_thread: dict[int, dict[str, int]] = {}


def fields(file: Path) -> dict[str, str]:
    return {name: value for name, _, value in (line.partition(":") for line in file.read_text().splitlines())}


def allocations(pid: int) -> Counts:
    """Empty if the program does not count them."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(10)
        try:
            connection.connect(f"\0counting-guardian-{pid}")
        except ConnectionRefusedError:
            return {}
        with connection.makefile() as answer:
            return dict(zip((ALLOCATIONS, ALLOCATED), map(float, answer.read().split()), strict=True))


def context_switches(pid: int) -> int:
    """Only those for which a thread had to wait, because the others depend on what else the machine runs. A thread that
    has ended keeps the count that it had at the last call."""
    threads = switches_by_thread.setdefault(pid, {})
    for thread in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            threads[thread.name] = int(fields(thread / "status")["voluntary_ctxt_switches"])
    return sum(threads.values())


def counts(pid: int) -> Counts:
    # Fields 10, 14 and 15 of proc_pid_stat(5). The name of the command before them may contain spaces.
    stat = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return allocations(pid) | {
        SWITCHES: context_switches(pid),
        FAULTS: int(stat[7]),
        WRITTEN: int(fields(Path(f"/proc/{pid}/io"))["write_bytes"]),
        CPU: (int(stat[11]) + int(stat[12])) * 1e6 / os.sysconf("SC_CLK_TCK"),
    }


def resident_mb(pid: int) -> float:
    return int(fields(Path(f"/proc/{pid}/status"))["VmRSS"].split()[0]) / 1024
