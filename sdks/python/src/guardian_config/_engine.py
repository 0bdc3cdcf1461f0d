"""Decides which documents the application runs. It does no I/O, and is the same in the fake.

Readers load `Engine.running` without a lock. Writers hold the write lock, also while callbacks run.
"""

import threading
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ._callbacks import BoundKey, Callback, Callbacks, Values
from ._errors import ConfigError, describe, log
from ._faults import Faults
from ._ledger import Ledger
from ._mask import SecretMask
from ._routes import ConfigSwap
from ._state import Candidate, Document, Documents, SourceName, State, differing_keys, overlay, with_newest_flags
from ._usage import KeyUsage
from ._used_keys import UsedKeys

Candidates = Mapping[int, Candidate]


@dataclass(frozen=True, repr=False)
class RunningConfigs:
    revision: int = 0
    documents: Documents = field(default_factory=dict)
    values: Values = field(default_factory=dict)
    candidates: Candidates = field(default_factory=dict)
    #: The state whose stable configs were accepted last.
    accepted: State = field(default_factory=State)


@dataclass(frozen=True)
class Refusal:
    stable: Documents
    reasons: Mapping[str, str]


class Engine:
    def __init__(self, *, has_check: bool = False) -> None:
        self.running = RunningConfigs()
        #: What flags are evaluated from: the running documents, with the newest flags even during a refusal.
        self.flags: Documents = {}
        self.state = State()
        #: That of the state that was tried last. It changes together with `running`.
        self.source: SourceName = "cluster"
        self.usage = KeyUsage()
        self.used_keys = UsedKeys(self._held_keys, lambda: self.state.stable)
        self.mask = SecretMask()
        self.faults = Faults(self.mask)
        self.ledger = Ledger(has_check=has_check)
        self.callbacks = Callbacks(self._settle)
        #: Each gets the changed keys of `flags` after a swap, and must neither block nor fail.
        self.observers: list[Callable[[list[str]], None]] = []
        #: It is called just before each swap, and must neither block nor fail.
        self.before_swap: Callable[[ConfigSwap], None] = lambda swap: None
        #: Reports a pending candidate or a failed bind, and waits for the response.
        self.announce: Callable[[], None] = lambda: None
        #: Gives the versions that earlier processes have bound.
        self.cached_versions: Callable[[], Documents] = dict
        #: Where the configs come from, for messages.
        self.origin = "the fake"
        self.is_closed = False
        self._start_models: list[tuple[str, object, bool]] = []
        self._refusal: Refusal | None = None
        self._has_swapped = False
        self._write_lock = threading.RLock()

    def forked(self) -> None:
        self._write_lock = threading.RLock()
        self.faults = Faults(self.mask)
        self.ledger.restart()
        self.callbacks.forked()
        self.used_keys.forked()

    def write_lock(self) -> threading.RLock:
        if self.callbacks.current():
            raise RuntimeError("a callback cannot bind or set a key, because the change that it handles waits for it")
        return self._write_lock

    def bind(self, bound: BoundKey) -> None:
        with self.write_lock():
            values, failures = self._parse([bound], self.running.documents)
            for change, candidate in self.running.candidates.items():
                if failures and bound.key in candidate.changes:
                    self._reject(change, failures)
                    self.take(self.state)
                    values, failures = self._parse([bound], self.running.documents)

            # A candidate may hide an invalid config, and its abort then needs a version to return to.
            if (failures or bound.key in _keys(self.running.candidates)) and self._fall_back(bound):
                values, failures = self._parse([bound], self.running.documents)
            if failures:
                raise self._bind_error(bound, failures)
            self.running = replace(self.running, values={**self.running.values, **values})
            self.ledger.bind_succeeded(bound.key)
            if bound.key not in self.running.documents:
                self._log_default(bound.key)

    def at_start(self, bound: BoundKey, model: object) -> Any:
        """Return the stable value. The key is bound once for each model, so that its changes are validated."""
        bound = replace(bound, is_live=False)
        self.usage.note_start_key(bound.key)
        with self.write_lock():
            values, failures = self._parse([bound], self.running.accepted.stable)
            if failures and self._fall_back(bound):
                values, failures = self._parse([bound], self.running.accepted.stable)
            if failures:
                raise self._bind_error(bound, failures)

            self.usage.read_at_start.add((bound.key, self.running.accepted.stable.get(bound.key)))
            if (bound.key, model, bound.has_default) not in self._start_models:
                self.bind(bound)
                self._start_models.append((bound.key, model, bound.has_default))
            return values[bound]

    def report(self) -> dict[str, Any]:
        with self.ledger.lock:
            return self.ledger.report() | self.usage_report()

    def usage_report(self) -> dict[str, Any]:
        running = self.running
        return self.usage.report(self.state.stable, _keys(running.candidates), running.values)

    def cacheable_state(self) -> State:
        """Return the accepted configs with the newest flags, so that a restart in an outage keeps a kill switch."""
        accepted = self.running.accepted
        stable = with_newest_flags(accepted.stable, self.state.stable)
        return replace(accepted, stable=stable, source=self.state.source, flags_revision=self.state.revision)

    def bound_versions(self) -> Documents:
        """Return the stable documents that the bindings have accepted."""
        running = self.running
        keys = {bound.key for bound in running.values}
        documents = {key: running.documents[key] for key in keys if key in running.documents}
        return {key: document for key, document in documents.items() if document == running.accepted.stable.get(key)}

    def listen(self, bound: BoundKey, function: Callable[[Any], object]) -> None:
        with self.ledger.lock:  # No swap comes between the two steps.
            self.callbacks.registered.append(Callback(bound, function, self.running.documents.get(bound.key)))

    def take(self, state: State) -> Mapping[str, str]:
        """Run as much of a state as the application accepts. Return the reasons against its stable configs."""
        with self._write_lock:
            if state.stable is not self.state.stable:
                self.mask.learn(state)
            self.state = state
            self._take_stable(state)
            self.ledger.offered(state.candidates)
            for change, candidate in state.candidates.items():
                is_new = change not in self.running.candidates and change not in self.ledger.rejected_changes()
                if is_new and not self.is_closed:
                    self._take_candidate(state, change, candidate)
            return self._record(state)

    def _held_keys(self) -> set[str]:
        return {bound.key for bound in self.running.values} | {key for key, _ in self.usage.read_at_start.copy()}

    def _record(self, state: State) -> Mapping[str, str]:
        running = self.running
        refused = self._refused(state, running.candidates)
        errors = self._reasons(state.errors) if state.source == "cluster" else {}
        newest = overlay(state.stable, running.candidates.values())
        with self.ledger.lock:
            self.usage.compare(running.documents, newest, refused, running.revision)
            self.ledger.processed(state.revision if state.source == "cluster" else None, refused | errors)
        return refused

    def _fall_back(self, bound: BoundKey) -> bool:
        """Replace a stable config that does not fit by its cached version, as if its change had been refused."""
        key = bound.key
        old = self.running
        _, failures = self._parse([bound], old.accepted.stable)
        cached = self._cached_version(bound) if failures else None
        if cached is None:
            return False

        reasons = self._reasons(failures)
        log.warning("%s; using the version from the cache", reasons[key])
        self._refusal = Refusal(self.state.stable, self._refused(self.state, {}) | reasons)
        accepted = replace(old.accepted, stable={**old.accepted.stable, key: cached})
        documents = old.documents if key in _keys(old.candidates) else {**old.documents, key: cached}
        self.running = replace(old, documents=documents, accepted=accepted)
        self._record(self.state)
        return True

    def _cached_version(self, bound: BoundKey) -> Document | None:
        newest = self.state.stable.get(bound.key)
        if newest is None or any(other.key == bound.key for other in self.running.values):
            return None
        cached = self.cached_versions().get(bound.key)
        if cached is None:
            return None
        # An old flag or password must not return while a node has a newer one.
        if self.state.source != "cache" and any(document.is_flag or document.secrets for document in (newest, cached)):
            return None
        self.mask.learn(replace(self.state, stable={**self.state.stable, bound.key: cached}))
        _, failures = self._parse([bound], {bound.key: cached})
        return None if failures else cached

    def _bind_error(self, bound: BoundKey, failures: Mapping[str, str]) -> ConfigError:
        reason = self._reasons(failures)[bound.key]
        if self.ledger.bind_failed(bound.key, reason) and not self.is_closed:
            self.announce()
        return ConfigError(reason)

    def _take_stable(self, state: State) -> None:
        rejected = self.ledger.rejected_changes()
        kept = {
            change: candidate
            for change, candidate in self.running.candidates.items()
            if state.candidates.get(change) == candidate and change not in rejected
        }
        if not self._refused(state, kept):
            failures = self._try(state, kept)
            if not failures:
                return
            self._refusal = Refusal(state.stable, self._reasons(failures))
            log.warning("revision %d is rejected: %s", state.revision, "; ".join(self._refusal.reasons.values()))
        self._return_to_accepted(kept)

    def _take_candidate(self, state: State, change: int, candidate: Candidate) -> None:
        if candidate.errors:
            self._reject(change, candidate.errors)
            return
        self.ledger.pending = change
        if self.ledger.revision is None:
            self.ledger.revision = state.revision
        self.announce()
        if not self.is_closed and (failures := self._try(state, {**self.running.candidates, change: candidate})):
            self._reject(change, failures)
        self.ledger.pending = None

    def _refused(self, state: State, candidates: Candidates) -> dict[str, str]:
        """Return the known reasons against these stable configs, except those that a candidate repairs."""
        if self._refusal is None or self._refusal.stable != state.stable:
            return {}
        hidden = _keys(candidates)
        return {key: reason for key, reason in self._refusal.reasons.items() if key not in hidden}

    def _try(self, state: State, candidates: Candidates) -> Mapping[str, str]:
        documents = overlay(state.stable, candidates.values())
        values, failures = self._parse(self._changed(documents), documents)
        failures = failures or self.callbacks.offer(documents, values)
        if not failures:
            accepted = self.running.accepted
            # A stable document that a candidate hides has not been tried, so it is nothing to return to.
            if all(state.stable.get(key) == accepted.stable.get(key) for key in _keys(candidates)):
                accepted, self._refusal = state, None
            self._swap(
                RunningConfigs(state.revision, documents, {**self.running.values, **values}, candidates, accepted)
            )
        self._settle()
        return failures

    def _return_to_accepted(self, candidates: Candidates) -> None:
        old = self.running
        documents = overlay(old.accepted.stable, candidates.values())
        values, failures = self._parse(self._changed(documents), documents)
        # A key that was bound on a candidate may have no usable stable document.
        documents = overlay(documents, [Candidate({key: old.documents.get(key) for key in failures})])
        values = {bound: value for bound, value in values.items() if bound.key not in failures}
        self._swap(RunningConfigs(old.accepted.revision, documents, {**old.values, **values}, candidates, old.accepted))
        self._settle()

    def _changed(self, documents: Documents) -> list[BoundKey]:
        running = self.running
        return [bound for bound in running.values if documents.get(bound.key) != running.documents.get(bound.key)]

    def _parse(self, bound_keys: Iterable[BoundKey], documents: Documents) -> tuple[Values, dict[str, str]]:
        values, failures = {}, {}
        for bound in bound_keys:
            if bound.key in documents:
                try:
                    values[bound] = bound.parse(documents[bound.key].text)
                except (Exception, SystemExit) as error:
                    failures[bound.key] = describe(error)
            elif bound.key in self.state.errors:
                failures[bound.key] = self.state.errors[bound.key]
            elif bound.has_default:
                values[bound] = bound.default
            else:
                failures[bound.key] = f"the config is missing in {self.origin}"
        return values, failures

    def _swap(self, new: RunningConfigs) -> None:
        old = self.running
        stable_keys = differing_keys(old.accepted.stable, new.accepted.stable)
        old_flags = self.flags
        flags = with_newest_flags(new.documents, overlay(self.state.stable, new.candidates.values()))
        keys = differing_keys(old_flags, flags)
        self.before_swap(self._describe_swap(new, flags, keys if self._has_swapped else []))
        self._has_swapped = True

        # Whoever sees the new values, and calls `reject` or fails a check, must find them in the ledger.
        with self.ledger.lock:
            self.running = new
            self.source = self.state.source
            self.flags = flags
            self.ledger.runs(new.candidates, stable_keys)
        for key in {bound.key for bound in new.values}:
            if key in old.documents and key not in new.documents:
                self._log_default(key)
        if keys:
            log.debug("running revision %d, with the candidates %s", new.revision, list(new.candidates))
            for observer in list(self.observers):
                observer(keys)

    def _describe_swap(self, new: RunningConfigs, flags: Documents, changed_keys: list[str]) -> ConfigSwap:
        def is_flag(key: str) -> bool:
            return key in flags and flags[key].is_flag

        def is_stable(candidate: Candidate) -> bool:
            return all(self.state.stable.get(key) == document for key, document in candidate.changes.items())

        old = self.running
        ended = old.candidates.keys() - new.candidates.keys()
        return ConfigSwap(
            has_changes=bool(changed_keys) or (self._has_swapped and old.documents != new.documents),
            changed_flags=list(filter(is_flag, changed_keys)),
            candidates=list(new.candidates),
            candidate_flags=set(filter(is_flag, _keys(new.candidates))),
            abandoned=[change for change in ended if not is_stable(old.candidates[change])],
        )

    def _log_default(self, key: str) -> None:
        log.info("%s: using the default, because the config is missing in %s, or may not be read", key, self.origin)

    def _settle(self) -> None:
        with self._write_lock:
            failures = self.callbacks.settle(self.running.documents, self.running.values)
            for reason in self._reasons(failures).values():
                log.error("a callback has failed with the running value: %s", reason)

    def _reject(self, change: int, failures: Mapping[str, str]) -> None:
        reason = self.mask.reason("; ".join(f"{key}: {failure}" for key, failure in failures.items()))
        log.warning("the candidate of change %d is rejected: %s", change, reason)
        self.ledger.reject(change, reason)

    def _reasons(self, failures: Mapping[str, str]) -> dict[str, str]:
        return {key: self.mask.reason(f"{key}: {failure}") for key, failure in failures.items()}


def _keys(candidates: Candidates) -> set[str]:
    return {key for candidate in candidates.values() for key in candidate.changes}
