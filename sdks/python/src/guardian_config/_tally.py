"""The results of one route or variant, and their runs. It has no clock and no lock.

`sdks/conformance/routes.md` has the rules.
"""

import math
from dataclasses import asdict, dataclass, field
from typing import Any

#: The kinds of results. They index the counts.
SUCCESS, REDIRECT, CLIENT_ERROR, FAILURE = range(4)
COUNT_NAMES = ("successes", "redirects", "client_errors", "failures")
RUN_NAMES = {REDIRECT: "redirect", CLIENT_ERROR: "client_error", FAILURE: "failure"}
PERIOD_SECONDS = 15 * 60
MEMORY_SECONDS = 2 * PERIOD_SECONDS
#: Fewer results prove nothing.
RESULTS_MIN = 5
UNLIKELY_CHANCE = 0.1
SUSPICIOUS_CHANCE = 0.02
#: A run that ends so soon after a change was probably ended by it.
REPAIR_SECONDS = 60


@dataclass(slots=True)
class Result:
    kind: int
    is_throttled: bool
    #: Its bucket of durations. Only a success or a redirect has one, and only if it is work.
    bucket: int | None

    @classmethod
    def of(cls, status: int, bucket: int | None) -> Result:
        if status < 400:
            return cls(SUCCESS if status < 300 or status == 304 else REDIRECT, False, bucket)
        return cls(CLIENT_ERROR if status < 500 else FAILURE, status == 429, None)


@dataclass(slots=True)
class Totals:
    """All results since the first call. They only grow. The fields are those of `counts` in a report."""

    successes: int = 0
    redirects: int = 0
    client_errors: int = 0
    throttled: int = 0
    failures: int = 0
    durations: list[int] = field(default_factory=list)

    def add(self, result: Result) -> None:
        if result.kind == SUCCESS:
            self.successes += 1
        elif result.kind == REDIRECT:
            self.redirects += 1
        elif result.kind == FAILURE:
            self.failures += 1
        elif result.is_throttled:
            self.throttled += 1
        else:
            self.client_errors += 1

        if (bucket := result.bucket) is not None:
            if bucket >= len(self.durations):
                self.durations += [0] * (bucket + 1 - len(self.durations))
            self.durations[bucket] += 1


@dataclass(frozen=True, slots=True)
class Past:
    counts: list[int]
    seconds: float


@dataclass(eq=False, slots=True)
class Run:
    kind: int
    past: Past
    began: float
    last: float
    results: int = 1

    @property
    def log_chance(self) -> float:
        """The chance itself is 0 for all long runs, which could not be ordered."""
        return self.results * math.log((self.past.counts[self.kind] + 1) / (sum(self.past.counts) + 2))

    @property
    def had_other_kind(self) -> bool:
        return sum(self.past.counts) > self.past.counts[self.kind]

    @property
    def is_unlikely(self) -> bool:
        return self.results >= 2 and self.had_other_kind and self.log_chance < math.log(UNLIKELY_CHANCE)

    @property
    def may_be_chance(self) -> bool:
        return self.results == 1 or (self.had_other_kind and self.log_chance >= math.log(SUSPICIOUS_CHANCE))


