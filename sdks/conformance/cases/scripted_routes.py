"""How routes are named and counted, what a report says of them, and how a client recovers without a node."""
import json
import secrets
import time
from typing import Any

from flags.answers import flag
from harness.checks import contains, equal, eventually, lacks
from harness.driver import Client
from harness.routes import Route, ask, describe, hears_routes
from harness.script import Script
from harness.states import Flag, limits
from harness.testbed import Testbed, case
from harness.web import NEVER_SLOW_MS, WebServer
from harness.wire import Request

ALL = Route("*")
STATUS = Route("GET /status/{}")
MAIL = Route("job mail")
PRINT = Route("job print")
PROBE = "kube-probe/1.33"
ON_FOR_ANN = Flag(flag(targeting={"if": [{"==": [{"var": "targetingKey"}, "ann"]}, "on", "off"]}))
CUT_OFF_S = 60


def start(t: Testbed) -> tuple[Script, Client]:
    script = t.script({"a": limits(1), "cart": Flag(flag()), "ready": ON_FOR_ANN})
    script.report_after_ms = 200
    app = t.open(script, slow_after_ms=NEVER_SLOW_MS).bind("a")
    script.hears()
    return script, app


def run_jobs(app: Client, name: str, ok: int = 0, fail: int = 0) -> None:
    """The failures come last."""
    for outcome, count in {"ok": ok, "fail": fail}.items():
        if count:
            app.call("job", name=name, outcome=outcome, count=count)


def only_item(script: Script) -> dict[str, Any]:
    return dict(script.report()["routes"]["items"][0])


@case()
def usual_errors_and_constant_results_are_not_listed(t: Testbed) -> None:
    script, app = start(t)
    for _ in range(3):
        run_jobs(app, "mail", ok=20, fail=1)
    run_jobs(app, "print", fail=10)
    WebServer(app).get_all("/status/302", 10)
    hears_routes(script)
    equal("the routes", script.report()["routes"], {})


@case()
def an_unlikely_run_is_listed_with_its_past(t: Testbed) -> None:
    script, app = start(t)
    # Two failures after one success have the chance 1/9.
    run_jobs(app, "print", ok=1, fail=2)
    run_jobs(app, "mail", ok=20, fail=1)
    run_jobs(app, "mail", ok=9, fail=1)
    hears_routes(script)

    run_jobs(app, "mail", fail=1)
    hears_routes(script, MAIL.item("2 failure", successes=29, failures=1))
    eventually("last_ms grows", lambda: only_item(script)["run"]["last_ms"] > 100)
    item = only_item(script)
    ages = {item["run"]["began_ms"], item["run"]["last_ms"], item["last_call_ms"]}
    equal(f"the ages {ages} are all that of the second failure", max(ages) - min(ages) <= 1, True)

    run_jobs(app, "mail", fail=3)
    hears_routes(script, MAIL.item("5 failure", successes=29, failures=1))
    later = only_item(script)
    equal("the run has lasted", later["run"]["began_ms"] - later["run"]["last_ms"] >= 100, True)
    equal("the time that its past covers", later["past"]["elapsed_ms"], item["past"]["elapsed_ms"])

    run_jobs(app, "mail", ok=1)
    run_jobs(app, "print", fail=1)
    hears_routes(script, PRINT.item("3 failure", successes=1))


@case()
def a_route_has_a_run_of_failures_beside_one_of_refusals(t: Testbed) -> None:
    def hears(*runs: tuple[str, dict[str, int]]) -> None:
        hears_routes(script, *(route.item(run, **past) for route in (STATUS, ALL) for run, past in runs))

    script, app = start(t)
    server = WebServer(app)
    ask(script, STATUS, ALL)
    server.get_all("/status/200", 20)
    server.get_all("/status/403", 3)
    server.get_all("/status/500", 2)
    hears(("3 client_error", {"successes": 20}), ("2 failure", {"successes": 20, "client_errors": 3}))

    server.get_all("/status/429")
    hears(("4 client_error", {"successes": 20}))
    server.get_all("/status/302", 2)
    hears(("2 redirect", {"successes": 20, "client_errors": 4, "failures": 2}))
    server.get_all("/status/304")
    hears(("", {"successes": 21, "redirects": 2, "client_errors": 4, "failures": 2}))


@case()
def asked_routes_are_listed_or_unknown(t: Testbed) -> None:
    greeting, missing = Route("job grüße"), Route("job missing")
    script, app = start(t)
    run_jobs(app, "mail", ok=3)
    run_jobs(app, "print", ok=4, fail=1)
    run_jobs(app, "grüße", ok=1)
    run_jobs(app, "other", ok=1)

    ask(script, MAIL, PRINT, greeting, missing)
    equal("numbers on both sides of 2^31", {number < 2**31 for number in script.asked_routes}, {True, False})
    hears_routes(script, MAIL.item(successes=3), PRINT.item("1 failure", successes=4), greeting.item(successes=1),
                 unknown=(missing,))
    ask(script)
    hears_routes(script)


