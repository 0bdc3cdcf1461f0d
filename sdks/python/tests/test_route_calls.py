"""How jobs and the requests of plain applications reach their routes and variants."""

import asyncio
from unittest import mock

from route_case import FLAG, FakeCase

from guardian_config import ASGIMiddleware, FakeGuardian, WSGIMiddleware


class Calls(FakeCase):
    def test_jobs_have_names_and_variants_also_within_each_other(self):
        @self.guardian.job()
        async def send_mail():
            with self.guardian.job("render"), FakeGuardian().job():
                await asyncio.to_thread(self.evaluate)
            raise KeyError

        self.assertRaises(KeyError, asyncio.run, send_mail())
        with self.guardian.job():
            pass
        self.evaluate()
        expected = {"job render": "S", "job render new on": "S", "job send_mail": "F", "job send_mail new on": "F"}
        self.assertEqual(self.counted(), {"job": "S", **expected})

    def test_a_call_has_at_most_four_variants(self):
        with self.guardian.job():
            for key in "abcde":
                self.guardian.set(key, FLAG)
                self.provider.resolve_boolean_details(key, False)
        self.assertEqual(set(self.counted()), {"job", *(f"job {key} off" for key in "abcd")})

    def test_a_lazy_body_has_its_variant_and_the_server_between_its_chunks_has_none(self):
        def app(environ, start_response):
            start_response("200 OK", [])
            yield b""
            if environ["PATH_INFO"] == "/flag":
                raise KeyError(self.evaluate())

        middleware = WSGIMiddleware(app, self.guardian)
        failing, plain = (iter(middleware({"PATH_INFO": path}, mock.Mock())) for path in ("/flag", "/"))
        next(failing)
        next(plain)
        self.evaluate()
        self.assertRaises(KeyError, next, failing)
        list(plain)
        self.assertEqual(self.counted(), {"*": "SF", "* new on": "F"})

    def test_an_upgrade_and_a_caller_that_has_left_have_no_result(self):
        WSGIMiddleware(lambda _, start: start("101 Switching Protocols", []), self.guardian)({}, mock.Mock())
        middleware = ASGIMiddleware(lambda scope, receive, send: receive(), self.guardian)
        asyncio.run(middleware({"type": "http"}, mock.AsyncMock(return_value={"type": "http.disconnect"}), None))
        self.assertEqual((self.work.started, self.counted()), (2, {}))

    def test_asgi_judges_the_status_of_grpc_in_headers_and_trailers(self):
        def call(path, code, *, in_trailers):
            async def app(scope, receive, send):
                status = [(b"grpc-status", code)]
                await send({"type": "http.response.start", "status": 200, "headers": [] if in_trailers else status})
                if in_trailers:
                    await send({"type": "http.response.trailers", "headers": status})

            scope = {"type": "http", "path": path, "headers": [(b"content-type", b"application/grpc+proto")]}
            asyncio.run(ASGIMiddleware(app, self.guardian)(scope, None, mock.AsyncMock()))

        for in_trailers in (False, True):
            for code in (b"0", b"5", b"8", b"13"):
                call("/shop.Cart/Add", code, in_trailers=in_trailers)
            call("/no.Such/Method", b"12", in_trailers=in_trailers)
        call("/behind.Proxy/Down", b"14", in_trailers=True)
        call("/grpc.health.v1.Health/Watch", b"0", in_trailers=True)
        expected = {"gRPC shop.Cart/Add": "SSCCCCFF", "*": "SSCCCCFFF", "probe /grpc.health.v1.Health/Check": "S"}
        self.assertEqual(self.counted(), expected)
        self.assertEqual((self.work.failed, self.work.client_errors, self.work.throttled), (3, 2, 1))
        self.assertEqual(self.work.signals.counts()["http"], {"total": 11, "bad": 3})

    def test_wsgi_judges_the_status_of_grpc_in_headers(self):
        def app(environ, start_response):
            start_response("200 OK", [("Grpc-Status", "13")])
            return []

        WSGIMiddleware(app, self.guardian)({"CONTENT_TYPE": "application/grpc-web"}, mock.Mock())
        self.assertEqual((self.counted(), self.work.failed), ({"*": "F"}, 1))
