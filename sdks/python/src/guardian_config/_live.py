"""The source that follows the stream on threads, and decides which processes are instances after a fork."""

import contextlib
import logging
import threading
import time
from collections.abc import Callable
from dataclasses import replace
from typing import Any

from . import _gevent, _logged_errors, _process, _uwsgi
from ._calls import spawn
from ._crash import StartWatch, has_reached_loader, uncaught_error
from ._errors import describe, log
from ._health import HealthMonitor
from ._http import NodeError
from ._patience import patient
from ._recovery import SAMPLE_SECONDS, Recovery
from ._reporter import CLOSE_SECONDS, Reporter
from ._route_file import RouteFile
from ._source import CLOSED, OUTAGE_SECONDS, ClusterSource
from ._stale import POLL_SECONDS
from ._state import State

PENDING_SECONDS = patient(1)
#: A forked child that ends sooner never connects, so its end cannot look like a death.
CHILD_DELAY_SECONDS = 1
#: The packages whose children are helpers, which they kill without notice.
HELPER_FORKERS = ("multiprocessing", "subprocess")
#: The packages whose children do all the work.
WORKER_FORKERS = ("celery", "gunicorn")
#: How long an exception that has closed the client may take to end the process, and still count as a crash.
UNWIND_SECONDS = 1
CACHE_RETRY_SECONDS = 15
PAUSED = "the client is closed until another lifespan or request begins"