@case()
def eight_runs_are_listed_and_those_since_a_change_come_first(t: Testbed) -> None:
    def items(failures: range) -> list[str]:
        return [Route(f"job n{count}").item(f"{count} failure", successes=5) for count in failures]

    script, app = start(t)
    run_jobs(app, "mail", ok=5)
    for count in range(3, 13):
        run_jobs(app, f"n{count}", ok=5, fail=count)
    hears_routes(script, *items(range(5, 13)))

    script.publish({"a": limits(2)})
    script.hears()
    hears_routes(script, *items(range(5, 13)))
    run_jobs(app, "mail", fail=2)
    hears_routes(script, MAIL.item("2 failure", successes=5), *items(range(6, 13)))


@case()
def all_requests_count_together_except_a_404_without_a_route(t: Testbed) -> None:
    script, app = start(t)
    server = WebServer(app)
    ask(script, ALL)
    server.get_all("/status/200", 5)
    server.get_all("/missing", 3)
    run_jobs(app, "mail", ok=2)
    hears_routes(script, ALL.item(successes=5))

    server.get_all("/status/404")
    hears_routes(script, ALL.item("1 client_error", successes=5))
    server.get_all("/status/200")
    server.get_all("/throw")
    server.get_all("/cut")
    hears_routes(script, ALL.item("2 failure", successes=6, client_errors=1))


@case()
def segments_become_a_route_after_five_good_responses(t: Testbed) -> None:
    missing = Route("GET /missing")
    script, app = start(t)
    server = WebServer(app)
    ask(script, STATUS, missing)
    server.get_all("/missing", 6)
    server.get_all("/status/200", 4)
    server.get_all("/status/500", 3)
    hears_routes(script, ALL.item("3 failure", successes=4), unknown=(STATUS, missing))

    server.get_all("/status/304")
    hears_routes(script, STATUS.item(successes=5, failures=3), unknown=(missing,))


@case()
def no_other_part_of_a_path_leaves_the_process(t: Testbed) -> None:
    token, any_flag = f"t0{secrets.token_hex(8)}", Route("GET /flag/{}")
    script, app = start(t)
    server = WebServer(app)
    ask(script, any_flag)
    server.get_all(f"/flag/{token}?user={token}", 5)
    server.get_all(f"/status/200?key={token}", 5)
    server.get_all(f"/{token}/{token}", 5)
    server.get_all(f"/{token}", 5, PROBE)
    server.get_all(f"/status/200?key={token}", 5, PROBE)
    # No driver has such a path, but its first two segments are a route.
    server.get_all(f"/status/404/{token}", 3)
    hears_routes(script, any_flag.item(successes=5), STATUS.item("3 client_error", successes=5),
                 ALL.item("3 client_error", successes=10))

    app.call("close")
    lacks("the reports", "".join(request.body.decode() for request in script.reports), token)
    lacks("the cache", "".join(file.read_text(errors="replace") for file in t.cache.iterdir()), token)


@case()
def eight_paths_of_probes_are_routes_once_they_have_worked(t: Testbed) -> None:
    ready, never_good = Route("probe /flag/ready"), Route("probe /status/503")
    eighth, ninth = Route("probe /flag/n8"), Route("probe /flag/n9")
    script, app = start(t)
    server = WebServer(app)
    server.get_all("/status/200")
    server.get_all("/status/503", 3, PROBE)
    server.get_all("/flag/ready?user=bob", 5, PROBE)
    server.get_all("/flag/ready?user=ann", 3, PROBE)
    for number in range(2, 10):
        server.get_all(f"/flag/n{number}?user=bob", 1, PROBE)

    ask(script, ALL, never_good, eighth, ninth)
    hears_routes(script, ready.item("3 failure", successes=5), ALL.item(successes=1), eighth.item(successes=1),
                 unknown=(never_good, ninth))


@case()
def a_job_has_its_name_as_one_short_line(t: Testbed) -> None:
    # One more letter would make 161 bytes.
    routes = [Route("job"), Route("job two lines"), Route("job x" + "é" * 77)]
    script, app = start(t)
    app.call("job", outcome="ok", count=1)
    run_jobs(app, "two\nlines", ok=1)
    run_jobs(app, "x" + "é" * 100, ok=1)
    ask(script, *routes)
    hears_routes(script, *(route.item(successes=1) for route in routes))


@case()
def a_client_counts_at_most_200_routes(t: Testbed) -> None:
    script, app = start(t)
    for number in range(1, 202):
        run_jobs(app, f"n{number}", ok=1)
    # An SDK may keep a place for `*`.
    kept, beyond = [Route("job n1"), Route("job n199")], Route("job n201")
    ask(script, *kept, beyond)
    hears_routes(script, *(route.item(successes=1) for route in kept), unknown=(beyond,))


