"""Slots, shutdowns, crashes, forks and the exit."""
import secrets

from harness.checks import contains, equal, eventually, lacks
from harness.script import Script
from harness.source import observed_signals
from harness.states import Secret, limits
from harness.testbed import Testbed, case


def slots(script: Script) -> set[str]:
    return {instance.rpartition(":")[2] for instance in script.instances()}


def takes_slot(t: Testbed, slot: str) -> None:
    script = t.script()
    t.open(script)
    eventually("the slot", lambda: slots(script), {slot})


@case()
def close_reports_its_shutdown_once_and_frees_the_slot(t: Testbed) -> None:
    script = t.script()
    app = t.open(script).bind("a")
    script.hears()
    takes_slot(t, "1")
    app.call("close")
    app.call("close")
    eventually("the shutdowns", lambda: [(shutdown.path, shutdown.query) for shutdown in script.shutdowns],
               [(script.reports[0].path, {"boot_id": [script.report()["boot_id"]]})])
    script.publish({"a": limits(2)})
    takes_slot(t, "0")
    equal("the value after close", app.max("a"), 1)
    equal("the shutdown came last", script.shutdowns[0].received_at > script.reports[-1].received_at, True)


@case()
def a_crash_leaves_the_candidate_pending_and_frees_the_slot(t: Testbed) -> None:
    script, shared, crashing = t.script(), t.driver, t.own_driver()
    t.open(script).bind("a")
    script.hears()
    t.driver = shared
    takes_slot(t, "1")
    script.offer({7: {"a": limits(2, "crash")}})
    eventually("the process has ended", lambda: crashing.process.poll() is not None)
    script.hears(pending=[7])
    equal("shutdowns", len(script.shutdowns), 0)
    takes_slot(t, "0")


@case()
def an_uncaught_error_is_a_crash_without_a_shutdown(t: Testbed) -> None:
    secret = secrets.token_hex(12)
    script = t.script({"a": limits(1), "db": Secret(limits(1, secret))})
    driver = t.own_driver()
    app = t.open(script).bind("a")
    script.offer({7: {"a": limits(2)}})
    script.hears(applied=[7])

    app.dies(f"no shards for {secret}\n" + "long " * 200)
    script.hears(applied=[7])
    report = script.report()
    # Go cannot read the value of a panic without recovering it, so it names the place.
    contains("the crash", report.get("crash", ""), "main.go:" if t.language == "go" else "no shards for ***")
    lacks("the crash", report["crash"], secret[:9])
    equal("stopping", report.get("stopping", False), False)
    equal("shutdowns", len(script.shutdowns), 0)
    contains("what the runtime printed", driver.logged(), f"no shards for {secret}")


@case(needs="fork")
def a_forked_child_counts_its_own_work(t: Testbed) -> None:
    script = t.script()
    script.report_after_ms = 200
    t.own_driver()
    app = t.open(script).bind("a")
    app.call("job", outcome="fail", count=5)
    script.hears_work(started=5, finished=5, failed=5)
    app.call("fork")
    app.call("job", outcome="ok", count=2)

    def started() -> list[object]:
        return [it.get("measures", {}).get("work", {}).get("started") for it in script.instances().values()]

    eventually("a report with only the child's work", lambda: 2 in started())


@case(awaits_sdk_limit=True)
def nothing_keeps_the_process_alive(t: Testbed) -> None:
    driver, connected, away = t.own_driver(), t.script(), t.script()
    app = t.open(connected, health=True).bind("a")
    t.open(away)
    away.on_stream = lambda request: request.hang()
    away.reconnects()
    connected.offer({7: {"a": limits(2, "hang")}})
    eventually("the calls", lambda: app.calls("a"), [2])
    driver.exits()


@case(needs="fork")
def a_forked_child_is_another_instance(t: Testbed) -> None:
    script, driver = t.script(), t.own_driver()
    script.report_after_ms = 200
    app = t.open(script).bind("a")
    app.call("observe", name="jobs", ok=True, count=5)
    script.hears()
    parent = script.report()["boot_id"]
    app.call("fork")
    eventually("the slots", lambda: slots(script), {"0", "1"})
    app.call("observe", name="jobs", ok=True, count=2)
    script.publish({"a": limits(2)})
    app.runs("a", 2)
    eventually("the revisions and signals of parent and child",
               lambda: [(it["applied_revision"], observed_signals(it)) for it in script.instances().values()],
               [(script.revision, {"jobs": {"total": total, "bad": 0}}) for total in (5, 2)])
    app.call("close")
    eventually("shutdowns of the parent", lambda: [it.query["boot_id"] == [parent] for it in script.shutdowns], [False])
    driver.exits()
