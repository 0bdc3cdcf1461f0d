"""An application under a supervisor that probes and restarts it with the default periods of Kubernetes."""
import asyncio
import contextlib
import os
import signal
import time
from collections.abc import Awaitable
from pathlib import Path

from harness.driver import isolated_variables

from .calls import Call, Outcome, request, submit_job, timed
from .frameworks import Framework
from .processes import running, until

PROBE_PERIOD_S = 10
PROBE_TIMEOUT_S = 1
PROBE_FAILURES = 3
GRACE_S = 30
RESTART_AFTER_S = 10


class Pod:
    """`calls` is what its callers have seen. Its folder, with the SDK's cache, survives a restart."""

    def __init__(self, framework: Framework, port: int, folder: Path, variables: dict[str, str]) -> None:
        folder.mkdir()
        self.framework = framework
        self.port = port
        self.folder = folder
        self.log = folder.with_suffix(".log")
        self.variables = isolated_variables(folder) | variables | {"PORT": str(port), "HOME": str(folder)}
        # The pods have one host name, so they must see the lock files with which an SDK numbers its instances.
        self.variables["TMPDIR"] = str(folder.parent)
        self.calls: list[Call] = []
        self.has_traffic = False
        self.has_route = True
        self.is_removed = False
        self.restarts = True
        self.starts = 0
        # How often the process has ended with an error of its own, and not by a signal.
        self.crashes = 0
        self.probe_timeout_s = PROBE_TIMEOUT_S
        self.probe_kills = 0

    def call(self, path: str) -> Awaitable[Call]:
        return request(self.port, path)

    async def is_alive(self) -> bool:
        call = await timed(request(self.port, "/healthz", "kube-probe/1.33"), self.probe_timeout_s)
        return call.outcome is Outcome.GOOD

    def has_served(self, body: str) -> bool:
        return any(call.body == body for call in self.calls)

    async def supervise(self) -> None:
        while not self.is_removed:
            async with running(self.framework.command(self.port), self.variables, self.log) as self._process:
                probing = asyncio.create_task(self._probe())
                try:
                    if await self._process.wait() in range(1, 128):
                        self.crashes += 1
                finally:
                    probing.cancel()
            if not self.restarts:
                return
            await asyncio.sleep(RESTART_AFTER_S)

    async def terminate(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            self._process.terminate()
            try:
                async with asyncio.timeout(GRACE_S):
                    await self._process.wait()
            except TimeoutError:
                self._process.kill()

    async def kill(self) -> None:
        """Fails no call, because the pod has no traffic from before its end until it is ready again."""
        self.has_traffic = False
        await asyncio.sleep(2)
        starts = self.starts
        os.killpg(self._process.pid, signal.SIGKILL)
        await until(f"{self.folder.name} is ready again", lambda: self.starts > starts and self.has_route)
        self.has_traffic = True

    async def remove(self) -> None:
        """Lets the last requests end first."""
        self.has_traffic = False
        self.is_removed = True
        await asyncio.sleep(2)
        await self.terminate()

    async def _probe(self) -> None:
        while not await self.is_alive():
            await asyncio.sleep(0.25)
        self.starts += 1

        failures = 0
        while failures < PROBE_FAILURES:
            await asyncio.sleep(PROBE_PERIOD_S)
            failures = 0 if await self.is_alive() else failures + 1
        self.probe_kills += 1
        await self.terminate()


class CeleryPod(Pod):
    """Has a queue of its own, so that a job without a result can be traced to its pod."""

    def call(self, path: str) -> Awaitable[Call]:
        return submit_job(int(self.variables["BROKER"].rpartition(":")[2]), f"q{self.port}")

    async def is_alive(self) -> bool:
        heartbeat = self.folder / "heartbeat"
        return heartbeat.exists() and time.time() - heartbeat.stat().st_mtime < PROBE_PERIOD_S
