"""What the application really has: keys that are held back, unused or read only at the start, and flags."""
from flags.answers import flag
from flags.switch import OFF, ON, variant
from harness.checks import contains, equal, eventually, until_passes
from harness.states import Flag, limits
from harness.testbed import Testbed, case
from harness.wire import Request


@case()
def a_refusal_names_the_keys_that_it_holds_back(t: Testbed) -> None:
    script = t.script({"a": limits(1), "b": limits(1), "gone": 1, "same": 1, "cart": ON})
    app = t.open(script).bind("a", "b")
    script.publish({"a": limits(-1)})
    script.hears(rejected=["a"])
    script.hears_keys("held_back")
    script.publish({"b": limits(2), "gone": None, "new": 1, "cart": OFF})
    script.hears_keys("held_back", "b", "cart", "gone", "new")
    equal("held_back_since", script.report().get("held_back_since"), None)
    equal("the value", app.max("b"), 1)

    many = {f"a{number:02}": 1 for number in range(20)}
    script.publish(many)
    script.hears_keys("held_back", *list(many)[:16])
    equal("held_back_since", script.report().get("held_back_since"), 10)
    script.publish({"a": limits(2)})
    script.hears()
    script.hears_keys("held_back")
    equal("held_back_since", script.report().get("held_back_since"), None)


@case()
def keys_of_a_candidate_are_unused_until_they_are_bound(t: Testbed) -> None:
    script = t.script()
    script.report_after_ms = 200
    app = t.open(script).bind("a")
    script.offer({7: {"a": limits(2), "b": limits(2), "typo": 1}})
    script.hears(applied=[7])
    script.hears_keys("unused", "b", "typo")
    app.bind("b")
    script.hears_keys("unused", "typo")
    many = {f"k{number:03}": 1 for number in range(101)}
    script.offer({8: many})
    script.hears_keys("unused", *list(many)[:100])
    script.offer({})
    script.hears_keys("unused")


@case()
def a_value_for_the_start_is_stable_and_needs_a_restart(t: Testbed) -> None:
    script = t.script()
    script.report_after_ms = 200
    script.offer({7: {"a": limits(2)}})
    app = t.open(script)
    equal("the value beside a candidate", app.at_start("a"), 1)
    script.hears(applied=[7])
    script.hears_keys("unused")
    script.hears_keys("needs_restart")
    script.publish({"a": limits(2), "b": limits(2)}, {})
    script.hears()
    equal("needs_restart with that revision", script.report().get("needs_restart"), ["a"])
    script.publish({"a": limits(1)})
    script.hears_keys("needs_restart")


@case()
def keys_that_are_read_only_at_the_start_are_listed(t: Testbed) -> None:
    script = t.script({"a": limits(1), "b": limits(1), "live": limits(1), "invalid": limits(-1)})
    app = t.open(script).bind("live")
    app.at_start("live")
    app.at_start("b")
    script.hears_keys("at_start", "b")
    app.call("at_start", key="missing", default=limits(3))
    app.call("at_start", key="not a key", default=limits(3))
    app.at_start("a")
    script.hears_keys("at_start", "a", "b", "missing")
    app.bind("b")
    script.hears_keys("at_start", "a", "missing")
    app.fails("at_start", key="invalid")
    script.hears_keys("at_start", "a", "invalid", "missing")

    script.report_after_ms = 200
    app.call("at_start", key="no-flag", default=limits(3))
    script.hears_keys("at_start", "a", "invalid", "missing", "no-flag")
    variant(app, "no-flag")
    script.hears_keys("at_start", "a", "invalid", "missing")
    many = [f"k{number:03}" for number in range(99)]
    for key in many:
        app.call("at_start", key=key, default=limits(3))
    script.hears_keys("at_start", "a", "invalid", *many[:98])


@case()
def a_crash_says_with_which_values_the_process_has_started(t: Testbed) -> None:
    script = t.script({"a": limits(1), "b": limits(1)})
    t.own_driver()
    app = t.open(script)
    app.at_start("a")
    script.publish({"a": limits(2)})
    script.hears()
    app.at_start("b")
    app.dies("no such host")
    eventually("the crash", lambda: "crash" in script.report())
    report = script.report()
    equal("its lists", [report.get("at_start"), report.get("needs_restart")], [["a", "b"], ["a"]])
    equal("its revision", report["applied_revision"], script.revision)
    equal("its uptime", "uptime_ms" in report["measures"], True)


@case()
def a_value_for_the_start_validates_changes(t: Testbed) -> None:
    script = t.script()
    script.offer({7: {"a": limits(-1)}})
    equal("the value", t.open(script).at_start("a"), 1)
    script.hears(rejected=[7])
    script.offer({8: {"a": limits(-2)}})
    script.hears(rejected=[8])
    contains("the reason", script.reason(8), "must not be negative")
    script.publish({"a": limits(-3)}, {})
    script.hears(rejected=["a"])


@case()
def flags_move_on_during_a_refusal(t: Testbed) -> None:
    script = t.script({"a": limits(1), "b": limits(1), "cart": ON, "old": ON, "staged": Flag(flag())})
    app = t.open(script).bind("a", "b")
    equal("the flag", variant(app, "cart"), "on")
    script.offer({7: {"staged": ON}})
    script.hears(applied=[7])
    script.publish({"a": limits(-1)})
    script.hears(applied=[7], rejected=["a"])
    script.publish({"b": limits(2), "cart": OFF, "old": None})
    script.hears(applied=[7], rejected=["a"])
    equal("the flags", [variant(app, key) for key in ("cart", "old", "staged")], ["off", "FLAG_NOT_FOUND", "on"])
    script.hears_keys("held_back", "b")

    until_passes(lambda: contains("the cache", t.cached(), "carts are lost"))
    app.call("close")
    script.on_stream = Request.drop
    equal("the killed flag after a start from the cache", variant(t.open(script, timeout_ms=300), "cart"), "off")


@case()
def an_evaluation_is_counted_and_uses_its_flag(t: Testbed) -> None:
    script = t.script({"cart": OFF, "other": OFF})
    script.report_after_ms = 200
    app = t.open(script)
    for number in range(8):
        app.call("observe", name=f"own{number}", ok=True, count=1)
    equal("the results", [variant(app, "cart"), variant(app, "cart", "string"), variant(app, "typo")],
          ["off", "TYPE_MISMATCH", "FLAG_NOT_FOUND"])
    script.hears_signal("flags", total=3, bad=2)
    script.offer({7: {"cart": ON, "other": ON}})
    script.hears(applied=[7])
    count = len(script.reports)
    eventually("a report after the provider's change event", lambda: len(script.reports) > count)
    script.hears_keys("unused", "other")
