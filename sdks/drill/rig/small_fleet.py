"""A service of one to three pods in a protected environment, and what its callers get."""
import asyncio
import json
import random
import re
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from harness.checks import Failure

from .connections import NO_RESPONSE, PATIENCE_S, ConnectionPool, Response
from .frameworks import OUTAGE_SHOP
from .pages import Page, pages_of
from .pod import PROBE_FAILURES, PROBE_PERIOD_S, Pod
from .processes import until
from .server import Operator
from .service import LIMITS, NEW, OLD, Service

CALLS_PER_SECOND = 2
# The three pods of the outages get unequal loads.
UNEVEN_CALLS_PER_SECOND = (2.5, 1.5, 1.0)
# The applications answer 1 % of all requests with this status, and use it for nothing else that callers see.
USUAL_ERROR = 503
# Likewise, the shop of the outages refuses 3 % with this status.
USUAL_REFUSAL = 409
# These bodies are wrong answers, although they have a good status.
EMPTY_LIST = "[]"
STALE = "stale"
# A route without a past is untested. This one is still much shorter than that of a service which has run for a while.
WARM_UP_S = 150
# Each of the two stages and the guard may be held for three minutes.
ENDS_WITHIN_S = 1500
POLL_PAUSE_S = 5


@dataclass(frozen=True)
class Visit:
    pod: Pod
    page: Page
    user: str
    response: Response
    seconds: float
    ended_at: float

    @property
    def is_served(self) -> bool:
        return self.response.status in self.page.statuses and self.response.body not in (EMPTY_LIST, STALE)

    @property
    def is_harmed(self) -> bool:
        return not self.is_served and self.response.status not in (USUAL_ERROR, USUAL_REFUSAL)


@dataclass(frozen=True)
class Verdict:
    """How a change has ended, after its guard."""

    change: dict[str, Any]
    output: str
    seconds: float

    @property
    def guard(self) -> dict[str, Any]:
        return dict(self.change.get("guard", {}))

    @property
    def reason(self) -> str:
        return str(self.guard.get("reason") or self.change.get("reason"))

    @property
    def code(self) -> str:
        return str(self.change["rollout"].get("reason_code"))

    @property
    def is_taken_back(self) -> bool:
        return bool(self.change["state"] == "aborted" or self.guard.get("state") == "undone")

    def __str__(self) -> str:
        if self.change["state"] == "aborted":
            return f"aborted in stage {self.change['stage']} after {self.seconds:.0f} s"
        return f"{self.change['state']}, guard {self.guard.get('state')} after {self.seconds:.0f} s"


def is_judged(change: dict[str, Any]) -> bool:
    return bool(change["state"] == "rolling" or change.get("guard", {}).get("state") == "watching")


async def follow(operator: Operator, *arguments: str, guard_begins: asyncio.Event | None = None) -> Verdict:
    """Runs a command without a plan of its own, and waits for the end of its rollout and its guard."""
    began = time.monotonic()
    # The command asks twice a second while it waits, which is too much for all cases at once.
    start = await operator.attempt(*arguments, "--wait", "--wait-timeout=1s")
    if not (found := re.search(r"Rolling out change request (\d+)", start.output)):
        raise Failure(f"no rollout has started: {start.output}")
    number = found[1]

    while is_judged(change := await operator.get(f"changes/{number}?brief=true")):
        if time.monotonic() - began > ENDS_WITHIN_S:
            raise Failure(f"the change has no verdict after {ENDS_WITHIN_S} s: {change['rollout']['detail']}")
        if guard_begins and change["state"] == "applied":
            guard_begins.set()
        await asyncio.sleep(POLL_PAUSE_S)
    seconds = time.monotonic() - began

    await operator.run("change", "show", number)
    return Verdict(change, (await operator.attempt("rollout", "wait", number)).output, seconds)


