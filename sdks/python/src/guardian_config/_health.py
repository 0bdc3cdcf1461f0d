"""Calls the application's health function, one call at a time."""

import threading
import time
from collections.abc import Callable

from ._calls import NOT_AWAITED, Call, call_deadline, spawn
from ._engine import Engine
from ._errors import log

INTERVAL_SECONDS = 1


class HealthMonitor:
    def __init__(self, function: Callable[[], object], engine: Engine, on_news: Callable[[], None]) -> None:
        self._function = function
        self._engine = engine
        self._on_news = on_news
        self._wake = threading.Event()
        self._next_result = threading.Event()
        self._stopped = threading.Event()
        spawn("health", lambda: engine.faults.keep_running("health", self._run, self._stopped))

    def check(self) -> threading.Event:
        """Ask for a check now. The event is set at its end."""
        result = self._next_result
        self._wake.set()
        return result

    def stop(self) -> None:
        self._stopped.set()
        self._wake.set()

    def _run(self) -> None:
        call = None
        while not self._stopped.is_set():
            self._wake.clear()
            result, self._next_result = self._next_result, threading.Event()
            began = time.monotonic()
            if call is None or call.has_returned:  # A call that still hangs fails again.
                call = Call("health function", self._call)
                failure = call.wait(call_deadline())
            if not self._stopped.is_set():
                self._record(began, failure)
                self._engine.faults.clear("health")
                result.set()
                self._wake.wait(INTERVAL_SECONDS)

    def _call(self) -> object:
        result = self._function()
        if result is False:
            raise ValueError("the health function returned False")
        return result

    def _record(self, began: float, failure: str | None) -> None:
        ledger = self._engine.ledger
        before = ledger.summary()
        if failure is None:
            ledger.check_passed(began)
        else:
            reason = self._engine.mask.reason(failure)
            if ledger.check_failed(began, reason):
                log.warning("a candidate is rejected, because the health check has failed: %s", reason)
            elif NOT_AWAITED in failure and ledger.summary() != before:
                log.error("%s", reason)
        if ledger.summary() != before:
            self._on_news()
