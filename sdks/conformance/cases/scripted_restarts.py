"""A start while a stable config is invalid."""
import json

from harness.checks import contains, equal, until_passes
from harness.script import Script
from harness.source import reasons
from harness.states import Flag, Secret, limits
from harness.testbed import Testbed, case
from harness.wire import Request

# No other text in a cache has these digits.
GOOD = 7_000_000_000_001


def run_once(t: Testbed, script: Script, *keys: str, **options: object) -> None:
    """Leaves the cache of an application that has bound these keys, and has seen no change."""
    app = t.open(script, **options).bind(*keys)
    script.hears()
    until_passes(lambda: contains("the cache", t.cached(), str(GOOD)))
    app.call("close")


def broken_after_a_run(t: Testbed) -> Script:
    script = t.script({"a": limits(GOOD), "b": limits(1)})
    run_once(t, script, "a", "b")
    script.publish({"a": limits(-1), "b": limits(2)})
    return script


@case()
def a_bind_uses_the_cached_version_until_the_repair(t: Testbed) -> None:
    script = broken_after_a_run(t)
    app = t.open(script).bind("b", "a")
    equal("the values", app.snapshot(), {"a": GOOD, "b": 2})
    script.hears(rejected=["a"])
    contains("the reason", script.reason("a"), "must not be negative")
    script.publish({"b": limits(3)})
    script.hears(rejected=["a"])
    equal("b is reported as held back", "b" in script.report().get("held_back", []), app.max("b") != 3)
    script.publish({"a": limits(4)})
    script.hears()
    equal("the values", app.snapshot(), {"a": 4, "b": 3})


@case()
def a_start_on_a_cached_version_takes_a_staged_repair(t: Testbed) -> None:
    script = broken_after_a_run(t)
    app = t.open(script).bind("a")
    script.hears(rejected=["a"])
    script.offer({7: {"a": limits(3)}})
    script.hears(applied=[7])
    equal("the value", app.max("a"), 3)
    script.offer({})
    script.hears(rejected=["a"])
    equal("the value after the abort", app.max("a"), GOOD)


@case()
def the_cache_keeps_the_version_that_was_bound(t: Testbed) -> None:
    script = broken_after_a_run(t)
    # This one ends before it binds the invalid key.
    run_once(t, script, "b")
    app = t.open(script).bind("a")
    script.hears(rejected=["a"])
    app.call("close")
    script.on_stream = Request.drop
    equal("the value in an outage", t.open(script, timeout_ms=300).bind("a").max("a"), GOOD)


@case()
def a_value_for_the_start_uses_the_cached_version(t: Testbed) -> None:
    script = broken_after_a_run(t)
    equal("the value", t.open(script).at_start("a"), GOOD)
    script.hears(rejected=["a"])
    script.publish({"a": limits(3)})
    script.hears()
    script.hears_keys("needs_restart", "a")


@case()
def no_deleted_config_flag_or_secret_returns_from_the_cache(t: Testbed) -> None:
    configs = {"deleted": limits(GOOD), "cart": Flag(limits(1)), "db": Secret(limits(1, "old-password"))}
    script = t.script(configs)
    run_once(t, script, *configs, cache_secrets=True)
    script.publish({"deleted": None, "cart": Flag(limits(-1)), "db": Secret(limits(-1, "new-password"))})
    app = t.open(script, cache_secrets=True)
    for key in configs:
        contains("the error", app.fails("bind", key=key), key)


@case()
def a_failed_bind_is_reported_and_holds_nothing_back(t: Testbed) -> None:
    script = t.script({"a": limits(1), "optional": limits(-1)})
    script.report_after_ms = 200
    app = t.open(script).bind("a")
    app.fails("bind", key="optional")
    said = [reasons(json.loads(request.body)).get("optional", "") for request in script.reports]
    contains("the reasons before the error", " ".join(said), "must not be negative")
    script.publish({"a": limits(2)})
    app.runs("a", 2)
    script.hears()
    script.hears_keys("held_back")
