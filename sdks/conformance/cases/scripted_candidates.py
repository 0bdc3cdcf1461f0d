"""Taking and rejecting the candidates of rollouts, with and without a health function."""
import json

from harness.checks import contains, equal, eventually
from harness.states import Unreadable, limits
from harness.testbed import Testbed, case
from harness.wire import Request


@case()
def an_applied_candidate_becomes_stable_without_a_call(t: Testbed) -> None:
    script = t.script()
    script.report_after_ms = 200
    app = t.open(script).bind("a")
    script.offer({7: {"a": limits(2)}})
    script.hears(applied=[7])
    eventually("proven_ms grows", lambda: script.report()["changes"][0].get("proven_ms", 0) > 100)
    script.publish({"a": limits(2)}, {})
    script.hears()
    equal("the calls", app.calls("a"), [2])


@case()
def a_candidate_returns_after_a_switch_back(t: Testbed) -> None:
    def runs(maximum: int, *applied: int) -> None:
        script.hears(applied=applied)
        app.runs("a", maximum)

    def is_given(maximum: int) -> None:
        earlier = len(script.reports)
        script.offer({7: {"a": limits(maximum)}})
        runs(maximum, 7)
        equal("it was pending", any(json.loads(it.body).get("pending") == [7] for it in script.reports[earlier:]), True)

    script = t.script()
    app = t.open(script).bind("a")
    is_given(2)
    script.offer({})
    runs(1)
    is_given(2)
    script.publish({"a": limits(2)}, {})
    runs(2)

    # In the guard, the candidate has the id of the applied change and the earlier document. An undo ends the second.
    is_given(1)
    script.offer({})
    runs(2)
    is_given(1)
    script.publish({"a": limits(1)}, {})
    runs(1)
    equal("the calls", app.calls("a"), [2, 1, 2, 1, 2, 1])

    # A client skips states, so it may never see the one between the rollout and the switch back of its guard.
    script.offer({8: {"a": limits(3)}})
    runs(3, 8)
    script.publish({"a": limits(3)}, {8: {"a": limits(1)}})
    runs(1, 8)
    script.offer({})
    runs(3)


@case()
def a_rejected_candidate_is_not_tried_again(t: Testbed) -> None:
    script = t.script()
    app = t.open(script).bind("a", "b")
    script.offer({7: {"a": limits(2, "refuse it")}, 8: {"c": Unreadable("lacks the permission")}})
    script.hears(rejected=[7, 8])
    contains("the reason", script.reason(7), "refuse it")
    contains("the reason", script.reason(8), "lacks the permission")
    script.publish({"b": limits(2)})
    script.hears(rejected=[7, 8])
    equal("the calls", app.call("calls"), [["a", "2"], ["a", "1"], ["b", "2"]])
    script.offer({})
    script.hears()


@case()
def a_candidate_at_the_start_is_pending_first(t: Testbed) -> None:
    script = t.script()
    script.offer({7: {"a": limits(2)}})
    app = t.open(script).bind("a")
    equal("the first value", app.max("a"), 2)
    script.hears(applied=[7])
    equal("it was pending", any(json.loads(it.body).get("pending") == [7] for it in script.reports), True)


@case()
def a_bind_that_fails_on_a_candidate_rejects_it(t: Testbed) -> None:
    script = t.script()
    script.offer({7: {"a": limits(2), "b": limits(-1)}})
    app = t.open(script).bind("a", "b")
    equal("the values", app.snapshot(), {"a": 1, "b": 1})
    script.hears(rejected=[7])
    contains("the reason", script.reason(7), "must not be negative")


@case(awaits_sdk_limit=True)
def a_candidate_is_taken_although_reports_hang(t: Testbed) -> None:
    script = t.script()
    script.on_report = Request.hang
    app = t.open(script).bind("a")
    script.offer({7: {"a": limits(2)}})
    app.runs("a", 2)
    app.call("close")


