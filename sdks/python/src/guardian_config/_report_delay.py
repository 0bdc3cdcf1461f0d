"""Decides whether a report may wait, so that the reports of a large fleet do not slow down the delivery of a change."""

import random
from typing import Any

from ._state import State

WITHIN_MS_MAX = 10_000
PROGRESS_FIELDS = ("applied_revision", "measures", "routes", "signals")

Report = dict[str, Any]


class ReportDelay:
    """The stream's thread calls the methods that begin with `note`, and the reporter's thread the others."""

    def __init__(self) -> None:
        #: The last report, or None if it has failed.
        self.accepted: Report | None = None
        self._within_ms = 0
        #: The revisions of the newest state that allowed no wait, and of the newest that allowed one.
        self._urgent_revision = 0
        self._delayed_revision = 0
        self._has_new_stream = False
        self._share = 0.0

    def note_stream(self) -> None:
        self._has_new_stream = True

    def note_state(self, state: State, within_ms: object) -> None:
        if type(within_ms) is int and within_ms > 0 and not state.candidates:
            self._within_ms, self._delayed_revision = min(within_ms, WITHIN_MS_MAX), state.revision
        else:
            self._within_ms, self._urgent_revision = 0, state.revision

    def begin_report(self) -> None:
        self.accepted, self._has_new_stream = None, False
        self._share = random.SystemRandom().uniform(0.1, 0.9)

    def allowed_for(self, report: Report) -> float:
        """Return the seconds that a report may wait, which are 0 unless its only news is a higher revision."""
        last = self.accepted
        if last is None or self._has_new_stream or not _is_quiet(report):
            return 0
        if not self._urgent_revision <= _revision(last) < _revision(report):
            return 0
        return self._share * self._within_ms / 1000 if _without_progress(report) == _without_progress(last) else 0

    def withholds(self, report: Report) -> bool:
        """Tell whether the report of an applied state is still waiting."""
        return self.accepted is not None and _revision(self.accepted) < min(_revision(report), self._delayed_revision)


def _revision(report: Report) -> int:
    return report["applied_revision"] or 0


def _is_quiet(report: Report) -> bool:
    has_news = report["rejected"] or report["changes"] or report["pending"] or "items" in report.get("routes", ())
    return report["health"]["state"] == "ok" and not has_news


def _without_progress(report: Report) -> Report:
    return {name: value for name, value in report.items() if name not in PROGRESS_FIELDS}
