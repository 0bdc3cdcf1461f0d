//! The rules that need a clock, a router or many calls. The conformance suite has the others.

use super::table::RouteTable;
use super::*;
use guardian_api::RouteBody;
use std::time::{Duration, SystemTime};

const MINUTE: u64 = 60_000;
const MAIL: CallTarget<'_> = CallTarget::Job { name: "mail" };

#[derive(Default)]
struct TestTable {
    table: RouteTable,
    now: u64,
}

impl TestTable {
    fn call(&mut self, target: CallTarget<'_>, status: u16, count: usize) {
        for _ in 0..count {
            self.table.record(FinishedCall { target, status, took: None, flags: &[] }, self.now);
        }
    }

    fn call_with(&mut self, variant: &str, status: u16, count: usize) {
        let flags = [EvaluatedFlag { key: "cart".to_owned(), variant: variant.to_owned() }];
        for _ in 0..count {
            self.table.record(FinishedCall { target: MAIL, status, took: None, flags: &flags }, self.now);
        }
    }

    /// A second passes before and after it.
    fn change(&mut self, change: RunningChange) {
        self.table.take_change(change, self.now + 1000);
        self.now += 2000;
    }

    /// The first item about the route, whose name has line feeds before a flag and its variant.
    fn item(&mut self, route: &str) -> Option<RouteBody> {
        self.table.ask(Some(&names::number_of(&[route]).to_string()));
        let is_meant = |item: &RouteBody| {
            let parts = [Some(&*item.name), item.flag.as_deref(), item.variant.as_deref()];
            parts.into_iter().flatten().eq(route.split('\n'))
        };
        self.table.report(self.now).items.into_iter().find(is_meant)
    }

    /// The successes and the failures of its past, and the results of its run.
    fn counts(&mut self, route: &str) -> Option<[u64; 3]> {
        let item = self.item(route)?;
        Some([item.past.successes, item.past.failures, item.run.map_or(0, |run| run.results)])
    }

    fn names(&self) -> Vec<&str> {
        let mut names: Vec<_> = self.table.entries().map(|entry| entry.name.as_str()).collect();
        names.sort_unstable();
        names
    }
}

impl RouteCounter {
    /// Each entry with its successes, redirects, client errors and failures.
    pub(crate) fn lines(&self) -> Vec<String> {
        use super::results::ResultKind::{ClientError, Failure, Redirect, Success};

        let line = |entry: &entries::RouteEntry, now| {
            let counts =
                [Success, Redirect, ClientError, Failure].map(|kind| entry.history.past(now).count(kind));
            let flag = entry.flag.as_ref().map(|flag| format!(" {}={}", flag.key, flag.variant));
            format!("{}{} {counts:?}", entry.name, flag.unwrap_or_default())
        };
        let mut lines: Vec<_> =
            self.with(|table, now| table.entries().map(|entry| line(entry, now)).collect());
        lines.sort();
        lines
    }
}

fn get<'a>(path: &'a str, pattern: Option<&'a str>) -> CallTarget<'a> {
    CallTarget::Request { method: "GET", path, pattern }
}

fn candidates(ids: &[u64]) -> RunningChange {
    let candidates = ids.iter().map(|id| (*id, vec!["cart".to_owned()])).collect();
    RunningChange { has_other_documents: true, candidates, ..RunningChange::default() }
}

/// Four lowercase letters, so that each number gives another segment.
fn word(number: u32) -> String {
    (0..4).filter_map(|place| char::from_u32(u32::from('a') + number / 26_u32.pow(place) % 26)).collect()
}

#[test]
fn a_name_has_only_short_words_of_a_path() {
    for (path, name) in [
        ("/", "GET /"),
        ("/orders/", "GET /orders"),
        ("/orders/17/items", "GET /orders/{}"),
        ("/a.b/c-d/e", "GET /a.b/c-d"),
        ("//Admin", "GET /{}/{}"),
        ("/abcdefghijklmnopqrst/abcdefghijklmnopqrstu", "GET /abcdefghijklmnopqrst/{}"),
    ] {
        let mut test = TestTable::default();
        test.call(get(path, None), 200, 5);
        assert_eq!(test.names(), ["*", name]);
    }
}

