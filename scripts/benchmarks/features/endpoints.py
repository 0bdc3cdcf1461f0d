"""The rows of the endpoints that applications call."""
from collections.abc import Callable

from connection import Connection

from .fill import BULK_PROJECT
from .inputs import BASE
from .load import Request, time_load
from .site import PROJECT, Load, Row, Site, check

CONTEXTS = 2000
READ, EVALUATE = "config:document:read", "config:flag:evaluate"
VARIANT = '"variant":"o'


def new_key(site: Site, project: str, permission: str) -> str:
    """Each turn has its own API key, and so its own rate limit."""
    body = {"name": f"load-{next(site.numbers)}", "permissions": [permission]}
    return str(site.call("POST", f"/projects/{project}/api-keys", body).json()["key"])


def reading(path: str, shows: str) -> Callable[[Site], Load]:
    """Reads all configs in a random order. `path` has `{key}` in the place of the key."""
    def measure(site: Site) -> Load:
        keys = site.inputs.draw("reads").sample(site.inputs.keys, len(site.inputs.keys))
        return time_load(site, new_key(site, PROJECT, READ), [Request(path.format(key=key), shows) for key in keys])

    return measure


def recurse(site: Site) -> Load:
    request = Request(f"/compat/consul/{PROJECT}/prod/v1/kv/service.?recurse", '"Key":"service.', len(site.inputs.keys))
    return time_load(site, new_key(site, PROJECT, READ), [request])


def evaluate(site: Site, project: str, flag: str = "", flags: int = 1) -> Load:
    """Evaluates one flag, or else all, for varying contexts."""
    environment = "prod" if project == PROJECT else BASE
    path = f"/compat/ofrep/{project}/{environment}/ofrep/v1/evaluate/flags{flag and '/'}{flag}"
    requests = [Request(path, VARIANT, flags, {"context": context}) for context in site.inputs.contexts(CONTEXTS)]
    key = new_key(site, project, EVALUATE)
    with Connection(site.url, key) as connection:
        results = (connection.call("POST", path, request.body).body for request in requests[:100])
        first = next(results)
        check(first.count(VARIANT.encode()) == flags, f"{path} does not have {flags} results: {first[:300]!r}")
        check(any(result != first for result in results), f"{path} has the same result for every context")
    return time_load(site, key, requests)


ROWS = [
    Row("native read", reading(f"/api/v1/projects/{PROJECT}/environments/prod/configs/{{key}}/content", '"routes"')),
    Row("Spring", reading(f"/compat/spring/{PROJECT}/{{key}}/prod", '"routes[7].path"')),
    Row("External Secrets", reading(f"/compat/eso/{PROJECT}/prod/{{key}}?only=value&property=/host", '"value":"')),
    Row("Consul, key", reading(f"/compat/consul/{PROJECT}/prod/v1/kv/{{key}}", '"Key":"service.')),
    Row("Consul, recurse", recurse),
    Row("OFREP single, 5 or 350 flags", lambda site: evaluate(site, BULK_PROJECT, "flag.000")),
    Row("OFREP bulk, 5 or 350 flags", lambda site: evaluate(site, BULK_PROJECT, flags=site.inputs.size.bulk_flags)),
    Row("OFREP single, with segment", lambda site: evaluate(site, PROJECT, site.inputs.flag_keys[-1])),
    Row("OFREP bulk, whole project", lambda site: evaluate(site, PROJECT, flags=site.inputs.size.flags)),
]
