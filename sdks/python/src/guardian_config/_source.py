"""Where the states of a client come from. `_live` has the usual source; those here keep no threads."""

import contextlib
import threading
import time
from collections.abc import Callable

from . import _process, _stale
from ._cache import Cache
from ._credential import Credential
from ._engine import Engine
from ._errors import StartError, log
from ._http import Channel, NodeError
from ._patience import patient
from ._route_call import Origin
from ._routes import ConfigSwap
from ._settings import Settings, selects
from ._signals import Signals
from ._state import State
from ._stream import GRACE_SECONDS, NO_STATE, Stream
from ._work import Work, WorkCounters

#: A shorter time without a leader, such as a move to another node, is no outage.
OUTAGE_SECONDS = 5
#: How long a use of old values waits for a silent node, and the bounds of the pause that follows.
SILENCE_SECONDS = patient(1)
PAUSE_SECONDS_MIN = 30
PAUSE_SECONDS_MAX = 120
#: How long the end of a client waits for a change that is under way, to repeat a failed write of the cache.
LAST_SAVE_SECONDS = patient(1)
CLOSED = "the client is closed"


class Source:
    """A source without a server, as the fake has it."""

    def __init__(self, engine: Engine) -> None:
        self.engine = engine
        self.signals = Signals()
        self.work = WorkCounters(self.signals)
        engine.before_swap = self._note_swap
        #: The last failure of a bind, which may be why the process ends.
        self.bind_error: Exception | None = None
        self.before_read: Callable[[], None] | None = None
        #: Each is called when `is_stale` may have changed, and must neither block nor fail.
        self.outage_observers: list[Callable[[], None]] = []
        #: Why the updates have ended on purpose, or None.
        self._closure: str | None = None
        self._has_warned_of_closure = False

    def selects(self, key: str) -> bool:
        return True

    def connection_error(self) -> str | None:
        return self._closure or self.engine.faults.summary()

    def cache_error(self) -> str | None:
        return None

    def is_stale(self) -> bool:
        return False

    def observe(self, name: str, ok: bool) -> None:
        self._take_part()
        self.signals.observe(name, ok)

    def begin_work(self, origin: Origin, target: str, method: str, slow_after: float | None) -> Work:
        if self._closure:
            self._warn_if_closed()
        self._take_part()
        return Work(self.work, origin, target, method, slow_after)

    def save(self) -> None:
        """Bring the cache up to date."""

    def reconsider(self) -> None:
        """Act on a change in the ledger, without blocking."""

    def close(self, crash: str | None = None) -> None:
        """Release what the source holds. `crash` is why the process ends, if that is a failure, and is not masked."""
        self._note_closure(CLOSED)

    def begin_serving(self, *, is_lifespan: bool) -> None:
        """Undo `end_lifespan`, because another lifespan or a request has followed."""

    def end_lifespan(self, crash: str | None = None) -> None:
        """Prepare for an exit without hooks, which may or may not follow. `crash` is as for `close`."""

    def close_after_error(self) -> None:
        """Close while an exception is under way, which may or may not end the process."""
        self.close()

    def _take_part(self) -> None:
        """Note that this process does work of its own."""

    def _note_swap(self, swap: ConfigSwap) -> None:
        with self.signals.lock:
            self.work.routes.note_swap(swap, time.monotonic())

    def _note_closure(self, words: str) -> None:
        previous, self._closure = self._closure, words
        if previous is None:
            log.info("%s", words)

    def _warn_if_closed(self) -> None:
        if self._closure and not self._has_warned_of_closure:
            self._has_warned_of_closure = True
            log.warning("the configs are in use, but are not being updated: %s", self._closure)


