"""Tells when an instance is both broken and cut off, so that it must not wait for an abort. It has no clock."""

from collections import deque
from dataclasses import dataclass

WINDOW_SECONDS = 60
SAMPLE_SECONDS = 1
STUCK_SECONDS = 10
CALLS_MIN = 5
BAD_MIN = 5
#: By so much, the share of bad calls must exceed twice the earlier share of failures.
SHARE_MARGIN = 0.05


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

    def judge(self, sample: WorkSample, contact_at: float, earlier_failures: float | None) -> str | None:
        """Take a sample, about once a second. Return the reason against a candidate, if there is one.

        `earlier_failures` is the share of the calls that failed before the candidate. Without it, nothing is rejected.
        """
        samples = self._samples
        if not samples or sample.at - samples[-1].at >= SAMPLE_SECONDS:
            samples.append(sample)
        while len(samples) > 1 and sample.at - samples[1].at >= WINDOW_SECONDS:
            samples.popleft()
        first = samples[0]
        if earlier_failures is None or sample.at - max(first.at, contact_at) < WINDOW_SECONDS:
            return None

        calls = sample.finished - first.finished + sample.stuck
        bad = min(sample.failed - first.failed + sample.stuck, calls)
        is_worse = bad >= BAD_MIN and bad > calls * (2 * earlier_failures + SHARE_MARGIN)
        if calls < CALLS_MIN or not (2 * bad > calls or is_worse):
            return None
        return (
            f"the instance has reached no node for {WINDOW_SECONDS} s, "
            "and much more of its work has failed or is stuck than before"
        )
