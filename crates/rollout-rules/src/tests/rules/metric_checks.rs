//! Metric checks.

use crate::SampleVerdict::{Empty, NotANumber, OutOfBounds, WithinBounds};
use crate::judge_samples;
use crate::tests::harness::*;
use domain::MetricValue;
use domain::MetricVerdict::{self, Failing, Passing};

const NO_DATA: MetricVerdict = MetricVerdict::NoData(String::new());

fn measuring(results: &[MetricVerdict]) -> Scenario {
    web(2).check(results)
}

fn answering_after(seconds: Second) -> Scenario {
    measuring(&[Passing]).cluster(|cluster| cluster.query_seconds = seconds)
}

#[test]
fn check_bounds() {
    let judge = |samples| judge_samples(&metric_check(), samples);
    cases! {
        "a series at min": judge(&[1.0, 3.0]) => (WithinBounds, MetricValue::new(1.0));
        "below min": judge(&[0.9, 3.0]) => (OutOfBounds, MetricValue::new(0.9));
        "at max": judge(&[3.0, 5.0]) => (WithinBounds, MetricValue::new(5.0));
        "above max": judge(&[3.0, 5.1]) => (OutOfBounds, MetricValue::new(5.1));
        "infinite": judge(&[f64::INFINITY]) => (OutOfBounds, None);
        "NaN beside a good series": judge(&[f64::NAN, 3.0]) => (NotANumber, MetricValue::new(3.0));
        "NaN beside a bad one": judge(&[f64::NAN, 9.0]) => (OutOfBounds, MetricValue::new(9.0));
        "no series": judge(&[]) => (Empty, None);
    }
}

#[test]
fn check_queries() {
    cases! {
        "at each interval, and when the bake ends": answering_after(0).bake(25).at(25).queries => [0, 10, 20, 25];
        "one at a time": answering_after(9).bake(15).at(20).queries => [0, 10, 19];
        "once an instance runs the change": answering_after(0).all(Ignores).at(7).all(Applies).at(9).queries => [7];
    }
}

#[test]
fn failed_check() {
    cases! {
        "three failures in a row": measuring(&[Failing]).end() => Aborted("failed_check", 20);
        "a pass interrupts them": measuring(&[Failing, Failing, Passing, Failing]).end() => Aborted("failed_check", 50);
        "no data does not": measuring(&[Failing, Failing, NO_DATA, Failing]).end() => Aborted("failed_check", 30);
        "a new leader counts anew": measuring(&[Failing]).at(15).elect_leader().end() => Aborted("failed_check", 35);
    }
}

#[test]
fn check_after_bake() {
    cases! {
        "the query after the bake takes 5 seconds": answering_after(5).end() => Passed(65);
        "one from before its end is not enough": answering_after(5).bake(12).end() => Passed(20);
        "it has no data": measuring(&[Passing, NO_DATA]).by(60) => Held("awaiting_check");
        "there is never any": measuring(&[NO_DATA]).end() => Aborted("timeout", 100);
        "a third has failed": measuring(&[Failing, Passing]).bake(20).by(20) => Held("awaiting_check");
        "a quarter has failed": measuring(&[Failing, Passing]).bake(20).end() => Passed(30);
    }
}
