"""The callbacks of a client. Each remembers the document that it got last, so that it can be brought up to date."""

import threading
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any

from ._calls import Call, call_deadline, spawn
from ._state import Document, Documents

NO_DEFAULT: Any = object()
#: It differs from every document, and from None, which stands for a missing config.
UNKNOWN = Document("")


@dataclass(frozen=True, eq=False)
class BoundKey:
    key: str
    parse: Callable[[str], Any]
    default: Any = NO_DEFAULT
    #: False if it only validates the changes of a value for the start.
    is_live: bool = True

    @property
    def has_default(self) -> bool:
        return self.default is not NO_DEFAULT


Values = Mapping[BoundKey, Any]


@dataclass(eq=False)
class Callback:
    bound: BoundKey
    function: Callable[[Any], object]
    document: Document | None
    call: Call | None = None

    @property
    def hangs(self) -> bool:
        return self.call is not None and not self.call.has_returned


class Callbacks:
    """Failures are returned by key, and are not masked."""

    def __init__(self, on_late_return: Callable[[], None]) -> None:
        self.registered: list[Callback] = []
        self._on_late_return = on_late_return

    def current(self) -> Call | None:
        """Return the call of one of these callbacks that the present thread runs."""
        thread = threading.current_thread()
        return thread if isinstance(thread, Call) and thread.owner is self else None

    def offer(self, documents: Documents, changed: Values) -> dict[str, str]:
        """Call the callbacks of the changed values, until one fails."""
        callbacks = [callback for callback in self.registered if callback.bound in changed]
        for callback in callbacks:
            if callback.hangs:
                return {callback.bound.key: "a callback has not returned from an earlier change"}
        deadline = call_deadline()
        for callback in callbacks:
            if failure := self._call(callback, documents, changed, deadline):
                return {callback.bound.key: failure}
        return {}

    def settle(self, documents: Documents, values: Values) -> dict[str, str]:
        """Give the running values to all callbacks that got others last."""
        failures = {}
        for callback in list(self.registered):
            if not callback.hangs and callback.document != documents.get(callback.bound.key):
                if failure := self._call(callback, documents, values, call_deadline()):
                    failures[callback.bound.key] = failure
        return failures

    def forked(self) -> None:
        for callback in self.registered:
            if callback.hangs:
                callback.call = None
                callback.document = UNKNOWN

    def _call(self, callback: Callback, documents: Documents, values: Values, deadline: float) -> str | None:
        callback.document = UNKNOWN  # This is what a child sees that is forked now.
        call = callback.call = Call("callback", partial(callback.function, values[callback.bound]), self)
        callback.document = documents.get(callback.bound.key)
        failure = call.wait(deadline)
        if callback.hangs:
            spawn("late callback", partial(self._await_return, call))
        return failure

    def _await_return(self, call: Call) -> None:
        call.join()
        self._on_late_return()
