"""Which keys the application uses, and which of their versions it lacks. It does no I/O."""

import re
from collections.abc import Collection
from typing import Any

from ._callbacks import BoundKey
from ._settings import ITEMS_MAX
from ._state import Document, Documents, differing_keys, is_flag_change

UNUSED_MAX = 100
AT_START_MAX = 100
KEY_BYTES_MAX = 255
KEY_SEGMENT = r"[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?"
KEY = re.compile(f"{KEY_SEGMENT}(/{KEY_SEGMENT})*")
#: Beyond so many keys, the evaluation of a flag that does not exist is not remembered.
EVALUATED_MAX = 10_000


class KeyUsage:
    def __init__(self) -> None:
        #: Whether the application has asked for the flags, directly or through a provider.
        self.evaluates_flags = False
        self.evaluated: set[str] = set()
        self.read_at_start: set[tuple[str, Document | None]] = set()
        self._start_keys: set[str] = set()
        self._outdated: set[str] = set()
        self._outdated_flags: set[str] = set()
        self._revision = 0

    def note_start_key(self, key: str) -> None:
        """Record a read for the start, which may still fail. A node refuses a whole report for one invalid key."""
        if len(key) <= KEY_BYTES_MAX and KEY.fullmatch(key):
            self._start_keys.add(key)

    def compare(self, running: Documents, newest: Documents, refused: Collection[str], revision: int) -> None:
        """Record the keys that wait for the refused ones, and the revision that runs."""
        self._outdated = set(differing_keys(running, newest)).difference(refused)
        self._outdated_flags = {key for key in self._outdated if is_flag_change(key, running, newest)}
        self._revision = revision

    def report(self, stable: Documents, candidate_keys: set[str], bindings: Collection[BoundKey]) -> dict[str, Any]:
        bound_keys = {bound.key for bound in bindings}
        live_keys = {bound.key for bound in bindings if bound.is_live}
        provided = self._outdated_flags - bound_keys if self.evaluates_flags else set()
        held_back = sorted(self._outdated - provided)
        changed = {key for key, document in self.read_at_start.copy() if stable.get(key) != document}
        report: dict[str, Any] = {
            "held_back": held_back[:ITEMS_MAX],
            "unused": sorted(candidate_keys - bound_keys - self.evaluated)[:UNUSED_MAX],
            "needs_restart": sorted(changed)[:ITEMS_MAX],
            "at_start": sorted(self._start_keys - live_keys - self.evaluated)[:AT_START_MAX],
        }
        if len(held_back) > ITEMS_MAX:
            report["held_back_since"] = self._revision
        return report
