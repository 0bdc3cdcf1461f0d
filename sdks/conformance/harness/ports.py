"""Ports for real processes. Several runs may share a machine, and a stopped node must find its ports free again."""
import contextlib
import random
import socket
from collections.abc import Sequence

from .checks import Failure

# Below the ports of the other tests, and those of outgoing connections.
BLOCKS = range(10000, 11000, 10)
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
                    socket.create_server(("127.0.0.1", first + offset)).close()
                return
            self._marker.close()
        raise Failure(f"no free ports from {BLOCKS.start} to {BLOCKS.stop}")

    def close(self) -> None:
        self._marker.close()
