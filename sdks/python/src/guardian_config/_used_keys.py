"""Decides which keys a report names as used, so that each is named once a day. It does no I/O."""

import time
from collections.abc import Callable, Collection
from dataclasses import dataclass
from typing import Any

USED_MAX = 200
DAY_SECONDS = 86_400


@dataclass(frozen=True)
class DueKeys:
    keys: Collection[str] = ()
    uses_more: bool = False

    def __bool__(self) -> bool:
        return bool(self.keys) or self.uses_more

    @property
    def overflows(self) -> bool:
        return len(self.keys) > USED_MAX

    @property
    def first_keys(self) -> list[str]:
        return sorted(self.keys)[:USED_MAX]

    def members(self, *, is_last: bool) -> dict[str, Any]:
        more = {"uses_more": True} if self.uses_more or (is_last and self.overflows) else {}
        return {"used": self.first_keys, **more}


class UsedKeys:
    """Any thread may call the methods that begin with `note`. The reporter's thread calls the others."""

    def __init__(
        self,
        held_keys: Callable[[], set[str]],
        stable_keys: Callable[[], Collection[str]],
        clock: Callable[[], float] = time.time,
    ) -> None:
        """`held_keys` gives the keys that are in use on every day."""
        self._held_keys = held_keys
        self._stable_keys = stable_keys
        self._clock = clock
        self._day = 0
        #: The uses since the last report. None stands for keys that cannot be named. The set is never replaced,
        #: so a frequent reader may keep it, and skip `note_read` for a key that it has.
        self.recent: set[str | None] = set()
        #: The uses of this day, and earlier ones that were never named.
        self._today: set[str | None] = set()
        self._named: set[str | None] = set()

    def note_read(self, key: str) -> None:
        self.recent.add(key)

    def note_unknown_reads(self) -> None:
        self.recent.add(None)

    def forked(self) -> None:
        """Leave the reads before a fork to the parent, unless it has not named them: it may never report again."""
        self._today = (self._today | self.recent) - self._named - {None}
        self.recent.clear()
        self._named = set()

    def due(self) -> DueKeys:
        stable = self._stable_keys()
        day = int(self._clock() // DAY_SECONDS)
        if day != self._day:
            self._today = {key for key in self._today - self._named if key is None or key in stable}
            self._day, self._named = day, set()

        # Another thread may add a key meanwhile, which `clear` would lose.
        recent = self.recent.copy()
        self.recent.difference_update(recent)
        self._today |= recent
        due = (self._today | self._held_keys()) - self._named
        return DueKeys([key for key in due if key is not None and key in stable], None in due)

    def mark_named(self, due: DueKeys) -> None:
        self._named.update(due.first_keys, [None] if due.uses_more else [])

    def repeat(self) -> None:
        """Make the keys of this day due again, because the node that has them may have died."""
        self._named = set()
