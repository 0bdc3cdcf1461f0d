"""The file from which an application starts while the cluster is down."""

import contextlib
import hashlib
import json
import os
import tempfile
from pathlib import Path

from ._errors import StartError, log
from ._settings import Settings, variable
from ._state import Document, Documents, State, expect

WITHHELD = "it has secret values, which the cache has only with cache_secrets=True"


class Cache:
    def __init__(self, settings: Settings, folder: str | os.PathLike[str] | None, *, secrets: bool) -> None:
        self._owner = {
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
        self._secrets = secrets
        self._saved: Documents | None = None
        self._has_warned = False

    def load(self, failure: str) -> State:
        """Return the saved state, or raise a `StartError` that begins with the failure of the cluster."""
        try:
            content = json.loads(self._path.read_bytes())
            if content["owner"] != self._owner:
                raise StartError(f"{failure}; the cache {self._path} belongs to another environment or selection")
            stable = {
                key: Document(json.dumps(item["content"]), tuple(item["secrets"]), item["is_flag"])
                for key, item in content["configs"].items()
                if item is not None and (self._secrets or not item["secrets"])
            }
            errors = {key: WITHHELD for key in content["configs"] if key not in stable}
            state = State(expect(int, content["revision"]), stable, errors, from_cache=True)
        except OSError as error:
            raise StartError(f"{failure}; there is no cache at {self._path} ({error.strerror})") from None
        except (ValueError, KeyError, TypeError, AttributeError, RecursionError):
            raise StartError(f"{failure}; the cache {self._path} is damaged") from None
        log.warning("%s; starting from the cache %s, at revision %d", failure, self._path, state.revision)
        return state

    def save(self, state: State) -> None:
        if state.from_cache or state.stable == self._saved:
            return
        self._saved = state.stable
        configs = {key: self._entry(document) for key, document in state.stable.items()}
        try:
            self._replace(json.dumps({"owner": self._owner, "revision": state.revision, "configs": configs}))
        except OSError as error:
            if not self._has_warned:
                log.warning("cannot write the cache %s: %s", self._path, error.strerror)
            self._has_warned = True

    def _entry(self, document: Document) -> object:
        if document.secrets and not self._secrets:
            return None
        return {"content": json.loads(document.text), "secrets": document.secrets, "is_flag": document.is_flag}

    def _replace(self, text: str) -> None:
        self._path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        descriptor, temporary = tempfile.mkstemp(dir=self._path.parent, prefix=".", suffix=".tmp")
        try:
            with open(descriptor, "wb") as file:
                file.write(text.encode())
                file.flush()
                os.fsync(descriptor)
            os.replace(temporary, self._path)
        except OSError:
            with contextlib.suppress(OSError):
                os.unlink(temporary)
            raise
