"""Requests to one pod over kept connections, as a load balancer sends them."""
import asyncio
import re
from dataclasses import dataclass, field

# A busy machine must not fail a call.
PATIENCE_S = 60
NO_RESPONSE = 0
Connection = tuple[asyncio.StreamReader, asyncio.StreamWriter]


@dataclass(frozen=True)
class Response:
    status: int
    # The label of the config that the application runs.
    label: str = ""
    # This is only the start of the body, and empty if that came in chunks.
    body: str = field(default="", compare=False)


class ConnectionPool:
    def __init__(self, port: int, patience_s: float = PATIENCE_S) -> None:
        self._port = port
        self._patience_s = patience_s
        self._idle: list[Connection] = []

    def close(self) -> None:
        for _, writer in self._idle:
            writer.close()

    async def send(self, request: str, user: str = "", agent: str = "shop") -> Response:
        """`request` is a method and a path."""
        head = f"{request} HTTP/1.1\r\nHost: shop\r\nUser-Agent: {agent}\r\nUser: {user}\r\nContent-Length: 0\r\n\r\n"
        try:
            async with asyncio.timeout(self._patience_s):
                while self._idle:
                    try:
                        return await self._exchange(self._idle.pop(), head)
                    except (ConnectionError, EOFError):
                        continue  # The server has closed it meanwhile.
                return await self._exchange(await asyncio.open_connection("127.0.0.1", self._port), head)
        except (OSError, EOFError):
            return Response(NO_RESPONSE)

    async def _exchange(self, connection: Connection, request_head: str) -> Response:
        reader, writer = connection
        is_kept, body = False, b""
        try:
            writer.write(request_head.encode())
            head = (await reader.readuntil(b"\r\n\r\n")).decode().lower()
            headers = dict(re.findall(r"\n([^:]+): *([^\r]*)", head))
            if headers.get("transfer-encoding") == "chunked":
                while await reader.readexactly(int(await reader.readuntil(b"\r\n"), 16) + 2) != b"\r\n":
                    pass
            else:
                body = await reader.readexactly(int(headers["content-length"]))
            is_kept = headers.get("connection") != "close"
        finally:
            if is_kept:
                self._idle.append(connection)
            else:
                writer.close()
        return Response(int(head.split()[1]), headers.get("label", ""), body[:20].decode(errors="replace"))
