//! The announced time of an abort. The instances here report and the checks answer without delay.

use super::harness::*;
use domain::MetricVerdict::{Failing, Passing};
use std::convert::identity;
use std::time::Duration;

/// Checks the announcement at every second from the first suspicion to the abort. `step` plays one second.
#[track_caller]
fn check(
    mut scenario: Scenario,
    step: fn(Scenario) -> Scenario,
    from: Second,
    code: &'static str,
    abort: Second,
) {
    for second in from..abort {
        scenario = step(scenario).at(second);
        assert_eq!(scenario.times.earliest_abort, Some(steady(abort)), "at second {second}");
    }
    assert_eq!(scenario.end(), Aborted(code, abort));
}

#[test]
fn a_signal_aborts_within_a_window_of_its_announcement() {
    let serving = web(2).all(Counts(0, 1000)).at(0);
    let step = |scenario: Scenario| scenario.all(Counts(0, 20)).cohort(1, Counts(10, 0));
    let announced = (1..=10).fold(serving, |scenario, second| step(scenario).at(second));
    let earliest = announced.times.earliest_abort.expect("an announcement");

    let aborted = (11..=30).fold(announced, |scenario, second| step(scenario).at(second));
    let Aborted("error_rate", second) = aborted.by(30) else { panic!("it did not abort") };
    assert!(
        (earliest..=earliest + Duration::from_secs(5)).contains(&steady(second)),
        "{earliest:?}, {second}"
    );
}

#[test]
fn a_check_aborts_when_announced() {
    check(web(2).check(&[Passing, Failing]), identity, 10, "failed_check", 30);
    check(web(2).check(&[Passing, Failing]).bake(13), identity, 10, "failed_check", 23);
}

#[test]
fn a_silent_instance_aborts_when_announced() {
    check(web(2).cohort_at(&[0], FallsSilent), identity, 25, "lost", 45);
}

#[test]
fn no_abort_is_announced_without_a_suspected_failure() {
    let announced = |scenario: Scenario| scenario.at(30).times.earliest_abort;
    cases! {
        "a check has recovered": announced(web(2).check(&[Failing, Passing])) => None;
        "a node is not heard": announced(web(2).cohort_at(&[0], LosesNode)) => None;
    }
}
