"""Keeps the threads of a client at work after errors that they do not expect, and remembers those for the status."""

import contextlib
import threading
from collections.abc import Callable, Iterator

from . import _gevent
from ._errors import describe, log
from ._mask import SecretMask

RESTART_SECONDS = 1


class Faults:
    """A task is named like its thread. Its fault stays until it calls `clear`."""

    def __init__(self, mask: SecretMask) -> None:
        self._mask = mask
        self._by_task: dict[str, str] = {}

    def __contains__(self, task: str) -> bool:
        return task in self._by_task

    def summary(self) -> str | None:
        return "; ".join(self._by_task.copy().values()) or None

    def record(self, task: str, error: BaseException) -> str:
        """Return the masked words of the fault, which are logged unless they repeat the last ones."""
        try:
            cause = self._mask.reason(describe(error))
        except Exception:  # Memory may still be short.
            cause = type(error).__name__
        words = f"guardian {task} has failed, and will try again: {cause}"
        if self._by_task.get(task) != words:
            self._by_task[task] = words
            log.error("%s", words)
        return words

    def clear(self, task: str) -> None:
        self._by_task.pop(task, None)

    @contextlib.contextmanager
    def caught(self, task: str) -> Iterator[None]:
        try:
            yield
        except BaseException as error:
            # In a greenlet or in a thread of the application, the other exceptions are requests to stop.
            is_own_thread = threading.current_thread().name == f"guardian {task}" and not _gevent.is_patched()
            if not isinstance(error, Exception) and not is_own_thread:
                raise
            self.record(task, error)

    def keep_running(self, task: str, run: Callable[[], None], stopped: threading.Event) -> None:
        """Call `run` until it returns, or until `stopped` is set after a fault."""
        while True:
            with self.caught(task):
                run()
                return
            if stopped.wait(RESTART_SECONDS):
                return
