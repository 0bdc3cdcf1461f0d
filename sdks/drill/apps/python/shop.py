"""The routes of the small fleets, and what each action of the config does to them. It knows no framework."""
import random
from pathlib import Path

from configs import limits

ROUTES = ("GET /", "GET /products", "GET /products/{number}", "GET /search", "GET /cart", "GET /account", "POST /login",
          "POST /checkout", "GET /orders/{number}", "GET /terms", "GET /export", "GET /wishlist", "GET /healthz",
          "GET /readyz")
PROBES = ("/healthz", "/readyz")
USUAL_ERROR_RATE = 0.01
# While this file exists, the database is out for all pods of the case.
OUTAGE = Path.home().parent / "outage"
# By action and route. For 500, the handler throws.
CHANGED_STATUSES = {
    ("break-checkout", "POST /checkout"): 500,
    ("break-login", "POST /login"): 500,
    ("break-probe", "GET /readyz"): 503,
    ("refuse-probe", "GET /readyz"): 401,
    ("add-wishlist", "GET /wishlist"): 200,
    ("remove-orders", "GET /orders/{number}"): 410,
}
USUAL_STATUSES = {"POST /login": 303, "GET /export": 500, "GET /wishlist": 404}


def is_unlucky() -> bool:
    return random.random() < USUAL_ERROR_RATE


def headers(status: int, path: str = "/") -> dict[str, str]:
    return {"Label": limits.get().label} | ({"Location": path} if 300 <= status < 400 else {})


def status_before_router(path: str) -> int | None:
    """As is usual, the rules for redirects and the rate limit spare the probes."""
    return None if path in PROBES else {"redirect-all": 301, "throttle-all": 429}.get(limits.get().action)


def handle(route: str, user: str) -> int:
    """Returns the status."""
    action = limits.get().action
    if not route.endswith(PROBES):
        if is_unlucky():
            return 503
        if action == "block-connections" or OUTAGE.exists():
            return 502
        if user == "expired":
            return 401

    status = CHANGED_STATUSES.get((action, route)) or USUAL_STATUSES.get(route, 200)
    if status == 500:
        raise RuntimeError("there is no such column")
    return status
