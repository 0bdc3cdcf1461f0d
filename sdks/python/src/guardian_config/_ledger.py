"""What an instance runs and rejects, how healthy it is, and which change is to blame for a failure.

It does no I/O and calls no code of the application, so its lock is never held for long. Reasons arrive masked.
"""

import threading
import time
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any

from ._settings import ITEMS_MAX

START_SECONDS = 60
#: How long checks may go on failing after a candidate was rejected, before the next one is blamed.
RECOVERY_SECONDS = 5


@dataclass
class RunningCandidate:
    since: float
    was_healthy: bool
    proven_until: float | None = None


class Ledger:
    def __init__(self, *, has_check: bool) -> None:
        self._has_check = has_check
        self._running: dict[int, RunningCandidate] = {}
        self._rejected: dict[int, str] = {}
        self._last_change: list[str] = []
        self._refused_keys: Mapping[str, str] = {}
        self._dropped_at = 0.0
        self.restart()

    def restart(self) -> None:
        """Begin the record of a process."""
        self.lock = threading.RLock()
        self.revision: int | None = None
        self.pending: int | None = None
        self._health = {"state": "starting" if self._has_check else "ok"}
        self._patient_until = time.monotonic() + START_SECONDS
        self._unproven_since: float | None = None
        self._failed_binds: dict[str, str] = {}
        self._reported_binds: set[str] = set()
        self._disowned_keys: dict[str, str] = {}
        self._unhealthy_keys: dict[str, str] = {}
        self._running = {change: RunningCandidate(time.monotonic(), False) for change in self._running}

    def offered(self, changes: Collection[int]) -> None:
        with self.lock:
            self._rejected = {change: reason for change, reason in self._rejected.items() if change in changes}

    def runs(self, changes: Collection[int], changed_stable_keys: list[str]) -> None:
        with self.lock:
            now, is_healthy = time.monotonic(), self._health["state"] == "ok"
            if any(change not in changes for change in self._running):
                self._dropped_at = now
            self._running = {change: self._running.get(change, RunningCandidate(now, is_healthy)) for change in changes}
            if changed_stable_keys:
                self._last_change = changed_stable_keys
                self._disowned_keys, self._unhealthy_keys = {}, {}
                self._unproven_since = now if is_healthy else None

    def processed(self, revision: int | None, refused_keys: Mapping[str, str]) -> None:
        with self.lock:
            self.revision, self._refused_keys = revision, refused_keys

    def reject(self, change: int, reason: str) -> None:
        with self.lock:
            self._rejected.setdefault(change, reason)

    def bind_failed(self, key: str, reason: str) -> bool:
        """Record a failure that the application may survive. Return whether it is news."""
        with self.lock:
            if self._failed_binds.get(key) == reason:
                return False
            self._failed_binds[key] = reason
            self._reported_binds.discard(key)
            return True

    def bind_succeeded(self, key: str) -> None:
        with self.lock:
            self._failed_binds.pop(key, None)

    def mark_binds_reported(self) -> None:
        with self.lock:
            self._reported_binds = set(self._failed_binds)

    def forget_failed_binds(self) -> None:
        """Drop those that were reported, because the application has gone on without the keys."""
        with self.lock:
            while self._reported_binds:
                self._failed_binds.pop(self._reported_binds.pop(), None)

    def reject_newest(self, reason: str) -> None:
        with self.lock:
            # One that is rejected but still runs takes the blame again, so that a burst of calls spares the others.
            if self._running:
                self.reject(next(reversed(self._running)), reason)
            else:
                self._disowned_keys = dict.fromkeys(self._last_change, reason)

    def check_passed(self, began: float) -> None:
        with self.lock:
            self._health, self._patient_until, self._unhealthy_keys = {"state": "ok"}, 0, {}
            if self._unproven_since is not None and self._unproven_since <= began:
                self._unproven_since = None
            for candidate in self._running.values():
                candidate.was_healthy = True
                if candidate.since <= began:
                    candidate.proven_until = began

    def check_failed(self, began: float, reason: str) -> bool:
        """Blame the newest change that a healthy application has got. Return whether that is a candidate."""
        with self.lock:
            if began < self._dropped_at or self._running.keys() & self._rejected.keys():
                return False
            if time.monotonic() < self._patient_until:
                self._health = {**self._health, "reason": reason}
                return False
            self._health = {"state": "failing", "reason": reason}
            has_unproven_change = self._unproven_since is not None
            for change, candidate in reversed(self._running.items()):
                if candidate.was_healthy and not (candidate.proven_until and has_unproven_change):
                    self.reject(change, reason)
                    self._patient_until = time.monotonic() + RECOVERY_SECONDS
                    if len(self._running) > 1:  # A failure would count against the other rollouts too.
                        self._health["state"] = "starting"
                    return True
            if has_unproven_change:
                self._unhealthy_keys = dict.fromkeys(self._last_change, reason)
            return False

    def rejected_keys(self) -> dict[str, str]:
        with self.lock:
            return {**self._unhealthy_keys, **self._disowned_keys, **self._refused_keys}

    def rejected_changes(self) -> dict[int, str]:
        with self.lock:
            return dict(self._rejected)

    def summary(self) -> object:
        """Return a value that differs whenever the cluster must get a report at once."""
        with self.lock:
            proven = {change: bool(candidate.proven_until) for change, candidate in self._running.items()}
            health = self._health["state"], "reason" in self._health
            keys = {*self.rejected_keys(), *self._failed_binds}
            return self.revision is None, health, proven, set(self._rejected), keys

    def report(self) -> dict[str, Any]:
        with self.lock:
            changes = {
                change: {"id": change, "state": "rejected", "reason": why} for change, why in self._rejected.items()
            }
            for change, candidate in self._running.items():
                if until := candidate.proven_until if self._has_check else time.monotonic():
                    proven_ms = int((until - candidate.since) * 1000)
                    changes.setdefault(change, {"id": change, "state": "applied", "proven_ms": proven_ms})
            pending = {change for change in (self.pending, *self._running) if change is not None} - changes.keys()
            rejected = self.rejected_keys() | self._failed_binds
            return {
                "applied_revision": self.revision,
                "rejected": [{"key": key, "reason": why} for key, why in rejected.items()][:ITEMS_MAX],
                "changes": list(changes.values())[:ITEMS_MAX],
                "pending": sorted(pending)[:ITEMS_MAX],
                "health": self._health,
            }
