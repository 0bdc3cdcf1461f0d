"""What the middlewares count, and what they leave alone."""

import asyncio
import io
import unittest
from wsgiref.util import FileWrapper

from guardian_config import ASGIMiddleware, FakeGuardian, WSGIMiddleware

NEVER = float("inf")
IN_TIME = ("http_slow", True)
GOOD = [IN_TIME, ("http", True)]
BAD = [IN_TIME, ("http", False)]
SLOW = [("http_slow", False), ("http", True)]


class Middleware(unittest.TestCase):
    def guardian(self):
        guardian, self.events = FakeGuardian(), []
        self.work = guardian._source.work
        guardian._source.signals.observe = lambda name, ok: self.events.append((name, ok))
        guardian._source.end_lifespan = lambda: self.events.append("closed")
        return guardian

    def wsgi(self, status, body, slow_after=NEVER, **environ):
        def app(environ, start_response):
            start_response(status, [])
            return body()

        middleware = WSGIMiddleware(app, self.guardian(), slow_after=slow_after)
        return middleware({"wsgi.file_wrapper": FileWrapper, **environ}, lambda *_: None)

    def asgi(self, kind, app, slow_after=NEVER):
        async def receive():
            return {}

        async def send(message):
            self.events.append(message["type"])

        asyncio.run(ASGIMiddleware(app, self.guardian(), slow_after=slow_after)({"type": kind}, receive, send))

    def test_errors_and_slow_responses_are_bad(self):
        for status, slow_after, expected in ((499, NEVER, GOOD), (500, NEVER, BAD), (200, -1, SLOW)):
            self.wsgi(f"{status} Status", list, slow_after)
            self.assertEqual(self.events, expected)
            start = {"type": "http.response.start", "status": status}
            self.asgi("http", lambda scope, receive, send, start=start: send(start), slow_after)
            self.assertEqual(self.events, ["http.response.start", *expected])

    def test_exceptions_are_bad_and_pass(self):
        self.assertRaises(ZeroDivisionError, self.wsgi, "200 OK", lambda: 1 / 0)
        self.assertEqual(self.events, BAD)
        self.assertRaises(ZeroDivisionError, self.asgi, "http", lambda *_: 1 / 0)
        self.assertEqual(self.events, BAD)

    def test_a_stream_is_not_buffered_and_may_fail_late(self):
        body = self.wsgi("200 OK", lambda: (bytes(1 // n) for n in (1, 0)))
        chunks = iter(body)
        self.assertEqual((next(chunks), self.events), (b"\0", [IN_TIME]))
        self.assertRaises(ZeroDivisionError, next, chunks)
        body.close()
        self.assertEqual(self.events, BAD)

    def test_a_request_is_open_until_its_first_chunk_and_slow_once(self):
        body = self.wsgi("200 OK", lambda: iter([b""]), -1)
        self.assertEqual(self.work.report()["measures"]["work"]["finished"], 0)
        self.assertEqual(self.events, SLOW[:1])
        list(body)
        self.assertEqual(self.work.report()["measures"]["work"]["finished"], 1)
        self.assertEqual(self.events, SLOW)

    def test_only_the_failure_of_a_probe_counts(self):
        for status, expected in (("200 OK", []), ("503 Unavailable", [("http", False)])):
            list(self.wsgi(status, lambda: iter([b""]), HTTP_USER_AGENT="kube-probe/1.30"))
            self.assertEqual(self.events, expected)
            self.assertEqual(self.work.started, 0)

    def test_an_unread_body_is_closed_and_a_file_stays_a_file(self):
        file = io.BytesIO()
        self.assertIsInstance(self.wsgi("200 OK", lambda: FileWrapper(file)), FileWrapper)
        self.wsgi("200 OK", lambda: file).close()
        self.assertEqual((file.closed, self.events), (True, GOOD))

    def test_the_file_of_a_wrapper_that_is_a_function_stays_the_same_object(self):
        def app(environ, start_response):
            start_response("200 OK", [])
            return environ["wsgi.file_wrapper"](file, 8192)

        def wrapper(file, block_size):
            return file

        file, environ = io.BytesIO(), {"wsgi.file_wrapper": wrapper}
        self.assertIs(WSGIMiddleware(app, self.guardian(), slow_after=NEVER)(environ, lambda *_: None), file)
        self.assertEqual((environ, self.events), ({"wsgi.file_wrapper": wrapper}, GOOD))

    def test_a_subclass_of_the_wrapper_stays_a_file(self):
        body = type("Download", (FileWrapper,), {})(io.BytesIO())
        self.assertIs(self.wsgi("200 OK", lambda: body), body)

    def test_the_extensions_of_asgi_for_files_reach_the_server(self):
        async def app(scope, receive, send):
            self.assertIn(message["type"], scope["extensions"])
            await send({"type": "http.response.start", "status": 200})
            await send(message)
            self.assertIs(sent[-1], message)

        async def send(message):
            sent.append(message)

        for message in (
            {"type": "http.response.pathsend", "path": __file__},
            {"type": "http.response.zerocopysend", "file": io.BytesIO()},
        ):
            sent, scope = [], {"type": "http", "extensions": {message["type"]: {}}}
            asyncio.run(ASGIMiddleware(app, self.guardian(), slow_after=NEVER)(scope, None, send))
            self.assertEqual(self.events, GOOD)

    def test_an_upgraded_request_of_wsgi_is_no_failure(self):
        def end():
            raise StopIteration

        self.assertRaises(StopIteration, self.wsgi, "200 OK", end, HTTP_UPGRADE="WebSocket")
        self.assertEqual((self.events, self.work.started), ([], 0))
        self.assertRaises(StopIteration, self.wsgi, "101 Switching Protocols", end, HTTP_UPGRADE="tcp")
        self.assertEqual(self.events, GOOD)

    def test_an_upgrade_that_is_ignored_counts(self):
        self.wsgi("500 Error", list, HTTP_UPGRADE="h2c")
        self.assertEqual(self.events, BAD)

    def test_a_websocket_passes_uncounted(self):
        self.asgi("websocket", lambda scope, receive, send: send({"type": "websocket.accept"}))
        self.assertEqual(self.events, ["websocket.accept"])

    def test_the_lifespan_closes_the_client_even_if_the_application_has_none(self):
        async def with_lifespan(scope, receive, send):
            for step in ("startup", "shutdown"):
                await receive()
                await send({"type": f"lifespan.{step}.complete"})

        for app in (
            with_lifespan,
            lambda *_: 1 / 0,
            lambda scope, receive, send: send({"type": "http.response.start"}),
        ):
            self.asgi("lifespan", app)
            self.assertEqual(self.events, ["lifespan.startup.complete", "closed", "lifespan.shutdown.complete"])
