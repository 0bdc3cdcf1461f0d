//! What the members leave out of their messages, and that their tables are the same nevertheless.

use super::members::{A, B, C, FleetMembers, key, report};
use application::exchange::{ExchangePull, PullReadiness};
use application::fleet::{CandidateVerdict, InstanceHealth, InstanceReport, MeasureCounters, WorkCounters};
use domain::{EventCounts, LabelName, Revision};
use futures::executor::block_on;
use proptest::prelude::*;
use serde_json::Value;
use std::collections::BTreeMap;

/// Lets every counter grow, each at its own rate.
fn work(report: &mut InstanceReport) {
    let step = report.vitals.measures.as_ref().map_or(0, |measures| measures.uptime_ms) + 1_000;
    let work = WorkCounters {
        started: 30 * step,
        finished: 20 * step,
        failed: 2 * step,
        client_errors: 3 * step,
        throttled: 4 * step,
        oldest_open_ms: 7,
        durations: std::array::from_fn(|bucket| if [1, 4].contains(&bucket) { step } else { 0 }),
    };
    report.vitals.measures =
        Some(MeasureCounters { uptime_ms: step, cpu_ms: Some(step / 2), work: Some(work) }.into());
    let counts = EventCounts { total: 20 * step, bad: step };
    report.vitals.signals.insert(LabelName::parse("jobs").expect("a name"), counts);
    for number in report.changes.keys() {
        *report.vitals.proven_ms.entry(*number).or_default() += 1_000;
    }
}

/// The numbers of records and of differences that `node` would get from `peer`.
fn offered(members: &FleetMembers, node: usize, peer: usize) -> [usize; 2] {
    let news: Value = serde_json::from_slice(&members.response(node, peer)).expect("a message");
    ["records", "progress"].map(|name| news[name].as_array().map_or(0, Vec::len))
}

/// Members that all know one instance, and its report.
async fn members_with_instance() -> (FleetMembers, InstanceReport) {
    let members = FleetMembers::new().await;
    let mut web = report("web", "1");
    work(&mut web);
    members.report(A, web.clone()).await;
    members.sync();
    members.advance(1_000);
    (members, web)
}

#[tokio::test]
async fn progress_travels_as_a_difference_only_to_a_member_that_has_the_record() {
    let (mut members, mut web) = members_with_instance().await;
    work(&mut web);
    web.applied = Revision(3);
    members.report(C, web.clone()).await;

    members.wants_whole_records = true;
    assert_eq!(offered(&members, B, C), [1, 0]);
    members.wants_whole_records = false;
    assert_eq!(offered(&members, B, C), [0, 1], "even after a move");
    members.pull(B, C);
    assert_eq!(*members.instance(B).report, web);
    assert_eq!(offered(&members, A, B), [0, 0]);

    members.app(C).exchange.pull_failed(A as u64);
    assert_eq!(offered(&members, C, B), [0, 0], "a member that misses another gets no echo");
}

#[tokio::test]
async fn a_missing_base_is_asked_for_until_it_arrives() {
    let (members, mut web) = members_with_instance().await;
    web.vitals.pending.insert(1);
    members.report(A, web.clone()).await;
    members.pull(B, A);
    members.pull(C, B);

    members.advance(1_000);
    work(&mut web);
    members.report(B, web.clone()).await;
    assert_eq!(offered(&members, C, B), [0, 1]);
    members.pull(C, B);
    assert_eq!(members.readiness(C, B), PullReadiness::Now);
    drop(members.response(C, B));
    members.pull(C, B);
    assert_eq!((&*members.instance(C).report, members.readiness(C, B)), (&web, PullReadiness::Idle));
}

#[tokio::test]
async fn the_last_news_of_a_lost_member_come_through_another() {
    let (members, mut web) = members_with_instance().await;
    members.report(A, report("known", "1")).await;
    members.sync();
    web.vitals.pending.insert(1);
    members.report(A, web.clone()).await;
    members.pull(B, A);
    assert_eq!(offered(&members, C, B), [0, 0]);

    let under_way = members.response(C, B);
    members.app(C).exchange.pull_failed(A as u64);
    members.app(C).exchange.receive(B as u64, &under_way).expect("decoded");
    assert_eq!((members.readiness(C, B), offered(&members, C, B)), (PullReadiness::Now, [1, 0]));
    members.pull(C, B);
    assert_eq!((&*members.instances(C)[1].report, members.readiness(C, B)), (&web, PullReadiness::Idle));
}

