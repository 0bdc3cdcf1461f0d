"""Counts the work of an application that serves no HTTP."""

import functools
import inspect
from collections.abc import Callable
from typing import Any, cast

from ._route_call import RouteCall, current_call
from ._source import Source
from ._work import Work


class JobTimer:
    """A context manager for one job, or a decorator that makes each call a job. `Guardian.job` creates it."""

    def __init__(self, source: Source, name: str = "") -> None:
        if not isinstance(name, str):
            raise TypeError("the name of a job must be a string; as a decorator, write `@guardian.job()`")
        self._source = source
        self._name = name
        self._open: dict[RouteCall | None, Work] = {}
        source.work.is_used = True

    def __enter__(self) -> None:
        work = self._source.begin_work("job", self._name, "", None)
        work.call.outer = current_call.get()
        current_call.set(work.call)
        self._open[work.call] = work

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        # Threads may share a timer, and a generator may end in another context than it began in.
        work = self._open.pop(current_call.get(), None) or self._open.popitem()[1]
        if current_call.get() is work.call:
            current_call.set(work.call.outer)
        work.call.outer = None  # Jobs that each start the next would otherwise form an endless chain.

        if error is None:
            work.respond(200)
        elif isinstance(error, Exception):
            work.fail()
        work.end()

    def __call__[F: Callable[..., Any]](self, function: F) -> F:
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError("a generator does its work after the call; put `with guardian.job():` into it")
        name = self._name or getattr(function, "__name__", "")

        def timed(*arguments: Any, **options: Any) -> Any:
            with JobTimer(self._source, name):
                return function(*arguments, **options)

        async def timed_coroutine(*arguments: Any, **options: Any) -> Any:
            with JobTimer(self._source, name):
                return await function(*arguments, **options)

        wrapper: Any = timed_coroutine if inspect.iscoroutinefunction(function) else timed
        return cast(F, functools.update_wrapper(wrapper, function))
