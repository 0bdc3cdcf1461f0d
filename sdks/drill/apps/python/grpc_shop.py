"""The shop on grpcio. The callers have no packages, so a gateway that the SDK does not see calls it for them."""
import os
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import grpc
import shop
from configs import guardian, limits
from guardian_config.grpc import GuardianInterceptor

METHODS = ("Home", "Products", "Product", "Search", "Cart", "Account", "Login", "Checkout", "Order", "Terms")


def respond(method: str, _request: bytes, context: grpc.ServicerContext) -> bytes:
    if shop.is_unlucky():
        context.abort(grpc.StatusCode.UNAVAILABLE, "busy")
    if method == "Checkout" and limits.get().action == "break-checkout":
        context.abort(grpc.StatusCode.INTERNAL, "there is no such column")
    return b""


class Gateway(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        self.answer(200)

    def do_POST(self) -> None:
        try:
            channel.unary_unary(self.path)(b"")
        except grpc.RpcError as error:
            self.answer(503 if error.code() is grpc.StatusCode.UNAVAILABLE else 500)
        else:
            self.answer(200)

    def answer(self, status: int) -> None:
        self.send_response_only(status)
        self.send_header("Label", limits.get().label)
        self.send_header("Content-Length", "0")
        self.end_headers()


handlers = {method: grpc.unary_unary_rpc_method_handler(partial(respond, method)) for method in METHODS}
server = grpc.server(ThreadPoolExecutor(4), [grpc.method_handlers_generic_handler("shop.Shop", handlers)],
                     interceptors=[GuardianInterceptor(guardian)])
channel = grpc.insecure_channel(f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}")
server.start()
ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Gateway).serve_forever(poll_interval=60)
