"""Harmless changes on a bad day. Each must stay through its guard, although pods may be switched back for a while."""
import asyncio
import json
import random
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from functools import partial

from harness.checks import Failure, equal
from rig.case import Case
from rig.frameworks import OUTAGE_SHOP
from rig.pages import Page
from rig.service import BANNER, OLD, Service
from rig.small_fleet import POLL_PAUSE_S, SmallFleet

from .small_harmless import has_seen, started, stays
from .small_harms import gets

PODS = 3
OUTAGE_S = 120
# This is longer than the five minutes after which failures on both sides undo a change.
EMERGENCY_S = 360
EXPIRED_CALLS = 300
ALERT_WITHIN_S = 300
Step = Callable[[SmallFleet], Awaitable[None]]


async def fifteen_seconds_after(fleet: SmallFleet, changed_pods: int) -> None:
    await fleet.changed_pods(changed_pods)
    await asyncio.sleep(15)


async def thirty_seconds_into_guard(fleet: SmallFleet) -> None:
    await fleet.guard_begins.wait()
    await asyncio.sleep(30)


async def is_alerted(fleet: SmallFleet, text: str, except_kind: str = "") -> None:
    deadline = time.monotonic() + ALERT_WITHIN_S
    while True:
        alerts = (await fleet.service.operator.get("alerts"))["items"]
        if any(text in json.dumps(alert) for alert in alerts if alert["kind"] != except_kind):
            return
        if time.monotonic() > deadline:
            raise Failure(f"after {ALERT_WITHIN_S} s, no alert has {text!r}: {alerts}")
        await asyncio.sleep(POLL_PAUSE_S)


async def kill_a_pod(fleet: SmallFleet) -> None:
    await fleet.service.pods[0].kill()
    await is_alerted(fleet, "guard_crash")


async def interrupt(fleet: SmallFleet, dependency: str = "database") -> None:
    (fleet.service.folder / dependency).touch()
    await asyncio.sleep(OUTAGE_S)
    (fleet.service.folder / dependency).unlink()


async def expire_a_token(fleet: SmallFleet) -> None:
    """One client retries each second, and its calls reach all pods."""
    account = Page("GET /account", statuses=(401,))
    for _ in range(EXPIRED_CALLS):
        await fleet.visit(random.choice(fleet.service.pods), account, "expired")
        await asyncio.sleep(random.expovariate(1))
    has_seen(fleet, account, 401)


async def break_another_key(fleet: SmallFleet) -> None:
    """An emergency change fails 45 % of the calls until its repair. An alert beside its own must call it a suspect."""
    operator = fleet.service.operator
    await operator.set(BANNER, {"text": "broken"}, "--emergency=the banner is wrong")
    alerted = is_alerted(fleet, "the newer change at revision", except_kind="emergency_change")
    await asyncio.gather(alerted, asyncio.sleep(EMERGENCY_S))
    await operator.set(BANNER, {"text": OLD}, "--emergency=the banner fails")


@dataclass(frozen=True)
class BadDay:
    wait: Step
    disturb: Step
    # The disturbance must give this status to some callers. No call may fail in another way.
    status: int | None = None

    async def play(self, service: Service) -> str:
        async def disturb() -> None:
            await self.wait(fleet)
            await self.disturb(fleet)

        fleet = await started(service, PODS)
        disturbance = service.spawn(disturb())
        summary = await stays(fleet, await fleet.change("answer"), self.status)
        await disturbance
        if self.status:
            equal(f"a caller got {self.status}", any(map(gets(self.status), fleet.visits)), True)
        return summary


IN_FIRST_STAGE = partial(fifteen_seconds_after, changed_pods=1)
IN_LAST_STAGE = partial(fifteen_seconds_after, changed_pods=PODS)
BAD_DAYS = {
    "emergency-in-guard": BadDay(thirty_seconds_into_guard, break_another_key, 500),
    "killed-pod": BadDay(thirty_seconds_into_guard, kill_a_pod),
    "database-in-first-stage": BadDay(IN_FIRST_STAGE, interrupt, 502),
    "database-in-last-stage": BadDay(IN_LAST_STAGE, interrupt, 502),
    "database-in-guard": BadDay(thirty_seconds_into_guard, interrupt, 502),
    "payments-in-guard": BadDay(thirty_seconds_into_guard, partial(interrupt, dependency="payments"), 502),
    "expired-token": BadDay(IN_FIRST_STAGE, expire_a_token),
}


async def ignored_job(service: Service) -> str:
    """The change ends a regular job on purpose, so the pages are stale, with their usual statuses."""
    service.variables["JOB"] = "timed"
    fleet = await started(service, PODS)
    verdict = await fleet.change("empty-customers", "--ignore-route=job forward_logs")
    summary = await stays(fleet, verdict, 200, 303)
    equal("a caller got a stale page", any(map(gets(200), fleet.visits)), True)
    return summary


CASES = [
    *(Case(topic, day.play, OUTAGE_SHOP) for topic, day in BAD_DAYS.items()),
    Case("ignored-job", ignored_job, OUTAGE_SHOP),
]
