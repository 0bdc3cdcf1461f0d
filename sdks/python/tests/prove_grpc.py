"""The interceptors with real servers of grpcio, in this process."""

import asyncio
import logging
import queue
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import grpc
from route_case import FakeCase
from support import PATIENCE_SECONDS, eventually, readme

from guardian_config.grpc import AsyncGuardianInterceptor, GuardianInterceptor

#: What the handlers do with these requests gives two successes, two client errors and two failures.
REQUESTS = (b"flag", b"OK", b"NOT_FOUND", b"abort PERMISSION_DENIED", b"abort INTERNAL", b"raise")


class Grpc(FakeCase):
    def setUp(self):
        super().setUp()
        self.deadlines = queue.Queue()
        logging.disable()
        self.addCleanup(logging.disable, logging.NOTSET)

    def act(self, request, context):
        """Return what `abort` returns, which a coroutine must await."""
        verb, _, code = request.decode().rpartition(" ")
        if request == b"flag":
            self.evaluate()
        elif request == b"raise":
            raise KeyError
        elif verb == "abort":
            return context.abort(grpc.StatusCode[code], "")
        else:
            context.set_code(grpc.StatusCode[code])

    def unary(self, request, context):
        self.act(request, context)
        return b""

    def stream(self, request, context):
        yield b""
        while request == b"for ever":
            yield b""
        self.act(request, context)

    async def async_unary(self, request, context):
        if aborting := self.act(request, context):
            await aborting
        return b""

    async def async_stream(self, request, context):
        yield b""
        while request == b"for ever":
            yield b""
        await self.async_unary(request, context)

    def listen(self, server, unary, stream):
        methods = {
            "Add": grpc.unary_unary_rpc_method_handler(unary),
            "Watch": grpc.unary_stream_rpc_method_handler(stream),
        }
        health = grpc.method_handlers_generic_handler("grpc.health.v1.Health", {"Check": methods["Add"]})
        server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("shop.Cart", methods), health])
        return server.add_insecure_port("127.0.0.1:0")

    def check(self, port):
        def call(path, request):
            codes.append("OK")
            try:
                list(channel.unary_stream(path)(request, timeout=PATIENCE_SECONDS))
            except grpc.RpcError as error:
                codes[-1] = error.code().name

        codes = []
        with grpc.insecure_channel(f"127.0.0.1:{port}", [("grpc.enable_http_proxy", 0)]) as channel:
            for path in ("/shop.Cart/Add", "/shop.Cart/Watch"):
                for request in REQUESTS:
                    call(path, request)
            call("/shop.Cart/Nothing", b"")
            call("/grpc.health.v1.Health/Check", b"OK")
            endless = channel.unary_stream("/shop.Cart/Watch")(b"for ever")
            next(endless)
            self.assertEqual(self.work.open, set())
            endless.cancel()

        usual = ["OK", "OK", "NOT_FOUND", "PERMISSION_DENIED", "INTERNAL", "UNKNOWN"]
        self.assertEqual(codes, [*usual, *usual, "UNIMPLEMENTED", "OK"])
        expected = {
            "gRPC shop.Cart/Add": "SSCCFF",
            "gRPC shop.Cart/Add new on": "S",
            "gRPC shop.Cart/Watch": "SSSCCFF",
            "gRPC shop.Cart/Watch new on": "S",
            "*": "SSSSSCCCCFFFF",
            "* new on": "SS",
            "probe /grpc.health.v1.Health/Check": "S",
        }
        eventually(self.counted, expected)
        self.assertEqual((self.work.finished, self.work.failed, self.work.client_errors), (14, 4, 3))

    def note_deadline(self, context):
        self.deadlines.put(time.time() + context.time_remaining())

    def hang(self, request, context):
        ended = threading.Event()
        context.add_callback(ended.set)
        self.note_deadline(context)
        ended.wait(PATIENCE_SECONDS)
        return b""

    async def async_hang(self, request, context):
        self.note_deadline(context)
        await asyncio.Event().wait()

    def cancel_before_deadline(self, port, early_seconds, then=lambda: None):
        """Only the wall clock of Python moves. The library's timers run in real time, and never reach the deadline."""
        with (
            grpc.insecure_channel(f"127.0.0.1:{port}", [("grpc.enable_http_proxy", 0)]) as channel,
            mock.patch("time.time", return_value=time.time()) as clock,
        ):
            call = channel.unary_unary("/shop.Cart/Add").future(b"", timeout=3600)
            clock.return_value = self.deadlines.get(timeout=PATIENCE_SECONDS) - early_seconds
            call.cancel()
            then()
            eventually(lambda: len(self.work.open), 0)

    def check_deadlines(self, port):
        for early_seconds in (60, 0.021):
            self.cancel_before_deadline(port, early_seconds)
        self.assertEqual((self.work.finished, self.counted()), (0, {}))

        for early_seconds in (0.019, 0.001, 0):
            self.cancel_before_deadline(port, early_seconds)
        eventually(lambda: (self.work.finished, self.work.failed), (3, 3))
        eventually(self.counted, {"gRPC shop.Cart/Add": "FFF", "*": "FFF"})

    def check_aio(self, unary, stream, check=None):
        async def serve():
            server = grpc.aio.server(ThreadPoolExecutor(), interceptors=[AsyncGuardianInterceptor(self.guardian)])
            port = self.listen(server, unary, stream)
            await server.start()
            try:
                await asyncio.to_thread(check or self.check, port)
            finally:
                await server.stop(None)

        asyncio.run(serve())

    def test_the_line_of_the_readme(self):
        names = {"grpc": grpc, "ThreadPoolExecutor": ThreadPoolExecutor, "guardian": self.guardian}
        exec(readme("GuardianInterceptor(guardian)"), names)
        port = self.listen(names["server"], self.unary, self.stream)
        names["server"].start()
        self.addCleanup(names["server"].stop, None)
        self.check(port)

    def test_aio(self):
        self.check_aio(self.async_unary, self.async_stream)

    def test_aio_with_a_synchronous_handler(self):
        self.check_aio(self.unary, self.async_stream)

    def test_a_call_that_is_cancelled_at_its_deadline_or_just_before_is_a_failure(self):
        server = grpc.server(ThreadPoolExecutor(), interceptors=[GuardianInterceptor(self.guardian)])
        port = self.listen(server, self.hang, self.stream)
        server.start()
        self.addCleanup(server.stop, None)
        self.check_deadlines(port)

    def test_aio_with_deadlines(self):
        self.check_aio(self.async_hang, self.async_stream, self.check_deadlines)

    def test_aio_with_a_synchronous_handler_that_outlasts_its_deadline(self):
        def hang(request, context):
            self.note_deadline(context)
            released.wait(PATIENCE_SECONDS)
            return b""

        released = threading.Event()
        self.check_aio(hang, self.async_stream, lambda port: self.cancel_before_deadline(port, 0, released.set))
        eventually(lambda: (self.work.finished, self.work.failed), (1, 1))