#[test]
fn names_that_are_equal_as_short_lines_are_one_route() {
    let mut test = TestTable::default();
    let long = "x".repeat(156);
    for name in ["a b", "a\nb", "a\u{85}b", &long, &format!("{long}y")] {
        test.call(CallTarget::Job { name }, 200, 1);
    }
    assert_eq!(test.names(), ["job a b", &format!("job {long}")]);
}

#[test]
fn a_request_without_a_pattern_counts_where_its_path_has_last_matched() {
    let mut test = TestTable::default();
    test.call(get("/orders/1", Some("/orders/{id}")), 200, 9);
    test.call(get("/orders/1", None), 429, 2);
    test.call(get("/orders/2", None), 429, 1);
    test.call(get("/other", None), 200, 5);
    test.call(
        CallTarget::Request { method: "BREW", path: "/orders/1", pattern: Some("/orders/{id}") },
        200,
        1,
    );

    assert_eq!(test.names(), ["*", "GET /orders/{id}"]);
    assert_eq!(test.counts("GET /orders/{id}"), Some([9, 0, 2]));
    assert_eq!(test.counts("*"), Some([15, 0, 0]));
}

#[test]
fn many_paths_stay_within_the_bounds() {
    let mut bare = TestTable::default();
    let mut routed = TestTable::default();
    for number in 0..5000 {
        let path = format!("/{}", word(number));
        bare.call(get(&path, None), 200, if number % 10 == 0 { 5 } else { 1 });
        routed.call(get(&path, Some("/{page}")), 200, 1);
        routed.call(get("/aaaa", None), 403, 1);
        routed.call(CallTarget::Probe { path: &path }, 200, 1);
        routed.call(CallTarget::Grpc { path: &path }, 400, 1);
        routed.call_with(&path, 200, 1);
    }

    assert_eq!((bare.names().len(), bare.table.trials.histories().count()), (200, 200));
    assert_eq!(routed.names().len(), ["*", "GET /{page}", "job mail"].len() + 8 + 200);
    assert!(routed.table.paths.len() <= 1000);
    let item = routed.item("GET /{page}").expect("a route");
    assert_eq!(item.past.client_errors, 4999, "a path in use is not forgotten");
}

#[test]
fn a_new_route_takes_the_place_of_one_that_was_idle_for_30_minutes() {
    let mut test = TestTable::default();
    for number in 0..199 {
        test.call(CallTarget::Job { name: &word(number) }, 200, 1);
        test.now = MINUTE;
    }

    test.now = 30 * MINUTE - 1;
    test.call(MAIL, 200, 1);
    assert_eq!(test.counts("job mail"), None);
    test.now += 1;
    test.call(MAIL, 200, 1);
    assert_eq!((test.counts("job mail"), test.counts("job aaaa")), (Some([1, 0, 0]), None));
}

#[test]
fn the_past_has_two_periods() {
    let mut test = TestTable { now: 7 * MINUTE, ..TestTable::default() };
    test.call(MAIL, 200, 1);
    test.now += 20 * MINUTE;
    test.call(MAIL, 200, 2);

    for (minute, successes, elapsed) in [(36, 3, 29), (37, 2, 15), (52, 0, 15)] {
        test.now = minute * MINUTE;
        let past = test.item("job mail").expect("a route").past;
        assert_eq!((past.successes, past.elapsed_ms), (successes, elapsed * MINUTE), "{minute}");
    }
}

#[test]
fn a_run_is_listed_for_30_minutes_from_its_second_result() {
    let mut test = TestTable::default();
    test.call(MAIL, 200, 20);
    for minute in [1, 2, 20] {
        test.now = minute * MINUTE;
        test.call(MAIL, 500, 1);
    }

    let run = test.table.report(32 * MINUTE).items.remove(0).run.expect("a run");
    assert_eq!([run.results, run.began_ms, run.last_ms], [3, 30 * MINUTE, 12 * MINUTE]);
    assert_eq!(test.table.report(32 * MINUTE + 1).items, []);
}

