//! What the comparison counts, and with what it compares. Signals show that most simply.

use crate::tests::harness::*;
use domain::MetricValue;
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

fn limit_of(scenario: Scenario) -> f64 {
    scenario.at(0).cohort(1, Counts(0, 100)).signal().limit.map(MetricValue::get).expect("a limit")
}

#[test]
fn counted_calls() {
    let switching = || web(2).all(Counts(0, 1000)).all(Ignores).at(1);
    cases! {
        "before the switch": switching().all(Counts(0, 50)).signal().events => 0;
        "between the reports around it": switching().all(Counts(0, 50)).all(Applies).signal().events => 0;
        "after it": switching().all(Applies).at(2).all(Counts(0, 50)).signal().events => 50;
        "from the start of a new process": serving().at(1).all(Restarts).all(Counts(0, 50)).signal().events => 50;
    }
}

#[test]
fn weights() {
    let cohort = |scenario: Scenario| scenario.percent(100).at(0);
    let beside = |good| cohort(web(2)).named("web-1", Counts(900, 900)).named("web-2", Counts(0, good));
    let outlier = |scenario| cohort(scenario).all(Counts(10, 100)).named("web-1", Counts(60, 0));
    let three = web(4).percent(75).pace(100).at(0).pause().all(Counts(10, 100));
    let scaled_in = three.at(10).cohort(2, ShutsDown);
    cases! {
        "at most four times the median": rate(beside(100)) => 400.0 / 500.0;
        "below that, in full": rate(beside(300)) => 900.0 / 1200.0;
        "or 100, if that is more": rate(beside(10)) => 0.90909;
        "70 % beside 10 %, among two": rate(outlier(web(2))) => 0.4;
        "among three without a control": rate(outlier(web(3))) => 0.3;
        "among four": rate(outlier(web(4))) => 0.1;
        "among three beside a control": rate(web(4).percent(75).pace(100).at(0).all(Counts(10, 100)).cohort(1, Counts(60, 0))) => 0.1;
        "after the other two have left": rate(scaled_in.at(40).cohort(3, Counts(100, 100))) => 1.0;
        "in a pool of three": rate(outlier(web(1).with(1, "api").with(1, "cron"))) => 0.3;
    }
}

#[test]
fn earlier_rate() {
    let earlier = |bad, total| web(2).stable(1, Counts(bad, total)).at(0);
    let refusing = web(2).all(Serves(FakeLoad { good: 2, refused: 18, ..IDLE })).at(0);
    let refusing_in_outage = refusing.stable(1, Serves(FakeLoad { failed: 19, refused: 1, ..IDLE }));
    cases! {
        "19 earlier events are no reference": limit_of(earlier(2, 19)) => 0.05;
        "20 are": limit_of(earlier(2, 20)) => 0.21;
        "without a past, 20 events of the control": limit_of(web(2).at(0).all(Counts(0, 0)).at(1).stable(1, Counts(4, 20))) => 0.41;
        "trouble of the control raises nothing": limit_of(serving().stable(1, Counts(4, 20))) => 0.03;
        "an incident from which the control has recovered": limit_of(earlier(100, 1000).stable(1, Counts(0, 500))) => 0.01;
        "a few good events may be luck": limit_of(earlier(100, 1000).stable(1, Counts(0, 25))) => 0.21;
        "an outage of the control changes no other share": refusing_in_outage.by(50) => Held("baking");
        "four percentage points are no incident": limit_of(earlier(40, 1000).stable(1, Counts(0, 500))) => 0.09;
    }
}

#[test]
fn noisy_instance() {
    let chosen = || web(4).zone("a").named("web-1", HasZone("a"));
    let earlier = |usual, more| chosen().all(Counts(usual, 100)).named("web-1", Counts(more, 0));
    cases! {
        "it had 26 %, and the rest 20 %": limit_of(earlier(20, 6)) => 0.53;
        "it had 25 %": limit_of(earlier(20, 5)) => 0.41;
        "it had five bad events, and the rest none": limit_of(earlier(0, 5)) => 0.11;
        "it had four": limit_of(earlier(0, 4)) => 0.01;
    }
}

#[test]
fn limit() {
    let earlier = |bad| web(2).all(Counts(bad, 1000));
    let shown = |bad| windows(serving(), bad, 100).signal().verdict;
    cases! {
        "one point above nothing": limit_of(earlier(0)) => 0.01;
        "twice the rate, and one point": limit_of(earlier(100)) => 0.21;
        "above a third, the good events must not halve": limit_of(earlier(550)) => 0.775;
        "just below it for long": windows(serving(), &[29; 11], 1000).end() => Passed(60);
        "few events above it are shown": shown(&[4]) => Warning;
        "and below it": shown(&[2]) => Passing;
    }
}

#[test]
fn pooled_past() {
    let grown = |scenario: Scenario| {
        let single = scenario.all(Counts(100, 10_000)).at(10).with(3, "web").all(Counts(500, 1000)).at(11);
        single.all(Counts(500, 1000)).by(60)
    };
    cases! {
        "the new instances fail too": grown(web(1)) => Held("suspicious_signal");
    }
}
