"""Changes from public outages, most of which harm only a part of the calls. Each must be aborted or undone."""
import asyncio
import json
from dataclasses import dataclass
from functools import partial

from harness.checks import Failure, contains, equal
from rig.case import Case
from rig.frameworks import AXUM, EXPRESS, GO, OUTAGE_SHOP, SPRING
from rig.processes import until
from rig.service import LIMITS, NEW, OLD, Service
from rig.small_fleet import EMPTY_LIST, STALE, Visit, follow

from .outage_harmless import PODS, kill_a_pod, thirty_seconds_into_guard
from .small_harmless import started
from .small_harms import DEAD_ROUTE, Symptom, cut_off, gets, is_stopped

FAILURES = frozenset({"error_rate", "failed_route"})
REFUSALS = frozenset({"client_errors"})
LOGGED = "the service logged"
SLOW_S = 0.6
RESUBMIT_AFTER_S = 30
# An attempt that is still rolling out after this long waits for a cohort.
ATTEMPT_S = 180


def reads(body: str) -> Symptom:
    return lambda visit: visit.response.body == body


def waits_for_checkout(visit: Visit) -> bool:
    return visit.page.pattern == "POST /checkout" and visit.response.label == NEW and visit.seconds >= SLOW_S


@dataclass(frozen=True)
class Outage:
    action: str
    symptom: Symptom
    codes: frozenset[str]
    # The reason must name this route, job or signal.
    subject: str = ""
    # The change must abort in its first stage, and reach one pod.
    stays_in_cohort: bool = False
    # The last harmed call must end at most this long after the first.
    ends_within_s: float = float("inf")
    # The shop has a background job if this is "timed" or "untimed".
    job: str = ""

    async def play(self, service: Service) -> str:
        service.variables["JOB"] = self.job
        fleet = await started(service, PODS)
        verdict = await fleet.change(self.action)
        summary = await is_stopped(fleet, verdict, self.symptom)

        harmed = [visit for visit in fleet.visits if self.symptom(visit)]
        reached = {visit.pod for visit in fleet.visits if visit.response.label == NEW}
        seconds = harmed[-1].ended_at - harmed[0].ended_at
        if self.stays_in_cohort and (verdict.change["state"] != "aborted" or len(reached) > 1):
            raise Failure(f"the change reached {len(reached)} pods instead of its first cohort, and was {summary}")
        if seconds > self.ends_within_s:
            raise Failure(f"the harm lasted {seconds:.0f} s, not {self.ends_within_s}, and the change was {summary}")
        if verdict.code not in self.codes:
            raise Failure(f"expected {' or '.join(sorted(self.codes))}, not {verdict.code}; the change was {summary}")
        contains(f"the reason of a change that was {verdict}", verdict.reason, self.subject)
        return f"`{verdict.code}`, harm for {seconds:.0f} s, {summary}"


OUTAGES = {
    "removed-key": Outage("remove-key", gets(401), REFUSALS, stays_in_cohort=True),
    "small-pool": Outage("shrink-pool", gets(504), FAILURES),
    "wrong-network": Outage("switch-network", gets(504), FAILURES),
    "missing-module": Outage("remove-module", gets(500), FAILURES),
    "stopped-job": Outage("empty-customers", reads(STALE), frozenset({"lost_traffic"}), "forward_logs", job="timed"),
    "logged-error": Outage("expire-secret", reads(EMPTY_LIST), frozenset({"error_rate"}), LOGGED, stays_in_cohort=True),
    "logging-job": Outage("change-password", reads(STALE), frozenset({"error_rate"}), LOGGED, stays_in_cohort=True,
                          job="untimed"),
    "403": Outage("deny-most", gets(403), REFUSALS, stays_in_cohort=True, ends_within_s=60),
    "429": Outage("throttle-all", gets(429), REFUSALS, stays_in_cohort=True, ends_within_s=60),
    "refused-route": Outage("deny-home", gets(403), frozenset({"failed_route"}), "GET / ", stays_in_cohort=True,
                            ends_within_s=60),
    "slow-route": Outage("drop-index", waits_for_checkout, frozenset({"slowdown"}), "POST /checkout"),
    "overloaded-store": Outage("drop-cache", gets(502), frozenset({"shared_failure"})),
}


async def two_killed_pods(service: Service) -> str:
    """The guard excuses one crash. A second one looks like a change that crashes all pods late."""
    async def kill_two() -> None:
        await thirty_seconds_into_guard(fleet)
        await kill_a_pod(fleet)
        await service.pods[1].kill()

    fleet = await started(service, PODS)
    killing = service.spawn(kill_two())
    verdict = await fleet.change("answer")
    equal(f"the guard of a change that was {verdict}", verdict.guard.get("state"), "undone")
    await killing
    await until("all callers get the old config", lambda: set(fleet.labels.values()) == {OLD})
    return f"{verdict}: {verdict.reason}"


async def three_attempts(service: Service) -> str:
    """The damage lasts until a restart. A generator submits it again after each abort, with a new serial number."""
    fleet = await started(service, PODS)
    aborts = 0
    while aborts < PODS:
        document = json.dumps({"label": NEW, "action": "damage", "serial": aborts})
        try:
            verdict = await asyncio.wait_for(follow(service.operator, "set", LIMITS, document), ATTEMPT_S)
        except TimeoutError:
            break
        equal(f"the state after {aborts} aborts", verdict.change["state"], "aborted")
        aborts += 1
        await asyncio.sleep(RESUBMIT_AFTER_S)

    damaged = {visit.pod for visit in fleet.visits if visit.is_harmed}
    summary = f"{aborts} aborts, and {len(damaged)} of {PODS} pods fail"
    if not aborts or not 0 < len(damaged) < PODS:
        raise Failure(f"expected an abort, a damaged pod and a healthy one, but there were {summary}")
    return summary


CASES = [
    *(Case(topic, outage.play, OUTAGE_SHOP) for topic, outage in OUTAGES.items()),
    Case("two-killed-pods", two_killed_pods, OUTAGE_SHOP),
    Case("three-attempts", three_attempts, OUTAGE_SHOP),
    Case("cut-off", partial(cut_off, pods=PODS), OUTAGE_SHOP),
    *(Case(f"{it.name}-dead-route", DEAD_ROUTE.play, it, prefix="outage") for it in (GO, EXPRESS, SPRING, AXUM)),
]