#[test]
fn a_run_begins_once_it_is_no_longer_usual() {
    // After 2 successes and 2 refusals, six refusals are the first with a chance below 2 %.
    for (successes, began_ms) in [(2, 4), (0, 8)] {
        let mut test = TestTable::default();
        test.call(MAIL, 403, successes);
        test.call(MAIL, 200, successes);
        for _ in 0..10 {
            test.now += 1;
            test.call(MAIL, 403, 1);
        }
        assert_eq!(test.item("job mail").and_then(|item| item.run).map(|run| run.began_ms), Some(began_ms));
    }
}

#[test]
fn a_run_leaves_the_past_only_if_it_ends_within_a_minute_of_a_change() {
    for (later_ms, failures) in [(59_000, 0), (59_001, 5)] {
        let mut test = TestTable::default();
        test.call(MAIL, 200, 20);
        test.call(MAIL, 500, 5);
        test.change(candidates(&[]));
        test.now += later_ms;
        test.call(MAIL, 200, 1);
        assert_eq!(test.counts("job mail"), Some([21, failures, 0]));
    }
}

#[test]
fn a_discarded_candidate_takes_its_results_out_of_both_periods() {
    let mut test = TestTable::default();
    test.call(MAIL, 500, 1);
    test.call(MAIL, 200, 20);
    test.change(candidates(&[7]));
    test.call(MAIL, 500, 2);
    test.now += 15 * MINUTE;
    test.call(MAIL, 500, 2);

    test.change(candidates(&[]));
    assert_eq!(test.counts("job mail"), Some([20, 1, 0]));
}

#[test]
fn a_variant_has_only_runs_of_failures_and_ends_with_the_watch_of_its_flag() {
    let mut test = TestTable::default();
    test.call(MAIL, 200, 20);
    test.change(candidates(&[7]));
    test.call_with("refused", 403, 3);
    test.call_with("known", 200, 5);
    test.call_with("known", 500, 1);
    test.call_with("new", 500, 1);

    test.now += 20 * MINUTE;
    let counts =
        ["refused", "known", "new"].map(|variant| test.counts(&format!("job mail\ncart\n{variant}")));
    assert_eq!(counts, [Some([0, 0, 0]), Some([5, 0, 1]), Some([25, 1, 1])]);

    test.change(RunningChange { promoted: [7].into(), ..RunningChange::default() });
    assert_eq!(test.counts("job mail\ncart\nnew"), None);
    assert!(test.table.changes.watched().is_empty());
}

#[test]
fn only_the_newest_candidate_of_an_application_that_worked_is_suspected() {
    for (successes, failures, suspect) in [(4, 0, None), (3, 2, Some(3)), (3, 3, None)] {
        let mut test = TestTable::default();
        test.call(MAIL, 200, successes);
        test.call(MAIL, 500, failures);
        test.change(candidates(&[7]));
        test.change(candidates(&[3, 7]));
        test.call(MAIL, 500, 50);
        assert_eq!(test.table.suspect().map(|(request, _)| request), suspect);
    }
}

#[test]
fn the_counts_keep_what_the_past_forgets_and_are_sent_only_on_demand() {
    let mut test = TestTable::default();
    test.call(MAIL, 200, 20);
    test.change(candidates(&[7]));
    test.call(MAIL, 500, 5);
    test.change(candidates(&[]));
    test.now += 60 * MINUTE;
    for (status, count) in [(302, 1), (403, 2), (429, 3)] {
        test.call(MAIL, status, count);
    }

    test.table.ask_for_all(Some("true"));
    let counts = test.item("job mail").and_then(|item| item.counts).expect("counts");
    let by_kind =
        [counts.successes, counts.redirects, counts.client_errors, counts.throttled, counts.failures];
    assert_eq!(by_kind, [20, 1, 2, 3, 5]);
    test.table.ask_for_all(None);
    assert_eq!(test.item("job mail").expect("a route").counts, None);
}

