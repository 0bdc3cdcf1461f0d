"""Lets tests lengthen the times after which the client gives up, so that a stalled machine cannot fail them."""

import os


def patient(seconds: float) -> float:
    """Return `seconds` itself outside tests. The variable is no setting for users."""
    factor = os.environ.get("GUARDIAN_TEST_PATIENCE", "")
    return seconds * max(int(factor), 1) if factor.isdecimal() else seconds
