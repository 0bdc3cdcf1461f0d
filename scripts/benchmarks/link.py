"""A long link on loopback: a TCP relay that delays all bytes, and that can be cut. It needs no privileges.

It has no bandwidth limit, packet loss, slow start or pauses between retransmissions.
"""
import asyncio
import contextlib
import threading
import time

Address = tuple[str, int]
CHUNK_BYTES = 256 * 1024
# For each direction of a connection.
CHUNKS_IN_FLIGHT_MAX = 1024
WITHIN_S = 10


class Link:
    """Relays from each address in `routes` to its target, in a thread that lives as long as the process."""

    def __init__(self, routes: dict[Address, Address], round_trip_s: float) -> None:
        self.round_trip_s = round_trip_s
        self.loop, self.is_up = asyncio.new_event_loop(), asyncio.Event()
        # asyncio keeps only weak references to tasks.
        self.connections: set[object] = set()
        threading.Thread(target=self.loop.run_forever, daemon=True).start()
        self.restore()
        for address, target in routes.items():
            asyncio.run_coroutine_threadsafe(self.listen(address, target), self.loop).result(WITHIN_S)

    def cut(self) -> None:
        """Holds all bytes back. As with a broken cable, no connection is closed or refused."""
        self.loop.call_soon_threadsafe(self.is_up.clear)

    def restore(self) -> None:
        self.loop.call_soon_threadsafe(self.is_up.set)

    async def listen(self, address: Address, target: Address) -> None:
        async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            self.connections.add(asyncio.current_task())
            # The nodes see a failure as a closed connection.
            with contextlib.closing(writer), contextlib.suppress(OSError):
                await self.is_up.wait()
                await asyncio.sleep(self.round_trip_s)  # The handshake of TCP.
                target_reader, target_writer = await asyncio.open_connection(*target)
                await asyncio.gather(self.carry(reader, target_writer), self.carry(target_reader, writer))
            self.connections.remove(asyncio.current_task())

        await asyncio.start_server(relay, *address)

    async def carry(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Delivers each chunk, and the end of the stream, half a round trip after it was sent."""
        in_flight: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue(CHUNKS_IN_FLIGHT_MAX)

        async def receive() -> None:
            with contextlib.suppress(OSError):
                while chunk := await reader.read(CHUNK_BYTES):
                    await in_flight.put((time.monotonic(), chunk))
            await in_flight.put((time.monotonic(), b""))

        receiving = asyncio.create_task(receive())
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while True:
                sent, chunk = await in_flight.get()
                await asyncio.sleep(sent + self.round_trip_s / 2 - time.monotonic())
                await self.is_up.wait()
                if not chunk:
                    break
                writer.write(chunk)
                await writer.drain()
        receiving.cancel()
