"""Datasette, whose metadata follows the config. The SDK does not know its router, so its routes are segments."""
import contextlib
import sqlite3
from typing import Any

import shop
from configs import guardian, limits
from datasette import hookimpl
from datasette.app import Datasette
from datasette.plugins import pm
from datasette.utils.asgi import asgi_send
from guardian_config import ASGIMiddleware


class LiveMetadata:
    __name__ = "live-metadata"

    @hookimpl
    def get_metadata(self) -> dict[str, Any]:
        tables = {"orders": {"allow": {"id": "root"}}} if limits.get().action == "hide-orders" else {}
        return {"databases": {"shop": {"tables": tables}}}


async def with_drill(scope: dict[str, Any], receive: Any, send: Any) -> None:
    """Adds what the drill expects of each application: probes, the usual errors and the label."""
    async def send_label(message: dict[str, Any]) -> None:
        if message["type"] == "http.response.start":
            message["headers"].append((b"label", limits.get().label.encode()))
        await send(message)

    if scope.get("path") in shop.PROBES:
        await asgi_send(send, "ok", 200)
    elif scope["type"] == "http" and shop.is_unlucky():
        await asgi_send(send_label, "busy", 503)
    else:
        await site(scope, receive, send_label)


with contextlib.closing(sqlite3.connect("shop.db")) as database, database:
    for table in ("products", "reviews", "stores", "orders"):
        database.execute(f"create table if not exists {table} (id integer primary key)")
        database.executemany(f"replace into {table} values (?)", [(number,) for number in range(1, 51)])

pm.register(LiveMetadata())
# A busy machine must not make a query fail.
site = Datasette(immutables=["shop.db"], settings={"sql_time_limit_ms": 60_000, "suggest_facets": False}).app()
app = ASGIMiddleware(with_drill, guardian)