@case()
def a_candidate_repairs_a_refused_config(t: Testbed) -> None:
    script = t.script()
    app = t.open(script).bind("a", "b")
    script.publish({"a": limits(-1), "b": limits(2)})
    script.hears(rejected=["a"])
    script.offer({7: {"a": limits(3)}})
    script.hears(applied=[7])
    equal("the values", app.snapshot(), {"a": 3, "b": 2})
    script.offer({})
    script.hears(rejected=["a"])
    equal("the value after the abort", app.max("a"), 1)
    script.offer({8: {"a": limits(4)}})
    script.hears(applied=[8])
    script.publish({"a": limits(4)}, {})
    script.hears()
    equal("the values", app.snapshot(), {"a": 4, "b": 2})


@case()
def an_abort_arrives_while_a_config_is_refused(t: Testbed) -> None:
    script = t.script()
    app = t.open(script).bind("a", "b")
    script.offer({7: {"a": limits(2)}})
    script.hears(applied=[7])
    script.publish({"b": limits(3, "refuse")})
    script.hears(applied=[7], rejected=["b"])
    equal("the values", app.snapshot(), {"a": 2, "b": 1})
    script.offer({})
    script.hears(rejected=["b"])
    equal("the values", app.snapshot(), {"a": 1, "b": 1})
    equal("the calls for the refused document", app.calls("b"), [3, 1])


@case()
def the_return_to_stable_cannot_be_refused(t: Testbed) -> None:
    script = t.script({"a": limits(1, "refuse to return")})
    app = t.open(script).bind("a")
    script.offer({7: {"a": limits(2)}})
    app.runs("a", 2)
    script.offer({})
    app.runs("a", 1)


@case(awaits_sdk_limit=True)
def reject_takes_the_newest_candidate_and_needs_no_node(t: Testbed) -> None:
    script = t.script()
    app = t.open(script).bind("a", "b")
    script.offer({7: {"a": limits(2)}})
    script.hears(applied=[7])
    script.offer({7: {"a": limits(2)}, 8: {"b": limits(3)}})
    script.hears(applied=[7, 8])
    script.on_stream = script.on_report = Request.drop
    script.reconnects()
    equal("the values without a node", app.snapshot(), {"a": 2, "b": 3})
    app.call("reject", reason="the queue grows")
    eventually("the values", app.snapshot, {"a": 2, "b": 1})
    script.reports.clear()
    script.on_stream, script.on_report = script.follow, script.acknowledge
    script.hears(applied=[7], rejected=[8])
    contains("the reason", script.reason(8), "the queue grows")


@case()
def health_rejects_a_candidate_at_once_or_later(t: Testbed) -> None:
    script = t.script()
    app = t.open(script, health=True).bind("a")
    script.hears_health("ok")
    script.offer({7: {"a": limits(2, "sick")}})
    script.hears(rejected=[7])
    contains("the reason", script.reason(7), "sick")
    equal("it was reported as applied", any(b'"applied"' in report.body for report in script.reports), False)
    app.runs("a", 1)
    script.hears_health("ok")
    script.offer({8: {"a": limits(3)}})
    script.hears(applied=[8])
    app.call("health", error="out of memory")
    script.hears(rejected=[8])
    app.runs("a", 1)


@case()
def health_rejects_a_stable_change_and_keeps_it(t: Testbed) -> None:
    script = t.script()
    app = t.open(script, health=True).bind("a", "b")
    script.hears_health("ok")
    script.publish({"a": limits(2, "sick")})
    script.hears(rejected=["a"])
    equal("the value", app.max("a"), 2)
    script.publish({"a": limits(3)})
    script.hears()
    script.hears_health("ok")


@case()
def health_that_failed_before_blames_no_change(t: Testbed) -> None:
    script = t.script()
    app = t.open(script, health=True).bind("a")
    script.hears_health("ok")
    app.call("health", error="no database")
    script.hears_health("failing")
    contains("the reason", script.report()["health"]["reason"], "no database")
    script.hears()
    script.offer({7: {"a": limits(2)}})
    app.runs("a", 2)
    script.hears(pending=[7])
    app.call("health", error=None)
    script.hears(applied=[7])
    script.hears_health("ok")
