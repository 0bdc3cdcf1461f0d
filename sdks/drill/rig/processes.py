"""Processes and ports that a case owns, and waits with a deadline."""
import asyncio
import contextlib
import os
import signal
import socket
import subprocess
import time
from collections.abc import AsyncIterator, Callable, Iterator
from pathlib import Path

from harness.checks import Failure


@contextlib.contextmanager
def reserved_port() -> Iterator[int]:
    """Linux gives a bound port to nobody else, but lets a server with SO_REUSEADDR listen on it."""
    with socket.socket() as holder:
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        yield holder.getsockname()[1]


def is_listening(port: int) -> bool:
    with socket.socket() as client:
        client.settimeout(1)
        return client.connect_ex(("127.0.0.1", port)) == 0


@contextlib.asynccontextmanager
async def running(command: list[str], variables: dict[str, str],
                  log: Path) -> AsyncIterator[asyncio.subprocess.Process]:
    """Runs the command in the folder of its log. At the end, kills it with its children, as a container does."""
    with log.open("ab") as output:
        process = await asyncio.create_subprocess_exec(*command, env=variables, cwd=log.parent, stdout=output,
                                                       stderr=output, stdin=subprocess.DEVNULL, start_new_session=True)
    try:
        yield process
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        await process.wait()


async def until(what: str, is_true: Callable[[], object], within_s: float = 180) -> None:
    deadline = time.monotonic() + within_s
    while not is_true():
        if time.monotonic() > deadline:
            raise Failure(f"waited {within_s} s in vain until {what}")
        await asyncio.sleep(0.25)
