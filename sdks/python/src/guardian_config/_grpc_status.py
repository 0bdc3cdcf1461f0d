"""How gRPC calls count, for the interceptors and the HTTP middleware. It does not need grpcio."""

from ._source import Source
from ._work import Probe, Work

OK = 0
CANCELLED = 1
UNKNOWN = 2
DEADLINE_EXCEEDED = 4
RESOURCE_EXHAUSTED = 8
UNIMPLEMENTED = 12
INTERNAL = 13
UNAVAILABLE = 14
DATA_LOSS = 15
#: The other codes are 400.
HTTP_STATUSES = {
    OK: 200,
    RESOURCE_EXHAUSTED: 429,
    UNIMPLEMENTED: 404,
    **dict.fromkeys((UNKNOWN, DEADLINE_EXCEEDED, INTERNAL, UNAVAILABLE, DATA_LOSS), 500),
}
HEALTH_SERVICE = "/grpc.health.v1.Health/"


def begin_grpc(source: Source, path: str, slow_after: float) -> Work | Probe:
    if path.startswith(HEALTH_SERVICE):
        return Probe(source.work, f"{HEALTH_SERVICE}Check")
    return source.begin_work("grpc", path, "", slow_after)


def end_grpc(work: Work | Probe, code: int, *, is_earned: bool) -> None:
    work.call.is_earned = is_earned
    if code == CANCELLED:
        work.end()
    else:
        work.conclude(HTTP_STATUSES.get(code, 400))


def end_by_header(work: Work | Probe, value: str) -> None:
    """End a call with its `grpc-status`. A proxy may answer for any path, so only `OK` shows that a method exists."""
    value = value.strip()
    code = int(value) if value.isdecimal() and len(value) <= 2 else UNKNOWN
    end_grpc(work, code, is_earned=code == OK)
