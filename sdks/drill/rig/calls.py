"""One request or one job of Celery, as its caller sees it. Each has its own connection, and none is repeated."""
import asyncio
import base64
import contextlib
import json
import re
import time
import uuid
from collections.abc import Awaitable
from dataclasses import dataclass
from enum import Enum

PATIENCE_S = 10.0


class Outcome(Enum):
    GOOD = "good"
    ERROR = "error"
    DENIED = "4xx"
    CUT = "cut off"
    TIMEOUT = "timeout"
    DROPPED = "no response"
    NO_ROUTE = "no route"


@dataclass
class Call:
    outcome: Outcome
    body: str = ""
    seconds: float = 0


async def timed(reply: Awaitable[Call], patience_s: float) -> Call:
    began = time.monotonic()
    try:
        async with asyncio.timeout(patience_s):
            call = await reply
    except TimeoutError:
        call = Call(Outcome.TIMEOUT)
    except (OSError, EOFError):
        call = Call(Outcome.DROPPED)
    call.seconds = time.monotonic() - began
    return call


async def request(port: int, path: str, agent: str = "shop") -> Call:
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    with contextlib.closing(writer):
        writer.write(f"GET {path} HTTP/1.1\r\nHost: shop\r\nUser-Agent: {agent}\r\nConnection: close\r\n\r\n".encode())
        head = await reader.readuntil(b"\r\n\r\n")
        length = re.search(rb"(?i)content-length: (\d+)", head)
        try:
            body = await (reader.readexactly(int(length[1])) if length else reader.read())
        except asyncio.IncompleteReadError as error:
            return Call(Outcome.CUT, error.partial.decode())

    status = int(head.split()[1])
    outcome = {4: Outcome.DENIED, 5: Outcome.ERROR}.get(status // 100, Outcome.GOOD)
    return Call(outcome, body[:20].decode(errors="replace"))


async def submit_job(redis_port: int, queue: str) -> Call:
    """Speaks version 2 of Celery's message protocol, so that the callers need no package."""
    job = str(uuid.uuid4())
    message = {
        "body": base64.b64encode(b"[[], {}, {}]").decode(),
        "content-type": "application/json",
        "content-encoding": "utf-8",
        "headers": {"task": "celery_app.checkout", "id": job},
        "properties": {"body_encoding": "base64", "delivery_tag": job,
                       "delivery_info": {"exchange": "", "routing_key": queue}},
    }
    reader, writer = await asyncio.open_connection("127.0.0.1", redis_port)
    with contextlib.closing(writer):
        # Version 3 of Redis's protocol allows commands beside a subscription.
        writer.write(f"HELLO 3\nSUBSCRIBE celery-task-meta-{job}\nLPUSH {queue} '{json.dumps(message)}'\n".encode())
        await reader.readuntil(b"{")
        reply = json.loads(b"{" + await reader.readline())

    if reply["status"] == "SUCCESS":
        return Call(Outcome.GOOD, reply["result"])
    return Call(Outcome.DROPPED if reply["result"]["exc_type"] == "WorkerLostError" else Outcome.ERROR)
