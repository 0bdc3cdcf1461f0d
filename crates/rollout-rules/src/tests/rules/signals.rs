//! Signals: the error rates that instances count themselves.

use crate::RoutePast;
use crate::tests::harness::*;
use domain::MetricValue;
use domain::RunKind;
use domain::SignalVerdict::{Passing, Warning};

/// A service that had 1 % of errors. So the limit is 3 %, and 2 % are harmless.
fn serving() -> Scenario {
    web(2).all(Counts(100, 10_000)).at(0)
}

/// The cohort has so many bad events of `total` in each window of 5 seconds.
fn windows(mut scenario: Scenario, bad_events: &[u64], total: u64) -> Scenario {
    for (bad, window) in bad_events.iter().zip(1..) {
        scenario = scenario.cohort(1, Counts(*bad, total)).at(5 * window);
    }
    scenario
}

fn rate(scenario: Scenario) -> f64 {
    scenario.signal().rate.map(MetricValue::get).expect("a rate")
}

fn limit(scenario: Scenario) -> f64 {
    scenario.at(0).cohort(1, Counts(0, 100)).signal().limit.map(MetricValue::get).expect("a limit")
}

#[test]
fn counted_events() {
    let switching = || web(2).all(Counts(0, 1000)).all(Ignores).at(1);
    cases! {
        "before the switch": switching().all(Counts(0, 50)).signal().events => 0;
        "between the reports around it": switching().all(Counts(0, 50)).all(Applies).signal().events => 0;
        "after it": switching().all(Applies).at(2).all(Counts(0, 50)).signal().events => 50;
        "from the start of a new process": serving().at(1).all(Restarts).all(Counts(0, 50)).signal().events => 50;
    }
}

#[test]
fn signal_windows() {
    let closed = |events, second| serving().all(Counts(0, events)).at(second).signal().history.len();
    cases! {
        "ten events in 5 seconds": closed(10, 5) => 1;
        "ten events in 4 seconds": closed(10, 4) => 0;
        "nine events in 30 seconds": closed(9, 30) => 0;
    }
}

#[test]
fn signal_weights() {
    let cohort = |scenario: Scenario| scenario.percent(100).at(0);
    let beside = |good| cohort(web(2)).named("web-1", Counts(900, 900)).named("web-2", Counts(0, good));
    let outlier = |scenario| cohort(scenario).all(Counts(10, 100)).named("web-1", Counts(60, 0));
    cases! {
        "at most four times the median": rate(beside(100)) => 400.0 / 500.0;
        "below that, in full": rate(beside(300)) => 900.0 / 1200.0;
        "or 100, if that is more": rate(beside(10)) => 0.90909;
        "70 % beside 10 %, among two": rate(outlier(web(2))) => 0.4;
        "among three": rate(outlier(web(3))) => 0.1;
        "in a pool of three": rate(outlier(web(1).with(1, "api").with(1, "cron"))) => 0.3;
    }
}

#[test]
fn reference_rate() {
    let earlier = |bad, total| web(2).stable(1, Counts(bad, total)).at(0);
    cases! {
        "19 earlier events are no reference": limit(earlier(2, 19)) => 0.05;
        "20 are": limit(earlier(2, 20)) => 0.21;
        "19 stable events are none": limit(serving().stable(1, Counts(4, 19))) => 0.03;
        "20 are, with a higher rate": limit(serving().stable(1, Counts(4, 20))) => 0.41;
        "an earlier outage, and 499 good stable events": limit(earlier(41, 1000).stable(1, Counts(0, 499))) => 0.092;
        "and 500": limit(earlier(41, 1000).stable(1, Counts(0, 500))) => 0.01;
        "above a third, the good events must not halve": limit(earlier(55, 100)) => 0.775;
        "four percentage points are no outage": limit(earlier(40, 1000).stable(1, Counts(0, 500))) => 0.09;
    }
}

#[test]
fn noisy_instance() {
    let chosen = || web(4).zone("a").named("web-1", HasZone("a"));
    let earlier = |usual, more| chosen().all(Counts(usual, 100)).named("web-1", Counts(more, 0));
    cases! {
        "it had 26 %, and the rest 20 %": limit(earlier(20, 6)) => 0.53;
        "it had 25 %": limit(earlier(20, 5)) => 0.41;
        "it had five bad events, and the rest none": limit(earlier(0, 5)) => 0.11;
        "it had four": limit(earlier(0, 4)) => 0.01;
    }
}

#[test]
fn signal_evidence() {
    // At a rate of 10 %, each event multiplies the likelihood ratio by 1.088.
    let counting = |bad, total| windows(serving(), bad, total).by(20);
    // With no bad event of 20, a rate of 10 % is still harmless.
    let after_few = |bad| web(2).all(Counts(0, 10)).cohort_at(&[0], Counts(bad, 1000)).by(1);
    cases! {
        "a ratio of 13": counting(&[3], 30) => Held("baking");
        "a ratio of 29": counting(&[4], 40) => Held("suspicious_signal");
        "a ratio of 850": counting(&[2, 2, 2, 2], 20) => Held("suspicious_signal");
        "a ratio of 1,200": counting(&[2, 2, 2, 2], 19) => Aborted("error_rate", 20);
        "10 % after few events": after_few(100) => Held("baking");
        "13 % after few events": after_few(130) => Held("suspicious_signal");
    }
}

