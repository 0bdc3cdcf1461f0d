"""The shop on Flask."""
from collections.abc import Callable, Iterable
from typing import Any

import shop
from configs import guardian
from flask import Flask, Response, request
from guardian_config import WSGIMiddleware

app = Flask(__name__)
router = app.wsgi_app


def turn_away(environ: dict[str, Any], start_response: Callable[..., Any]) -> Iterable[bytes]:
    if status := shop.status_before_router(environ["PATH_INFO"]):
        return Response("", status, shop.headers(status, environ["PATH_INFO"]))(environ, start_response)
    return router(environ, start_response)


def respond(**_: str) -> Response:
    status = shop.handle(request.endpoint, request.headers.get("User", ""))
    return Response("", status, shop.headers(status))


for route in shop.ROUTES:
    method, path = route.split()
    app.add_url_rule(path.format(number="<number>"), route, respond, methods=[method])
app.wsgi_app = WSGIMiddleware(turn_away, guardian)
