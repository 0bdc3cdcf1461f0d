"""What the tests share."""

import logging
import re
import time
from pathlib import Path

SDK = Path(__file__).resolve().parent.parent
PATIENCE_SECONDS = 120
#: What API Gateway sends to a function for `GET /`.
LAMBDA_EVENT = {
    "version": "2.0",
    "requestContext": {"http": {"method": "GET", "path": "/", "sourceIp": "127.0.0.1"}},
}
logging.getLogger("guardian_config").addHandler(logging.NullHandler())


def readme(words):
    blocks = re.findall(r"```\w+\n(.*?)```", (SDK / "README.md").read_text(), re.DOTALL)
    [block] = [block for block in blocks if words in block]
    return block


def eventually(read, expected):
    deadline = time.monotonic() + PATIENCE_SECONDS
    while (seen := read()) != expected:
        if time.monotonic() > deadline:
            raise AssertionError(f"expected {expected!r}, but still have {seen!r}")
        time.sleep(0.05)
