"""What the middleware and the job timer count."""

from harness.checks import equal, eventually
from harness.driver import Client
from harness.script import Script
from harness.source import observed_signals
from harness.testbed import Testbed, case
from harness.web import NEVER_SLOW_MS, WebServer

PROBES = ("kube-probe/", "Prometheus/", "ELB-HealthChecker/", "GoogleHC/", "Consul Health Check", "Envoy/HC",
          "Amazon-Route53-Health-Check-Service", "Blackbox Exporter/", "Blackbox-Exporter/", "vm_promscrape",
          "Datadog Agent/", "guardian-health/")
ROUTINE_REPORT_BYTES_MAX = 700


def start(t: Testbed, slow_after_ms: int = NEVER_SLOW_MS) -> tuple[Script, Client]:
    script = t.script()
    script.report_after_ms = 200
    return script, t.open(script, slow_after_ms=slow_after_ms).bind("a")


@case()
def responses_are_counted_by_their_status(t: Testbed) -> None:
    script, app = start(t)
    eventually("uptime_ms grows", lambda: script.report().get("measures", {}).get("uptime_ms", 0) > 100)
    equal("the work without a middleware", script.work(), {})
    server = WebServer(app)
    script.hears_work()
    # Two errors of one kind in a row would list the route, and the report would be no routine one.
    for status in (200, 400, 500, 404, 302, 503, 429):
        server.get(f"/status/{status}")
    script.hears_work(started=7, finished=7, timed=2, client_errors=2, throttled=1, failed=2)
    script.hears_signal("http", total=7, bad=2)
    script.hears_signal("http_slow", total=7, bad=0)
    equal("the routes", script.report()["routes"], {})
    size = len(script.reports[-1].body)
    equal(f"a routine report of {size} bytes is small enough", size < ROUTINE_REPORT_BYTES_MAX, True)


@case()
def an_exception_fails_a_response_also_after_its_start(t: Testbed) -> None:
    script, app = start(t)
    server = WebServer(app)
    server.get("/throw")
    script.hears_work(started=1, finished=1, failed=1)
    server.get("/cut")
    eventually("the failed work", lambda: script.work()["failed"], 2)
    equal("the finished work", script.work()["finished"], 2)
    script.hears_signal("http", total=2, bad=2)


@case()
def a_request_that_hangs_is_open_and_slow_once(t: Testbed) -> None:
    script, app = start(t, slow_after_ms=50)
    t.callback(WebServer(app, slow_after_ms=50).send("/hang").close)
    script.hears_signal("http_slow", total=1, bad=1)
    eventually("oldest_open_ms grows", lambda: script.work()["oldest_open_ms"] > 500)
    script.hears_work(started=1)
    script.hears_signal("http", total=0, bad=0)

    def finished_after_release() -> object:
        """The request is open before its handler waits."""
        app.call("release")
        return script.work()["finished"]

    eventually("the finished work", finished_after_release, 1)
    script.hears_work(started=1, finished=1, timed=1)
    equal("oldest_open_ms", script.work()["oldest_open_ms"], 0)
    equal("the durations up to 500 ms", script.work()["durations"][:11], [0] * 11)
    script.hears_signal("http", total=1, bad=0)
    script.hears_signal("http_slow", total=1, bad=1)


@case(needs="disconnect")
def a_request_whose_caller_left_is_not_finished(t: Testbed) -> None:
    script, app = start(t)
    server = WebServer(app)
    caller = server.send("/hang")
    eventually("there is open work", lambda: script.work().get("oldest_open_ms", 0) > 0)
    caller.close()
    eventually("oldest_open_ms", lambda: script.work()["oldest_open_ms"], 0)
    app.call("release")
    server.get("/status/404")
    script.hears_work(started=2, finished=1, client_errors=1)
    script.hears_signal("http", total=1, bad=0)


@case()
def probes_are_no_work_but_their_failures_count(t: Testbed) -> None:
    script, app = start(t)
    server = WebServer(app)
    for probe in PROBES:
        server.get("/status/200", f"{probe}1.0")
    server.get("/status/503", "kube-probe/1.33")
    server.get("/status/404", "not-a-kube-probe/1.33")
    script.hears_work(started=1, finished=1, client_errors=1)
    script.hears_signal("http", total=2, bad=1)
    script.hears_signal("http_slow", total=1, bad=0)


@case()
def jobs_are_work_and_one_signal(t: Testbed) -> None:
    script, app = start(t)
    for outcome, count in {"ok": 5, "fail": 3, "hang": 2}.items():
        app.call("job", outcome=outcome, count=count)
    script.hears_work(started=10, finished=8, timed=5, failed=3)
    eventually("there is open work", lambda: script.work()["oldest_open_ms"] > 0)
    app.call("release")
    script.hears_work(started=10, finished=10, timed=7, failed=3)
    equal("oldest_open_ms", script.work()["oldest_open_ms"], 0)
    eventually("the signals", lambda: observed_signals(script.report()), {"job": {"total": 10, "bad": 3}})


@case()
def close_reports_the_last_work_before_the_shutdown(t: Testbed) -> None:
    script = t.script()
    app = t.open(script)
    script.hears()
    app.call("job", outcome="fail", count=3)
    app.call("close")
    script.hears_work(started=3, finished=3, failed=3)
    eventually("the shutdowns", lambda: len(script.shutdowns), 1)
    equal("the shutdown came last", script.shutdowns[0].received_at > script.reports[-1].received_at, True)
    equal("the crash", script.report().get("crash"), None)


@case()
def the_signal_of_jobs_takes_none_of_the_eight_slots(t: Testbed) -> None:
    script, app = start(t)
    app.call("job", outcome="ok", count=1)
    names = {f"own{number}" for number in range(8)}
    for name in names:
        app.call("observe", name=name, ok=True, count=1)
    eventually("the signals", lambda: set(script.report().get("signals", {})), names | {"job"})
