"""Binding keys, and taking or refusing changes of stable configs."""
from harness.checks import contains, equal, eventually, until_passes
from harness.states import limits
from harness.testbed import Testbed, case


@case(awaits_sdk_limit=True)
def a_callback_that_hangs_is_a_refusal(t: Testbed) -> None:
    script = t.script()
    app = t.open(script).bind("a", "b")
    script.publish({"a": limits(2, "hang")})
    script.hears(rejected=["a"])
    script.publish({"a": limits(3)})
    script.hears(rejected=["a"])
    equal("the value", app.max("a"), 1)
    equal("the calls while one hangs", app.calls("a"), [2])
    app.call("release")
    eventually("the calls after its return", lambda: app.calls("a")[:2], [2, 1])

    def takes_a_change() -> None:
        script.publish({"a": limits(4, str(script.revision))})
        equal("the value", app.max("a"), 4)

    until_passes(takes_a_change)
    script.hears()


@case()
def reads_and_reports_go_on_during_a_callback(t: Testbed) -> None:
    script = t.script()
    script.report_after_ms = 200
    app = t.open(script).bind("a", "b")
    script.publish({"a": limits(2), "b": limits(2, "hang")})
    eventually("the calls", lambda: app.calls("b"), [2])
    reports = len(script.reports)
    script.publish({"a": limits(3), "b": limits(3)})
    script.reconnects()
    eventually("further reports", lambda: len(script.reports) > reports + 1)
    equal("the values before the last callback returns", app.snapshot(), {"a": 1, "b": 1})
    equal("applied_revision", script.report()["applied_revision"], 10)
    app.call("release")
    eventually("the values", app.snapshot, {"a": 3, "b": 3})


@case()
def only_changed_keys_are_called_in_order(t: Testbed) -> None:
    script = t.script({key: limits(1) for key in "abc"})
    app = t.open(script).bind("c", "b", "a")
    script.publish({"a": limits(2), "c": limits(3), "unbound": "anything"})
    script.hears()
    equal("the calls", app.call("calls"), [["c", "3"], ["a", "2"]])
    equal("the revision", app.call("snapshot")["revision"], script.revision)


@case()
def a_snapshot_never_has_half_of_a_change(t: Testbed) -> None:
    script = t.script()
    app = t.open(script).bind("a", "b")
    for number in range(2, 40):
        script.publish({"a": limits(number), "b": limits(number, "" if number % 5 else "refuse")})
        values = app.snapshot()
        equal("`max` of b beside that of a", values["b"], values["a"])
    eventually("the values", app.snapshot, {"a": 39, "b": 39})


@case()
def a_bind_names_the_key_and_the_cause(t: Testbed) -> None:
    app = t.open(t.script({"x.negative": limits(-1), "x.list": [1], "x.good": limits(1)}), prefixes=["x."])
    for key in ("x.missing", "x.list", "outside"):
        contains("the error", app.fails("bind", key=key), key)
    contains("the error", app.fails("bind", key="x.negative"), "x.negative", "must not be negative")
    app.bind("x.good").runs("x.good", 1)


@case()
def a_wrong_or_missing_document_refuses_the_whole_change(t: Testbed) -> None:
    script = t.script({"a": limits(1), "the.key": limits(1)})
    app = t.open(script).bind("a", "the.key")
    for document in ("text", [1], limits("many"), limits(1.5), None, limits(-1)):
        script.publish({"a": limits(2), "the.key": document})
        script.hears(rejected=["the.key"])
        equal(f"the values after {document}", app.snapshot(), {"a": 1, "the.key": 1})
    contains("the reason", script.reason("the.key"), "the.key", "must not be negative")
    equal("the calls", app.call("calls"), [])
    script.publish({"the.key": limits(2)})
    script.hears()
    equal("the values", app.snapshot(), {"a": 2, "the.key": 2})


@case()
def callbacks_get_the_old_values_after_one_fails_or_throws(t: Testbed) -> None:
    for note, message in (("refuse: no pool", "refuse: no pool"), ("throw", "thrown")):
        script = t.script({key: limits(1) for key in "abc"})
        app = t.open(script).bind(*"abc")
        script.publish({"a": limits(2), "b": limits(2, note), "c": limits(2)})
        script.hears(rejected=["b"])
        contains("the reason", script.reason("b"), message)
        equal("the calls", [app.calls(key) for key in "abc"], [[2, 1], [2, 1], []])
        equal("the values", app.snapshot(), {"a": 1, "b": 1, "c": 1})


@case()
def big_integers_are_exact_or_refused(t: Testbed) -> None:
    script = t.script()
    app = t.open(script).bind("a")
    for number in (2**53, 2**53 + 1, 2**63 - 1):
        script.publish({"a": limits(number)})
        app.runs("a", number)
    script.publish({"a": limits(2**63)})
    script.hears(rejected=["a"])
    equal("the value", app.max("a"), 2**63 - 1)


@case()
def reject_without_a_candidate_names_the_last_change(t: Testbed) -> None:
    script = t.script()
    app = t.open(script).bind("a", "b")
    script.publish({"a": limits(2)})
    script.hears()
    app.call("reject", reason="too slow")
    script.hears(rejected=["a"])
    contains("the reason", script.reason("a"), "too slow")
    equal("the value", app.max("a"), 2)
    script.publish({"a": limits(3)})
    script.hears()


@case()
def the_fake_has_the_logic_of_the_client(t: Testbed) -> None:
    app = t.client()
    app.call("fake", documents={"a": limits(1)})
    app.bind("a").call("set", key="a", document=limits(2))
    equal("the value", app.max("a"), 2)
    contains("the error", app.fails("set", key="a", document=limits(-1)), "must not be negative")
    contains("the error", app.fails("set", key="a", document=limits(3, "refuse this")), "refuse this")
    equal("the value", app.max("a"), 2)
    app.call("set", key="a", document=limits(4))
    equal("the calls", app.calls("a"), [2, 3, 2, 4])
    contains("the error", app.fails("bind", key="missing.key"), "missing.key")
    app.call("observe", name="jobs", ok=True, count=1)
    app.call("close")


@case(needs="max_age")
def a_maximum_age_revalidates_on_use(t: Testbed) -> None:
    script = t.script()
    patient = t.open(script, max_age_ms=3_600_000).bind("a")
    app = t.open(script, max_age_ms=50).bind("a")
    script.publish({"a": limits(2)})
    app.runs("a", 2)
    equal("a value that is young enough", patient.max("a"), 1)
    eventually("Last-Event-ID", lambda: app.max("a") and script.streams[-1].last_id, "11-5c0f")
    script.on_stream = lambda request: request.refuse(503, "unavailable", "next-node")
    count = len(script.streams)
    eventually("the old value after failures", lambda: app.max("a") == 2 and len(script.streams) > count + 1)
    app.call("close")
    equal("reports and shutdowns", len(script.reports + script.shutdowns), 0)
    equal("Guardian-Instance", {stream.headers["Guardian-Instance"] for stream in script.streams}, {None})
