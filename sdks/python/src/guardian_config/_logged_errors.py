"""Tells its listeners of the errors that the application logs.

It wraps the factory of records. A handler on the root logger would disable `lastResort` and `basicConfig`, would be
removed by `dictConfig`, and would miss the loggers that do not propagate.
"""

import logging
from collections.abc import Callable
from typing import Any

from ._errors import log

type Listener = Callable[[logging.LogRecord], None]

#: Each is called once for every logged error, and must not fail.
_listeners: set[Listener] = set()
#: The only factory that counts. Earlier ones may remain within the application's own, and only pass records on.
_active: CountingFactory | None = None


def attach(listener: Listener) -> None:
    _listeners.add(listener)
    renew()


def detach(listener: Listener) -> None:
    _listeners.discard(listener)
    if not _listeners and isinstance(factory := logging.getLogRecordFactory(), CountingFactory):
        logging.setLogRecordFactory(factory.inner)


def renew() -> None:
    """Wrap the current factory, which the application may have set without calling the previous one."""
    global _active
    factory = logging.getLogRecordFactory()
    if isinstance(factory, CountingFactory):
        _active = factory
    elif _listeners:
        _active = CountingFactory(factory)
        logging.setLogRecordFactory(_active)


class CountingFactory:
    def __init__(self, inner: Callable[..., logging.LogRecord]) -> None:
        self.inner = inner

    def __call__(self, *arguments: Any, **options: Any) -> logging.LogRecord:
        record = self.inner(*arguments, **options)
        # `makeLogRecord` creates a record without a level, to rebuild one that was logged elsewhere.
        if self is _active and (record.levelno or 0) >= logging.ERROR and record.name != log.name:
            for listener in _listeners.copy():
                listener(record)
        return record

    def __mro_entries__(self, bases: object) -> tuple[object]:
        """Let an application go on deriving a class from `logging.getLogRecordFactory()`."""
        return (self.inner,)
