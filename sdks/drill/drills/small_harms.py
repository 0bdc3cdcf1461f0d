"""Changes that break a part of a small service. They must be aborted or undone, with a reason that names that part."""
import re
from collections.abc import Callable
from dataclasses import dataclass

from harness.checks import Failure, contains, equal
from rig.case import Case
from rig.connections import NO_RESPONSE
from rig.frameworks import DATASETTE, FASTAPI_SHOP, FLASK_SHOP, GRPC, RECYCLED_FLASK_SHOP
from rig.peers import Firewall, WebhookReceiver
from rig.processes import until
from rig.rollout import COUNTS
from rig.service import FLAG, Service
from rig.small_fleet import SmallFleet, Verdict, Visit, follow

ALL_REQUESTS = "the service"
Symptom = Callable[[Visit], bool]


def gets(status: int) -> Symptom:
    return lambda visit: visit.is_harmed and visit.response.status == status


@dataclass(frozen=True)
class Harm:
    pods: int
    action: str
    # What its victims get.
    status: int
    # The reason must name this part of the service, and say with this verb what has happened to its calls.
    subject: str
    verb: str = "failed"
    code: str = "failed_route"

    async def play(self, service: Service) -> str:
        fleet = SmallFleet(service)
        await fleet.configure()
        await fleet.start(self.pods)
        return await self.is_named(fleet, await fleet.change(self.action))

    async def is_named(self, fleet: SmallFleet, verdict: Verdict) -> str:
        summary = await is_stopped(fleet, verdict, gets(self.status))
        equal(f"the code of a change that was {summary}", verdict.code, self.code)
        self.is_in(f"the reason of a change that was {verdict}", verdict.reason)
        self.is_in("the command's output", verdict.output)
        if self.subject != ALL_REQUESTS:
            route = self.subject.partition(" with the variant ")[0]
            contains("the command's advice", verdict.output, f"--ignore-route '{route}'")
        return summary

    def is_in(self, what: str, text: str) -> None:
        if not re.search(rf"{re.escape(self.subject)} {self.verb}{COUNTS}", text):
            raise Failure(f"{what}: expected the counts of both sides after '{self.subject} {self.verb}' in {text!r}")


async def is_stopped(fleet: SmallFleet, verdict: Verdict, symptom: Symptom) -> str:
    """Demands that callers have seen this symptom, that the change was taken back, and that they are served again."""
    if not verdict.is_taken_back:
        raise Failure(f"the change is harmful, but it was {verdict}; {sum(map(symptom, fleet.visits))} calls show "
                      f"the harm; failed calls: {fleet.harms()}")
    if not any(map(symptom, fleet.visits)):
        raise Failure(f"no caller saw the harm, and the change was {verdict}: {verdict.reason}")

    await fleet.serves_again(symptom)
    harmed = [visit.pod for visit in fleet.visits if visit.is_harmed or symptom(visit)]
    return f"{verdict}, {len(harmed)} failed calls on {len(set(harmed))} of {len(fleet.labels)} pods: {verdict.reason}"


DEAD_ROUTE = Harm(2, "break-checkout", 500, "POST /checkout")
HIDDEN_TABLE = Harm(3, "hide-orders", 403, "GET /shop/orders.json", "refused")
FAILING_LOGIN = Harm(1, "break-login", 500, "POST /login")
REDIRECT_LOOP = Harm(2, "redirect-all", 301, ALL_REQUESTS, "redirected")
RATE_LIMIT = Harm(3, "throttle-all", 429, ALL_REQUESTS, "(refused|throttled)", "client_errors")
FAILING_PROBE = Harm(1, "break-probe", NO_RESPONSE, "probe /readyz")
REFUSED_PROBE = Harm(1, "refuse-probe", NO_RESPONSE, "probe /readyz", "refused")
FAILING_VARIANT = Harm(2, "", 500, f"GET /products with the variant on of {FLAG}")
FAILING_METHOD = Harm(2, "break-checkout", 500, "gRPC shop.Shop/Checkout")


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


async def cut_off(service: Service, pods: int = 2) -> str:
    """The change blocks outgoing connections. Its pod never hears from Guardian again, so it must recover alone."""
    async def block() -> None:
        for pod in await fleet.changed_pods():
            firewalls[pod].blocks = True

    fleet = SmallFleet(service)
    await fleet.configure()
    firewalls = {}
    for _ in range(pods):
        firewall = Firewall(service.operator.project.cluster.entry.port)
        service.callback(firewall.close)
        service.variables["GUARDIAN_SERVER"] = firewall.url
        firewalls[await fleet.add_pod()] = firewall
    await fleet.start(len(firewalls))

    service.spawn(block())
    summary = await is_stopped(fleet, await fleet.change("block-connections"), gets(502))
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
