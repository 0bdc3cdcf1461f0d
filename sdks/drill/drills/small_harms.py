"""Changes that break a part of a small service. They must be aborted or undone, with a reason that names that part."""
import re
from dataclasses import dataclass

from harness.checks import Failure, equal
from rig.case import Case
from rig.connections import NO_RESPONSE
from rig.frameworks import DATASETTE, FASTAPI_SHOP, FLASK_SHOP, GRPC, RECYCLED_FLASK_SHOP
from rig.peers import Firewall, WebhookReceiver
from rig.processes import until
from rig.service import FLAG, Service
from rig.small_fleet import SmallFleet, Verdict, follow

RUN = r" [\d,]+ times in a row with the change\. Before, [\d,]+ of [\d,]+ calls"


@dataclass(frozen=True)
class Harm:
    pods: int
    action: str
    # What its victims get.
    status: int
    # How the reason begins to describe the run.
    words: str

    async def play(self, service: Service) -> str:
        fleet = SmallFleet(service)
        await fleet.configure()
        await fleet.start(self.pods)
        return await self.is_named(fleet, await fleet.change(self.action))

    async def is_named(self, fleet: SmallFleet, verdict: Verdict) -> str:
        summary = await is_stopped(fleet, verdict, self.status)
        self.is_in("the reason", verdict.reason)
        self.is_in("the command's output", verdict.output)
        return summary

    def is_in(self, what: str, text: str) -> None:
        if not re.search(re.escape(self.words) + RUN, text):
            raise Failure(f"{what}: expected a run after {self.words!r} in {text!r}")


async def is_stopped(fleet: SmallFleet, verdict: Verdict, status: int) -> str:
    """Demands that callers have got this status, that the change was taken back, and that they are served again."""
    if verdict.change["state"] != "aborted" and verdict.guard.get("state") != "undone":
        raise Failure(f"the change is harmful, but it was {verdict}; failed calls: {fleet.harms()}")
    if not any(visit.is_harmed and visit.response.status == status for visit in fleet.visits):
        raise Failure(f"no caller got the status {status}, and the change was {verdict}: {verdict.reason}")

    await fleet.serves_again()
    harmed = [visit.pod for visit in fleet.visits if visit.is_harmed]
    return f"{verdict}, {len(harmed)} failed calls on {len(set(harmed))} of {len(fleet.labels)} pods: {verdict.reason}"


DEAD_ROUTE = Harm(2, "break-checkout", 500, "POST /checkout failed")
HIDDEN_TABLE = Harm(3, "hide-orders", 403, "GET /shop/orders.json was refused with a 4xx status")
FAILING_LOGIN = Harm(1, "break-login", 500, "POST /login failed")
REDIRECT_LOOP = Harm(2, "redirect-all", 301, "requests were redirected")
RATE_LIMIT = Harm(3, "throttle-all", 429, "requests were refused with a 4xx status")
FAILING_PROBE = Harm(1, "break-probe", NO_RESPONSE, "probe /readyz failed")
REFUSED_PROBE = Harm(1, "refuse-probe", NO_RESPONSE, "probe /readyz was refused with a 4xx status")
FAILING_VARIANT = Harm(2, "", 500, f"GET /products with the variant on of {FLAG} failed")
FAILING_METHOD = Harm(2, "break-checkout", 500, "gRPC shop.Shop/Checkout failed")


async def dead_route_with_webhook(service: Service) -> str:
    receiver = WebhookReceiver()
    service.callback(receiver.close)
    await service.operator.run("webhook", "create", receiver.url, "--event=change.abort", "--event=rollout.undo")

    summary = await DEAD_ROUTE.play(service)
    await until("the webhook gets the end", lambda: receiver.events)
    DEAD_ROUTE.is_in("the webhook's reason", receiver.events[0]["data"].get("reason", ""))
    return summary


async def failing_variant(service: Service) -> str:
    """One in twenty users of a route with a fifth of the requests fails, which is as much as the usual errors."""
    fleet = SmallFleet(service)
    await fleet.configure()
    await service.operator.run("flag", "set", FLAG, "--on", "--default=off")
    await fleet.start(FAILING_VARIANT.pods)
    return await FAILING_VARIANT.is_named(fleet, await follow(service.operator, "flag", "set", FLAG, "--split=on=5"))


async def cut_off(service: Service) -> str:
    """The change blocks outgoing connections. Its pod never hears from Guardian again, so it must recover alone."""
    async def block() -> None:
        for pod in await fleet.changed_pods():
            firewalls[pod].blocks = True

    fleet = SmallFleet(service)
    await fleet.configure()
    firewalls = {}
    for _ in range(2):
        firewall = Firewall(service.operator.project.cluster.entry.port)
        service.callback(firewall.close)
        service.variables["GUARDIAN_SERVER"] = firewall.url
        firewalls[await fleet.add_pod()] = firewall
    await fleet.start(len(firewalls))

    service.spawn(block())
    summary = await is_stopped(fleet, await fleet.change("block-connections"), 502)
    equal("the pods that are still cut off", sum(firewall.blocks for firewall in firewalls.values()), 1)
    return summary


CASES = [
    Case("dead-route", dead_route_with_webhook, FASTAPI_SHOP),
    Case("dead-route", DEAD_ROUTE.play, RECYCLED_FLASK_SHOP),
    Case("refused-route", HIDDEN_TABLE.play, DATASETTE),
    Case("failing-login", FAILING_LOGIN.play, FLASK_SHOP),
    Case("redirect-loop", REDIRECT_LOOP.play, FASTAPI_SHOP),
    Case("rate-limit", RATE_LIMIT.play, FLASK_SHOP),
    Case("failing-probe", FAILING_PROBE.play, FLASK_SHOP),
    Case("refused-probe", REFUSED_PROBE.play, FASTAPI_SHOP),
    Case("failing-variant", failing_variant, FASTAPI_SHOP),
    Case("failing-method", FAILING_METHOD.play, GRPC),
    Case("cut-off", cut_off, FLASK_SHOP),
]
