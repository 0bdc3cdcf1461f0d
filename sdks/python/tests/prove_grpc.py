"""The interceptors with real servers of grpcio, in this process."""

import asyncio
import logging
from concurrent.futures import ThreadPoolExecutor

import grpc
from route_case import FakeCase
from support import PATIENCE_SECONDS, eventually, readme

from guardian_config.grpc import AsyncGuardianInterceptor

#: What the handlers do with these requests gives two successes, two client errors and two failures.
REQUESTS = (b"flag", b"OK", b"NOT_FOUND", b"abort PERMISSION_DENIED", b"abort INTERNAL", b"raise")


class Grpc(FakeCase):
    def setUp(self):
        super().setUp()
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

    def check_aio(self, unary, stream):
        async def serve():
            server = grpc.aio.server(ThreadPoolExecutor(), interceptors=[AsyncGuardianInterceptor(self.guardian)])
            port = self.listen(server, unary, stream)
            await server.start()
            try:
                await asyncio.to_thread(self.check, port)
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