@case()
def a_variant_of_a_changed_flag_has_its_own_run(t: Testbed) -> None:
    on, off = Route("GET /flag/cart", "cart", "on"), Route("GET /flag/cart", "cart", "off")
    script, app = start(t)
    server = WebServer(app)
    ask(script, off)
    server.get_all("/flag/cart?user=bob", 10)
    server.get_all("/status/200", 2)
    hears_routes(script, unknown=(off,))

    script.offer({7: {"cart": ON_FOR_ANN}})
    script.hears(applied=[7])
    for call in ("&direct=1", "", "&direct=1"):
        server.get_all(f"/flag/cart?user=ann{call}")
        server.get_all(f"/flag/cart?user=bob{call}")
    # The variant has no past, so it takes that of its route, also under `*`.
    hears_routes(script, off.item(successes=3), on.item("3 failure", successes=10),
                 Route("*", "cart", "on").item("3 failure", successes=10))


@case()
def an_abort_or_a_rejection_drops_the_runs_of_its_candidate(t: Testbed) -> None:
    def break_mail(candidate: int) -> None:
        script.offer({candidate: {"a": limits(candidate)}})
        script.hears(applied=[candidate])
        run_jobs(app, "mail", fail=3)
        hears_routes(script, older, MAIL.item("3 failure", successes=20))

    older = PRINT.item("2 failure", successes=20)
    script, app = start(t)
    ask(script, MAIL)
    run_jobs(app, "mail", ok=20)
    run_jobs(app, "print", ok=20, fail=2)
    hears_routes(script, older, MAIL.item(successes=20))

    break_mail(7)
    script.offer({})
    hears_routes(script, older, MAIL.item(successes=20))

    break_mail(8)
    app.call("reject", reason="the queue grows")
    hears_routes(script, older, MAIL.item(successes=20))

    break_mail(9)
    script.publish({"a": limits(9)}, {})
    script.hears()
    hears_routes(script, older, MAIL.item("3 failure", successes=20))


@case()
def a_long_run_that_a_change_ends_leaves_the_past(t: Testbed) -> None:
    script, app = start(t)
    ask(script, MAIL, PRINT)
    run_jobs(app, "mail", ok=20, fail=5)
    run_jobs(app, "print", ok=20, fail=4)
    script.publish({"a": limits(2)})
    script.hears()
    run_jobs(app, "mail", ok=1)
    run_jobs(app, "print", ok=1)
    hears_routes(script, MAIL.item(successes=21), PRINT.item(successes=21, failures=4))


@case()
def a_successor_continues_the_counts(t: Testbed) -> None:
    script, app = start(t)
    run_jobs(app, "mail", ok=20, fail=2)
    hears_routes(script, MAIL.item("2 failure", successes=20))
    app.call("close")
    equal("the modes of the saved files", [file.stat().st_mode & 0o777 for file in t.cache.glob("*.routes")], [0o600])

    # A report without the run would let a stage pass, and a worker reports before it has a middleware or a job.
    earlier = len(script.reports)
    app = t.open(script).bind("a")
    eventually("a report of the successor", lambda: len(script.reports) > earlier)
    first_items = json.loads(script.reports[earlier].body).get("routes", {}).get("items", [])
    equal("the items of the first report", list(map(describe, first_items)), [MAIL.item("2 failure", successes=20)])
    run_jobs(app, "mail", fail=1)
    hears_routes(script, MAIL.item("3 failure", successes=20))
    equal("the saved files", list(t.cache.glob("*.routes")), [])
    app.call("close")

    [saved] = t.cache.glob("*.routes")
    saved.write_bytes(saved.read_bytes()[:saved.stat().st_size // 2])
    run_jobs(t.open(script), "mail", ok=1)
    ask(script, MAIL)
    hears_routes(script, MAIL.item(successes=1))
    equal("the number of ids", len(script.instances()), 1)


@case(awaits_sdk_limit=True)
def a_client_that_is_broken_and_cut_off_rejects_its_candidate(t: Testbed) -> None:
    def cut_off(ok: int = 0, fail: int = 0) -> tuple[Script, Client]:
        script, app = start(t)
        run_jobs(app, "mail", ok, fail)
        script.offer({7: {"a": limits(2)}})
        script.hears(applied=[7])
        script.on_stream = script.on_report = Request.drop
        script.reconnects()
        return script, app

    def value_after_work() -> int:
        run_jobs(healthy, "mail", ok=2, fail=1)
        run_jobs(failed_before, "mail", ok=1, fail=2)
        run_jobs(broken, "mail", ok=7, fail=3)
        return broken.max("a")

    # The other two are cut off first, so their time is over first too.
    healthy_script, healthy = cut_off(ok=4, fail=1)  # A third is not clearly worse than this fifth.
    _, failed_before = cut_off(ok=2, fail=3)
    earliest = time.monotonic() + CUT_OFF_S
    script, broken = cut_off(ok=5)
    while time.monotonic() < earliest:
        equal("it has rejected too early", value_after_work() == 1 and time.monotonic() < earliest, False)
        time.sleep(1)
    eventually("`max` of the broken client", value_after_work, 1)
    equal("`max` of the other two", [healthy.max("a"), failed_before.max("a")], [2, 2])

    for each in (script, healthy_script):
        each.reports.clear()
        each.on_stream, each.on_report = each.follow, each.acknowledge
    script.hears(rejected=[7])
    contains("the reason", script.reason(7), "reached no node")
    script.hears_health("ok")
    healthy_script.hears(applied=[7])
