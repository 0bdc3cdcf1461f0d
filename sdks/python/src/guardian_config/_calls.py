"""Runs functions of the application, which may fail or hang."""

import inspect
import threading
import time
from collections.abc import Callable

from . import _gevent, _process
from ._errors import describe
from ._patience import patient

CALL_SECONDS = patient(10)
NOT_AWAITED = (
    "must be a plain function, because the SDK does not await or iterate its result; "
    "to run a coroutine, call asyncio.run_coroutine_threadsafe(coroutine, loop).result() in it"
)


class Call(threading.Thread):
    """One call, which starts at once on its own thread. `failure` is not masked."""

    def __init__(self, role: str, function: Callable[[], object], owner: object = None) -> None:
        super().__init__(name=f"guardian {role}", daemon=True)
        self.owner = owner
        self.failure: str | None = None
        self.has_returned = False
        self._role = role
        self._function = function
        with _process.no_fork:
            _process.calls[self] = time.monotonic()
            self.start()

    def run(self) -> None:
        try:
            plain_result(self._role, self._function())
        except BaseException as error:
            self.failure = type(error).__name__  # This stays if the exception cannot be printed.
            self.failure = describe(error)
        finally:
            self.has_returned = True
            _process.calls.pop(self, None)

    def wait(self, deadline: float) -> str | None:
        """Return why the call has failed, or None."""
        self.join(deadline - time.monotonic())
        return self.failure if self.has_returned else f"the {self._role} did not return within {CALL_SECONDS:g} s"


def call_deadline() -> float:
    return time.monotonic() + CALL_SECONDS


def require_plain(role: str, function: object) -> None:
    if not callable(function):
        raise TypeError(f"a {role} must be callable, but this is {type(function).__name__}")
    for is_lazy in (inspect.iscoroutinefunction, inspect.isasyncgenfunction, inspect.isgeneratorfunction):
        if is_lazy(function) or is_lazy(type(function).__call__):
            raise TypeError(f"a {role} {NOT_AWAITED}")


def plain_result[T](role: str, result: T) -> T:
    """Refuse what `require_plain` cannot see, such as the coroutine that a lambda returns."""
    if inspect.iscoroutine(result):
        result.close()
    if inspect.isawaitable(result) or inspect.isasyncgen(result):
        raise TypeError(f"a {role} {NOT_AWAITED}")
    return result


def spawn(name: str, target: Callable[[], object]) -> threading.Thread:
    thread = threading.Thread(name=f"guardian {name}", target=_gevent.run_until_fork, args=(target,), daemon=True)
    thread.start()
    return thread
