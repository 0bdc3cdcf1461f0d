"""Checks that say what was expected and what was seen. None of them measures time."""
import os
import time
from collections.abc import Callable

# Only a failing case waits this long.
DEADLINE_S = 180 if os.environ.get("CI") == "true" else 90
# The timeout of a start whose error must name a failed connection. Only the timeout ends such a start, so it must
# outlast the first attempt on a busy machine.
FAILING_START_MS = 20_000


class Failure(Exception):
    """An SDK, or the cluster, did not do what the case expects."""


def equal(what: str, seen: object, expected: object) -> None:
    if seen != expected:
        raise Failure(f"{what}: expected {expected!r:.600}, saw {seen!r:.600}")


def contains(what: str, text: str, *parts: str) -> None:
    for part in parts:
        if part not in text:
            raise Failure(f"{what}: expected {part!r} in {text!r:.600}")


def lacks(what: str, text: str, *parts: str) -> None:
    for part in parts:
        if (at := text.find(part)) >= 0:
            raise Failure(f"{what}: expected no {part!r}, saw {text[max(0, at - 200):at + 200]!r}")


def until_passes(check: Callable[[], object]) -> None:
    """Repeats `check` while it raises a `Failure`, up to the deadline."""
    until, pause_s = time.monotonic() + DEADLINE_S, 0.01
    while True:
        is_last = time.monotonic() > until
        try:
            check()
            return
        except Failure as failure:
            if is_last:
                raise Failure(f"after {DEADLINE_S} s, {failure}") from None
        time.sleep(pause_s)
        pause_s = min(2 * pause_s, 0.4)


def eventually(what: str, look: Callable[[], object], expected: object = True) -> None:
    until_passes(lambda: equal(what, look(), expected))
