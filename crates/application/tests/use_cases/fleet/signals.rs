//! What the error rates of instances do to a rollout. The zone `a` is the first cohort, and bakes for a minute.

use crate::fleet_time::{Campus, plan};
use application::fleet::CandidateVerdict;
use domain::{Ending, LabelName, RolloutPlan};

const PASSED: (usize, Option<Ending>) = (2, None);
const HELD: (usize, Option<Ending>) = (1, None);
const ABORTED: (usize, Option<Ending>) = (1, Some(Ending::Aborted));
const FLEET: &[&str] = &["a1", "b1", "b2", "b3"];

/// `events` gives all and the bad events of an instance in the five seconds up to a time. The bake begins at 0.
async fn outcome(
    names: &[&'static str],
    plan: RolloutPlan,
    events: fn(&str, i32) -> (u64, u64),
) -> (usize, Option<Ending>) {
    let mut campus = Campus::new(names).await;
    for time in (-120..=200).step_by(5) {
        for (name, report) in &mut campus.live {
            let counts =
                report.vitals.signals.entry(LabelName::parse("requests").expect("a name")).or_default();
            let (total, bad) = events(name, time);
            counts.total += total;
            counts.bad += bad;
            if time >= 0 && name.starts_with('a') {
                report.changes.insert(1, CandidateVerdict::Applied);
            }
        }
        campus.pass(1, 5).await;
        if time == -5 {
            campus.submit(Some(plan.clone())).await.expect("submitted");
            campus.start().await;
        }
    }
    campus.progress()
}

fn rise(name: &str, time: i32) -> (u64, u64) {
    (100, if name == "a1" && time > 0 { 5 } else { 1 })
}

#[tokio::test]
async fn a_rise_from_1_to_5_percent_aborts_unless_the_plan_ignores_signals() {
    assert_eq!(outcome(FLEET, plan(60), rise).await, ABORTED);
    assert_eq!(outcome(FLEET, RolloutPlan { signals: Some(false), ..plan(60) }, rise).await, PASSED);
}

#[tokio::test]
async fn errors_that_begin_at_the_end_of_the_bake_still_abort() {
    let late = |name: &str, time| (100, if name == "a1" && time > 55 { 30 } else { 1 });
    assert_eq!(outcome(FLEET, plan(60), late).await, ABORTED);
}

#[tokio::test]
async fn a_noisy_member_and_a_burst_pass() {
    assert_eq!(outcome(FLEET, plan(60), |name, _| (100, if name == "a1" { 15 } else { 1 })).await, PASSED);
    let burst = |name: &str, time| (100, if name == "a1" && (20..=30).contains(&time) { 80 } else { 1 });
    assert_eq!(outcome(FLEET, plan(60), burst).await, PASSED);
}

#[tokio::test]
async fn a_shared_outage_holds_the_stage_until_it_ends() {
    assert_eq!(outcome(FLEET, plan(60), |_, time| (100, if time > 10 { 40 } else { 1 })).await, HELD);
    assert_eq!(
        outcome(FLEET, plan(60), |_, time| (100, if (10..50).contains(&time) { 40 } else { 1 })).await,
        PASSED
    );
}

#[tokio::test]
async fn one_instance_neither_causes_nor_hides_an_abort_by_its_numbers() {
    let wide = &["a1", "a2", "a3", "b1"];
    let alarmist =
        |name: &str, time| if name == "a1" && time > 0 { (9_000_000, 9_000_000) } else { (100, 1) };
    assert_eq!(outcome(wide, plan(60), alarmist).await, PASSED);
    let diluter = |name: &str, time| match name {
        "a1" => (9_000_000, 0),
        "a2" | "a3" if time > 0 => (100, 30),
        _ => (100, 1),
    };
    assert_eq!(outcome(wide, plan(60), diluter).await, ABORTED);
    let bad_reference =
        |name: &str, time| if name == "b1" { (9_000_000, 9_000_000) } else { rise(name, time) };
    assert_eq!(outcome(FLEET, plan(60), bad_reference).await, ABORTED);
}

#[tokio::test]
async fn a_stage_waits_for_its_minimum_of_events() {
    let with = |events| RolloutPlan { min_events: Some(events), ..plan(60) };
    assert_eq!(outcome(FLEET, with(3500), |_, _| (100, 1)).await, PASSED);
    assert_eq!(outcome(FLEET, with(4500), |_, _| (100, 1)).await, HELD);
}
