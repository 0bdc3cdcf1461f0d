"""What is known of a call's route and variants while it runs, and the forms of their names."""

import functools
import re
from collections.abc import Iterable, Iterator
from contextvars import ContextVar
from typing import Literal

Origin = Literal["http", "probe", "grpc", "job"]
NAME_BYTES_MAX = 160
VARIANT_BYTES_MAX = 64
FLAGS_PER_CALL_MAX = 4
#: The groups are the first segment if it is plain, the second if it is plain, and the start of any other second one.
SEGMENTS = re.compile(r"/?(?:([a-z.-]{1,20})(?![^/])|[^/]*)(?:/(?:([a-z.-]{1,20})(?![^/])|([^/])))?")
CONTROL_CHARACTER = re.compile(r"[\x00-\x1f\x7f-\x9f]")


class RouteCall:
    __slots__ = ("bucket", "is_earned", "method", "origin", "outer", "owner", "pattern", "target", "variants")

    def __init__(self, owner: object, origin: Origin, target: str, method: str = "") -> None:
        #: The table that will count it. The flags of another client are none of its business.
        self.owner = owner
        self.origin = origin
        #: The path, or the name of a job.
        self.target = target
        self.method = method
        self.pattern: str | None = None
        #: Whether the status of a gRPC call shows that its method exists.
        self.is_earned = False
        #: The bucket of durations in which the work has counted it.
        self.bucket: int | None = None
        self.variants: dict[str, str] | None = None
        #: The call within which a job runs.
        self.outer: RouteCall | None = None


current_call: ContextVar[RouteCall | None] = ContextVar("guardian_call", default=None)


def note_variant(owner: object, flag: str, variant: str) -> None:
    """Tie the evaluation of a flag to the calls that are under way in this context."""
    call = current_call.get()
    while call:
        if call.owner is owner:
            variants = call.variants or {}
            if flag not in variants and len(variants) < FLAGS_PER_CALL_MAX:
                # Another thread may be counting the call, so the old dictionary stays as it is.
                call.variants = {**variants, flag: printable(variant, VARIANT_BYTES_MAX)}
        call = call.outer


def iterate_within[T](call: RouteCall, items: Iterable[T]) -> Iterator[T]:
    """Make a call the current one while each item is produced. A server may run other calls in between."""
    iterator = None
    while True:
        token = current_call.set(call)
        try:
            if iterator is None:
                iterator = iter(items)
            item = next(iterator)
        except StopIteration:
            return
        finally:
            current_call.reset(token)
        yield item


def printable(text: str, bytes_max: int = NAME_BYTES_MAX) -> str:
    return CONTROL_CHARACTER.sub(" ", text[:bytes_max]).encode(errors="replace")[:bytes_max].decode(errors="ignore")


def segments_name(method: str, path: str) -> str:
    """Return the name of a request for which no router gives a pattern."""
    match = SEGMENTS.match(path)
    if match is None or path in ("", "/"):
        return f"{method} /"
    first, second, other = match.groups()
    if second or other:
        return f"{method} /{first or '{}'}/{second or '{}'}"
    return f"{method} /{first or '{}'}"


@functools.lru_cache(maxsize=512)
def route_number(*parts: str) -> int:
    """Return the number by which a node asks for a route or a variant. It is the 32-bit FNV-1a hash."""
    number = 0x811C9DC5
    for byte in "\n".join(parts).encode():
        number = (number ^ byte) * 0x01000193 & 0xFFFFFFFF
    return number
