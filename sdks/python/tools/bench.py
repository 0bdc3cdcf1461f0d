"""Measures a read against a plain field behind a reference, with and without the call of a getter."""

import itertools
import statistics
import time
import timeit
import tracemalloc
from dataclasses import dataclass

from guardian_config import FakeGuardian

READS = 200_000
TURNS = 21


@dataclass(frozen=True)
class Limits:
    max_items: int


@dataclass
class Reference:
    value: Limits

    def get(self) -> Limits:
        return self.value


def allocated_bytes() -> int:
    repeats = itertools.repeat(None, READS)
    tracemalloc.start()
    for _ in repeats:
        limits.get()
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    return peak


def seconds(expression: str) -> float:
    return timeit.timeit(f"{expression}.max_items", timer=time.process_time, number=READS, globals=globals())


limits = FakeGuardian({"limits": {"max_items": 10}}).bind("limits", Limits)
reference = Reference(Limits(10))
print(f"python: a read takes {seconds('limits.get()') / READS * 1e9:.0f} ns, and allocates {allocated_bytes()} bytes")
for baseline in ("reference.get()", "reference.value"):
    ratio = statistics.median(seconds("limits.get()") / seconds(baseline) for _ in range(TURNS))
    print(f"python: that is {ratio:.1f} times {baseline}.max_items")