#[tokio::test]
async fn in_a_large_fleet_only_trouble_is_urgent() {
    let members = FleetMembers::new().await;
    for id in 0..500 {
        members.report(A, report(&id.to_string(), "1")).await;
    }
    let check = async |change: fn(&mut InstanceReport), expected: PullReadiness| {
        let mut web = report("web", "1");
        members.report(A, web.clone()).await;
        members.pull(B, A);
        change(&mut web);
        members.report(A, web.clone()).await;
        assert_eq!(members.readiness(B, A), expected, "{web:?}");
    };
    check(work, PullReadiness::Soon).await;
    check(|web| *web = report("new", "1"), PullReadiness::Shortly).await;
    check(|web| web.applied = Revision(1), PullReadiness::Shortly).await;
    check(|web| web.vitals.pending = [1].into(), PullReadiness::Shortly).await;
    check(|web| web.changes = [(1, CandidateVerdict::Applied)].into(), PullReadiness::Shortly).await;
    check(|web| web.changes = [(1, CandidateVerdict::Rejected(String::new()))].into(), PullReadiness::Now)
        .await;
    check(|web| web.rejected.push((key("k"), String::new())), PullReadiness::Now).await;
    check(|web| web.vitals.health = Some(InstanceHealth::Failing(String::new())), PullReadiness::Now).await;
    check(|web| web.vitals.restart_for = Some(Revision(1)), PullReadiness::Now).await;
    check(|web| web.vitals.crash = Some(String::new()), PullReadiness::Now).await;
    check(|web| web.vitals.is_stopping = true, PullReadiness::Now).await;
    check(|web| web.boot_id.push('2'), PullReadiness::Now).await;
}

#[derive(Clone, Copy, Debug)]
enum ExchangeStep {
    Repeat,
    Work,
    Apply,
    /// The instance announces, applies or gives up a candidate.
    Candidate,
    Reject,
    Reboot,
    Goodbye,
    Pull,
    LoseResponse,
    RestartMember,
}

/// Steps, each with a member and one of two instances or peers.
fn steps() -> impl Strategy<Value = Vec<(ExchangeStep, usize, usize)>> {
    let step = prop_oneof![
        1 => Just(ExchangeStep::Repeat),
        8 => Just(ExchangeStep::Work),
        4 => Just(ExchangeStep::Apply),
        4 => Just(ExchangeStep::Candidate),
        1 => Just(ExchangeStep::Reject),
        1 => Just(ExchangeStep::Reboot),
        1 => Just(ExchangeStep::Goodbye),
        30 => Just(ExchangeStep::Pull),
        3 => Just(ExchangeStep::LoseResponse),
        1 => Just(ExchangeStep::RestartMember),
    ];
    prop::collection::vec((step, 0..3_usize, 0..2_usize), 1..80)
}

fn advance_candidate(report: &mut InstanceReport, unused_number: u64) {
    if let Some(number) = report.vitals.pending.pop_first() {
        report.changes.insert(number, CandidateVerdict::Applied);
    } else if report.changes.pop_first().is_none() {
        report.vitals.pending.insert(unused_number);
    }
    report.vitals.proven_ms.clear();
}

/// The records of a member by their keys, without the positions in its log.
fn records(members: &FleetMembers, node: usize) -> BTreeMap<String, Value> {
    fn drop_positions(value: &mut Value) {
        if let Value::Object(fields) = value {
            fields.retain(|name, _| !["sequence", "edition", "base"].contains(&name.as_str()));
            fields.values_mut().for_each(drop_positions);
        } else if let Value::Array(items) = value {
            items.iter_mut().for_each(drop_positions);
        }
    }

    let everything = members.app(node).exchange.respond(&ExchangePull::default()).expect("encoded");
    let mut news: Value = serde_json::from_slice(&everything).expect("a message");
    drop_positions(&mut news);
    news["records"]
        .as_array()
        .expect("a list")
        .iter()
        .map(|row| (row[0].to_string(), row[1].clone()))
        .collect()
}

async fn tables_after(
    steps: &[(ExchangeStep, usize, usize)],
    wants_whole_records: bool,
) -> [BTreeMap<String, Value>; 3] {
    let mut members = FleetMembers::new().await;
    members.wants_whole_records = wants_whole_records;
    let names = ["a", "b"];
    let mut reports = names.map(|name| report(name, "first"));

    for (number, &(step, node, which)) in (1_u64..).zip(steps) {
        members.advance(100);
        let peer = (node + 1 + which) % 3;
        let next = &mut reports[which];
        let before = next.clone();
        match step {
            ExchangeStep::Repeat => {
                members.report(node, next.clone()).await;
                // Members drop a contact that a newer report has overtaken.
                members.sync();
            }
            ExchangeStep::Work => work(next),
            ExchangeStep::Apply => next.applied = Revision(number),
            ExchangeStep::Candidate => advance_candidate(next, number),
            ExchangeStep::Reject if next.rejected.is_empty() => next.rejected.push((key("k"), String::new())),
            ExchangeStep::Reject => next.rejected.clear(),
            ExchangeStep::Reboot => *next = report(names[which], &number.to_string()),
            ExchangeStep::Goodbye => members.goodbye(&members.test.admin, node, names[which]).await,
            ExchangeStep::Pull => _ = members.pull(node, peer),
            ExchangeStep::LoseResponse => {
                drop(members.response(node, peer));
                members.app(node).exchange.pull_failed(peer as u64);
            }
            ExchangeStep::RestartMember => {
                // Otherwise the two runs would lose different reports, because whole records take more paths.
                members.sync();
                members.restart(node);
            }
        }
        if *next != before {
            members.report(node, next.clone()).await;
        }
    }

    members.sync();
    members.sync();
    [A, B, C].map(|node| records(&members, node))
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        ..ProptestConfig::with_cases(48)
    })]

    #[test]
    fn differences_and_whole_records_end_in_the_same_tables(steps in steps()) {
        prop_assert_eq!(block_on(tables_after(&steps, false)), block_on(tables_after(&steps, true)));
    }
}
