"""Percentiles, and the latencies of a repeated request."""
import contextlib
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor


def percentile(values: Iterable[float], share: float) -> float:
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, int(len(ordered) * share))]


def timed(action: Callable[[], object]) -> float:
    """The duration of an action, in seconds."""
    since = time.monotonic()
    action()
    return time.monotonic() - since


@contextlib.contextmanager
def repeating(*actions: Callable[[], object], pause_s: float = 0) -> Iterator[list[float]]:
    """Repeats each action in its own thread, at least once, until the block ends. Yields the list of all durations in
    milliseconds. A failure of an action is raised at the end of the block."""
    durations: list[float] = []
    done = threading.Event()

    def repeat(action: Callable[[], object]) -> None:
        durations.append(1000 * timed(action))
        while not done.wait(pause_s):
            durations.append(1000 * timed(action))

    with ThreadPoolExecutor(max(len(actions), 1)) as pool:
        running = [pool.submit(repeat, action) for action in actions]
        try:
            yield durations
        finally:
            done.set()
    for one in running:
        one.result()
