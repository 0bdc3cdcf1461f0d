"""The hooks for the forks and the exit of the process."""

import atexit
import contextlib
import os
import socket
import sys
import threading
import time
import weakref
from typing import IO, Protocol

from ._patience import patient

FORK_WAIT_SECONDS = patient(1)


class ForkAware(Protocol):
    """`forker` is the package that has called `os.fork`."""

    def forked_parent(self, forker: str) -> None: ...
    def forked_child(self, forker: str) -> None: ...
    def close(self) -> None: ...


#: The process does not fork while a thread holds this lock.
no_fork = threading.RLock()
#: What a child must not keep open.
private: "weakref.WeakSet[socket.socket | IO[bytes]]" = weakref.WeakSet()
#: The threads that run code of the application, with the time of their start.
calls: dict[threading.Thread, float] = {}
clients: set[ForkAware] = set()


def register(client: ForkAware) -> None:
    clients.add(client)
    if (multiprocessing := sys.modules.get("multiprocessing")) and multiprocessing.parent_process():
        from multiprocessing.util import Finalize

        # Such a process may end with os._exit, which skips atexit.
        Finalize(None, _close_all, exitpriority=0)


def _forker() -> str:
    try:
        return str(sys._getframe(2).f_globals.get("__name__")).partition(".")[0]
    except ValueError:  # A server that is written in C has no frame.
        return ""


def _before_fork() -> None:
    """Let callbacks and health checks end, because the locks that they hold would stay locked in the child."""
    no_fork.acquire()
    for thread, began in calls.copy().items():
        if thread is not threading.current_thread() and thread.is_alive():
            thread.join(began + FORK_WAIT_SECONDS - time.monotonic())


def _in_parent() -> None:
    no_fork.release()
    for client in clients.copy():
        client.forked_parent(_forker())


def _in_child() -> None:
    global no_fork
    no_fork = threading.RLock()
    calls.clear()
    for resource in list(private):
        with contextlib.suppress(OSError):
            if isinstance(resource, socket.socket):
                # `close` would leave it open for its reader, and `shutdown` would end the parent's connection.
                os.close(resource.detach())
            else:
                resource.close()
    if _forker() != "subprocess":  # Its child is about to become another program.
        for client in clients.copy():
            client.forked_child(_forker())


@atexit.register
def _close_all() -> None:
    for client in clients.copy():
        client.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_parent=_in_parent, after_in_child=_in_child)
