"""Counts the good and bad events of the application."""

import threading

from ._errors import log
from ._settings import LABEL_NAME

SIGNALS_MAX = 8
#: These are accepted beside `SIGNALS_MAX` others.
EXTRA_SIGNALS = ("job", "flags")


class Signals:
    def __init__(self) -> None:
        self.restart()

    def restart(self) -> None:
        """Begin the counts of a process."""
        self.lock = threading.RLock()
        self._counts: dict[str, tuple[int, int]] = {}
        self._has_warned = False

    def observe(self, name: str, ok: bool) -> None:
        with self.lock:
            if name in self._counts or self._admits(name):
                total, bad = self._counts.get(name, (0, 0))
                self._counts[name] = total + 1, bad + (not ok)
                return
            has_warned, self._has_warned = self._has_warned, True
        if not has_warned:
            log.warning("the signal %r is dropped: there are at most %d, named like labels", name, SIGNALS_MAX)

    def counts(self) -> dict[str, dict[str, int]]:
        return {name: {"total": total, "bad": bad} for name, (total, bad) in self._counts.copy().items()}

    def _admits(self, name: str) -> bool:
        has_room = len(self._counts.keys() - EXTRA_SIGNALS) < SIGNALS_MAX
        return name in EXTRA_SIGNALS or (has_room and bool(LABEL_NAME.fullmatch(name)))
