"""What a client reports after a response with `Guardian-All-Routes`."""
import json

from harness.checks import equal, eventually
from harness.routes import Route, ask, describe_counts, hears_counts, hears_routes
from harness.states import limits
from harness.testbed import Testbed, case
from harness.web import WebServer

from cases.scripted_routes import ALL, MAIL, ON_FOR_ANN, PRINT, PROBE, STATUS, run_jobs, start


@case()
def all_routes_have_counts_only_while_a_node_asks(t: Testbed) -> None:
    missing = Route("job missing")
    script, app = start(t)
    run_jobs(app, "mail", ok=20, fail=2)
    run_jobs(app, "print", ok=3)
    ask(script, PRINT, missing)
    items = MAIL.item("2 failure", successes=20), PRINT.item(successes=3)
    hears_routes(script, *items, unknown=(missing,))
    hears_counts(script)

    run_jobs(app, "other", ok=1, fail=1)
    script.asks_all_routes = True
    other = Route("job other")
    hears_routes(script, *items, other.item("1 failure", successes=1), unknown=(missing,))
    hears_counts(script, MAIL.counts(successes=20, failures=2, timed=20), PRINT.counts(successes=3, timed=3),
                 other.counts(successes=1, failures=1, timed=1))

    script.asks_all_routes = False
    hears_routes(script, *items, unknown=(missing,))
    hears_counts(script)


@case()
def counts_have_each_kind_and_the_durations_of_the_work(t: Testbed) -> None:
    script, app = start(t)
    script.asks_all_routes = True
    server = WebServer(app)
    # The first four are counted before their segments are a route.
    for status, count in {200: 5, 304: 1, 302: 2, 403: 3, 429: 4, 500: 1}.items():
        server.get_all(f"/status/{status}", count)
    server.get_all("/status/200", 2, PROBE)
    counts = {"successes": 6, "redirects": 2, "client_errors": 3, "throttled": 4, "failures": 1, "timed": 8}
    # A route with two runs has two items.
    of_status, of_probe = [STATUS.counts(**counts)] * 2, Route("probe /status/200").counts(successes=2)
    hears_counts(script, *of_status, *[ALL.counts(**counts)] * 2, of_probe)
    report = script.report()
    for item in report["routes"]["items"]:
        if item["name"] in (ALL.name, STATUS.name):
            durations, of_work = item["counts"]["durations"], report["measures"]["work"]["durations"]
            equal(f"the durations of {item['name']}", durations + [0] * (len(of_work) - len(durations)), of_work)

    # The work has timed the start of this response, but its result is a failure.
    server.get_all("/cut")
    hears_counts(script, *of_status, *[ALL.counts(**counts | {"failures": 2})] * 2, of_probe)


@case()
def a_long_job_is_in_a_later_bucket(t: Testbed) -> None:
    script, app = start(t)
    script.asks_all_routes = True
    app.call("job", name="mail", outcome="hang", count=1)
    eventually("oldest_open_ms grows", lambda: script.work().get("oldest_open_ms", 0) > 500)
    app.call("release")
    hears_counts(script, MAIL.counts(successes=1, timed=1))
    [item] = script.report()["routes"]["items"]
    equal("the durations", item["counts"]["durations"], [0] * script.work()["durations"].index(1) + [1])


@case()
def a_variant_has_counts_of_its_own(t: Testbed) -> None:
    script, app = start(t)
    script.asks_all_routes = True
    server = WebServer(app)
    server.get_all("/flag/cart?user=bob", 5)
    script.offer({7: {"cart": ON_FOR_ANN}})
    script.hears(applied=[7])
    server.get_all("/flag/cart?user=ann", 2)
    server.get_all("/flag/cart?user=bob", 3)
    hears_counts(script, *(counts for name in ("*", "GET /flag/cart") for counts in (
        Route(name).counts(successes=8, failures=2, timed=8),
        Route(name, "cart", "on").counts(failures=2),
        Route(name, "cart", "off").counts(successes=3, timed=3))))


@case()
def an_abort_subtracts_nothing_from_the_counts(t: Testbed) -> None:
    script, app = start(t)
    script.asks_all_routes = True
    run_jobs(app, "mail", ok=20)
    script.offer({7: {"a": limits(2)}})
    script.hears(applied=[7])
    run_jobs(app, "mail", fail=3)
    script.offer({})
    hears_routes(script, MAIL.item(successes=20))
    hears_counts(script, MAIL.counts(successes=20, failures=3, timed=20))


@case()
def the_100_routes_that_were_called_last_are_listed(t: Testbed) -> None:
    script, app = start(t)
    run_jobs(app, "mail", ok=1)
    run_jobs(app, "print", ok=20, fail=2)
    for name in ("asked", "old"):
        run_jobs(app, name, ok=1)
    # The wait lets even a coarse clock tell the earlier calls from the later ones.
    hears_routes(script, PRINT.item("2 failure", successes=20))
    names = [f"n{number}" for number in range(99)]
    for name in ("mail", *names):
        run_jobs(app, name, ok=1)

    # An unlikely run and a route that is asked for take none of the 100 places.
    ask(script, Route("job asked"))
    script.asks_all_routes = True
    hears_counts(script, MAIL.counts(successes=2, timed=2), PRINT.counts(successes=20, failures=2, timed=20),
                 *(Route(f"job {name}").counts(successes=1, timed=1) for name in ("asked", *names)))


@case()
def a_successor_lists_all_routes_at_once_and_continues_their_counts(t: Testbed) -> None:
    script, app = start(t)
    script.asks_all_routes = True
    run_jobs(app, "mail", ok=3, fail=1)
    counts = MAIL.counts(successes=3, failures=1, timed=3)
    hears_counts(script, counts)
    app.call("close")

    # A report that was under way at `close` may arrive late.
    predecessor = script.report()["boot_id"]
    app = t.open(script).bind("a")
    eventually("a report of the successor", lambda: script.report()["boot_id"] != predecessor)
    first = next(report for request in script.reports if (report := json.loads(request.body))["boot_id"] != predecessor)
    equal("the counts of the first report", describe_counts(first), [counts])
    run_jobs(app, "mail", ok=1)
    hears_counts(script, MAIL.counts(successes=4, failures=1, timed=4))
