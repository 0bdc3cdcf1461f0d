"""The objects that an application holds."""

import contextlib
import json
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Generic, Self, TypeVar, overload

from ._callbacks import NO_DEFAULT, BoundKey
from ._calls import require_plain
from ._engine import Engine, RunningConfigs
from ._errors import ConfigError, log
from ._job import JobTimer
from ._parsers import contract, parser_for
from ._source import Source
from ._state import Document, SourceName, State
lazy from ._flags.direct import Flags
lazy from ._flags.evaluator import FlagEvaluator

T = TypeVar("T")


# With a type parameter, scripts/compatibility would report that the class has lost its base.
class Binding(Generic[T]):  # noqa: UP046
    """A config as a typed value that is always current. `Guardian.bind` creates it."""

    __slots__ = ("_before_read", "_bound", "_engine", "_model")

    def __init__(self, source: Source, bound: BoundKey, model: object) -> None:
        self._engine = source.engine
        self._before_read = source.before_read
        self._bound = bound
        self._model = model

    def __repr__(self) -> str:
        return f"<Binding {self.key!r}>"

    @property
    def key(self) -> str:
        """The key of the config."""
        return self._bound.key

    def get(self) -> T:
        """Return the current value, without a lock or I/O. All callers share it, so do not change it."""
        if self._before_read is not None:
            self._before_read()
        value: T = self._engine.running.values[self._bound]
        return value

    def on_change[R](self, callback: Callable[[T], R]) -> Callable[[T], R]:
        """Call a plain function with each new value, before `get` returns that. It also works as a decorator.

        An exception rejects the change, and the callbacks that ran then get the old value again. They run on another
        thread in the order of their registration, and may take 10 s together.

        Raises:
            TypeError: The callback is a coroutine function.
        """
        require_plain("callback", callback)
        self._engine.listen(self._bound, callback)
        return callback

    def contract(self) -> dict[str, Any]:
        """Return the JSON Schema of the bound type, like `guardian_config.contract`."""
        return contract(self._model)


class Snapshot:
    """The values of all bindings at one revision, as `snapshot[binding]`. `Guardian.snapshot` creates it."""

    __slots__ = ("_running",)

    def __init__(self, running: RunningConfigs) -> None:
        self._running = running

    @property
    def revision(self) -> int:
        """The revision of the stable configs."""
        return self._running.revision

    def __getitem__[T](self, binding: Binding[T]) -> T:
        if binding._bound not in self._running.values:
            raise KeyError(f"{binding.key} was bound after this snapshot, or by another client")
        value: T = self._running.values[binding._bound]
        return value


@dataclass(frozen=True, kw_only=True)
class Status:
    """The condition of a client, for a health endpoint. `dataclasses.asdict` makes it fit for JSON.

    Attributes:
        revision: The revision of the running configs.
        from_cache: Whether they come from the cache file.
        connection_error: Why the client gets no changes, or which of its threads has failed. Otherwise None.
        rejected_keys: The reasons against stable configs, by key.
        rejected_changes: The reasons against candidates, by the number of their change request.
        source: `cluster`; `stale` or `cache` from a start without a leader until one is found; or `file`.
        cache_error: Why the last write of the cache has failed, or None.
    """

    revision: int
    from_cache: bool
    connection_error: str | None
    rejected_keys: Mapping[str, str]
    rejected_changes: Mapping[int, str]
    source: SourceName = "cluster"
    cache_error: str | None = None


