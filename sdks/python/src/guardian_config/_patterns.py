"""Reads the pattern that a router has matched. It imports no framework, and returns no part of a path."""

import sys
from collections.abc import Callable
from typing import Any

#: Where a request of Django is, in the environ or the scope.
DJANGO_REQUEST = "guardian.request"
WRAPPERS_MAX = 8


def expose_django_requests(app: Any) -> None:
    """Make Django's handler leave each request where the middleware finds it, since only that knows its pattern."""
    module = sys.modules.get("django.core.handlers.base")
    for _ in range(WRAPPERS_MAX if module else 0):
        if module and isinstance(app, module.BaseHandler) and hasattr(app, "request_class"):
            app.request_class = _exposing(app.request_class)
        app = getattr(app, "application", None) or getattr(app, "app", None)


def wsgi_pattern(environ: dict[str, Any]) -> str | None:
    """Flask forgets its request when the application returns, so call this from `start_response`."""
    if (request := environ.get("werkzeug.request")) is not None:
        if (rule := getattr(request, "url_rule", None)) is not None:
            return str(rule)
    return _django_pattern(environ[DJANGO_REQUEST]) if DJANGO_REQUEST in environ else None


def asgi_pattern(scope: dict[str, Any]) -> str | None:
    if DJANGO_REQUEST in scope:
        return _django_pattern(scope[DJANGO_REQUEST])
    if "endpoint" not in scope:
        return None
    try:
        return _starlette_pattern(scope)
    except AttributeError, LookupError, TypeError:  # Another framework has keys of the same names.
        return None


def _exposing(create: Callable[..., object]) -> Callable[..., object]:
    def create_and_expose(environ_or_scope: dict[str, Any], *arguments: object) -> object:
        request = environ_or_scope[DJANGO_REQUEST] = create(environ_or_scope, *arguments)
        return request

    return create_and_expose


def _django_pattern(request: object) -> str | None:
    route = getattr(getattr(request, "resolver_match", None), "route", None)
    return None if route is None else f"/{route.removeprefix('^')}"


def _starlette_pattern(scope: dict[str, Any]) -> str | None:
    route = scope.get("route")
    # FastAPI keeps the prefixes of included routers apart from the route.
    if "fastapi" in scope and (context := scope["fastapi"].get("effective_route_context")):
        if route is None or route is context.original_route or hasattr(route, "routes"):
            route = context.starlette_route or context

    if route is None or hasattr(route, "routes"):
        pattern = None
    elif not _allows(route, scope["method"]):
        return None
    else:
        pattern = str(route.path)
        if "app_root_path" not in scope:
            return pattern

    # The scope has the prefixes of mounts only with their real values, and some releases name no route at all.
    path = scope["path"].removeprefix(scope.get("app_root_path", scope.get("root_path", "")))
    return _search(scope["router"].routes, path, scope, pattern)


def _search(routes: list[Any], path: str, scope: dict[str, Any], innermost: str | None) -> str | None:
    for route in routes:
        match = hasattr(route, "path_regex") and route.path_regex.match(path)
        if match and hasattr(route, "routes"):
            inner = _search(route.routes, f"/{match['path']}", scope, innermost)
            if inner is None and route.routes:
                return None
            return f"{route.path}{inner or '/{path}'}"
        if match and route.endpoint is scope["endpoint"] and _allows(route, scope["method"]):
            return str(route.path)
    return innermost


def _allows(route: Any, method: str) -> bool:
    """The router also names a route when it refuses the method."""
    methods = route.methods
    return not methods or method in methods or (method == "HEAD" and "GET" in methods)
