"""Ports for real processes. Several runs may share a machine, and a stopped node must find its ports free again."""
import contextlib
import random
import socket
from collections.abc import Sequence

from .checks import Failure

# tests/support/kit/src/ports.rs lists the ranges of all tests. The next 1000 ports are for peers of `guardian dev`.
BLOCKS = range(12000, 13000, 10)
# Whoever has bound the last port of a block owns the block.
MARKER_OFFSET = 9


class PortBlock:
    """Owns the ports at these offsets from `first`, until it is closed or the process ends."""

    def __init__(self, offsets: Sequence[int]) -> None:
        for first in random.sample(BLOCKS, len(BLOCKS)):
            self.first, self._marker = first, socket.socket()
            with contextlib.suppress(OSError):
                self._marker.bind(("127.0.0.1", first + MARKER_OFFSET))
                for offset in offsets:
                    # It must not listen, because a child that another thread is starting has a copy of it.
                    with socket.socket() as probe:
                        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                        probe.bind(("127.0.0.1", first + offset))
                return
            self._marker.close()
        raise Failure(f"no free ports from {BLOCKS.start} to {BLOCKS.stop}")

    def close(self) -> None:
        self._marker.close()
