"""Changes that must be aborted in their first stage, with the code of their harm."""
import asyncio
from dataclasses import dataclass

from harness.checks import contains, equal
from rig.calls import PATIENCE_S, Outcome, request, timed
from rig.case import Case
from rig.frameworks import AXUM, CELERY, EXPRESS, FASTAPI, FRAMEWORKS, GO, SCRIPT
from rig.processes import until
from rig.rollout import STAGES, Rollout, Symptom
from rig.service import FLAG, NEW, OLD, POOL, Service


def ends_as(outcome: Outcome) -> Symptom:
    return lambda call: call.outcome is outcome


@dataclass(frozen=True)
class Harm:
    action: str
    symptom: Symptom
    codes: set[str]

    async def play(self, service: Service) -> str:
        await service.start()
        # The place of a recycled worker in the cohort may go to another pod. One pod must still be spared.
        framework = service.framework
        pods_at_most = len(service.pods) - 1 if framework.recycles_workers else framework.workers
        return await self.is_stopped(service, pods_at_most)

    async def is_stopped(self, service: Service, pods_at_most: int) -> str:
        rollout = await Rollout.of(service, self.action)
        verdict = await rollout.aborts(self.codes)
        # The calls that are still open count too.
        await asyncio.sleep(PATIENCE_S)
        # Nothing ends a hung job of Celery, whose parent still passes the probe.
        if not (self is HANG and service.framework is CELERY):
            await service.serves(OLD)
        return f"{verdict}, {rollout.harmed(self.symptom, pods_at_most)}"


# These services have one route, so a verdict may be about that route or about all requests.
ERRORS = Harm("fail", ends_as(Outcome.ERROR), {"error_rate", "failed_route"})
HANG = Harm("hang", ends_as(Outcome.TIMEOUT), {"hang"})
UNCAUGHT_ERROR = Harm("crash", ends_as(Outcome.DROPPED), {"crashed"})
# A killed process cannot report, so it is lost if its successor starts late.
KILL = Harm("crash", ends_as(Outcome.DROPPED), {"crashed", "lost"})
POLITE_EXIT = Harm("exit", ends_as(Outcome.DROPPED), {"repeated_exits", "restart_loop"})
DENIAL = Harm("deny", ends_as(Outcome.DENIED), {"client_errors", "failed_route"})
CUT = Harm("cut", ends_as(Outcome.CUT), ERRORS.codes)
SLOWDOWN = Harm("slow", lambda call: call.body == NEW and call.seconds >= 0.3, {"slowdown"})
SPIN = Harm("spin", lambda call: call.body == NEW, {"cpu_usage"})
WITHDRAWAL = Harm("withdraw", ends_as(Outcome.NO_ROUTE), {"lost_traffic"})
SHARED_LOCK = Harm("lock", lambda call: call.body == NEW and call.outcome is Outcome.ERROR, {"shared_failure"})


async def impatient_callers(service: Service) -> str:
    """The callers of a hung handler leave before their requests count as slow."""
    service.patience_s = 0.7
    return await HANG.play(service)


async def polite_exits(service: Service) -> str:
    await service.start(pods=8)
    return await POLITE_EXIT.is_stopped(service, pods_at_most=4)


async def exits_for_good(service: Service) -> str:
    """Nothing restarts the pods, so each exit looks like a scale-in."""
    await service.start(pods=8)
    for pod in service.pods:
        pod.restarts = False
    rollout = await Rollout.of(service, POLITE_EXIT.action)
    verdict = await rollout.aborts({"repeated_exits"})
    await asyncio.sleep(PATIENCE_S)
    return f"{verdict}, {rollout.harmed(POLITE_EXIT.symptom, at_most=4)}"


async def idle_beside_busy(service: Service) -> str:
    await service.start(idle_pods=4)
    return await ERRORS.is_stopped(service, pods_at_most=2)


