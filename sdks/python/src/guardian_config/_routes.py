"""The counts of all routes and variants of an instance, and what the changes of its configs mean for them.

It has no clock and does no I/O. Its callers hold the lock of the signals. `sdks/conformance/routes.md` has the rules.
"""

import math
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ._route_call import RouteCall, route_number
from ._route_index import RouteIndex
from ._tally import FAILURE, MEMORY_SECONDS, RESULTS_MIN, Result, Run, Tally

ALL_REQUESTS = "*"
VARIANTS_MAX = 200
UNLIKELY_ITEMS_MAX = 8
ALL_ROUTES_MAX = 100
WATCH_SECONDS = 15 * 60

#: The name of a route, and for a variant also the flag and the variant.
EntryKey = tuple[str, ...]


@dataclass(frozen=True, kw_only=True)
class ConfigSwap:
    """How the running configs are about to differ."""

    has_changes: bool = False
    changed_flags: Collection[str] = ()
    candidates: Collection[int] = ()
    candidate_flags: Collection[str] = ()
    #: The candidates that end without becoming stable.
    abandoned: Collection[int] = ()


@dataclass(frozen=True)
class TakenCandidate:
    since: float
    #: The share of the calls that failed before, if most of them succeeded.
    earlier_failures: float | None


class RouteTable:
    def __init__(self) -> None:
        self.candidates: dict[int, TakenCandidate] = {}
        #: If it is false, no call needs to know which flags it evaluates.
        self.watches_flags = False
        self._changed_at = -math.inf
        self._flags_changed_at: dict[str, float] = {}
        self._candidate_flags: Collection[str] = ()
        self.restart()

    def restart(self) -> None:
        """Begin the counts of another instance, which has the same configs."""
        #: The numbers in the last `Guardian-Routes`.
        self.asked: list[int] = []
        #: Whether the last response had `Guardian-All-Routes`.
        self.lists_all = False
        self._index = RouteIndex()
        self._all: Tally | None = None
        self._variants: dict[EntryKey, Tally] = {}
        #: The candidates of the previous process that this one has not got yet.
        self._inherited: dict[int, TakenCandidate] = {}

    @property
    def is_empty(self) -> bool:
        return not (self._all or self._index.tallies())

    def is_watched(self, flag: str, now: float) -> bool:
        return flag in self._candidate_flags or now - self._flags_changed_at.get(flag, -math.inf) < WATCH_SECONDS

    def count(self, call: RouteCall, status: int, now: float) -> None:
        # A forked worker serves the stable configs at first. Its successes would end the runs of the candidate.
        if self._inherited:
            return
        result = Result.of(status, call.bucket)

        route = self._index.find(call, result, now)
        if call.origin in ("http", "grpc") and (route or status != 404):
            total = self._all = self._all or Tally(ALL_REQUESTS, now)
            if call.variants:
                self._count_variants(ALL_REQUESTS, route or total, call.variants, result, now)
            total.add(result, now, self._changed_at)

        if route:
            if call.variants:
                self._count_variants(route.name, route, call.variants, result, now)
            route.add(result, now, self._changed_at)

    def note_swap(self, swap: ConfigSwap, now: float) -> None:
        for change in swap.abandoned:
            if taken := self.candidates.get(change):
                self._drop_runs(taken.since)

        # A process that takes a candidate again after its predecessor has got nothing new.
        added = set(swap.candidates) - self.candidates.keys()
        if not (added and added <= self._inherited.keys()):
            if swap.has_changes:
                self._changed_at = now
            self._flags_changed_at.update(dict.fromkeys(swap.changed_flags, now))

        self.candidates = {change: self.candidates.get(change) or self._take(change, now) for change in swap.candidates}
        self._candidate_flags = swap.candidate_flags
        self._forget_flags(now)

    def note_caught_up(self) -> None:
        """Note that the process runs all that a node gives it. Other candidates of its predecessor have ended."""
        while self._inherited:
            _, taken = self._inherited.popitem()
            self._drop_runs(taken.since)

    def report(self, now: float) -> dict[str, Any]:
        self._forget_flags(now)
        entries = dict(self._entries())
        keys = {route_number(*key): key for key in entries} if self.asked else {}
        unknown = [number for number in self.asked if number not in keys]
        wanted = [keys[number] for number in self.asked if number in keys]
        if self.lists_all:
            wanted += _called_last(entries, now)

        listed = self._unlikely_runs(entries, now)
        for key in wanted:
            listed += [(key, run) for run in entries[key].runs] or [(key, None)]
        items = [
            entries[key].item(run, now, has_counts=self.lists_all)
            | dict(zip(("flag", "variant"), key[1:], strict=False))
            for key, run in dict.fromkeys(listed)
        ]
        return {name: values for name, values in (("items", items), ("unknown", unknown)) if values}

    def dump(self, now: float) -> dict[str, Any]:
        """Return JSON for `load`, with ages in place of times."""
        candidates = self._inherited | self.candidates
        return {
            "index": self._index.dump(now),
            "all": self._all and self._all.dump(now),
            "variants": [[key, tally.dump(now)] for key, tally in self._variants.items()],
            "asked": self.asked,
            "lists_all": self.lists_all,
            "changed": min(now - self._changed_at, MEMORY_SECONDS),
            "flags": {flag: now - changed_at for flag, changed_at in self._flags_changed_at.items()},
            "candidates": [[change, now - each.since, each.earlier_failures] for change, each in candidates.items()],
        }

    def load(self, saved: Any, saved_at: float) -> None:
        """Continue the counts of the previous process, in place of those of this one."""
        self._index = RouteIndex.load(saved["index"], saved_at)
        self._all = saved["all"] and Tally.load(saved["all"], saved_at)
        self._variants = {tuple(key): Tally.load(tally, saved_at) for key, tally in saved["variants"]}
        self.asked = saved["asked"]
        self.lists_all = saved["lists_all"]

        self._changed_at = saved_at - saved["changed"]
        self._flags_changed_at.update((flag, saved_at - age) for flag, age in saved["flags"].items())
        self.watches_flags |= bool(self._flags_changed_at)
        for change, age, earlier_failures in saved["candidates"]:
            table = self.candidates if change in self.candidates else self._inherited
            table[change] = TakenCandidate(saved_at - age, earlier_failures)

    def _entries(self) -> Iterator[tuple[EntryKey, Tally]]:
        if self._all:
            yield (ALL_REQUESTS,), self._all
        for name, route in self._index.routes.items():
            yield (name,), route
        yield from self._variants.items()

    def _unlikely_runs(self, entries: Mapping[EntryKey, Tally], now: float) -> list[tuple[EntryKey, Run | None]]:
        runs = [
            (key, run)
            for key, tally in entries.items()
            for run in tally.runs
            if run.is_unlikely and now - run.began <= MEMORY_SECONDS
        ]
        runs.sort(key=lambda entry: (entry[1].began < self._changed_at, entry[1].log_chance))
        return [*runs[:UNLIKELY_ITEMS_MAX]]

    def _count_variants(self, name: str, route: Tally, variants: Mapping[str, str], result: Result, now: float) -> None:
        for flag, variant in variants.items():
            key = (name, flag, variant)
            if key not in self._variants and len(self._variants) < VARIANTS_MAX:
                self._variants[key] = Tally(name, now)
            if tally := self._variants.get(key):
                tally.add(result, now, self._changed_at, route)

    def _take(self, change: int, now: float) -> TakenCandidate:
        if inherited := self._inherited.pop(change, None):
            return inherited
        jobs = [route for route in self._index.routes.values() if route.name.partition(" ")[0] == "job"]
        pasts = [tally.past(now).counts for tally in (self._all, *jobs) if tally]
        results = sum(map(sum, pasts))
        failures = sum(counts[FAILURE] for counts in pasts)
        had_worked = results >= RESULTS_MIN and 2 * failures < results
        return TakenCandidate(now, failures / results if had_worked else None)

    def _drop_runs(self, since: float) -> None:
        for tally in (self._all, *self._index.tallies(), *self._variants.values()):
            if tally:
                tally.drop_runs(since)

    def _forget_flags(self, now: float) -> None:
        self._flags_changed_at = {flag: at for flag, at in self._flags_changed_at.items() if now - at < WATCH_SECONDS}
        self.watches_flags = bool(self._flags_changed_at or self._candidate_flags)
        # A long rollout has outlasted the watch of the change, and its flags return with the candidate.
        if not self._inherited:
            self._variants = {key: tally for key, tally in self._variants.items() if self.is_watched(key[1], now)}


def _called_last(entries: Mapping[EntryKey, Tally], now: float) -> list[EntryKey]:
    recent = [key for key, tally in entries.items() if now - tally.last_call <= MEMORY_SECONDS]
    return sorted(recent, key=lambda key: -entries[key].last_call)[:ALL_ROUTES_MAX]
