"""The names and the variants of routes with the real frameworks, in this process."""

import asyncio
import logging
from unittest import mock

import django.conf
import django.http
import django.urls
import fastapi
import flask
from django.core.asgi import get_asgi_application
from django.core.wsgi import get_wsgi_application
from route_case import FakeCase
from starlette.applications import Starlette
from starlette.responses import Response
from starlette.routing import Mount, Route
from werkzeug.test import Client

from guardian_config import ASGIMiddleware, WSGIMiddleware

urlpatterns = []


def get_asgi(app, *paths):
    async def get(path):
        messages = asyncio.Queue()
        messages.put_nowait({"type": "http.request"})
        scope = {"type": "http", "method": "GET", "path": path, "query_string": b"", "headers": []}
        await app(scope, messages.get, mock.AsyncMock())

    for path in paths:
        asyncio.run(get(path))


class Frameworks(FakeCase):
    def setUp(self):
        super().setUp()
        logging.disable()
        self.addCleanup(logging.disable, logging.NOTSET)

    def test_flask(self):
        app, orders = flask.Flask(__name__), flask.Blueprint("orders", __name__)
        orders.get("/<int:number>")(lambda number: self.evaluate() * (1 // number))
        app.register_blueprint(orders, url_prefix="/orders")
        app.wsgi_app = middleware = WSGIMiddleware(app.wsgi_app, self.guardian)
        for path in ("/orders/1", "/orders/0", "/wp-admin"):
            Client(app).get(path, buffered=True)

        middleware.app = flask.Response(status=429)
        Client(app).get("/orders/1", buffered=True)
        route = "GET /orders/<int:number>"
        self.assertEqual(self.counted(), {route: "SCF", "*": "SCF", f"{route} new on": "SF", "* new on": "SF"})

    def test_django(self):
        def view(request, number):
            return django.http.HttpResponse(self.evaluate() * (1 // int(number)))

        orders = [django.urls.path("<int:number>/", view)]
        urlpatterns[:] = [
            django.urls.path("orders/", django.urls.include(orders)),
            django.urls.re_path(r"^old/(\d+)$", view),
        ]
        django.conf.settings.configure(ROOT_URLCONF=__name__, LOGGING_CONFIG=None)
        paths = ("/orders/1/", "/orders/0/", "/old/1", "/wp-admin")
        for path in paths:
            Client(WSGIMiddleware(get_wsgi_application(), self.guardian)).get(path, buffered=True)
        get_asgi(ASGIMiddleware(get_asgi_application(), self.guardian), *paths)

        expected = {"GET /orders/<int:number>/": "SSFF", r"GET /old/(\d+)$": "SS", "*": "SSSSFF"}
        self.assertEqual(self.counted(), expected | {f"{name} new on": results for name, results in expected.items()})

    def test_fastapi_with_included_routers_and_mounts(self):
        orders, shop = fastapi.APIRouter(prefix="/orders"), fastapi.APIRouter()
        orders.get("/{number}")(lambda number: 1 // int(number))
        orders.post("/{number}/cancel")(lambda number: None)
        shop.include_router(orders, prefix="/shop")
        shop.add_route("/plain/{name}", lambda request: Response())
        app, tenant = fastapi.FastAPI(), fastapi.FastAPI()
        tenant.include_router(orders)
        app.get("/")(lambda: self.evaluate())
        app.include_router(shop, prefix="/v1")
        app.include_router(shop, prefix="/v2")
        app.mount("/tenants/{tenant}", tenant)
        app.mount("/static", Response())
        app.add_middleware(ASGIMiddleware, guardian=self.guardian)

        get_asgi(app, "/", "/docs", "/v1/shop/orders/1", "/v1/plain/x", "/tenants/acme/orders/1", "/static/a/b.css")
        get_asgi(app, "/wp-admin", "/tenants/acme/wp-admin", "/v1/shop/orders/1/cancel")
        self.assertRaises(ZeroDivisionError, get_asgi, app, "/v2/shop/orders/0")
        patterns = ("/", "/ new on", "/docs", "/v1/shop/orders/{number}", "/v1/plain/{name}", "/static/{path}")
        expected = {f"GET {pattern}": "S" for pattern in (*patterns, "/tenants/{tenant}/orders/{number}")}
        expected |= {"GET /v2/shop/orders/{number}": "F", "*": "SSSSSSCF", "* new on": "S"}
        self.assertEqual(self.counted(), expected)

    def test_starlette_with_nested_mounts(self):
        user = Route("/users/{name}", lambda request: Response())
        app = Starlette(routes=[user, Mount("/{name}", routes=[Mount("/api", routes=[user])])])
        get_asgi(ASGIMiddleware(app, self.guardian), "/users/alice", "/acme/api/users/alice", "/acme/api/nothing")
        self.assertEqual(self.counted(), {"GET /users/{name}": "S", "GET /{name}/api/users/{name}": "S", "*": "SS"})
