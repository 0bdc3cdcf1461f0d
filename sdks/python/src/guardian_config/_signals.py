"""Counts the good and bad events of the application."""

import itertools
import threading
from collections.abc import Mapping

from ._errors import log
from ._settings import LABEL_NAME

SIGNALS_MAX = 8
#: These are accepted beside `SIGNALS_MAX` others.
EXTRA_SIGNALS = ("job", "flags")
FLAGS = "flags"
LOGS = "logs"


class Signals:
    def __init__(self) -> None:
        #: Whether the client counts the signal `logs`, which the application then cannot observe.
        self.counts_logs = False
        self.restart()

    def restart(self) -> None:
        """Begin the counts of a process."""
        self.lock = threading.RLock()
        self._counts: dict[str, tuple[int, int]] = {}
        #: Each evaluation of a flag calls `next` on one of them. That is atomic without a lock, also in a
        #: free-threaded build and in a signal handler, and needs no state for each thread or greenlet.
        self.good_flags = itertools.count()
        self.bad_flags = itertools.count()
        self._has_warned = False
        self._logged_errors = 0
        #: A handler may log while a holder of the other lock waits for that handler.
        self._logs_lock = threading.RLock()

    def observe(self, name: str, ok: bool) -> None:
        with self.lock:
            if name in self._counts or self._admits(name):
                total, bad = self._counts.get(name, (0, 0))
                self._counts[name] = total + 1, bad + (not ok)
                return
            has_warned, self._has_warned = self._has_warned, True
        if not has_warned:
            rule = f"there are at most {SIGNALS_MAX}, named like labels"
            log.warning("the signal %r is dropped: %s", name, "the client counts it" if self._owns(name) else rule)

    def count_logged_error(self) -> None:
        with self._logs_lock:
            self._logged_errors += 1

    def counts(self) -> dict[str, dict[str, int]]:
        counts = self._counts.copy()
        good_flags, bad_flags = _position(self.good_flags), _position(self.bad_flags)
        if good_flags or bad_flags:
            total, bad = counts.get(FLAGS, (0, 0))
            counts[FLAGS] = total + good_flags + bad_flags, bad + bad_flags
        return {name: {"total": total, "bad": bad} for name, (total, bad) in counts.items()}

    def report(self, good_log_events: int) -> dict[str, dict[str, int]]:
        """Return the counts, with the signal `logs` if a node has room for it."""
        counts, bad = self.counts(), self._logged_errors
        if self.counts_logs and _has_room(counts):
            counts[LOGS] = {"total": bad + good_log_events, "bad": bad}
        return counts

    def _admits(self, name: str) -> bool:
        is_usable = bool(LABEL_NAME.fullmatch(name)) and not self._owns(name)
        return name in EXTRA_SIGNALS or (_has_room(self._counts) and is_usable)

    def _owns(self, name: str) -> bool:
        return self.counts_logs and name == LOGS


def _position(counter: itertools.count[int]) -> int:
    """Only its text shows where a counter stands without advancing it."""
    return int(repr(counter).removeprefix("count(").removesuffix(")"))


def _has_room(counts: Mapping[str, object]) -> bool:
    return len(counts.keys() - EXTRA_SIGNALS) < SIGNALS_MAX
