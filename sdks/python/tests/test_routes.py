"""The rules of `sdks/conformance/routes.md`, with a fake clock."""

import json
import unittest

from guardian_config._recovery import Recovery, WorkSample
from guardian_config._route_call import RouteCall, route_number, segments_name
from guardian_config._routes import ConfigSwap, RouteTable

MINUTE = 60
COUNTS = ("successes", "redirects", "client_errors", "failures")


class RouteCase(unittest.TestCase):
    def setUp(self):
        self.table = RouteTable()
        self.now = 1000

    def calls(self, *statuses, origin="http", target="/a", method="GET", pattern="/a", variants=None):
        """Count one call a second."""
        for status in statuses:
            call = RouteCall(self.table, origin, target, method)
            call.pattern, call.variants = pattern, variants
            self.now += 1
            self.table.count(call, status, self.now)

    def swap(self, **fields):
        self.now += 1
        self.table.note_swap(ConfigSwap(has_changes=True, **fields), self.now)

    def ask(self, *key):
        self.table.asked = [route_number(*key)]
        items = self.table.report(self.now).get("items", [])
        self.table.asked = []
        return [item for item in items if self.key(item) == key]

    def key(self, item):
        return tuple(item[field] for field in ("name", "flag", "variant") if field in item)

    def past(self, *key):
        return [self.ask(*key)[0]["past"][name] for name in COUNTS]

    def runs(self, *key):
        return {item["run"]["kind"]: item["run"]["results"] for item in self.ask(*key) if "run" in item}

    def listed(self):
        return [" ".join(self.key(item)) for item in self.table.report(self.now).get("items", [])]

    def names(self):
        return set(self.table._index.routes)


class AllRoutes(RouteCase):
    def test_they_had_a_call_in_the_last_30_minutes_and_their_counts_have_no_periods(self) -> None:
        self.calls(200, pattern="/idle")
        self.calls(200, 429, 500)
        self.now += 31 * MINUTE
        self.calls(302)
        self.table.lists_all = True
        self.assertEqual(sorted(self.listed()), ["*", "GET /a"])
        counts = {"successes": 1, "redirects": 1, "client_errors": 0, "throttled": 1, "failures": 1, "durations": []}
        self.assertEqual(self.ask("GET /a")[0]["counts"], counts)


class Runs(RouteCase):
    def test_a_run_begins_once_it_is_suspicious_and_keeps_the_past_from_before_its_first(self):
        self.calls(200, 304, 302, 429, 500, 200, 200, 204, 200, 200)
        self.assertEqual(self.table.report(self.now), {})
        self.calls(500, 503, 500, 500)
        past = {"elapsed_ms": 10_000, "successes": 7, "redirects": 1, "client_errors": 1, "failures": 1}
        run = {"kind": "failure", "results": 4, "began_ms": 3000, "last_ms": 2000}
        items = [{"name": name, "last_call_ms": 2000, "past": past, "run": run} for name in ("*", "GET /a")]
        self.assertEqual(self.table.report(self.now + 2), {"items": items})

    def test_usual_refusals_before_a_change_do_not_date_its_run(self):
        self.calls(*[200, 200, 403] * 10, 200)
        self.calls(*[403] * 10)
        # A third are refused, so the fourth in a row is the first with a chance below 2 %.
        self.assertEqual(self.ask("GET /a")[0]["run"]["began_ms"], 6000)

    def test_what_ends_a_run(self):
        for statuses, expected in (
            ((500, 500, 404), {"client_error": 1}),
            ((404, 500, 404, 500), {"client_error": 2, "failure": 1}),
            ((404, 404, 302), {"redirect": 1}),
            ((302, 500, 200), {}),
        ):
            self.calls(200, *statuses)
            self.assertEqual(self.runs("GET /a"), expected)

    def test_a_usual_or_old_run_is_listed_only_on_request(self):
        self.calls(*[302] * 50)
        self.assertEqual((self.listed(), self.runs("GET /a")), ([], {"redirect": 50}))
        self.calls(500, 500)
        self.assertEqual((self.listed(), len(self.ask("GET /a"))), (["*", "GET /a"], 2))
        self.now += 31 * MINUTE
        self.assertEqual(self.listed(), [])

    def test_the_past_has_two_periods(self):
        self.calls(200)
        self.now += 15 * MINUTE
        self.calls(200, 200)
        self.assertEqual(self.past("GET /a"), [3, 0, 0, 0])
        self.now += 15 * MINUTE
        self.assertEqual(self.past("GET /a"), [2, 0, 0, 0])
        self.assertEqual(self.ask("GET /a")[0]["past"]["elapsed_ms"], 902_000)
        self.now += 60 * MINUTE
        self.assertEqual(self.past("GET /a"), [0, 0, 0, 0])

    def test_eight_runs_are_listed_those_after_the_change_first(self):
        self.calls(*[200] * 9, *[500] * 50, origin="job", target="old")
        self.swap()
        for length in range(2, 11):
            self.calls(*[200] * 9, *[500] * length, origin="job", target=str(length))
        self.assertEqual(self.listed(), [f"job {length}" for length in range(10, 2, -1)])

    def test_the_number_of_a_route(self):
        self.assertEqual(route_number("foobar"), 0xBF9CF968)
        self.table.asked = [route_number("*"), 17]
        self.assertEqual(self.table.report(self.now), {"unknown": self.table.asked})

    def test_only_an_abandoned_candidate_takes_its_runs_with_it(self):
        self.calls(*[200] * 9, 500, 500, origin="job", target="earlier")
        self.calls(*[200] * 9)
        self.swap(candidates=[1, 2])
        self.calls(500, 500, 500)
        self.swap(candidates=[2])
        self.assertEqual(self.runs("GET /a"), {"failure": 3})
        self.swap(abandoned=[2])
        self.assertEqual((self.listed(), self.past("GET /a")), (["job earlier"], [9, 0, 0, 0]))

    def test_a_long_run_that_a_change_ends_leaves_the_counts(self):
        for length, seconds, expected in ((5, 59, 0), (5, 60, 5), (4, 0, 4)):
            self.setUp()
            self.calls(*[200] * 9, *[500] * length)
            self.swap()
            self.now += seconds
            self.calls(200)
            self.assertEqual(self.past("GET /a"), [10, 0, 0, expected])


