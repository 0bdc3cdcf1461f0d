"""A binding with a default for a missing key."""
import json

from harness.checks import contains, equal, until_passes
from harness.source import reasons
from harness.starts import SHORT_MS, fill_cache
from harness.states import Secret, Unreadable, limits
from harness.testbed import Testbed, case
from harness.wire import Request

DEFAULT = limits(7)


@case()
def a_default_serves_while_the_config_is_missing(t: Testbed) -> None:
    script, key = t.script(), f"optional.{t.service}"
    app = t.open(script)
    app.call("bind", key=key, default=DEFAULT)
    equal("the values", app.snapshot(), {key: 7})
    until_passes(lambda: contains("the log", t.driver.logged(), key))

    script.publish({"a": limits(2)})
    script.hears()
    script.publish({key: limits(2)})
    app.runs(key, 2)
    script.offer({9: {key: None}})
    script.hears(applied=[9])
    equal("the value while a candidate deletes it", app.max(key), 7)
    script.offer({})
    app.runs(key, 2)
    script.publish({key: None})
    script.hears()

    equal("the value after the deletion", app.max(key), 7)
    equal("the calls", app.calls(key), [2, 7, 2, 7])
    equal("all rejections", [said for it in script.reports if (said := reasons(json.loads(it.body)))], [])


@case()
def a_default_hides_no_error(t: Testbed) -> None:
    script = t.script({"invalid": limits(-1), "locked": Unreadable("no permission")})
    app = t.open(script, keys=["invalid", "locked"])
    for key in ("invalid", "locked", "unselected"):
        contains("the error", app.fails("bind", key=key, default=DEFAULT), key)


@case()
def a_default_hides_no_bad_change(t: Testbed) -> None:
    script = t.script()
    app = t.open(script)
    app.call("bind", key="a", default=DEFAULT)
    for config in (limits(-1), Unreadable("no permission")):
        script.publish({"a": config})
        script.hears(rejected=["a"])
        equal("the value", app.max("a"), 1)


@case()
def a_default_hides_no_secret_that_the_cache_lacks(t: Testbed) -> None:
    script = t.script({"a": limits(1), "db": Secret(limits(5, "the password"))})
    fill_cache(t, script)
    script.on_stream = Request.drop
    error = t.open(script, timeout_ms=SHORT_MS).fails("bind", key="db", default=DEFAULT)
    contains("the error", error.lower(), "db", "cache", "secrets")