class ClusterSource(Source):
    """What the sources with a cluster and a cache share."""

    def __init__(self, engine: Engine, settings: Settings, credential: Credential, cache: Cache) -> None:
        super().__init__(engine)
        engine.origin = f"environment {settings.environment} of project {settings.project}"
        engine.cached_versions = cache.bound_versions
        self._settings = settings
        self._credential = credential
        self._cache = cache
        self._stream = Stream(settings, credential)

    def selects(self, key: str) -> bool:
        return selects(self._settings.keys, self._settings.prefixes, key)

    def connection_error(self) -> str | None:
        is_cut_off = self._stream.error or self.engine.state.source != "cluster"
        return super().connection_error() or (self._stream.failure if is_cut_off else None)

    def cache_error(self) -> str | None:
        return self._cache.error

    def is_stale(self) -> bool:
        lost_at = self._stream.lost_at
        return self.engine.source != "cluster" or (lost_at is not None and time.monotonic() - lost_at >= OUTAGE_SECONDS)

    def save(self) -> None:
        with self.engine.write_lock():
            self._cache.save(self.engine.cacheable_state(), self.engine.bound_versions())

    def forked_parent(self, forker: str) -> None:
        pass

    def forked_child(self, forker: str) -> None:
        self.engine.forked()
        self.signals.restart()
        self.work.restart()
        self.work.routes.candidates = {}  # They were given to the parent, so their end here is no abort.
        self._stream.channel = Channel(self._settings.tls)

    def resume(self) -> None:
        pass

    def close(self, crash: str | None = None) -> None:
        super().close()
        self._release()
        self._repeat_failed_save()

    def _repeat_failed_save(self) -> None:
        """The last change may have been a kill, which a restart in an outage must not undo."""
        if self._cache.error and not self.engine.callbacks.current():
            lock = self.engine.write_lock()
            if lock.acquire(timeout=LAST_SAVE_SECONDS):
                try:
                    self.save()
                finally:
                    lock.release()

    def _release(self) -> None:
        self.engine.is_closed = True
        self._stream.channel.close()
        _process.clients.discard(self)

    def _fetch_first(self) -> None:
        """Try to read one state, until the timeout."""
        deadline = time.monotonic() + self._settings.timeout
        attempts, count = 0, len(self._settings.servers)
        while (now := time.monotonic()) < deadline:
            share_end = now + (deadline - now) / max(count - attempts, 1)
            attempts += 1
            try:
                with contextlib.closing(self._stream.states(share_end, deadline + self._grace_seconds())) as states:
                    next(states)
                return
            except NodeError as error:
                pause = self._stream.failed(error)
                if error.retry == "never":
                    return
                time.sleep(max(0, min(pause, deadline - time.monotonic())))

    def _grace_seconds(self) -> float:
        return 0 if self._settings.timeout_is_limit else GRACE_SECONDS

    def _first_state(self, await_stream: Callable[[], object]) -> State:
        """Return the state that the stream brings during the wait, or else the newest of any node or of the cache."""
        with contextlib.closing(_stale.StaleRound(self._settings, self._credential, self._lacks_answer)) as stale:
            await_stream()
            reads = stale.reads() if self._lacks_answer() else []

        if self._stream.received:
            return self._stream.received
        if (error := self._stream.error) and error.retry == "never":
            raise StartError(f"cannot read {self.engine.origin}: {error.detail}")
        self._stream.initial = self._newest_of(reads)
        return self._stream.initial

    def _lacks_answer(self) -> bool:
        error = self._stream.error
        return not self._stream.received and not (error and error.retry == "never")

    def _newest_of(self, reads: list[_stale.StaleRead]) -> State:
        failure = f"no configs within {self._settings.timeout:g} s: {'; '.join(map(self._node_failure, reads))}"
        states = {read.node: read.state for read in reads if read.state}
        if not states:
            return self._cache.load(failure)
        node = max(states, key=lambda node: (states[node].revision, -len(states[node].errors)))
        if self._cache.newer_than(states[node]):
            return self._cache.load(failure)
        log.warning("starting with the stale configs of %s, at revision %d; %s", node, states[node].revision, failure)
        return states[node]

    def _node_failure(self, read: _stale.StaleRead) -> str:
        failure = self._stream.node_failures.get(read.node, read.failure)
        if read.failure not in (failure, NO_STATE):
            failure = f"{failure}, and then {read.failure}"
        return f"{read.node}: {failure}"

    def _notify_outage_observers(self) -> None:
        for observer in list(self.outage_observers):
            observer()


class OnDemandSource(ClusterSource):
    """Revalidates old values when they are used."""

    def start(self, max_age: float) -> None:
        self._max_age = max_age
        self._refreshing = threading.Lock()
        self._pause = 0.0
        self._first_state(self._fetch_first)
        self._serve_for(max_age)
        self._take()
        self.before_read = self._refresh
        _process.register(self)

    def forked_child(self, forker: str) -> None:
        super().forked_child(forker)
        self._refreshing = threading.Lock()

    def _refresh(self) -> None:
        # The monotonic clock may stand still while a serverless process is frozen.
        if abs(time.time() - self._checked_at) < self._period:
            return
        if self.engine.is_closed:
            self._warn_if_closed()
        elif not self.engine.callbacks.current() and self._refreshing.acquire(blocking=False):
            period = self._max_age
            try:
                with self.engine.faults.caught("refresh"):
                    period = max(period, self._revalidate())
                    self._take()
                    self.engine.faults.clear("refresh")
            finally:
                self._serve_for(period)
                self._refreshing.release()

    def _revalidate(self) -> float:
        """Try to read one state, once from each node. Return the seconds in which no use may wait again."""
        deadline = time.monotonic() + self._settings.timeout
        for _ in self._settings.servers:
            try:
                with contextlib.closing(self._stream.states(deadline, deadline, silence=SILENCE_SECONDS)) as states:
                    next(states)
                self._pause = 0
                break
            except NodeError as error:
                self._stream.failed(error)
                if error.is_timeout or time.monotonic() >= deadline:
                    # After a restore, the nodes need longer than this to say that they are behind the id.
                    self._stream.forget_event_id()
                    self._pause = min(max(2 * self._pause, PAUSE_SECONDS_MIN), PAUSE_SECONDS_MAX)
                    return self._pause
                if error.retry in ("never", "later"):
                    break
        return 0

    def _serve_for(self, seconds: float) -> None:
        self._checked_at = time.time()
        self._period = seconds

    def _take(self) -> None:
        self.engine.take(self._stream.state)
        self._notify_outage_observers()
        self.save()
