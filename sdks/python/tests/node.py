"""A small stand-in for a node, which records what it is told."""

import contextlib
import json
import socket
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Node(ThreadingHTTPServer):
    """Until `publish`, the config `k` is the number of streams so far."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.content = None
        #: The content of `k` in the candidate of change 1, if there is one.
        self.candidate = None
        self.asked_routes = ""
        #: Whether it asks for all routes, and then refuses a report with them, as the next node may if it is older.
        self.refuses_counts = False
        self.refusals = 0
        self.is_silent = False
        self.report_after_ms = 15_000
        self.report_delay = 0
        self.streams = []
        self.connections = []
        #: The last reports by boot id: of the processes that have not shut down, and of all.
        self.fleet = {}
        self.reports = {}
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def publish(self, content):
        """Change `k`, and cut the streams, so that each client has to connect again."""
        self.content = content
        for connection in list(self.connections):
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if "/environments/forbidden/" in self.path:
            self.send_response(403)
            self.send_header("Guardian-Retry", "never")
            self.end_headers()
            self.wfile.write(b'{"code": "forbidden", "detail": "no"}')
            return
        self.server.streams.append(self.headers["Guardian-Instance"])
        self.server.connections.append(self.connection)
        if self.server.is_silent:
            with contextlib.suppress(OSError):
                self.rfile.read()
            return
        count = len(self.server.streams)
        content = self.server.content or count
        state = {"revision": count, "full": True, "put": [{"key": "k", "content": content}], "heartbeat_ms": 600_000}
        if self.server.candidate:
            state["candidates"] = [{"id": 1, "put": [{"key": "k", "content": self.server.candidate}]}]
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        with contextlib.suppress(OSError):
            self.end_headers()
            self.wfile.write(f"event: state\ndata: {json.dumps(state)}\nid: {count}\n\n".encode())
            self.rfile.read()

    def do_PUT(self):
        report = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.server.refuses_counts and any("counts" in item for item in report.get("routes", {}).get("items", [])):
            self.server.refusals += 1
            self.send_response(400)
            self.end_headers()
            self.wfile.write(b'{"code": "invalid_body", "detail": "unknown field `counts`"}')
            return
        self.server.reports[report["boot_id"]] = report
        self.server.fleet[report["boot_id"]] = {**report, "slot": self.path.rpartition(":")[2]}
        time.sleep(self.server.report_delay)
        self.send_error(204)

    def do_DELETE(self):
        self.server.fleet.pop(self.path.rpartition("=")[2], None)
        self.send_error(204)

    def end_headers(self):
        self.send_header("Guardian-Routes", self.server.asked_routes)
        if self.server.refuses_counts:
            self.send_header("Guardian-All-Routes", "true")
        self.send_header("Guardian-Report-After-Ms", str(self.server.report_after_ms))
        super().end_headers()

    def log_message(self, *arguments):
        pass
