"""The file through which the counts of routes pass to the next process with the same id, such as a recycled worker."""

import contextlib
import hashlib
import json
import time
from pathlib import Path
from typing import Any

from ._cache import replace_file
from ._errors import describe, log
from ._settings import Settings
from ._state import DAMAGE
from ._tally import MEMORY_SECONDS

FORMAT = "python/3"


class RouteFile:
    """Its first line has the format and a checksum of the second, so that the counts need no other validation."""

    def __init__(self, folder: Path, settings: Settings, instance_id: str) -> None:
        owner = json.dumps([settings.project, settings.environment, instance_id])
        self._path = folder / f"{hashlib.sha256(owner.encode()).hexdigest()[:32]}.routes"

    def take(self) -> tuple[Any, float] | None:
        """Delete the file. Return its counts and their age in seconds, if it was usable."""
        with contextlib.suppress(OSError, *DAMAGE):
            is_old = _is_old(self._path)
            data = self._path.read_bytes()
            self._path.unlink()

            head, _, body = data.decode().partition("\n")
            if head == _head(body) and not is_old:
                content = json.loads(body)
                return content["counts"], max(time.time() - content["saved_at"], 0)
        return None

    def save(self, counts: object) -> None:
        body = json.dumps({"saved_at": time.time(), "counts": counts}, separators=(",", ":"))
        try:
            replace_file(self._path, (_head(body), "\n", body), is_durable=False)
        except OSError as error:
            log.warning("cannot save the counts of routes in %s: %s", self._path, error.strerror or describe(error))

        with contextlib.suppress(OSError):
            for path in self._path.parent.glob("*.routes"):
                with contextlib.suppress(OSError):
                    if _is_old(path):
                        path.unlink()


def _head(body: str) -> str:
    return f"{FORMAT} {hashlib.sha256(body.encode()).hexdigest()}"


def _is_old(path: Path) -> bool:
    return time.time() - path.stat().st_mtime > MEMORY_SECONDS
