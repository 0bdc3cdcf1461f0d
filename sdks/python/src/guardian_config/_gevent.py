"""Forks under gevent, which replaces threads by greenlets. The SDK never imports gevent by itself."""

import importlib
import sys
import threading
import traceback
from collections.abc import Callable

_own_greenlets: set[object] = set()
_inherited_greenlets: list[object] = []


class Inherited(BaseException):
    """Stops a greenlet in a child. Unlike a thread, it survives the fork, and would go on acting for the parent."""


def run_until_fork(target: Callable[[], object]) -> None:
    """Run the function of a thread, which may be a greenlet."""
    if not is_patched():
        target()
        return
    greenlet = sys.modules["gevent"].getcurrent()
    _own_greenlets.add(greenlet)
    try:
        target()
    except Inherited:
        threading.Event().wait()  # `threading` has forgotten this thread, and would fail at its end.
    finally:
        _own_greenlets.discard(greenlet)


def start_in_child(reset: Callable[[], None], start: Callable[[], None]) -> None:
    """Call `start` once threads have their final form, because native locks and greenlets do not mix."""
    if is_patched():
        gevent = sys.modules["gevent"]
        while _own_greenlets:
            _inherited_greenlets.append(_own_greenlets.pop())
            gevent.kill(_inherited_greenlets[-1], Inherited)
        gevent.spawn(start)  # The event loop is the parent's until the fork has returned.
    elif _will_be_patched():
        events = importlib.import_module("gevent.events")
        pending = [reset, start]

        def on_event(event: object) -> None:
            while pending and isinstance(event, events.GeventDidPatchAllEvent):
                pending.pop(0)()

        events.subscribers.append(on_event)
    else:
        start()


def is_patched() -> bool:
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and bool(monkey.is_module_patched("threading"))


def _will_be_patched() -> bool:
    """Tell whether gunicorn is forking a gevent worker. Its module alone proves nothing: tracers import it too."""
    if module := sys.modules.get("gunicorn.workers.ggevent"):
        for frame, _ in traceback.walk_stack(sys._getframe()):
            if frame.f_globals.get("__name__") == "gunicorn.arbiter":
                return isinstance(frame.f_locals.get("worker"), module.GeventWorker)
    return False
