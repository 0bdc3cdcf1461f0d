"""What the tests share."""

import logging
import time

PATIENCE_SECONDS = 120
logging.getLogger("guardian_config").addHandler(logging.NullHandler())


def eventually(read, expected):
    deadline = time.monotonic() + PATIENCE_SECONDS
    while (seen := read()) != expected:
        if time.monotonic() > deadline:
            raise AssertionError(f"expected {expected!r}, but still have {seen!r}")
        time.sleep(0.05)