class Guardian:
    """A client, which `open_guardian` creates. All threads may share it. As a context manager, it closes itself."""

    def __init__(self, source: Source) -> None:
        self._source = source
        self._engine = source.engine
        self._flags: Flags | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        if any(isinstance(part, Exception) for part in exception):
            self._source.close_after_error()
        else:
            self.close()

    @overload
    def bind[T](self, key: str, model: type[T], *, default: T = ...) -> Binding[T]: ...
    @overload
    def bind[T](self, key: str, model: Callable[[Any], T], *, default: T = ...) -> Binding[T]: ...
    @overload
    def bind(self, key: str, model: object, *, default: object = ...) -> Binding[Any]: ...
    def bind(self, key: str, model: object, *, default: object = NO_DEFAULT) -> Binding[Any]:
        """Bind a config for the life of the client. From now on, a change that does not fit is rejected.

        If the stable config does not fit, the version in the cache is used, unless it is a flag or has secret values.

        Args:
            key: The key of the config.
            model: A dataclass, a type such as `list[str]`, any type that pydantic takes if that is installed, or a
                function that takes the decoded JSON and returns the value or raises an exception.
            default: The value while the config does not exist. It is not validated, and hides no invalid config.

        Raises:
            ConfigError: The config is missing and has no default, or does not fit.
            TypeError: The model has a type that the SDK cannot check.
            RuntimeError: The caller is a callback.
        """
        bound = BoundKey(key, parser_for(model), default)
        with self._binding(key):
            self._engine.bind(bound)
        return Binding(self._source, bound, model)

    @overload
    def at_start[T](self, key: str, model: type[T], *, default: T = ...) -> T: ...
    @overload
    def at_start[T](self, key: str, model: Callable[[Any], T], *, default: T = ...) -> T: ...
    @overload
    def at_start(self, key: str, model: object, *, default: object = ...) -> Any: ...
    def at_start(self, key: str, model: object, *, default: object = NO_DEFAULT) -> Any:
        """Return a value that the application reads only once, such as the size of a pool.

        It never comes from a candidate, which no abort could take back. A change that does not fit is rejected, and
        after any other the instance is shown as needing a restart. Arguments and exceptions are those of `bind`.
        """
        bound = BoundKey(key, parser_for(model), default)
        with self._binding(key):
            return self._engine.at_start(bound, model)

    def flags(self) -> Flags:
        """Return the object that evaluates flags, as in `flags.is_on("new-cart", {"targetingKey": "user-7"})`.

        The flags must be among the client's keys or prefixes. They stay current while the application refuses another
        config. Call it at the start, and before a fork: the first call loads the evaluator.
        """
        if self._flags is None:
            # Naming them imports them, which must not happen under the lock.
            new_flags, new_evaluator = Flags, FlagEvaluator
            with self._engine.ledger.lock:
                self._flags = self._flags or new_flags(new_evaluator(self._source))
            self._source.reconsider()
        return self._flags

    def job(self, name: str = "") -> JobTimer:
        """Count a job, as `with guardian.job():`, or as `@guardian.job()` on a plain or an async function.

        Jobs that fail, hang or slow down then stop a rollout. An exception is a failure, and passes. A job that is
        cancelled, or interrupted by the exit of the process, is neither good nor bad.

        Args:
            name: The kind of job, which is judged on its own. Default: the name of the decorated function.
        """
        return JobTimer(self._source, name)

    def snapshot(self) -> Snapshot:
        """Return the current values, to read several bindings with no change between them."""
        return Snapshot(self._running())

    def status(self) -> Status:
        """Return the condition of the client, without I/O."""
        with self._engine.ledger.lock:
            running, source = self._engine.running, self._engine.source
        return Status(
            revision=running.revision,
            from_cache=running.accepted.source == "cache",
            connection_error=self._source.connection_error(),
            rejected_keys=self._engine.ledger.rejected_keys(),
            rejected_changes=self._engine.ledger.rejected_changes(),
            source=source,
            cache_error=self._source.cache_error(),
        )

    def observe(self, name: str, ok: bool) -> None:
        """Count an event as good or bad. A rollout aborts if its candidate raises the share of bad ones.

        There are at most 8 names, of lower-case letters, digits and `._-`. Others are dropped with one warning.
        """
        self._source.observe(name, ok)

    def reject(self, reason: str) -> None:
        """Reject the newest running candidate. The stable values return in the background, even without a node.

        If no candidate runs, the last change is reported as rejected, and its values stay. In a callback, this refuses
        the change that the callback handles.
        """
        reason = self._engine.mask.reason(str(reason))
        if call := self._engine.callbacks.current():
            call.failure = reason
            return
        log.warning("the application rejects the newest change: %s", reason)
        self._engine.ledger.reject_newest(reason)
        self._source.reconsider()

    def close(self) -> None:
        """Report the shutdown and stop, within 2 s.

        Values stay readable, and no longer change. It may be repeated, and happens at a normal exit.
        """
        self._source.close()

    @contextlib.contextmanager
    def _binding(self, key: str) -> Iterator[None]:
        if not self._source.selects(key):
            raise ConfigError(f"{key}: the key is outside the selection; add it to keys or prefixes")
        self._running()
        if key in self._engine.state.stable:  # The application needs the key even if the bind fails.
            self._engine.used_keys.note_read(key)
        try:
            yield
            self._source.save()
        except ConfigError as error:
            self._source.bind_error = error
            raise
        finally:
            self._source.reconsider()

    def _running(self) -> RunningConfigs:
        if self._source.before_read is not None:
            self._source.before_read()
        return self._engine.running


class FakeGuardian(Guardian):
    """A client for tests, with the logic of the real one and no server. It takes decoded JSON documents by key.

    A document with the fields `state` and `variants` is a flag.
    """

    def __init__(self, documents: Mapping[str, object] | None = None) -> None:
        super().__init__(Source(Engine()))
        stable = {key: _fake_document(document) for key, document in (documents or {}).items()}
        self._engine.take(State(1, stable))

    def set(self, key: str, document: object) -> None:
        """Change a document, and return after the callbacks have run.

        Raises:
            ConfigError: The application refuses the change, so the old document stays.
        """
        with self._engine.write_lock():
            stable = {**self._engine.running.documents, key: _fake_document(document)}
            if refused := self._engine.take(State(self._engine.state.revision + 1, stable)):
                raise ConfigError("; ".join(refused.values()))


def _fake_document(content: object) -> Document:
    is_flag = isinstance(content, dict) and "state" in content and "variants" in content
    return Document(json.dumps(content), is_flag=is_flag)
