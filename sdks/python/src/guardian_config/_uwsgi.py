"""The workers of uWSGI, which forks without the hooks of Python."""

import os
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

#: How long the reads of a new worker wait for a node.
CATCH_UP_SECONDS = 1


def is_before_fork() -> bool:
    """Tell whether uWSGI is loading the application for all of its workers."""
    uwsgi: Any = sys.modules.get("uwsgi")
    return hasattr(uwsgi, "worker_id") and uwsgi.worker_id() == 0 and uwsgi.masterpid() in (0, os.getpid())


class WorkerStart:
    """Calls a function once in each worker: after the fork, or at a `check` if the application replaces the hook."""

    def __init__(self, start: Callable[[], threading.Event]) -> None:
        """The event of `start` is set when the worker has the configs of a node."""
        self._start = start
        self._has_caught_up: threading.Event | None = None
        self._deadline = 0.0
        self._loader = os.getpid()
        self._once = threading.Lock()
        self._uwsgi: Any = sys.modules["uwsgi"]
        self._earlier_hook = getattr(self._uwsgi, "post_fork_hook", None)
        vars(self._uwsgi)["post_fork_hook"] = self._after_fork

    def check(self) -> None:
        """Prepare a read. The wait is not in the hook, because uWSGI loses a TERM that arrives there."""
        self._start_once()
        if event := self._has_caught_up:
            event.wait(self._deadline - time.monotonic())
            self._has_caught_up = None

    def _start_once(self) -> None:
        if self._once.locked():
            return
        # Without a master, the process that has loaded the application becomes the first worker.
        is_worker = os.getpid() != self._loader or self._uwsgi.worker_id() != 0
        if is_worker and self._once.acquire(blocking=False):
            self._deadline = time.monotonic() + CATCH_UP_SECONDS
            self._has_caught_up = self._start()

    def _after_fork(self) -> None:
        if self._earlier_hook:
            self._earlier_hook()
        self._start_once()
