"""Tells when an instance is both broken and cut off, so that it must not wait for an abort. It has no clock."""

from collections import deque
from dataclasses import dataclass

WINDOW_SECONDS = 60
SAMPLE_SECONDS = 1
STUCK_SECONDS = 10
CALLS_MIN = 5


@dataclass(frozen=True, kw_only=True)
class WorkSample:
    at: float
    finished: int
    failed: int
    stuck: int


class Recovery:
    def __init__(self) -> None:
        #: The first is the newest that is older than the window, if there is one.
        self._samples: deque[WorkSample] = deque()

    def reset(self) -> None:
        self._samples = deque()

    def judge(self, sample: WorkSample, contact_at: float) -> str | None:
        """Take a sample, about once a second. Return the reason against a candidate, if there is one."""
        samples = self._samples
        if not samples or sample.at - samples[-1].at >= SAMPLE_SECONDS:
            samples.append(sample)
        while len(samples) > 1 and sample.at - samples[1].at >= WINDOW_SECONDS:
            samples.popleft()
        first = samples[0]
        if sample.at - max(first.at, contact_at) < WINDOW_SECONDS:
            return None

        calls = sample.finished - first.finished + sample.stuck
        bad = min(sample.failed - first.failed + sample.stuck, calls)
        if calls < CALLS_MIN or 2 * bad <= calls:
            return None
        return (
            f"the instance has reached no node for {WINDOW_SECONDS} s, and {bad} of {calls} calls failed or are stuck"
        )
