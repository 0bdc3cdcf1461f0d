"""Finds the exception that is ending the process. It installs no hook, so the application dies as it would."""

import sys

#: These catch the exception of an application that does not load, and then exit in the normal way.
LOADERS = ("celery", "gunicorn", "uvicorn")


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