#[test]
fn failed_signal() {
    let per_mille = |bad| windows(serving(), bad, 1000).by(40);
    let unjudged = serving().plan(|plan| plan.signals = Some(false));
    cases! {
        "four windows above the limit": per_mille(&[31, 31, 31, 31]) => Aborted("error_rate", 20);
        "four below it": per_mille(&[29, 29, 29, 29]) => Held("baking");
        "three above it": per_mille(&[90, 90, 90, 29]) => Held("suspicious_signal");
        "four of six": per_mille(&[90, 0, 0, 90, 90, 90]) => Aborted("error_rate", 30);
        "four of seven": per_mille(&[90, 0, 0, 0, 90, 90, 90]) => Held("suspicious_signal");
        "the fourth has a quarter of the worst": per_mille(&[199, 50, 50, 50]) => Aborted("error_rate", 20);
        "it has less": per_mille(&[201, 50, 50, 50]) => Held("suspicious_signal");
        "together they are below the limit": per_mille(&[35, 35, 35, 0, 35, 0]) => Held("baking");
        "the plan judges no signals": windows(unjudged, &[90; 4], 1000).end() => Passed(60);
    }
}

#[test]
fn suspicious_signal() {
    let per_mille = |bad| windows(serving(), bad, 1000);
    cases! {
        "the recent windows are above the limit": per_mille(&[200, 0, 0]).by(60) => Held("suspicious_signal");
        "only the newest two are": per_mille(&[0, 0, 0, 50, 50]).by(60) => Held("suspicious_signal");
        "a burst has passed": per_mille(&[900, 900, 0, 0, 0, 0, 0, 0]).end() => Passed(60);
        "the stable instances are worse too": serving().all(Counts(200, 1000)).by(60) => Held("shared_failure");
        "a scale-out during a suspicion": per_mille(&[200]).with(6, "web").at(15).size() => 1;
        "and without one": per_mille(&[10]).with(6, "web").at(15).size() => 2;
    }
}

#[test]
fn simultaneous_failure() {
    const FAILING: FakeLoad = FakeLoad { good: 10, failed: 10, ..IDLE };
    let rolling =
        |size| web(size).timeout(600).all(Serves(NORMAL)).plan(|plan| plan.guard_seconds = Some(300));
    // The last stage begins at second 60, and the guard at second 120.
    let last_stage = |size| rolling(size).next_stage().at(70);
    let guard = |size| rolling(size).next_stage().next_stage().at(130);
    let outage = |scenario: Scenario, end| scenario.all(Serves(FAILING)).at(end).all(Serves(NORMAL));
    let first = rolling(3).cohort_ids().remove(0);
    let two_new = last_stage(3).all(Serves(FAILING)).named(&first, Serves(NORMAL));
    let dead = FakeRoute {
        name: "POST /checkout",
        flag: None,
        past: RoutePast { elapsed_ms: 600_000, successes: 100, ..RoutePast::default() },
        kind: Some(RunKind::Failure),
        first: 130,
        every: 5,
        until: 250,
    };
    let two_minutes = |route| {
        guard(3).all(Calls(route)).all(Serves(FakeLoad { failed: 20, ..IDLE })).at(250).all(Serves(NORMAL))
    };
    cases! {
        "all fails for two minutes": two_minutes(dead).end() => Passed(420);
        "a route goes on failing": two_minutes(FakeRoute { until: Second::MAX, ..dead }).end() => Aborted("failed_route", 275);
        "it holds the last stage": last_stage(3).all(Serves(FAILING)).by(100) => Held("shared_failure");
        "it ends after 30 seconds": outage(last_stage(3), 100).end() => Passed(131);
        "it lasts": last_stage(3).all(Serves(FAILING)).end() => Aborted("shared_failure", 211);
        "it ends just in time": outage(last_stage(3), 175).end() => Passed(206);
        "in the guard of one instance": outage(guard(1), 160).end() => Passed(420);
        "it lasts there": guard(1).all(Serves(FAILING)).end() => Aborted("shared_failure", 271);
        "it comes back": outage(outage(guard(2), 160).at(300), 330).end() => Aborted("error_rate", 320);
        "one of two instances fails": guard(2).named("web-1", Serves(FAILING)).end() => Aborted("error_rate", 150);
        "one after the other": guard(3).named("web-1", Serves(FAILING)).at(160).all(Serves(FAILING)).end() => Aborted("error_rate", 180);
        "the one that has baked is well": two_new.end() => Aborted("error_rate", 90);
        "none has baked": rolling(1).at(10).all(Serves(FAILING)).end() => Aborted("error_rate", 30);
    }
}

#[test]
fn stage_rate() {
    let shown = |bad| windows(serving(), bad, 100).signal().verdict;
    let earlier = [6, 6, 6, 2, 2, 2, 2, 2, 2, 2];
    cases! {
        "3.2 % in the stage, and 2 % lately": shown(&earlier) => Warning;
        "that rate is shown": rate(windows(serving(), &earlier, 100)) => 0.032;
        "2.9 % in the stage": shown(&[5, 5, 5, 2, 2, 2, 2, 2, 2, 2]) => Passing;
        "4 % lately": shown(&[4]) => Warning;
        "it holds nothing": windows(serving(), &earlier, 100).end() => Passed(60);
    }
}

#[test]
fn pooled_past() {
    let grown = |scenario: Scenario| {
        let single = scenario.all(Counts(100, 10_000)).at(10).with(3, "web").all(Counts(500, 1000)).at(11);
        single.all(Counts(500, 1000)).by(60)
    };
    cases! {
        "the new instances fail too": grown(web(1)) => Held("shared_failure");
    }
}