#[test]
fn all_routes_are_the_100_that_were_called_last_in_30_minutes_beside_those_that_are_named() {
    let mut test = TestTable::default();
    for number in 0..150 {
        test.now = number.into();
        test.call(CallTarget::Job { name: &word(number) }, 200, 1);
    }
    let name = |number| format!("job {}", word(number));
    test.table.ask(Some(&format!("{}, {}", names::number_of(&[&name(0)]), names::number_of(&[&name(149)]))));
    test.table.ask_for_all(Some("true"));

    for (now, oldest) in [(MINUTE, 50), (30 * MINUTE + 140, 140)] {
        let listed: Vec<_> = test.table.report(now).items.into_iter().map(|item| item.name).collect();
        assert_eq!(listed, (oldest..150).rev().chain([0]).map(name).collect::<Vec<_>>());
    }
}

#[test]
fn a_saved_table_keeps_its_counts_and_one_of_an_older_client_keeps_its_past() -> serde_json::Result<()> {
    let mut test = TestTable::default();
    test.call(MAIL, 200, 20);
    test.table.ask_for_all(Some("true"));
    let mut saved = serde_json::to_value(&test.table)?;
    test.table = serde_json::from_value(saved.clone())?;
    assert_eq!(test.item("job mail").and_then(|item| item.counts).map(|counts| counts.successes), Some(20));

    let remove = |from: &mut serde_json::Value, name| from.as_object_mut()?.remove(name);
    remove(&mut saved, "lists_all").expect("a member");
    for entry in saved["routes"]["by_key"].as_object_mut().expect("routes").values_mut() {
        remove(&mut entry["history"], "counts").expect("a member");
    }
    test.table = serde_json::from_value(saved)?;
    assert_eq!(test.counts("job mail"), Some([20, 0, 0]));
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_successor_continues_the_table_for_30_minutes() -> Result<(), Box<dyn std::error::Error>> {
    let folder = std::env::temp_dir().join(format!("guardian-routes-{}", std::process::id()));
    let file = RouteFile::new(&folder, "shop", "prod", "web:0");
    let saved_at = SystemTime::now();
    let after = |minutes: u64| saved_at + Duration::from_mins(minutes);
    let first = RouteCounter::new();
    first.with(|table, now| {
        let mut test = TestTable::default();
        test.call(get("/orders/1", Some("/orders/{id}")), 200, 20);
        test.table.take_change(candidates(&[7]), now);
        test.call(get("/orders/1", None), 500, 2);
        *table = test.table;
    });

    for (minutes, expected) in [(1, Some((3, MINUTE))), (31, None)] {
        file.save(&first, saved_at)?;
        let next = RouteCounter::new();
        file.resume(&next, after(minutes));
        let report = next.with(|table, now| {
            table.take_change(RunningChange { has_other_documents: false, ..candidates(&[7]) }, now);
            table.record(
                FinishedCall { target: get("/orders/1", None), status: 500, took: None, flags: &[] },
                now,
            );
            assert_eq!(table.suspect().map(|(request, _)| request), expected.and(Some(7)));
            table.report(now)
        });
        let route = report.items.into_iter().find(|item| item.name == "GET /orders/{id}");
        assert_eq!(route.and_then(|item| item.run).map(|run| (run.results, run.began_ms)), expected);
        assert_eq!(std::fs::read_dir(&folder)?.count(), 0);
    }

    file.save(&first, saved_at)?;
    for (minutes, files) in [(1, 2), (24 * 60, 1)] {
        RouteFile::new(&folder, "shop", "prod", "web:1").save(&first, after(minutes))?;
        assert_eq!(std::fs::read_dir(&folder)?.count(), files);
    }
    Ok(std::fs::remove_dir_all(folder)?)
}
