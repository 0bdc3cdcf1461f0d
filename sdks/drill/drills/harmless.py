"""Changes that must be applied, although something beside them resembles a harm."""
import asyncio
from functools import partial

from harness.checks import equal
from harness.driver import isolated_variables
from rig.calls import PATIENCE_S, Outcome, timed
from rig.case import Case
from rig.frameworks import EXPRESS, FRAMEWORKS, SCRIPT, SHORT_JOB
from rig.pod import Pod
from rig.processes import running
from rig.rollout import Rollout
from rig.service import NEW, Service

# A disturbance begins this long after the canary has taken the change, which is within the first bake.
DISTURB_AFTER_S = 15


async def plain(service: Service, action: str = "answer") -> str:
    await service.start()
    rollout = await Rollout.of(service, action)
    return await rollout.passes()


async def outage_fix(service: Service) -> str:
    """All requests fail at once before the change, and succeed in 300 ms with it."""
    await service.start(action="fail")
    rollout = await Rollout.of(service, "slow")
    summary = await rollout.applies()
    await service.serves(NEW)
    return summary


async def night(service: Service) -> str:
    service.calls_per_second = 1 / 20
    return await plain(service)


async def scale_in(service: Service) -> str:
    """Half of the pods leave, and both canaries are among them."""
    await service.start(pods=8)
    rollout = await Rollout.of(service, "answer")
    canaries = await rollout.canaries(2)
    await asyncio.sleep(DISTURB_AFTER_S)

    others = [pod for pod in service.pods if pod not in canaries]
    await asyncio.gather(*(pod.remove() for pod in canaries + others[:2]))
    return await rollout.passes()


async def blue_to_green(service: Service, keeps_blue: bool) -> str:
    await service.start()
    blue = list(service.pods)
    rollout = await Rollout.of(service, "answer")
    await rollout.canaries()
    await asyncio.sleep(DISTURB_AFTER_S)

    green = await service.add_pods(len(blue))
    for pod in service.pods:
        pod.has_traffic = pod in green
    if not keeps_blue:
        await asyncio.sleep(30)
        await asyncio.gather(*(pod.remove() for pod in blue))
    return await rollout.passes()


async def deploy(service: Service) -> str:
    await service.start()
    rollout = await Rollout.of(service, "answer")
    await rollout.canaries()
    for old in list(service.pods):
        await asyncio.sleep(DISTURB_AFTER_S)
        for new in await service.add_pods(1):
            new.has_traffic = True
        await old.remove()
    return await rollout.passes()


async def call_forever(pod: Pod, path: str, expected: Outcome, pause_s: float = 0, patience_s: float = 90) -> None:
    while True:
        equal(f"the outcome of {path}", (await timed(pod.call(path), patience_s)).outcome, expected)
        await asyncio.sleep(pause_s)


async def long_jobs(service: Service) -> str:
    """The only work of each pod is a job of ten minutes, which began before the change."""
    await service.start(pods=0, idle_pods=4)
    jobs = asyncio.gather(*(timed(pod.call("/job"), 600 + PATIENCE_S) for pod in service.pods))
    await asyncio.sleep(60)
    rollout = await Rollout.of(service, "answer")
    await rollout.applies()
    equal("the outcomes of the jobs", {job.outcome for job in await jobs}, {Outcome.GOOD})

    for pod in service.pods:
        pod.has_traffic = True
    return await rollout.passes()


async def long_polls(service: Service) -> str:
    """Each pod always has five open requests, which take 45 seconds."""
    await service.start()
    for _ in range(5):
        for pod in service.pods:
            service.spawn(call_forever(pod, "/poll", Outcome.GOOD))
        await asyncio.sleep(9)
    rollout = await Rollout.of(service, "answer")
    return await rollout.passes()


async def scanner(service: Service) -> str:
    """Three quarters of the canary's responses become 404."""
    await service.start()
    rollout = await Rollout.of(service, "answer")
    for pod in await rollout.canaries():
        service.spawn(call_forever(pod, "/missing", Outcome.DENIED, pause_s=0.1))
    return await rollout.passes()


async def short_job(service: Service) -> str:
    """Another service reads the key for two seconds, twice a minute."""
    async def schedule() -> None:
        variables = isolated_variables(service.folder) | service.variables
        variables["SERVICE"] += "-job"
        while True:
            async with running(SHORT_JOB.command(), variables, service.folder / "job.log") as job:
                equal("the exit status of the job", await job.wait(), 0)
            await asyncio.sleep(28)

    await service.start()
    service.spawn(schedule())
    rollout = await Rollout.of(service, "answer")
    return await rollout.passes()


CASES = [
    Case("long-jobs", long_jobs),
    Case("outage-fix", outage_fix),
    Case("night", night),
    Case("scale-in", scale_in),
    Case("blue-stops", partial(blue_to_green, keeps_blue=False)),
    Case("blue-stays", partial(blue_to_green, keeps_blue=True)),
    Case("cold-cache", partial(plain, action="empty-cache")),
    Case("long-polls", long_polls),
    Case("scanner", scanner),
    Case("deploy", deploy, is_messy=True),
    Case("short-job", short_job, SCRIPT),
    *(Case("harmless", plain, it, is_messy=it is EXPRESS) for it in FRAMEWORKS),
]
