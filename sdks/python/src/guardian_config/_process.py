"""The hooks for the forks and the exit of the process."""

import atexit
import contextlib
import os
import socket
import sys
import threading
import time
import traceback
import weakref
from functools import partial
from typing import IO, Protocol

from . import _gevent
from ._errors import describe
from ._patience import patient

FORK_WAIT_SECONDS = patient(1)


class ForkAware(Protocol):
    """`forker` is the package that has called `os.fork`. A child starts no thread until `resume`."""

    def forked_parent(self, forker: str) -> None: ...
    def forked_child(self, forker: str) -> None: ...
    def resume(self) -> None: ...
    def close(self, crash: str | None = None) -> None: ...


#: The process does not fork while a thread holds this lock.
no_fork = threading.RLock()
#: What a child must not keep open.
private: weakref.WeakSet[socket.socket | IO[bytes]] = weakref.WeakSet()
#: The threads that run code of the application, with the time of their start.
calls: dict[threading.Thread, float] = {}
clients: set[ForkAware] = set()


def register(client: ForkAware) -> None:
    clients.add(client)
    if (multiprocessing := sys.modules.get("multiprocessing")) and multiprocessing.parent_process():
        from multiprocessing.util import Finalize

        # Such a process may end with os._exit, which skips atexit.
        Finalize(None, _close_child, exitpriority=0)
    _hook_celery()


def _hook_celery() -> None:
    """The children of Celery end with os._exit too."""
    if signals := sys.modules.get("celery.signals"):
        signals.worker_process_shutdown.connect(_close_child, weak=False)


def _forker() -> str:
    for frame, _ in traceback.walk_stack(sys._getframe()):
        module = str(frame.f_globals.get("__name__"))
        if module not in (__name__, "gevent.os"):
            package = module.removeprefix("gevent.").partition(".")[0]
            return "celery" if package == "billiard" and "celery.concurrency.prefork" in sys.modules else package
    return ""  # A server that is written in C has no frame.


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
        with contextlib.suppress(OSError, ValueError):  # gevent raises the latter for a closed socket.
            if isinstance(resource, socket.socket):
                # `close` would leave it open for its reader, and `shutdown` would end the parent's connection.
                os.close(resource.detach())
            else:
                resource.close()
    forker = _forker()
    if clients and forker != "subprocess":  # Its child is about to become another program.
        if forker == "celery":
            _hook_celery()
        _reset_all(forker)
        _gevent.start_in_child(partial(_reset_all, forker), _resume_all)


def _reset_all(forker: str) -> None:
    global no_fork
    no_fork = threading.RLock()  # gevent may have replaced the type since the fork.
    for client in clients.copy():
        client.forked_child(forker)


def _resume_all() -> None:
    for client in clients.copy():
        client.resume()


def _close_child(**details: object) -> None:
    """It is called while the exception that ends the child, if there is one, is being handled."""
    error = sys.exc_info()[1]
    crash = describe(error) if isinstance(error, Exception) else None
    for client in clients.copy():
        try:
            client.close(crash)
        except SystemExit:  # The parent's TERM must not cut the shutdown report off.
            client.close(crash)
            raise


@atexit.register
def _close_all() -> None:
    for client in clients.copy():
        client.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_parent=_in_parent, after_in_child=_in_child)
