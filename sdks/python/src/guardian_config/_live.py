"""The source that follows the stream on threads, and decides which processes are instances after a fork."""

import threading
import time
from collections.abc import Callable
from dataclasses import replace
from typing import Any

from . import _process
from ._calls import spawn
from ._errors import describe, log
from ._health import HealthMonitor
from ._http import NodeError
from ._patience import patient
from ._reporter import CLOSE_SECONDS, Reporter
from ._source import ClusterSource
from ._state import State

PENDING_SECONDS = patient(1)
#: A forked child that ends sooner never connects, so its end cannot look like a death.
CHILD_DELAY_SECONDS = 1
#: The packages whose children are helpers, which they kill without notice.
HELPER_FORKERS = ("multiprocessing", "subprocess")


class LiveSource(ClusterSource):
    """One thread reads the stream and another takes its newest state, so that callbacks delay no heartbeat."""

    _is_master: bool
    _close_deadline: float

    def start(self, health: Callable[[], object] | None) -> None:
        self._health = health
        self._is_helper = False
        self._reset()
        self.engine.announce = self._announce
        try:
            self._join_fleet()
            self._threads.append(spawn("stream", self._follow))
            self._wake.wait(self._settings.timeout)
            self._take(self._newest or self._fall_back())
            self._watch_health()
            self._threads.append(spawn("changes", self._take_changes))
            _process.register(self)
        except BaseException:
            self._stop()
            raise

    def observe(self, name: str, ok: bool) -> None:
        self.signals.observe(name, ok)
        if self._is_master:
            with self._lock:
                if self._is_master:
                    self._is_master = False
                    self._join_fleet()
                    self._watch_health()

    def reconsider(self) -> None:
        self._wake.set()
        self._report_news()

    def close(self) -> None:
        self._close_deadline = self._close_deadline or time.monotonic() + CLOSE_SECONDS
        self._stop()
        for thread in list(self._threads):
            waits_for_caller = thread.name == "guardian changes" and self.engine.callbacks.current()
            if thread is not threading.current_thread() and not waits_for_caller:
                thread.join(self._close_deadline - time.monotonic())

    def forked_parent(self, forker: str) -> None:
        """Take the master of a web server out of the fleet: without traffic, it would pass any candidate."""
        is_server = self.has_middleware or forker == "gunicorn"
        if is_server and forker not in HELPER_FORKERS and not self._is_helper and not self.signals.counts():
            with self._lock:
                self._is_master = True
                if self._reporter:
                    log.info("this process forks workers and serves no requests, so it leaves the fleet")
                    self._reporter.stop()
                    self._set_reporter(None)

    def forked_child(self, forker: str) -> None:
        super().forked_child(forker)
        self._is_helper |= forker in HELPER_FORKERS
        self._reset()
        self._threads.append(spawn("stream", self._resume))

    def _reset(self) -> None:
        """Create all that belongs to one process. After a fork, the old locks may be held for ever."""
        self._lock = threading.RLock()
        self._wake = threading.Event()
        self._stopped = threading.Event()
        self._threads: list[threading.Thread] = []
        self._reporter: Reporter | None = None
        self._newest: State | None = None
        self._summary: object = None
        self._is_master = False
        self._close_deadline = 0.0
        self._stream.instance = ""

    def _stop(self) -> None:
        with self._lock:
            self._stopped.set()
            self._wake.set()
            super().close()
            if self._reporter:
                self._reporter.stop()

    def _resume(self) -> None:
        if self._stopped.wait(CHILD_DELAY_SECONDS):
            return
        with self._lock:
            if not self._is_helper and not self._is_master:
                self._join_fleet()
                self._watch_health()
        # The candidates were given to the parent.
        self._offer(replace(self._stream.state, candidates={}))
        self._threads.append(spawn("changes", self._take_changes))
        self._follow()

    def _join_fleet(self) -> None:
        if self._reporter is None and not self._stopped.is_set():
            reporter = Reporter(self._settings, self._credential, self._describe)
            self._threads.append(reporter.thread)
            self._set_reporter(reporter)

    def _set_reporter(self, reporter: Reporter | None) -> None:
        self._reporter = reporter
        self._stream.instance = reporter.header if reporter else ""
        self._stream.channel.interrupt()

    def _watch_health(self) -> None:
        if self._health and self._reporter and not self._reporter.health:
            self._reporter.health = HealthMonitor(self._health, self.engine, self.reconsider)

    def _describe(self) -> dict[str, Any]:
        return {**self.engine.ledger.report(), "signals": self.signals.counts()}

    def _announce(self) -> None:
        if reporter := self._reporter:
            reporter.report().wait(PENDING_SECONDS)

    def _follow(self) -> None:
        while not self._stopped.is_set():
            try:
                for count, state in enumerate(self._stream.states()):
                    if count == 0 and (reporter := self._reporter):
                        reporter.follow(self._stream.node)
                    self._offer(state)
            except NodeError as error:
                if self._stopped.is_set():
                    return
                pause = self._stream.failed(error)
                if error.retry == "never":  # No abort could reach this instance.
                    self._offer(self._newest and replace(self._newest, candidates={}))
                self._stopped.wait(pause)

    def _offer(self, state: State | None) -> None:
        self._newest = state
        self._wake.set()

    def _take_changes(self) -> None:
        while not self._stopped.is_set():
            self._wake.wait()
            self._wake.clear()
            if (state := self._newest) and not self._stopped.is_set():
                try:
                    self._take(state)
                except Exception as error:  # Such as a lack of threads or memory. The next heartbeat tries again.
                    log.error("cannot take revision %d: %s", state.revision, self.engine.mask.reason(describe(error)))

    def _take(self, state: State) -> None:
        old, is_heartbeat = self.engine.running, state.stable is self.engine.state.stable
        self.engine.take(state)
        new = self.engine.running
        has_changed = old.documents != new.documents or old.candidates != new.candidates
        if has_changed and (reporter := self._reporter) and reporter.health:
            reporter.health.check()
        self._report_news(always=not is_heartbeat)
        self._cache.save(new.accepted)

    def _report_news(self, *, always: bool = False) -> None:
        with self.engine.ledger.lock:
            before, self._summary = self._summary, self.engine.ledger.summary()
            if (always or before != self._summary) and (reporter := self._reporter):
                reporter.report()