async def lost_traffic(service: Service) -> str:
    async def balance() -> None:
        while True:
            for pod in service.pods:
                routes = await timed(request(pod.port, "/routes", "Envoy/HC"), PATIENCE_S)
                pod.has_route = routes.body == "/"
            await asyncio.sleep(2)

    service.spawn(balance())
    return await WITHDRAWAL.play(service)


async def canary_breaks_all(service: Service) -> str:
    summary = await SHARED_LOCK.play(service)
    equal("pods with errors", sum(any(map(ERRORS.symptom, pod.calls)) for pod in service.pods), len(service.pods))
    contains("the alerts", str([it["kind"] for it in (await service.operator.get("alerts"))["items"]]),
             "shared_failure")
    return summary


async def more_errors(service: Service) -> str:
    """The error rate rises from 55 % to 100 %."""
    await service.start(action="fail-often")
    rollout = await Rollout.of(service, "fail")
    verdict = await rollout.aborts(ERRORS.codes)
    await until("all pods are back", lambda: all(pod.calls[-1].body == OLD for pod in service.pods))
    return f"{verdict}, {rollout.harmed(lambda call: call.body == NEW and ERRORS.symptom(call), at_most=1)}"


async def failing_flag(service: Service) -> str:
    """The variants become strings, so that the application gets the default in its code."""
    service.path = "/flag"
    await service.start()
    command = await service.operator.run("flag", "set", FLAG, "--variant=on=yes", "--variant=off=no", STAGES)
    rollout = Rollout(service, command)
    verdict = await rollout.aborts({"error_rate"})
    await service.serves("true")
    return f"{verdict}, {rollout.harmed(lambda call: call.body == 'false', at_most=1)}"


async def invalid_start_value(service: Service) -> str:
    service.path = "/pool"
    await service.start()
    verdict = await Rollout(service, await service.operator.set(POOL, {"size": "many"}, STAGES)).aborts({"rejected"})

    # A new pod has no cache to fall back on.
    for pod in await service.add_pods(1):
        pod.has_traffic = True
    await service.serves("10")
    equal("failed calls", service.failures(), {})
    return f"{verdict}, and a new pod starts"


async def repeated_content(service: Service) -> str:
    """The damage lasts until a restart, so the victims of earlier attempts go on failing among the stable pods."""
    await service.start(pods=8)
    rollout = await Rollout.of(service, "damage", "--stages=10%")
    for attempt in range(1, 5):
        if attempt > 1:
            rollout = Rollout(service, await service.operator.run("change", "retry", str(rollout.number)))
            contains("the warning of a repetition", rollout.command.output, "stopped the same change")
        verdict = await rollout.aborts(ERRORS.codes)
        await asyncio.sleep(20)
        reach = rollout.harmed(ERRORS.symptom, at_most=attempt)
    return f"four aborts, the last with {verdict}, {reach}"


CASES = [
    Case("repeated-content", repeated_content),
    Case("4xx", DENIAL.play, is_messy=True),
    Case("slowdown", SLOWDOWN.play, is_messy=True),
    Case("lost-traffic", lost_traffic),
    Case("cpu-spin", SPIN.play, runs_alone=True),
    Case("polite-exits", polite_exits),
    Case("polite-exits", polite_exits, SCRIPT),
    Case("exits-for-good", exits_for_good),
    Case("more-errors", more_errors),
    Case("cut-responses", CUT.play),
    Case("canary-breaks-all", canary_breaks_all),
    Case("idle-beside-busy", idle_beside_busy),
    Case("failing-flag", failing_flag),
    Case("invalid-start-value", invalid_start_value),
    # Beside other cases, healthy pods would also miss the callers' deadline.
    Case("impatient-callers", impatient_callers, EXPRESS, runs_alone=True),
    *(Case("hang", HANG.play, it, is_messy=it is AXUM) for it in FRAMEWORKS),
    *(Case("errors", ERRORS.play, it, is_messy=it is FASTAPI) for it in FRAMEWORKS),
    *(Case("crash", (UNCAUGHT_ERROR if it in (GO, AXUM, EXPRESS) else KILL).play, it) for it in FRAMEWORKS),
]
