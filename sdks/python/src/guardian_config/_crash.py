"""Finds the failure that is ending the process. It installs no hook, so the application dies as it would."""

import logging
import sys
import threading
import traceback

from ._errors import describe

#: These catch the exception of an application that does not load, and then exit in the normal way.
LOADERS = ("celery", "gunicorn", "uvicorn")
#: The modules with which servers import an application.
IMPORTERS = ("gunicorn.util", "uvicorn.importer")


class StartWatch:
    """Notices a failed start under a server, whose exit then looks like a clean one to the hooks of `atexit`.

    Create it on the thread that opens the client, which may be importing the application.
    """

    def __init__(self) -> None:
        self._module = _module_being_loaded()
        self._last_line = ""
        self._logged_failure: str | None = None

    def note_error(self, record: logging.LogRecord) -> None:
        """Read the errors of the server's own log. A server on another thread does not end the process."""
        if not isinstance(record.msg, str) or threading.current_thread() is not threading.main_thread():
            return
        if record.name == "uvicorn.error":
            # The traceback of a lifespan is the message before.
            if record.msg.startswith("Application startup failed"):
                self._logged_failure = self._last_line
            self._last_line = record.msg.strip().rpartition("\n")[2]
        elif record.name == "gunicorn.error" and record.msg == "Exception in worker process":
            error = sys.exception()
            self._logged_failure = describe(error) if error else ""

    def failure(self) -> str | None:
        """Return why the start has failed, if it has. The reason is not masked."""
        if self._logged_failure is not None:
            return f"the start has failed: {self._logged_failure}".removesuffix(": ")
        # Python forgets a module whose import fails.
        if self._module and self._module not in sys.modules:
            return f"the start has failed: the import of {self._module} has raised an exception"
        return None


def uncaught_error() -> Exception | None:
    """Return the exception that has ended the main program."""
    error = getattr(sys, "last_value", None)
    if not isinstance(error, Exception) or error.__traceback__ is None or hasattr(sys, "ps1"):
        return None
    # Test runners and embedding servers also store exceptions there, which they survive.
    frame = error.__traceback__.tb_frame
    is_main = frame.f_back is None and frame.f_globals.get("__name__") in ("__main__", "runpy")
    return error if is_main else None


def has_reached_loader(error: Exception) -> bool:
    """Tell whether the application has left an exception to the server that loads it."""
    trace = error.__traceback__
    return trace is not None and str(trace.tb_frame.f_globals.get("__name__")).partition(".")[0] in LOADERS


def _module_being_loaded() -> str | None:
    """Return the module that a server is importing on this thread."""
    module = None
    for frame, _ in traceback.walk_stack(sys._getframe()):
        name = frame.f_globals.get("__name__")
        if name in IMPORTERS:
            return module
        if frame.f_code.co_name == "<module>":
            module = name
    return None