class Tally:
    __slots__ = ("_first_call", "_newer", "_older", "_period_end", "last_call", "name", "runs", "totals")

    def __init__(self, name: str, now: float) -> None:
        self.name = name
        self.last_call = now
        #: At most one of failures, and one of redirects or of client errors.
        self.runs: list[Run] = []
        self.totals = Totals()
        self._first_call = now
        self._period_end = now + PERIOD_SECONDS
        self._newer = [0] * len(COUNT_NAMES)
        self._older = [0] * len(COUNT_NAMES)

    def add(self, result: Result, now: float, changed_at: float, route: Tally | None = None) -> None:
        """Count a result. A variant passes the `route` of the call, which has not counted this result yet."""
        kind = result.kind
        if now >= self._period_end:
            self._begin_period(now)
        if self.runs:
            self._end_runs(kind, is_after_change=now - changed_at <= REPAIR_SECONDS)
        if kind == FAILURE or (kind != SUCCESS and route is None):
            self._extend_run(kind, now, route)
        self._newer[kind] += 1
        self.totals.add(result)
        self.last_call = now

    def past(self, now: float) -> Past:
        if now >= self._period_end:
            self._begin_period(now)
        counts = [newer + older for newer, older in zip(self._newer, self._older, strict=True)]
        return Past(counts, now - max(self._first_call, self._period_end - MEMORY_SECONDS))

    def drop_runs(self, since: float) -> None:
        for run in [run for run in self.runs if run.began >= since]:
            self.runs.remove(run)
            if run.is_unlikely:
                self._subtract(run)

    def item(self, run: Run | None, now: float, *, has_counts: bool) -> dict[str, Any]:
        """Return an item of the report."""
        past = run.past if run else self.past(now)
        item: dict[str, Any] = {
            "name": self.name,
            "last_call_ms": _milliseconds(now - self.last_call),
            "past": {"elapsed_ms": _milliseconds(past.seconds), **dict(zip(COUNT_NAMES, past.counts, strict=True))},
        }
        if run:
            item["run"] = {
                "kind": RUN_NAMES[run.kind],
                "results": run.results,
                "began_ms": _milliseconds(now - run.began),
                "last_ms": _milliseconds(now - run.last),
            }
        if has_counts:
            item["counts"] = asdict(self.totals)
        return item

    def dump(self, now: float) -> dict[str, Any]:
        """Return JSON for `load`, with ages in place of times."""
        return {
            "name": self.name,
            "first_call": now - self._first_call,
            "last_call": now - self.last_call,
            "period_end": now - self._period_end,
            "newer": list(self._newer),
            "older": list(self._older),
            "totals": asdict(self.totals),
            "runs": [
                [run.kind, run.past.counts, run.past.seconds, now - run.began, now - run.last, run.results]
                for run in self.runs
            ],
        }

    @classmethod
    def load(cls, saved: Any, saved_at: float) -> Tally:
        tally = cls(saved["name"], saved_at - saved["first_call"])
        tally.last_call = saved_at - saved["last_call"]
        tally._period_end = saved_at - saved["period_end"]
        tally._newer = saved["newer"]
        tally._older = saved["older"]
        tally.totals = Totals(**saved["totals"])
        for kind, counts, seconds, began, last, results in saved["runs"]:
            tally.runs.append(Run(kind, Past(counts, seconds), saved_at - began, saved_at - last, results))
        return tally

    def _begin_period(self, now: float) -> None:
        idle_periods = (now - self._period_end) // PERIOD_SECONDS
        self._older = [0] * len(COUNT_NAMES) if idle_periods else self._newer
        self._newer = [0] * len(COUNT_NAMES)
        self._period_end += (idle_periods + 1) * PERIOD_SECONDS

    def _end_runs(self, kind: int, *, is_after_change: bool) -> None:
        if kind == FAILURE:
            return
        for run in [run for run in self.runs if run.kind != kind]:
            self.runs.remove(run)
            if is_after_change and run.results >= RESULTS_MIN and run.is_unlikely:
                self._subtract(run)

    def _extend_run(self, kind: int, now: float, route: Tally | None) -> None:
        for run in self.runs:
            if run.kind == kind:
                if run.may_be_chance:  # So its results may have been usual ones from before a change.
                    run.began = now
                run.results += 1
                run.last = now
                return

        past = self.past(now)
        if route and sum(past.counts) < RESULTS_MIN:
            past = route.past(now)
        self.runs.append(Run(kind, past, began=now, last=now))

    def _subtract(self, run: Run) -> None:
        """Take the results of a bad change out of the counts, so that they do not excuse the next one."""
        from_newer = min(run.results, self._newer[run.kind])
        self._newer[run.kind] -= from_newer
        self._older[run.kind] -= min(run.results - from_newer, self._older[run.kind])


def _milliseconds(seconds: float) -> int:
    return max(round(seconds * 1000), 0)
