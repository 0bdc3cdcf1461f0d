"""A web service whose limits come from Guardian. Run this file, or `gunicorn --preload checkout:app`."""

import json
import os
import signal
import threading
from collections.abc import Callable
from dataclasses import asdict, dataclass
from typing import Any, Literal
from wsgiref.simple_server import make_server

from guardian_config import WSGIMiddleware, open_guardian


@dataclass(frozen=True)
class Limits:
    max_items: int
    currency: Literal["EUR", "USD"]
    timeout_ms: int

    def __post_init__(self) -> None:
        if self.max_items < 1:
            raise ValueError("max_items must be at least 1")


guardian = open_guardian(service="checkout-python", prefixes="checkout.")
limits = guardian.bind("checkout.limits", Limits)


def show_limits(environ: dict[str, Any], start_response: Callable[..., object]) -> list[bytes]:
    start_response("200 OK", [("Content-Type", "application/json")])
    return [json.dumps(asdict(limits.get())).encode()]


app = WSGIMiddleware(show_limits, guardian)

if __name__ == "__main__":
    with guardian, make_server("127.0.0.1", int(os.environ.get("PORT", "8000")), app) as server:
        signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
        server.serve_forever()
