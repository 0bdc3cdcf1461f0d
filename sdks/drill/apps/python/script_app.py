"""A service without a framework, whose main loop can give up with sys.exit(1). No hook of Python sees that."""
import os
import signal
import sys
import threading
import time
from collections.abc import Callable
from wsgiref.simple_server import make_server

from configs import guardian, limits
from guardian_config import WSGIMiddleware


def checkout(_environ: object, start_response: Callable[..., object]) -> list[bytes]:
    start_response("200 OK", [])
    return [limits.get().label.encode()]


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
server = make_server("127.0.0.1", int(os.environ["PORT"]), WSGIMiddleware(checkout, guardian))
threading.Thread(target=server.serve_forever, daemon=True).start()
while True:
    time.sleep(1)
    if limits.get().action == "exit":
        sys.exit(1)