class SmallFleet:
    """Each pod has callers that come at random times, and a readiness probe that can take it from them."""

    def __init__(self, service: Service) -> None:
        self.service = service
        self.pages = pages_of(service.framework)
        self.visits: list[Visit] = []
        # The label of each pod's last response.
        self.labels: dict[Pod, str] = {}
        self.guard_begins = asyncio.Event()
        self._pools: dict[Pod, ConnectionPool] = {}
        service.callers = self._send_traffic

    async def configure(self) -> None:
        service, operator = self.service, self.service.operator
        await operator.run("project", "init", operator.project.name)
        operator.environment = service.variables["GUARDIAN_ENVIRONMENT"] = "prod"
        # The pods have one host name, so a new worker may get the id of another pod's, and must find its counts.
        service.variables["GUARDIAN_CACHE_DIR"] = str(service.folder / "cache")
        await operator.set(LIMITS, {"label": OLD, "action": "answer"})
        await service.set_further_configs()

    async def add_pod(self) -> Pod:
        [pod] = await self.service.add_pods(1)
        pod.probe_timeout_s = PATIENCE_S
        self._pools[pod] = ConnectionPool(pod.port)
        self.service.callback(self._pools[pod].close)
        self.service.spawn(self._probe_readiness(pod))
        pod.has_traffic = True
        return pod

    async def start(self, pods: int) -> None:
        """Adds the pods that are missing, and lets the fleet work for a while."""
        while len(self._pools) < pods:
            await self.add_pod()
        await asyncio.sleep(WARM_UP_S)
        if self.harms():
            raise Failure(f"calls have failed before the change: {self.harms()}")

    async def change(self, action: str, *options: str) -> Verdict:
        document = json.dumps({"label": NEW, "action": action})
        return await follow(self.service.operator, "set", LIMITS, document, *options, guard_begins=self.guard_begins)

    async def changed_pods(self, count: int = 1) -> list[Pod]:
        """Waits until so many pods answer with the new label."""
        def found() -> list[Pod]:
            return [pod for pod, label in self.labels.items() if label == NEW]

        await until("callers see the change", lambda: len(found()) >= count, ENDS_WITHIN_S)
        return found()

    async def visit(self, pod: Pod, page: Page, user: str = "") -> Visit:
        user = user or f"user-{random.randrange(100_000)}"
        request, began = page.request(), time.monotonic()
        response = await self._pools[pod].send(request, user) if pod.has_route else Response(NO_RESPONSE)
        ended = time.monotonic()
        visit = Visit(pod, page, user, response, ended - began, ended)
        self.visits.append(visit)

        label = response.label or self.labels.get(pod, "")
        if not visit.is_served or label != self.labels.get(pod):
            with (self.service.folder / "callers.log").open("a") as log:
                print(time.strftime("%T"), pod.folder.name, request, response.status, label, file=log)
        self.labels[pod] = label
        return visit

    async def serves_again(self, symptom: Callable[[Visit], bool], within_s: float = 180) -> None:
        """The last caller that each pod has harmed comes back, until it is served with the old config."""
        deadline = time.monotonic() + within_s
        for harmed in {visit.pod: visit for visit in self.visits if visit.is_harmed or symptom(visit)}.values():
            while True:
                visit = await self.visit(harmed.pod, harmed.page, harmed.user)
                if visit.is_served and visit.response.label == OLD:
                    break
                if time.monotonic() > deadline:
                    raise Failure(f"{within_s} s after the end, {visit.page.pattern} still gets {visit.response}")
                await asyncio.sleep(2)

    def harms(self) -> dict[str, int]:
        return dict(Counter(f"{it.page.pattern}: {it.response.status}" for it in self.visits if it.is_harmed))

    async def _send_traffic(self, pod: Pod) -> None:
        is_uneven = self.service.framework is OUTAGE_SHOP
        per_second = UNEVEN_CALLS_PER_SECOND[self.service.pods.index(pod)] if is_uneven else CALLS_PER_SECOND
        while True:
            await asyncio.sleep(random.expovariate(per_second))
            if pod.has_traffic:
                self.service.spawn(self._visit_any(pod))

    async def _visit_any(self, pod: Pod) -> None:
        [page] = random.choices(self.pages, [page.percent for page in self.pages])
        await self.visit(pod, page)

    async def _probe_readiness(self, pod: Pod) -> None:
        failures = 0
        while True:
            response = await self._pools[pod].send("GET /readyz", agent="kube-probe/1.33")
            failures = 0 if 200 <= response.status < 400 else failures + 1
            pod.has_route = failures < PROBE_FAILURES
            await asyncio.sleep(PROBE_PERIOD_S)
