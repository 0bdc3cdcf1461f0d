"""The keys that a client names as used. The change of day needs a clock, so the tests of each SDK cover it."""
import json

from flags.switch import ON, variant
from harness.checks import equal, eventually
from harness.script import Script, no_leader
from harness.states import limits
from harness.testbed import Testbed, case
from harness.wire import Request

MANY = [f"k{number:03}" for number in range(201)]


def named(script: Script, since: int = 0) -> list[str]:
    """The keys in the reports from that index on, as often as they were named."""
    return sorted(key for report in script.reports[since:] for key in json.loads(report.body).get("used", []))


def await_reports(script: Script) -> None:
    """Waits for a report that was built after this call."""
    count = len(script.reports)
    eventually("further reports", lambda: len(script.reports) > count + 1)


@case()
def keys_in_use_are_named_once(t: Testbed) -> None:
    script = t.script({"bound": limits(1), "start": limits(1), "cart": ON, "idle": limits(1), "idle-flag": ON})
    script.report_after_ms = 200
    app = t.open(script).bind("bound")
    app.at_start("start")
    app.call("bind", key="late", default=limits(1))
    equal("the flags", [variant(app, "cart"), variant(app, "typo")], ["on", "FLAG_NOT_FOUND"])
    eventually("the named keys", lambda: named(script), ["bound", "cart", "start"])

    variant(app, "cart")
    script.publish({"bound": limits(2), "late": limits(2)})
    script.hears()
    await_reports(script)
    app.call("close")
    equal("the named keys", named(script), ["bound", "cart", "late", "start"])
    equal("reports with uses_more", [it.body for it in script.reports if "uses_more" in json.loads(it.body)], [])
    equal("the header", {it.headers["Guardian-Report-Version"] for it in script.reports}, {"3"})


@case()
def keys_are_named_again_after_a_failed_report_or_a_new_stream(t: Testbed) -> None:
    failed: list[int] = []

    def fail_once(request: Request) -> None:
        script.on_report = script.acknowledge
        failed.append(len(script.reports))
        no_leader(request)

    script = t.script({"a": limits(1), "cart": ON})
    script.report_after_ms = 200
    variant(t.open(script).bind("a"), "cart")
    eventually("the named keys", lambda: named(script), ["a", "cart"])
    await_reports(script)
    script.on_report = fail_once
    eventually("a failed report", lambda: bool(failed))
    eventually("the keys after the failure", lambda: set(named(script, failed[0])), {"a", "cart"})

    await_reports(script)
    count = len(script.reports)
    script.reconnects()
    eventually("the keys after the new stream", lambda: set(named(script, count)), {"a", "cart"})


@case()
def keys_that_do_not_fit_follow_unasked(t: Testbed) -> None:
    """All keys become due with one change, and the node asks for no further report."""
    script = t.script()
    app = t.open(script)
    for key in MANY:
        app.call("bind", key=key, default=limits(1))
    script.publish(dict.fromkeys(MANY, limits(1)))
    eventually("the named keys", lambda: named(script), MANY)
    equal("reports with uses_more", [it.body for it in script.reports if "uses_more" in json.loads(it.body)], [])


@case()
def close_names_the_keys_that_are_due(t: Testbed) -> None:
    script = t.script()
    app = t.open(script)
    script.hears()
    app.bind("a")
    app.at_start("b")
    app.call("close")
    equal("the named keys", named(script), ["a", "b"])
    equal("the shutdowns", len(script.shutdowns), 1)


@case()
def the_last_report_says_that_more_keys_are_due(t: Testbed) -> None:
    script = t.script(dict.fromkeys(MANY, ON))
    app = t.open(script)
    script.hears()
    app.call("flags", evaluations=[{"key": key, "type": "boolean", "context": {}} for key in MANY])
    app.call("close")
    # A report between the two calls leaves room for the rest.
    if named(script) != MANY:
        equal("the last report", (script.report().get("used"), script.report().get("uses_more")), (MANY[:200], True))


@case()
def the_report_of_a_crash_names_keys(t: Testbed) -> None:
    script = t.script({"cart": ON})
    t.own_driver()
    app = t.open(script)
    script.hears()
    variant(app, "cart")
    app.dies("no shards")
    equal("the named keys", set(named(script)), {"cart"})


@case(needs="fork")
def a_forked_child_names_its_keys(t: Testbed) -> None:
    script = t.script()
    script.report_after_ms = 200
    t.own_driver()
    app = t.open(script).bind("a")
    eventually("the named keys", lambda: named(script), ["a"])
    app.call("fork")
    eventually("the instances that have named the key",
               lambda: len({it.path for it in script.reports if "used" in json.loads(it.body)}), 2)


@case(needs="fork")
def a_parent_with_a_provider_says_that_its_child_may_use_more(t: Testbed) -> None:
    script = t.script({"cart": ON})
    script.report_after_ms = 200
    t.own_driver()
    app = t.open(script)
    variant(app, "cart")
    script.hears()
    app.call("fork")
    eventually("the instances with uses_more",
               lambda: [it.path for it in script.reports if "uses_more" in json.loads(it.body)],
               [script.reports[0].path])
