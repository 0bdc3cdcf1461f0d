"""Changes to the config of a proxy without an SDK. Every harm passes the proxy's own check and the health check."""
from dataclasses import replace

from harness.checks import Failure, equal
from rig.case import Case
from rig.connections import NO_RESPONSE
from rig.processes import until
from rig.proxies import PROXIES
from rig.proxy_fleet import ProxyFleet
from rig.service import NEW, OLD, Service
from rig.small_fleet import Verdict

IMPATIENCE_S = 10


async def started(service: Service) -> ProxyFleet:
    fleet = ProxyFleet(service)
    await fleet.start()
    return fleet


async def is_stopped(fleet: ProxyFleet, verdict: Verdict) -> str:
    """Demands that the change has reached one host, and that this host serves again, also after a restart."""
    reached = fleet.reached()
    if len(reached) != 1 or verdict.change["state"] != "aborted":
        raise Failure(f"the change is harmful, but it reached {len(reached)} hosts, and was {verdict}: "
                      f"{verdict.reason}; failed calls: {fleet.failures()}")

    await fleet.serves(OLD)
    equal("the hosts that the change has reached", len(fleet.reached()), 1)
    failed_calls = sum(fleet.failures().values())

    # A bad file that was left behind shows only at the next start.
    await reached[0].start_proxy()
    await fleet.serves(OLD)
    code = verdict.change["rollout"]["reason_code"]
    return f"`{code}` after {verdict.seconds:.0f} s, {failed_calls} failed calls: {verdict.reason}"


def has_seen(fleet: ProxyFleet, *statuses: int) -> None:
    """A case proves nothing if its harm did not happen."""
    if not any(response.status in statuses for response in fleet.responses()):
        raise Failure(f"no caller got a status of {statuses}; failed calls: {fleet.failures()}")


async def wrong_port(service: Service) -> str:
    fleet = await started(service)
    verdict = await fleet.change(replace(fleet.site, upstream_port=fleet.closed_port()))
    has_seen(fleet, 502, 503)
    return await is_stopped(fleet, verdict)


async def refusal(service: Service) -> str:
    fleet = await started(service)
    verdict = await fleet.change(replace(fleet.site, refused_prefix="/api"))
    has_seen(fleet, 403)
    return await is_stopped(fleet, verdict)


async def redirect_loop(service: Service) -> str:
    fleet = await started(service)
    verdict = await fleet.change(replace(fleet.site, redirects_to_itself=True))
    has_seen(fleet, 301)
    return await is_stopped(fleet, verdict)


async def hang(service: Service) -> str:
    """The callers give up long before the proxy does, so it never answers with an error."""
    fleet = await started(service)
    for host in fleet.hosts:
        host.patience_s = IMPATIENCE_S
    verdict = await fleet.change(replace(fleet.site, upstream_port=await fleet.listen(delay_s=None)))
    has_seen(fleet, NO_RESPONSE)
    return await is_stopped(fleet, verdict)


async def failed_reload(service: Service) -> str:
    """The proxy cannot listen on its upstream's port. It keeps its old config, and would not start again."""
    fleet = await started(service)
    verdict = await fleet.change(replace(fleet.site, taken_port=fleet.site.upstream_port))
    # HAProxy tries for some seconds, and the health check may end the rollout before that.
    await until("a proxy has failed to listen", lambda: any(host.has_failed_to_listen() for host in fleet.hosts))
    return await is_stopped(fleet, verdict)


async def harmless(service: Service) -> str:
    """The change moves /api to an equally good upstream, and switches compression on."""
    fleet = await started(service)
    verdict = await fleet.change(replace(fleet.site, upstream_port=await fleet.listen(), compresses=True))
    if verdict.guard.get("state") != "passed" or verdict.guard.get("ended_early"):
        raise Failure(f"the change is harmless, but it was {verdict}: {verdict.reason}")

    await fleet.serves(NEW)
    equal("failed calls", fleet.failures(), {})
    return str(verdict)


PLAYS = {"harmless": harmless, "403": refusal, "redirect-loop": redirect_loop, "hang": hang, "wrong-port": wrong_port,
         "failed-reload": failed_reload}
CASES = [Case(topic, play, proxy) for topic, play in PLAYS.items() for proxy in PROXIES]
