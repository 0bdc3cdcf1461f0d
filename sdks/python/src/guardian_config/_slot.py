"""The id of an instance. The operating system frees its number when the process dies."""

import contextlib
import errno
import hashlib
import os
import re
import socket
import sys
import tempfile

from . import _process

SLOTS_MAX = 4096
NAME_LENGTH_MAX = 116


class Slot:
    def __init__(self, service: str) -> None:
        self._held = contextlib.ExitStack()
        host = re.sub(r"^[^A-Za-z0-9]+", "", socket.gethostname())[:63] or "host"
        name = re.sub(r"[^A-Za-z0-9._:@-]", "-", f"{host}:{service}")[:NAME_LENGTH_MAX]
        with _process.no_fork:
            self.id = f"{name}:{self._take_lowest(hashlib.sha256(name.encode()).hexdigest()[:32])}"

    def release(self) -> None:
        self._held.close()

    def _take_lowest(self, digest: str) -> str:
        for number in range(SLOTS_MAX):
            try:
                self._hold(f"guardian-sdk-{digest}-{number}")
                return str(number)
            except OSError as error:
                self.release()
                if error.errno not in (errno.EADDRINUSE, errno.EWOULDBLOCK):
                    break
        return f"p{os.getpid()}"

    def _hold(self, name: str) -> None:
        if sys.platform == "linux":
            holder = self._held.enter_context(socket.socket(socket.AF_UNIX))
            _process.private.add(holder)
            holder.bind(f"\0{name}")
        elif sys.platform == "win32":
            raise OSError("there are no slots on Windows")
        else:
            import fcntl

            descriptor = os.open(os.path.join(tempfile.gettempdir(), name), os.O_CREAT | os.O_NOFOLLOW, 0o644)
            file = self._held.enter_context(open(descriptor, "rb", buffering=0))
            _process.private.add(file)
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