class Names(RouteCase):
    def test_segments(self):
        for path, expected in (
            ("/", "/"),
            ("/orders/", "/orders"),
            ("/orders/17/items", "/orders/{}"),
            ("/Alice/a.b-c", "/{}/a.b-c"),
            (f"/{'a' * 21}/x\n", "/{}/{}"),
            ("//x", "/{}/x"),
        ):
            self.assertEqual(segments_name("GET", path), f"GET {expected}")

    def test_segments_are_earned_and_keep_their_counts(self):
        self.calls(200, 302, 404, 500, 200, 200, pattern=None)
        self.assertEqual((self.names(), self.past("*")), (set(), [3, 1, 0, 1]))
        self.calls(200, 404, 200, pattern=None)
        self.assertEqual((self.past("GET /a"), self.past("*")), ([5, 1, 2, 1], [5, 1, 1, 1]))

    def test_without_a_pattern_a_request_has_the_route_that_it_last_matched(self):
        self.calls(200, target="/users/7", pattern="/users/{id}")
        self.calls(429, target="/users/7", pattern=None)
        self.calls(*[200] * 5, target="/users/8", pattern=None)
        self.calls(200, method="PURGE")
        self.assertEqual((self.names(), self.runs("GET /users/{id}")), ({"GET /users/{id}"}, {"client_error": 1}))
        self.assertEqual(self.past("*"), [7, 0, 1, 0])

    def test_probes_are_earned_and_few_and_not_among_all_requests(self):
        self.calls(503, origin="probe", target="/down")
        for number in range(9):
            self.calls(200, origin="probe", target=f"/{number}")
        self.assertEqual((self.names(), self.ask("*")), ({f"probe /{number}" for number in range(8)}, []))

    def test_a_name_is_one_short_line(self):
        self.calls(200, 200, origin="job", target="a\n\x85\ud800" + "é" * 100)
        self.assertEqual(self.past("job a  ?" + "é" * 76), [2, 0, 0, 0])

    def test_a_further_route_replaces_only_an_idle_one(self):
        for number in range(201):
            self.calls(200, pattern=f"/{number}")
        self.assertNotIn("GET /200", self.names())
        self.now += 30 * MINUTE - 200
        self.calls(200, pattern="/200")
        self.assertEqual(self.names(), {f"GET /{number}" for number in range(1, 201)})

    def test_many_paths_stay_within_the_bounds(self):
        self.swap(changed_flags=["f"])
        letters = str.maketrans("0123456789", "abcdefghij")
        for pattern in (None, "/{name}"):
            for number in range(10_000):
                path = f"/{number}".translate(letters)
                self.calls(*[200] * (5 - number % 5), target=path, pattern=pattern, variants={"f": path})
        index = self.table._index
        sizes = [len(table) for table in (index.routes, index._unearned, index._paths, self.table._variants)]
        self.assertEqual(sizes, [200, 200, 1000, 200])


