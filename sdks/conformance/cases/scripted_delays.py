"""Which reports wait when a state has `report_within_ms`.

A stalled machine can make any report late, but none early. So a case that expects no wait repeats its steps until a
report comes sooner than a wait could have ended.
"""
import json
import time
from collections.abc import Callable

from harness.checks import Failure, equal, eventually, until_passes
from harness.driver import Client
from harness.script import Script
from harness.states import limits
from harness.testbed import Testbed, case
from harness.wire import Request

WITHIN_MS = 10_000
# Both have a margin for coarse timers.
SHORTEST_WAIT_S, SHORTEST_INTERVAL_S = 0.95, 11


def settled(t: Testbed, **options: object) -> tuple[Script, Client]:
    """Opens a client that has reported its start, and whose further states allow a wait."""
    script = t.script(nodes=2)
    app = t.open(script, **options).bind("a")
    script.hears()
    script.hears_health("ok")
    script.state_fields = {"report_within_ms": WITHIN_MS}
    return script, app


def change(script: Script, app: Client) -> None:
    value = script.revision
    script.publish({"a": limits(value)})
    app.runs("a", value)


def reports_before(limit_s: float, t: Testbed, steps: Callable[[Script, Client], None], **options: object) -> None:
    """`steps` returns when the nodes have heard the report. Each attempt has a new client."""
    def attempt() -> None:
        script, app = settled(t, **options)
        began = time.monotonic()
        steps(script, app)
        took_s = script.reports[-1].received_at - began
        app.call("close")
        if took_s >= limit_s:
            raise Failure(f"{steps.__name__}: expected a report within {limit_s} s, saw it after {took_s:.1f} s")

    until_passes(attempt)


@case()
def progress_waits_but_the_application_does_not(t: Testbed) -> None:
    script, app = settled(t, health=True)

    def attempt() -> None:
        before, began = script.revision, time.monotonic()
        change(script, app)
        app.call("observe", name="orders", ok=True, count=3)
        change(script, app)
        reported = script.report()["applied_revision"]
        revision = script.revision
        script.publish({})  # The nodes send a heartbeat.
        eventually("the changes are reported", lambda: script.report()["applied_revision"] >= revision)
        equal("the changes ran before their report", reported <= before, True)
        equal("the report has waited", script.reports[-1].received_at - began >= SHORTEST_WAIT_S, True)

    # A report of the start, or a routine one, may take a change along.
    until_passes(attempt)


@case()
def a_wait_has_an_upper_limit(t: Testbed) -> None:
    def an_hour_is_allowed(script: Script, app: Client) -> None:
        script.state_fields = {"report_within_ms": 3_600_000}
        change(script, app)
        script.hears()

    reports_before(SHORTEST_INTERVAL_S, t, an_hour_is_allowed)


@case()
def further_changes_do_not_prolong_a_wait(t: Testbed) -> None:
    def changes_go_on(script: Script, _: Client) -> None:
        script.state_fields = {"report_within_ms": 3000}
        before, until = script.revision, time.monotonic() + SHORTEST_INTERVAL_S
        while script.report()["applied_revision"] == before:
            equal("a report comes between the changes", time.monotonic() < until, True)
            script.publish({"a": limits(script.revision)})
            time.sleep(0.1)

    reports_before(SHORTEST_INTERVAL_S, t, changes_go_on)


@case()
def a_routine_report_ends_a_wait(t: Testbed) -> None:
    def the_node_asks_for_reports(script: Script, app: Client) -> None:
        script.report_after_ms = 200
        for fields in ({}, script.state_fields):
            script.state_fields = fields
            change(script, app)
            script.hears()

    reports_before(SHORTEST_WAIT_S, t, the_node_asks_for_reports)


@case()
def a_state_without_a_valid_time_ends_a_wait(t: Testbed) -> None:
    def check(fields: dict[str, object]) -> None:
        def such_a_state_follows(script: Script, app: Client) -> None:
            change(script, app)
            script.state_fields = fields
            change(script, app)
            script.hears()
            equal(f"the streams with {fields}", len(script.streams), 1)

        reports_before(SHORTEST_WAIT_S, t, such_a_state_follows)

    check({})
    for invalid in (0, -1, 9999.5, "10000", None, [10000]):
        check({"report_within_ms": invalid})


@case()
def news_ends_a_wait(t: Testbed) -> None:
    def a_rejection_and_its_end(script: Script, app: Client) -> None:
        change(script, app)
        for changes in ({"a": limits(-1)}, {"b": limits(2)}, {"b": limits(3)}):
            script.publish(changes)
            script.hears(rejected=["a"])
        change(script, app)
        script.hears()

    def a_late_rejection(script: Script, app: Client) -> None:
        change(script, app)
        app.call("reject", reason="too slow")
        script.hears(rejected=["a"])

    def a_candidate_and_its_end(script: Script, app: Client) -> None:
        change(script, app)
        script.offer({7: {"b": limits(2)}})
        script.hears(applied=[7])
        change(script, app)
        script.hears(applied=[7])
        script.offer({})
        script.hears()

    def a_need_to_restart(script: Script, app: Client) -> None:
        app.at_start("b")
        change(script, app)
        script.publish({"b": limits(2)})
        script.hears_keys("needs_restart", "b")

    def a_move(script: Script, app: Client) -> None:
        change(script, app)
        stream = script.reconnects()
        script.hears()
        eventually("the node of the report", lambda: script.reports[-1].port, stream.port)

    for steps in (a_rejection_and_its_end, a_late_rejection, a_candidate_and_its_end, a_need_to_restart, a_move):
        reports_before(SHORTEST_WAIT_S, t, steps)


@case()
def an_unhealthy_instance_does_not_wait(t: Testbed) -> None:
    def it_becomes_unhealthy(script: Script, _: Client) -> None:
        script.publish({"a": limits(2, "sick")})
        script.hears_health("failing")
        script.publish({"b": limits(2)})
        eventually("the reported revision", lambda: script.report()["applied_revision"], script.revision)

    reports_before(SHORTEST_WAIT_S, t, it_becomes_unhealthy, health=True)


@case()
def only_an_accepted_report_allows_a_wait(t: Testbed) -> None:
    def refuse(request: Request) -> None:
        request.refuse(403, "forbidden", "never")

    def a_report_is_refused(script: Script, app: Client) -> None:
        script.on_report = refuse
        for fields in ({}, script.state_fields):
            script.state_fields = fields
            change(script, app)
            script.hears()

    def another_client_starts(script: Script, _: Client) -> None:
        t.open(script)
        eventually("the instances", lambda: len(script.instances()), 2)

    for steps in (a_report_is_refused, another_client_starts):
        reports_before(SHORTEST_WAIT_S, t, steps)


@case()
def close_sends_the_report_that_waits(t: Testbed) -> None:
    script, app = settled(t)
    change(script, app)
    revision = script.revision
    # Once a further change runs, the SDK has certainly finished the first.
    change(script, app)
    app.call("close")
    [shutdown] = script.shutdowns
    earlier = [json.loads(it.body) for it in script.reports if it.received_at < shutdown.received_at]
    equal("the change is reported before the shutdown", earlier[-1]["applied_revision"] >= revision, True)
