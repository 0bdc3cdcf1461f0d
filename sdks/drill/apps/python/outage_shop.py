"""The shop on Flask, with a pool, dependencies and a background job. Its actions rebuild public outages."""
import contextlib
import logging
import os
import random
import threading
import time
import zlib
from dataclasses import dataclass
from pathlib import Path

import shop
from configs import guardian, limits
from flask import Flask, Response, request
from guardian_config import WSGIMiddleware

USUAL_REFUSAL_RATE = 0.03
# With a pool of one connection, queries of this length fail 4 to 10 % of a pod's calls, depending on its load.
QUERY_S = 0.045
SLOW_QUERY_S = 0.6
JOB_PERIOD_S = 2
STORE_CLIENTS_AT_MOST = 2
# All pods of a case share this folder.
SHARED = Path.home().parent
PAGES = {route for route in shop.ROUTES if not route.endswith(shop.PROBES)}
# These routes fail while the shared folder has a file with the dependency's name.
DEPENDENCIES = {"database": PAGES - {"GET /products"}, "payments": {"POST /checkout"}}


@dataclass(frozen=True)
class Fault:
    status: int
    share: float = 1
    routes: frozenset[str] = frozenset(PAGES)
    # The same users fail each time.
    is_by_user: bool = False

    def hits(self, route: str, user: str) -> bool:
        draw = zlib.crc32(user.encode()) / 2**32 if self.is_by_user else random.random()
        return route in self.routes and draw < self.share


FAULTS = {
    "remove-key": [Fault(401, 0.3, frozenset(PAGES - {"GET /products"}), is_by_user=True)],
    "switch-network": [Fault(504, 0.16, frozenset({"GET /products"})), Fault(504, 0.3, frozenset({"POST /checkout"})),
                       Fault(504, 0.01)],
    "remove-module": [Fault(500, 0.1, is_by_user=True)],
    "deny-most": [Fault(403, 0.9)],
    "throttle-all": [Fault(429)],
    "deny-home": [Fault(403, routes=frozenset({"GET /"}))],
    "block-connections": [Fault(502, 0.3)],
}


@dataclass
class Banner:
    text: str


@dataclass
class Process:
    is_damaged: bool = False
    periods_without_job: int = 0


banner = guardian.bind("checkout.banner", Banner)
process = Process()
large_pool, small_pool = threading.Semaphore(8), threading.Semaphore(1)
log = logging.getLogger("shop")
app = Flask(__name__)


def is_store_overloaded(action: str) -> bool:
    """A pod without its cache stays connected to the store, which bears all pods but one."""
    connection = SHARED / f"store-client-{os.environ['PORT']}"
    if action == "drop-cache":
        connection.touch()
    else:
        connection.unlink(missing_ok=True)
    return len(list(SHARED.glob("store-client-*"))) > STORE_CLIENTS_AT_MOST


def is_dependency_out(route: str) -> bool:
    return any(route in routes and (SHARED / name).exists() for name, routes in DEPENDENCIES.items())


def failing_status(action: str, route: str, user: str) -> int | None:
    process.is_damaged |= action == "damage"
    if process.is_damaged or (banner.get().text == "broken" and random.random() < 0.45):
        return 500
    if shop.is_unlucky():
        return 503
    if is_dependency_out(route) or (is_store_overloaded(action) and random.random() < 0.5):
        return 502
    if user == "expired":
        return 401
    if random.random() < USUAL_REFUSAL_RATE:
        return 409
    return next((fault.status for fault in FAULTS.get(action, []) if fault.hits(route, user)), None)


def handle(action: str, route: str, user: str) -> tuple[str, int]:
    """Returns the body and the status."""
    if status := failing_status(action, route, user):
        return "", status

    pool = small_pool if action == "shrink-pool" else large_pool
    if not pool.acquire(timeout=0 if pool is small_pool else None):
        return "", 504
    time.sleep(SLOW_QUERY_S if (action, route) == ("drop-index", "POST /checkout") else QUERY_S)
    pool.release()

    if (action, route) == ("expire-secret", "GET /cart"):
        log.error("the store of carts has refused the secret")
        return "[]", 200
    return "stale" if process.periods_without_job > 1 else "[1]", shop.USUAL_STATUSES.get(route, 200)


def respond(**_: str) -> Response:
    current, route = limits.get(), request.endpoint
    body, status = handle(current.action, route, request.headers.get("User", "")) if route in PAGES else ("", 200)
    return Response(body, status, {"Label": current.label})


def forward_logs(has_timer: bool) -> None:
    """Runs a job for each customer. Once it has missed two periods, the callers get stale pages."""
    while True:
        time.sleep(JOB_PERIOD_S)
        process.periods_without_job += 1
        action = limits.get().action
        for _customer in [] if action == "empty-customers" else ["acme"]:
            with guardian.job("forward_logs") if has_timer else contextlib.nullcontext():
                if action == "change-password":
                    log.error("the password of the log store is wrong")
                else:
                    process.periods_without_job = 0


for each in shop.ROUTES:
    method, path = each.split()
    app.add_url_rule(path.format(number="<number>"), each, respond, methods=[method])
app.wsgi_app = WSGIMiddleware(app.wsgi_app, guardian)
if job := os.environ.get("JOB"):
    threading.Thread(target=forward_logs, args=(job == "timed",), daemon=True).start()
