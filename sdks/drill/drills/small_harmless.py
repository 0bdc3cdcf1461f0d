"""Changes to a small service that must stay through their guard, although something resembles a broken route."""
import asyncio
import random
from collections.abc import Callable
from dataclasses import replace

from harness.checks import Failure, equal
from rig.case import Case
from rig.frameworks import DATASETTE, FASTAPI_SHOP, FLASK_SHOP, RECYCLED_FLASK_SHOP
from rig.pages import Page
from rig.processes import until
from rig.service import NEW, Service
from rig.small_fleet import SmallFleet, Verdict

# Beside paths that nothing has, the scanner tries some below real routes.
SCANNED_PAGES = [Page(f"GET {path}", statuses=(404,))
                 for path in ("/.env", "/wp-admin/{}.php", "/backup-{}/db", "/shop/users", "/shop/products/9{}99.json")]
OUTAGE_S = 30


async def started(service: Service, pods: int, *further_pages: Page) -> SmallFleet:
    fleet = SmallFleet(service)
    fleet.pages += further_pages
    await fleet.configure()
    await fleet.start(pods)
    return fleet


async def stays(fleet: SmallFleet, verdict: Verdict, *excused_statuses: int | None) -> str:
    """Demands that the whole guard has passed, that all callers get the change, and that it has harmed none."""
    if verdict.guard.get("state") != "passed" or verdict.guard.get("ended_early"):
        raise Failure(f"the change is harmless, but it was {verdict}: {verdict.reason}")
    await until("all callers get the change", lambda: set(fleet.labels.values()) == {NEW})
    if any(visit.is_harmed and visit.response.status not in excused_statuses for visit in fleet.visits):
        raise Failure(f"calls have failed: {fleet.harms()}")
    return str(verdict)


def has_seen(fleet: SmallFleet, page: Page, status: int) -> None:
    """A case proves nothing if its disturbance did not happen."""
    is_seen = any(visit.page == page and visit.response.status == status for visit in fleet.visits)
    equal(f"a caller of {page.pattern} got {status}", is_seen, True)


async def pester(fleet: SmallFleet, choose: Callable[[], Page], per_second: float, user: str) -> None:
    """Begins with the change, and calls only the pods that have it, which looks worst."""
    while True:
        await fleet.visit(random.choice(await fleet.changed_pods()), choose(), user)
        await asyncio.sleep(random.expovariate(per_second))


async def scanner(service: Service) -> str:
    fleet = await started(service, 2)
    service.spawn(pester(fleet, lambda: random.choice(SCANNED_PAGES), 4, "scanner"))
    summary = await stays(fleet, await fleet.change("answer"))
    has_seen(fleet, SCANNED_PAGES[-1], 404)
    return summary


async def expired_token(service: Service) -> str:
    """One client retries eight times as often as all others call that route on a pod."""
    account = Page("GET /account", statuses=(401,))
    fleet = await started(service, 2)
    service.spawn(pester(fleet, lambda: account, 1, "expired"))
    summary = await stays(fleet, await fleet.change("answer"))
    has_seen(fleet, account, 401)
    return summary


async def redirecting_login(service: Service) -> str:
    """Every shop has that login. Here, no worker lives long enough to learn by itself that the redirects are usual."""
    fleet = await started(service, 2)
    summary = await stays(fleet, await fleet.change("answer"))
    equal("each pod has recycled workers", all(pod.log.read_text().count("Booting worker") > 5 for pod in service.pods),
          True)
    return summary


async def always_failed(service: Service) -> str:
    export = Page("GET /export", 4, (500,))
    fleet = await started(service, 1, export)
    summary = await stays(fleet, await fleet.change("answer"))
    has_seen(fleet, export, 500)
    return summary


async def new_route(service: Service) -> str:
    """Its callers come with the rollout, and get a 404 from a pod without the change."""
    wishlist = Page("GET /wishlist", 8, (200, 404))
    fleet = await started(service, 2)
    fleet.pages.append(wishlist)
    summary = await stays(fleet, await fleet.change("add-wishlist"))
    has_seen(fleet, wishlist, 200)
    return summary


async def dependency_outage(service: Service) -> str:
    """All requests fail for a while in the last stage, when no stable pod is left to compare with."""
    async def interrupt() -> None:
        await fleet.changed_pods(len(service.pods))
        await asyncio.sleep(15)
        (service.folder / "outage").touch()
        await asyncio.sleep(OUTAGE_S)
        (service.folder / "outage").unlink()

    fleet = await started(service, 3)
    service.spawn(interrupt())
    summary = await stays(fleet, await fleet.change("answer"), 502)
    has_seen(fleet, fleet.pages[0], 502)
    return summary


async def removed_route(service: Service) -> str:
    fleet = await started(service, 2)
    [orders] = [replace(page, statuses=(200, 410)) for page in fleet.pages if page.pattern == "GET /orders/{}"]
    fleet.pages = [orders if page.pattern == orders.pattern else page for page in fleet.pages]
    summary = await stays(fleet, await fleet.change("remove-orders", "--ignore-route=GET /orders/{number}"))
    has_seen(fleet, orders, 410)
    return summary


CASES = [
    Case("expired-token", expired_token, FASTAPI_SHOP),
    Case("scanner", scanner, DATASETTE),
    Case("redirecting-login", redirecting_login, RECYCLED_FLASK_SHOP),
    Case("always-failed", always_failed, FLASK_SHOP),
    Case("new-route", new_route, FASTAPI_SHOP),
    Case("dependency-outage", dependency_outage, FLASK_SHOP),
    Case("removed-route", removed_route, FASTAPI_SHOP),
]
