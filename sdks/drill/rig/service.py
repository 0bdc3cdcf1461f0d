"""The service of one case: its configs, its pods and their callers."""
import asyncio
import contextlib
import json
import os
import random
import time
from collections import Counter
from collections.abc import Callable, Coroutine

from harness.driver import PROGRAMS

from .calls import PATIENCE_S, Call, Outcome, timed
from .frameworks import CELERY, GO, OUTAGE_SHOP, Framework
from .pod import CeleryPod, Pod
from .processes import reserved_port, running, until
from .server import Operator

LIMITS = "checkout.limits"
BANNER = "checkout.banner"
POOL = "checkout.pool"
FLAG = "checkout.new"
# The labels of the two versions of LIMITS. An application answers with the label that it runs.
OLD = "old"
NEW = "new"
WARM_UP_S = 45
# Starts cost more CPU than anything else, and would disturb the cases that are running.
STARTS = asyncio.Semaphore(2)


class Service(contextlib.AsyncExitStack):
    """Callers do not wait for each other, so a hang does not reduce the load."""

    def __init__(self, framework: Framework, operator: Operator, is_messy: bool) -> None:
        super().__init__()
        self.framework = framework
        self.operator = operator
        self.is_messy = is_messy
        self.folder = operator.folder
        self.pods: list[Pod] = []
        self.path = "/"
        self.calls_per_second = 3.0 * framework.workers
        self.patience_s = PATIENCE_S
        self.callers: Callable[[Pod], Coroutine[object, object, None]] = self._send_traffic
        # The ids of instances are numbered for each service of a host, so each case needs its own name.
        self.variables = operator.project.variables() | {"SERVICE": f"{operator.project.name}-{os.getpid()}"}
        self._tasks: set[asyncio.Task[None]] = set()
        self.push_async_callback(self._stop)

    async def start(self, pods: int = 4, idle_pods: int = 0, action: str = "answer") -> None:
        await self._configure(action)
        if self.framework is CELERY:
            await self._start_broker()
        for pod in (await self.add_pods(pods + idle_pods))[idle_pods:]:
            pod.has_traffic = True

        await asyncio.sleep(WARM_UP_S)
        if self.is_messy:
            await self.operator.set("checkout.theme", {"dark": True}, "--stages=25%+manual")
        self.forget_calls()

    async def add_pods(self, count: int) -> list[Pod]:
        """Returns them once they answer their probes. They have no traffic yet."""
        async with contextlib.nullcontext() if self.pods else STARTS:
            return [await self._add_pod() for _ in range(count)]

    def spawn(self, work: Coroutine[object, object, None]) -> asyncio.Task[None]:
        """Runs the work until the case ends. An exception in it fails the case."""
        def forget(task: asyncio.Task[None]) -> None:
            if task.cancelled() or not task.exception():
                self._tasks.discard(task)

        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(forget)
        return task

    def forget_calls(self) -> None:
        for pod in self.pods:
            pod.calls.clear()

    def failures(self) -> dict[str, int]:
        outcomes = (call.outcome for pod in self.pods for call in pod.calls)
        return dict(Counter(outcome.value for outcome in outcomes if outcome is not Outcome.GOOD))

    async def serves(self, body: str, within_s: float = 180) -> None:
        """Waits until each pod with traffic has given this answer to four more callers in a row."""
        earlier = {pod: len(pod.calls) for pod in self.pods if pod.has_traffic}

        def does(pod: Pod) -> bool:
            latest = pod.calls[earlier[pod]:][-4:]
            return sum(call.outcome is Outcome.GOOD and call.body == body for call in latest) == 4

        await until(f"all callers of {self.path} get {body!r}", lambda: earlier and all(map(does, earlier)), within_s)

    async def set_further_configs(self) -> None:
        """Writes what the application reads beside LIMITS."""
        if self.framework in (GO, OUTAGE_SHOP):
            await self.operator.set(BANNER, {"text": OLD})
        if self.framework is GO:
            await self.operator.set(POOL, {"size": 10})
            await self.operator.run("flag", "set", FLAG, "--on")

    async def _configure(self, action: str) -> None:
        operator = self.operator
        if self.is_messy:
            await operator.run("env", "create", "common", "--abstract")
            await operator.run("env", "create", "prod", "--base=common", "--unprotected")
            operator.environment = "common"
            self.variables["GUARDIAN_ENVIRONMENT"] = "prod"
        await operator.set(LIMITS, {"label": OLD, "action": action})
        if self.is_messy:
            await operator.set(LIMITS, {"region": "eu"}, "--merge", "--env=prod")
            await operator.run("set", LIMITS, "--secret=/password", "--env=prod", typed="correct horse")
        await self.set_further_configs()

    async def _start_broker(self) -> None:
        port = self.enter_context(reserved_port())
        log = self.folder / "redis.log"
        command = [str(PROGRAMS / "python/redis-server"), "--bind", "127.0.0.1", "--port", str(port), "--save", ""]
        await self.enter_async_context(running(command, {}, log))
        await until("Redis is ready", lambda: "Ready to accept" in log.read_text())
        self.variables["BROKER"] = f"redis://127.0.0.1:{port}"

    async def _add_pod(self) -> Pod:
        kind = CeleryPod if self.framework is CELERY else Pod
        port = self.enter_context(reserved_port())
        pod = kind(self.framework, port, self.folder / f"pod-{len(self.pods)}", self.variables)
        self.pods.append(pod)
        self.spawn(pod.supervise())
        self.spawn(self.callers(pod))
        await until(f"{pod.folder.name} has started", lambda: pod.starts)
        return pod

    async def _send_traffic(self, pod: Pod) -> None:
        while not pod.is_removed:
            await asyncio.sleep(random.uniform(0.5, 1.5) / self.calls_per_second)
            if pod.has_traffic:
                self.spawn(self._call(pod))

    async def _call(self, pod: Pod) -> None:
        call = await timed(pod.call(self.path), self.patience_s) if pod.has_route else Call(Outcome.NO_ROUTE)
        previous = pod.calls[-1] if pod.calls else None
        pod.calls.append(call)
        if not previous or previous.outcome is not call.outcome or previous.body != call.body:
            with (self.folder / "callers.log").open("a") as log:
                print(time.strftime("%T"), pod.folder.name, call.outcome.value, json.dumps(call.body), file=log)

    async def _stop(self) -> None:
        for task in self._tasks:
            task.cancel()
        for ending in await asyncio.gather(*self._tasks, return_exceptions=True):
            if isinstance(ending, Exception):
                raise ending
