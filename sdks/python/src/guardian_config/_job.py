"""Counts the work of an application that serves no HTTP."""

import functools
import inspect
from collections.abc import Callable
from typing import Any, TypeVar, cast

from ._source import Source
from ._work import Work

F = TypeVar("F", bound=Callable[..., Any])


class JobTimer:
    """A context manager for one job, or a decorator that makes each call a job. `Guardian.job` creates it."""

    def __init__(self, source: Source) -> None:
        self._source = source
        self._open: list[Work] = []
        source.work.is_used = True

    def __enter__(self) -> None:
        self._open.append(self._source.begin_work("job", None))

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        work = self._open.pop()
        if error is None:
            work.respond(200)
        elif isinstance(error, Exception):
            work.fail()
        work.end()

    def __call__(self, function: F) -> F:
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError("a generator does its work after the call; put `with guardian.job():` into it")

        def timed(*arguments: Any, **options: Any) -> Any:
            with JobTimer(self._source):
                return function(*arguments, **options)

        async def timed_coroutine(*arguments: Any, **options: Any) -> Any:
            with JobTimer(self._source):
                return await function(*arguments, **options)

        wrapper: Any = timed_coroutine if inspect.iscoroutinefunction(function) else timed
        return cast(F, functools.update_wrapper(wrapper, function))