class LiveSource(ClusterSource):
    """One thread reads the stream and another takes its newest state, so that callbacks delay no heartbeat."""

    #: Whether the process is out of the fleet until it counts a request, a job or an event.
    _joins_with_work: bool
    _is_paused: bool
    _reporter: Reporter | None
    _close_deadline: float
    _recovery: Recovery

    def start(self, health: Callable[[], object] | None) -> None:
        self._health = health
        self._start_watch = StartWatch()
        self._is_helper = False
        self._repeats_lifespans = False
        self.signals.counts_logs = True
        self._awaits_worker = _uwsgi.is_before_fork()
        self._reset()
        self.engine.announce = self._announce
        if self._awaits_worker:
            self._start_without_threads()
            return
        try:
            _logged_errors.attach(self._note_logged_error)
            self._join_fleet()
            self._spawn("stream", self._follow)
            first = self._first_state(self._await_first_state)
            self._take(self._newest or first)
            self._watch_health()
            self._spawn("changes", self._take_changes)
            _process.register(self)
        except BaseException:
            self._stop()
            raise

    def reconsider(self) -> None:
        self._wake.set()
        self._report_news()

    def close(self, crash: str | None = None) -> None:
        self._close_deadline = self._close_deadline or time.monotonic() + CLOSE_SECONDS
        self._stop(self._crash_reason(crash))
        self._note_closure(CLOSED)
        self._repeat_failed_save()
        for thread in list(self._threads):
            waits_for_caller = thread.name == "guardian changes" and self.engine.callbacks.current()
            if thread is not threading.current_thread() and not waits_for_caller:
                thread.join(self._close_deadline - time.monotonic())

    def close_after_error(self) -> None:
        def close_later() -> None:
            time.sleep(UNWIND_SECONDS)
            self.close()

        self._stop_following()
        self._note_closure(CLOSED)
        spawn("close", close_later)

    def end_lifespan(self, crash: str | None = None) -> None:
        """Report the shutdown and take no more changes, unless this process is known to outlive its lifespans."""
        with self._lock:
            if self._repeats_lifespans or self.engine.is_closed:
                return
            self._is_paused = True
            self._note_closure(PAUSED)
            reporter, self._reporter = self._reporter, None
        if reporter:
            self._leave_fleet(reporter, self._crash_reason(crash))
            reporter.thread.join(CLOSE_SECONDS)
        self._repeat_failed_save()

    def begin_serving(self, *, is_lifespan: bool) -> None:
        if not self._is_paused:
            return
        with self._lock:
            if not self._is_paused or self.engine.is_closed:
                return
            self._is_paused = False
            self._closure = None
            self._repeats_lifespans = is_lifespan
            log.info("the application goes on after the end of its lifespan, and so does the client")

            # The counts of a report begin with its boot id.
            self.signals.restart()
            self.work.restart()
            self._recovery.reset()
            self._wake.set()
            self._joins_with_work = not self._is_helper
            self._take_part()

    def forked_parent(self, forker: str) -> None:
        """Take a process that supervises workers out of the fleet: without work, it would pass any candidate."""
        if self.engine.usage.evaluates_flags and forker not in (*WORKER_FORKERS, "subprocess"):
            # The child may evaluate flags and end without a report.
            self.engine.used_keys.note_unknown_reads()
        is_server = self.work.is_used or forker in WORKER_FORKERS
        has_worked = self.work.started or self.signals.counts().keys() - {"flags"}
        if is_server and forker not in HELPER_FORKERS and not self._is_helper and not has_worked:
            with self._lock:
                self._joins_with_work = True
                if reporter := self._reporter:
                    log.info("this process forks workers and does no work itself, so it leaves the fleet")
                    self._leave_fleet(reporter)
                    self.work.routes.restart()
                    self._set_reporter(None)
            if reporter and _gevent.is_patched():
                # The master of gunicorn soon blocks the event loop, and would never finish its shutdown report.
                reporter.thread.join(CLOSE_SECONDS)

    def forked_child(self, forker: str) -> None:
        super().forked_child(forker)
        self._is_helper |= forker in HELPER_FORKERS
        self._reset()

    def resume(self) -> None:
        if not self._awaits_worker and not self.engine.is_closed:
            self._spawn("stream", lambda: self._resume(CHILD_DELAY_SECONDS))

    def _await_first_state(self) -> None:
        """Wait beyond the default timeout while a stream is open. Its node is busy, and stale reads would add load."""
        self._wake.wait(self._settings.timeout)
        deadline = time.monotonic() + self._grace_seconds()
        while self._stream.is_open and not self._wake.is_set() and time.monotonic() < deadline:
            self._wake.wait(POLL_SECONDS)

    def _start_without_threads(self) -> None:
        """Read one state. uWSGI would fork while a thread holds a lock, even that of the interpreter."""
        self._take(self._first_state(self._fetch_first))
        self.before_read = _uwsgi.WorkerStart(self._start_worker).check
        _logged_errors.attach(self._note_logged_error)
        _process.register(self)

    def _start_worker(self) -> threading.Event:
        if not self.engine.is_closed:
            self.forked_child("uwsgi")
            self._awaits_worker = False
            # In an outage, or beside an invalid config, the worker would otherwise keep the master's old values.
            if cached := self._cache.newer_than(self.engine.state):
                self._stream.start_from(cached)
                self.engine.take(cached)
            self._spawn("stream", lambda: self._resume(0))
        return self._has_caught_up

    def _take_part(self) -> None:
        if self.before_read:
            self.before_read()
        if self._joins_with_work:
            with self._lock, self.engine.faults.caught("reports"):
                if self._joins_with_work and not self._awaits_worker:
                    self._join_fleet()
                    self._watch_health()
                    self._joins_with_work = False

    def _crash_reason(self, crash: str | None) -> str | None:
        """Return the masked reason why the process ends, if that is a failure."""
        error = uncaught_error()
        if self.bind_error and not self.work.started and has_reached_loader(self.bind_error):
            error = self.bind_error
        if not crash and error is not None:
            crash = describe(error)
        if not crash and not self.work.started:
            crash = self._start_watch.failure()
        return crash and self.engine.mask.reason(crash)

    def _note_logged_error(self, record: logging.LogRecord) -> None:
        self.signals.count_logged_error()
        self._start_watch.note_error(record)

    def _spawn(self, name: str, run: Callable[[], None]) -> None:
        self._threads.append(spawn(name, lambda: self.engine.faults.keep_running(name, run, self._stopped)))

    def _reset(self) -> None:
        """Create all that belongs to one process. After a fork, the old locks may be held for ever."""
        self._lock = threading.RLock()
        self._wake = threading.Event()
        self._stopped = threading.Event()
        self._has_caught_up = threading.Event()
        self._threads: list[threading.Thread] = []
        self._reporter = None
        self._newest: State | None = None
        self._summary: object = None
        self._joins_with_work = False
        self._is_paused = False
        self._closure = CLOSED if self.engine.is_closed else None
        self._close_deadline = 0.0
        self._recovery = Recovery()
        self._event_at = time.monotonic()
        self._stream.instance = ""

    def _stop(self, crash: str | None = None) -> None:
        with self._lock:
            self._stop_following()
            self._release()
            _logged_errors.detach(self._note_logged_error)
            if self._reporter:
                self._leave_fleet(self._reporter, crash)

    def _stop_following(self) -> None:
        self.engine.is_closed = True
        self._stopped.set()
        self._wake.set()
        self._stream.channel.close()
        if (reporter := self._reporter) and reporter.health:
            reporter.health.stop()

    def _resume(self, delay: float) -> None:
        if self._stopped.wait(delay):
            return
        with self._lock:
            if not self._is_helper and not self._joins_with_work:
                self._join_fleet()
                self._watch_health()
        # The candidates were given to the parent.
        self._offer(replace(self._stream.state, candidates={}))
        self._spawn("changes", self._take_changes)
        # A fault of the stream must not repeat the steps above.
        self.engine.faults.keep_running("stream", self._follow, self._stopped)

    def _join_fleet(self) -> None:
        if self._reporter is None and not self._stopped.is_set() and not self._is_paused:
            faults, used = self.engine.faults, self.engine.used_keys
            reporter = Reporter(
                self._settings, self._credential, self._describe, self._preview, self._note_asked, faults, used
            )
            self._threads.append(reporter.thread)
            if saved := self._route_file(reporter).take():
                counts, age = saved
                with self.signals.lock:
                    self.work.routes.load(counts, time.monotonic() - age)
            self._set_reporter(reporter)

    def _leave_fleet(self, reporter: Reporter, crash: str | None = None) -> None:
        """Save the routes first: the reporter frees the slot, and may be waiting for a node that hangs."""
        try:
            if not crash and not reporter.is_stopped and not self.work.routes.is_empty:
                with self.work.locked_if_possible():
                    counts = self.work.routes.dump(time.monotonic())
                self._route_file(reporter).save(counts)
        except Exception as error:
            log.warning("cannot save the counts of routes: %s", describe(error))
        finally:
            reporter.stop(crash)

    def _route_file(self, reporter: Reporter) -> RouteFile:
        return RouteFile(self._cache.folder, self._settings, reporter.id)

    def _set_reporter(self, reporter: Reporter | None) -> None:
        self._reporter = reporter
        self._stream.instance = reporter.header if reporter else ""
        self._stream.channel.interrupt()

    def _watch_health(self) -> None:
        if self._health and self._reporter and not self._reporter.health:
            self._reporter.health = HealthMonitor(self._health, self.engine, self.reconsider)

    def _describe(self, is_routine: bool) -> dict[str, Any]:
        _logged_errors.renew()
        if is_routine:
            self.engine.ledger.forget_failed_binds()
        with self.engine.ledger.lock:
            self.engine.ledger.mark_binds_reported()
            report = self.engine.report()
        return report | self.work.report()

    def _preview(self) -> dict[str, Any]:
        return self.engine.report() | self.work.preview()

    def _note_asked(self, numbers: list[int], lists_all: bool) -> None:
        self.work.routes.asked, self.work.routes.lists_all = numbers, lists_all

    def _announce(self) -> None:
        if reporter := self._reporter:
            reporter.report().wait(PENDING_SECONDS)

    def _await_outage(self) -> None:
        def notify_later() -> None:
            if not self._stopped.wait(OUTAGE_SECONDS):
                self._notify_outage_observers()

        with contextlib.suppress(RuntimeError):  # Without a thread, the next failure of the stream notifies.
            spawn("outage", notify_later)

    def _note_state(self, state: State, within_ms: object) -> None:
        if reporter := self._reporter:
            reporter.delay.note_state(state, within_ms)

    def _follow(self) -> None:
        self._stream.on_state = self._note_state
        self._stream.on_loss = self._await_outage
        while not self._stopped.is_set():
            try:
                for count, state in enumerate(self._stream.states()):
                    self._event_at = time.monotonic()
                    if count == 0 and (reporter := self._reporter):
                        reporter.follow(self._stream.node)
                    self._offer(state)
                    self.engine.faults.clear("stream")
            except Exception as cause:
                if self._stopped.is_set():
                    return
                error = cause if isinstance(cause, NodeError) else NodeError(self.engine.faults.record("stream", cause))
                pause = self._stream.failed(error)
                self._notify_outage_observers()
                if error.retry == "never":  # No abort could reach this instance.
                    self._offer(self._newest and replace(self._newest, candidates={}))
                self._stopped.wait(pause)

    def _offer(self, state: State | None) -> None:
        self._newest = state
        self._wake.set()

    def _take_changes(self) -> None:
        """The first round does not wait, so that a restart after a fault takes the state again."""
        while True:
            self._wake.clear()
            if self._stopped.is_set():
                return
            if (state := self._newest) and not self._is_paused:
                self._take(state)
                self.engine.faults.clear("changes")
            self._await_change()

    def _await_change(self) -> None:
        while self.engine.running.candidates and not self._is_paused:
            self._recover_if_cut_off()
            if self._wake.wait(SAMPLE_SECONDS):
                return
        self._recovery.reset()
        self._wake.wait(CACHE_RETRY_SECONDS if self._cache.error else None)

    def _recover_if_cut_off(self) -> None:
        """Reject a candidate that seems to have broken both the application and its way to the nodes."""
        reporter = self._reporter
        contact_at = max(self._event_at, reporter.contact_at) if reporter else self._event_at
        change = next(reversed(list(self.engine.running.candidates)), 0)
        taken = self.work.routes.candidates.get(change)
        if reason := self._recovery.judge(self.work.sample(), contact_at, taken.earlier_failures if taken else None):
            log.warning("the candidate of change %d is rejected: %s", change, reason)
            self.engine.ledger.reject(change, reason)
            self._recovery.reset()  # An older candidate is judged by the work without this one.
            self.reconsider()

    def _take(self, state: State) -> None:
        old = self.engine.running
        is_heartbeat = state.stable is self.engine.state.stable and "changes" not in self.engine.faults
        if not is_heartbeat:
            self.engine.ledger.forget_failed_binds()
        self.engine.take(state)
        self._notify_outage_observers()
        new = self.engine.running
        has_changed = old.documents != new.documents or old.candidates != new.candidates
        if has_changed and (reporter := self._reporter) and reporter.health:
            reporter.health.check()
        self._report_news(always=not is_heartbeat)
        if state is self._stream.state:
            with self.signals.lock:
                self.work.routes.note_caught_up()
            self._has_caught_up.set()
        self.save()

    def _report_news(self, *, always: bool = False) -> None:
        with self.engine.ledger.lock:
            before = self._summary
            self._summary = [self.engine.ledger.summary(), self.engine.usage_report()]
            if (always or before != self._summary) and (reporter := self._reporter):
                reporter.report()