class Variants(RouteCase):
    def test_a_variant_borrows_the_past_of_its_route_and_has_only_runs_of_failures(self):
        self.calls(*[200] * 9)
        self.swap(changed_flags=["f"])
        for status in (403, 403, 500, 500):
            self.calls(status, variants={"f": "on"})
            self.calls(200, variants={"f": "off"})
            self.assertNotIn("client_error", self.runs("GET /a", "f", "on"))
        self.assertCountEqual(self.listed(), ["GET /a f on", "* f on"])
        self.assertEqual(self.past("GET /a", "f", "on"), [11, 0, 2, 0])

    def test_a_route_that_has_always_failed_does_not_blame_a_variant(self):
        self.calls(*[200] * 100)
        self.calls(*[500] * 10, target="/export", pattern="/export")
        self.swap(candidates=[7], candidate_flags={"f"})
        for _ in range(10):
            self.calls(200)
            self.calls(500, target="/export", pattern="/export", variants={"f": "off"})
        self.assertEqual(self.runs("*", "f", "off"), {"failure": 10})
        self.assertEqual(self.listed(), [])

    def test_a_flag_is_watched_as_a_candidate_and_for_15_minutes(self):
        self.swap(changed_flags=["f", "g"], candidates=[1], candidate_flags=["g"])
        self.calls(200, variants={"f": "on", "g": "on"})
        self.now += 15 * MINUTE
        self.assertEqual((self.ask("*", "f", "on"), self.past("*", "g", "on")), ([], [1, 0, 0, 0]))
        self.swap()
        self.assertEqual((self.ask("*", "g", "on"), self.table.watches_flags), ([], False))


class Successors(RouteCase):
    def setUp(self):
        super().setUp()
        self.calls(*[200] * 9)
        self.swap(changed_flags=["f"], candidates=[1], candidate_flags=["f"])
        self.calls(500, 500, variants={"f": "on"})
        self.table.asked = [17]
        self.report = self.table.report(self.now)

        saved = json.loads(json.dumps(self.table.dump(self.now)))
        self.table, self.now = RouteTable(), 5
        self.table.load(saved, self.now)

    def test_the_runs_go_on_although_a_worker_serves_before_it_has_the_candidate(self):
        self.calls(200)
        self.swap(changed_flags=["f"], candidates=[1], candidate_flags=["f"])
        self.table.note_caught_up()
        self.assertEqual(self.table.report(5), self.report)
        self.calls(500, pattern=None)
        self.assertEqual((self.runs("GET /a"), self.table.candidates[1].earlier_failures), ({"failure": 3}, 0))
        self.swap(abandoned=[1])
        self.assertEqual(self.past("GET /a"), [9, 0, 0, 0])

    def test_a_candidate_that_has_ended_meanwhile_takes_its_runs_with_it(self):
        self.table.note_caught_up()
        self.calls(200)
        self.assertEqual((self.listed(), self.past("GET /a")), ([], [10, 0, 0, 0]))


class RecoveringAlone(RouteCase):
    def test_most_calls_must_have_worked_before_the_candidate(self):
        for statuses, expected in (([200] * 4, None), ([200, 500] * 3, None), ([200, 200, 200, 500, 500], 0.4)):
            self.setUp()
            self.calls(*statuses, origin="job")
            self.swap(candidates=[1])
            self.assertEqual(self.table.candidates[1].earlier_failures, expected)

    def test_a_minute_without_a_node_must_be_clearly_worse_than_before(self):
        for contact_at, finished, failed, stuck, share, expected in (
            (40, 5, 3, 0, 0.4, True),
            (40, 2, 0, 3, 0, True),
            (41, 5, 5, 0, 0, False),
            (40, 4, 4, 0, 0, False),
            (40, 6, 3, 0, 0, False),
            (40, 20, 6, 0, 0, True),
            (40, 97, 3, 2, 0, True),
            (40, 100, 5, 0, 0, False),
            (40, 10, 4, 0, 0, False),
            (40, 100, 46, 0, 0.2, True),
            (40, 100, 44, 0, 0.2, False),
            (40, 20, 20, 0, None, False),
        ):
            recovery = Recovery()
            for second in range(100):
                earlier = 10 * min(second, 40)
                recovery.judge(WorkSample(at=second, finished=earlier, failed=0, stuck=0), contact_at, share)
            last = WorkSample(at=100, finished=400 + finished, failed=failed, stuck=stuck)
            reason = recovery.judge(last, contact_at, share)
            self.assertEqual("reached no node" in str(reason), expected)
