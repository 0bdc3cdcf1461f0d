"""The variables for proxies have no effect."""

import os
import select
import socket
import tempfile
import unittest
from unittest import mock

from support import eventually

from guardian_config import StartError, open_guardian


class Proxy(unittest.TestCase):
    def test_the_client_connects_directly(self):
        for scheme in ("http", "https"):
            with self.subTest(scheme):
                self.check_direct(scheme)

    def check_direct(self, scheme):
        with (
            socket.create_server(("127.0.0.1", 0)) as node,
            socket.create_server(("127.0.0.1", 0)) as proxy,
            tempfile.TemporaryDirectory() as cache,
        ):
            names = ("HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy")
            variables = dict.fromkeys(names, f"http://127.0.0.1:{proxy.getsockname()[1]}")
            url = f"{scheme}://127.0.0.1:{node.getsockname()[1]}"
            with (
                mock.patch.dict(os.environ, variables, NO_PROXY="", no_proxy=""),
                mock.patch("guardian_config._stale.ROUND_SECONDS", 0.1),
            ):
                with self.assertRaises(StartError):
                    open_guardian(servers=url, project="p", token="t", timeout=0.1, cache_dir=cache)
                eventually(lambda: select.select([node, proxy], [], [], 0)[0], [node])
