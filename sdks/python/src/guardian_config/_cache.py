"""The file from which an application starts while the cluster is down, or while a stable config is invalid.

A process saves a state before it has bound anything. So the file also has the version of each config that was bound
last, by any of the processes that share it. Until the file exists, one for an overlapping list of servers serves.

The file is one JSON value with a line for each config, and the bound versions come first. So a process can keep those
of other processes without parsing the rest.
"""

import contextlib
import hashlib
import json
import os
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any, TextIO

from ._errors import StartError, describe, log
from ._settings import Settings, variable
from ._state import DAMAGE, Document, Documents, State, expect

WITHHELD = "it has secret values, which the cache has only with cache_secrets=True"
BEFORE_BOUND = ', "bound": {\n'
BEFORE_CONFIGS = '}, "configs": {\n'
BEFORE_CONTENT = ', "content": '


class Cache:
    def __init__(self, settings: Settings, folder: str | os.PathLike[str] | None, *, secrets: bool) -> None:
        self._owner: dict[str, Any] = {
            "format": "python/1",
            "servers": sorted(settings.servers),
            "project": settings.project,
            "environment": settings.environment,
            "service": settings.labels.get("service"),
            "keys": settings.keys,
            "prefixes": settings.prefixes,
        }
        default = Path(variable("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "guardian-sdk")
        name = hashlib.sha256(json.dumps(self._owner).encode()).hexdigest()[:32]
        self._path = Path(folder or variable("GUARDIAN_CACHE_DIR") or default, f"{name}.json").absolute()
        self.folder = self._path.parent
        self._secrets = secrets
        self._warned_keys: set[str] = set()
        self._has_searched = False
        self._predecessor: Path | None = None
        self._saved: Mapping[str, Document | None] | None = None
        self._saved_bound: Documents = {}
        #: Why the last write has failed, or None.
        self.error: str | None = None

    def load(self, failure: str) -> State:
        """Return the saved state, or raise a `StartError` that begins with the failure of the cluster."""
        path = self._path_to_read()
        state = self._read(path, failure)
        log.warning("%s; starting from the cache %s, at revision %d", failure, path, state.revision)
        return state

    def newer_than(self, state: State) -> State | None:
        """Return what another process has saved since. The configs that the cache withholds stay as they are."""
        try:
            saved = self._read(self._path_to_read(), "")
        except StartError:
            return None
        if saved.newest_revision <= state.newest_revision:
            return None
        withheld = {key: document for key, document in state.stable.items() if key in saved.errors}
        return replace(saved, stable={**saved.stable, **withheld})

    def bound_versions(self) -> Documents:
        with contextlib.suppress(OSError, *DAMAGE), open(self._path_to_read(), encoding="utf-8") as file:
            head = file.readline()
            if head.endswith(BEFORE_BOUND):
                return self._read_bound(file) if self._fits(json.loads(head + "}}")["owner"]) else {}

            # Earlier releases write one line, and the first ones do not say what was bound.
            content = json.loads(head + file.read())
            if self._fits(content["owner"]):
                return self._documents(content.get("bound", content["configs"]))
        return {}

    def save(self, state: State, bound: Documents) -> None:
        """A failure is only recorded, and the next call tries again."""
        if state.source != "cluster":
            return
        self._warn_of_secrets(bound)

        # A config that could not be read keeps its key, so that no default takes its place.
        configs = {**dict.fromkeys(state.errors), **state.stable}
        if self.error is None and configs == self._saved and bound.items() <= self._saved_bound.items():
            return
        self._saved = configs

        kept: Documents = {}
        try:
            kept = {key: old for key, old in self.bound_versions().items() if self._may_keep(state.stable.get(key))}
            replace_file(self._path, self._pieces(state, {**kept, **bound}, configs), is_durable=True)
            self.error = None
        except Exception as error:
            cause = error.strerror if isinstance(error, OSError) and error.strerror else describe(error)
            was_written, self.error = self.error is None, f"cannot write the cache {self._path}: {cause}"
            if was_written:
                log.warning("%s", self.error)
        self._saved_bound = {**kept, **bound}

    def _warn_of_secrets(self, bound: Documents) -> None:
        for key, document in bound.items():
            if not self._may_keep(document) and key not in self._warned_keys:
                self._warned_keys.add(key)
                log.warning("%s: the application cannot start during an outage, because %s", key, WITHHELD)

    def _read_bound(self, file: TextIO) -> Documents:
        documents = {}
        while (line := file.readline()) != BEFORE_CONFIGS:
            start, _, end = line.removeprefix(",").partition(BEFORE_CONTENT)
            if start.endswith(": null\n"):
                continue
            [(key, item)] = json.loads("{" + start + "}}").items()
            document = Document(end.removesuffix("}\n"), tuple(item["secrets"]), item["is_flag"])
            if document == (known := self._saved_bound.get(key)):
                document = known
            else:
                json.loads(document.text)  # Damage must not be copied into the next file.
            if self._may_keep(document):
                documents[key] = document
        return documents

    def _read(self, path: Path, failure: str) -> State:
        try:
            content = json.loads(path.read_bytes())
            if not self._fits(content["owner"]):
                raise StartError(f"{failure}; the cache {path} belongs to another environment or selection")
            stable = self._documents(content["configs"])
            errors = {key: WITHHELD for key in content["configs"] if key not in stable}
            revision, flags_revision = expect(int, content["revision"]), expect(int, content.get("flags_revision", 0))
            return State(revision, stable, errors, source="cache", flags_revision=flags_revision)
        except OSError as error:
            raise StartError(f"{failure}; there is no cache at {path} ({error.strerror})") from None
        except DAMAGE:
            raise StartError(f"{failure}; the cache {path} is damaged") from None

    def _fits(self, owner: Any) -> bool:
        servers = self._owner["servers"]
        return {**owner, "servers": servers} == self._owner and not set(servers).isdisjoint(owner["servers"])

    def _path_to_read(self) -> Path:
        if os.path.exists(self._path):
            return self._path
        if not self._has_searched:
            self._predecessor = self._find_predecessor()
            self._has_searched = True
        return self._predecessor or self._path

    def _find_predecessor(self) -> Path | None:
        written_at = {}
        with contextlib.suppress(OSError):
            for path in filter(os.path.isfile, self._path.parent.glob("*.json")):
                with contextlib.suppress(OSError, StartError):
                    self._read(path, "")
                    written_at[path] = path.stat().st_mtime_ns
        return max(written_at, key=lambda path: written_at[path], default=None)

    def _documents(self, entries: Any) -> Documents:
        return {
            key: Document(json.dumps(item["content"]), tuple(item["secrets"]), item["is_flag"])
            for key, item in entries.items()
            if item is not None and (self._secrets or not item["secrets"])
        }

    def _may_keep(self, document: Document | None) -> bool:
        return document is not None and (self._secrets or not document.secrets)

    def _pieces(self, state: State, bound: Documents, configs: Mapping[str, Document | None]) -> Iterator[str]:
        head = {"owner": self._owner, "revision": state.revision}
        if state.flags_revision > state.revision:
            head["flags_revision"] = state.flags_revision
        yield json.dumps(head).removesuffix("}") + BEFORE_BOUND
        yield from self._entries(bound)
        yield BEFORE_CONFIGS
        yield from self._entries(configs)
        yield "}}"

    def _entries(self, documents: Mapping[str, Document | None]) -> Iterator[str]:
        for index, (key, document) in enumerate(documents.items()):
            name = ("," if index else "") + json.dumps(key)
            if document is None or not self._may_keep(document):
                yield f"{name}: null\n"
                continue
            secrets = json.dumps(document.secrets) if document.secrets else "[]"
            is_flag = "true" if document.is_flag else "false"
            yield f'{name}: {{"secrets": {secrets}, "is_flag": {is_flag}{BEFORE_CONTENT}{document.text}}}\n'


def replace_file(path: Path, pieces: Iterable[str], *, is_durable: bool) -> None:
    """Write a file atomically, with the mode 0600."""
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    descriptor, temporary = tempfile.mkstemp(dir=path.parent, prefix=".", suffix=".tmp")
    try:
        with open(descriptor, "w", encoding="utf-8") as file:
            file.writelines(pieces)
            if is_durable:
                file.flush()
                os.fsync(descriptor)
        os.replace(temporary, path)
    except BaseException:
        with contextlib.suppress(OSError):
            os.unlink(temporary)
        raise
