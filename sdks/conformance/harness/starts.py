"""What the cases about the start have in common."""
from pathlib import Path

from .checks import contains, eventually, until_passes
from .script import Script
from .states import limits
from .testbed import Testbed

# For a start that can only end by its timeout, and for one that must end before it.
SHORT_MS, ENDLESS_MS = 300, 3_000_000
BIG = 2**53 + 1


def fill_cache(t: Testbed, script: Script, **options: object) -> Path:
    """Leaves a cache in which `max` of `a` is `BIG`."""
    app = t.open(script, **options).bind("a")
    eventually("there is a cache", lambda: bool(t.cached()))
    script.publish({"a": limits(BIG)})
    until_passes(lambda: contains("the cache", t.cached(), str(BIG)))
    app.call("close")
    return next(t.cache.iterdir())
