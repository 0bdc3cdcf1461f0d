//! Instances that were already unhealthy.

use crate::tests::harness::*;
use domain::Sickness::{Duplicate, Failing, Restarting, Silent, Stuck};

#[test]
fn already_unhealthy() {
    let before = |event| web(4).named("web-1", event);
    let behind_among = |count| web(count).named("web-1", LacksEarlierChange);
    let starting = |since| before(StartedAt(since)).named("web-1", IsStillStarting);
    cases! {
        "failing": before(FailsHealthCheck).symptom() => Some(Failing);
        "failing only with the candidate": web(1).at(1).all(FailsHealthCheck).symptom() => None;
        "rejecting a config": before(RejectsStableConfig).symptom() => Some(Failing);
        "sharing its id": before(SharesId).symptom() => Some(Duplicate);
        "silent for 24 seconds": before(LastReportedAt(-24)).symptom() => None;
        "silent for 25 seconds": before(LastReportedAt(-25)).symptom() => Some(Silent);
        "a crash 59 seconds after the start": before(CrashedAt(&[-69, -10])).symptom() => Some(Restarting);
        "a crash after a minute": before(CrashedAt(&[-70, -10])).symptom() => None;
        "two, each within five minutes": before(CrashedAt(&[-608, -309, -10])).symptom() => Some(Restarting);
        "since then twice as long and 24 seconds": before(CrashedAt(&[-54, -44])).symptom() => Some(Restarting);
        "since then twice as long and 25 seconds": before(CrashedAt(&[-55, -45])).symptom() => None;
        "behind after 9 seconds": before(LacksEarlierChange).at(9).symptom() => None;
        "behind after 10 seconds": before(LacksEarlierChange).at(10).symptom() => Some(Stuck);
        "among 200, after 10 seconds": behind_among(200).at(10).symptom() => Some(Stuck);
        "among 201, whose reports may wait": behind_among(201).at(19).symptom() => None;
        "among 201, after 20 seconds": behind_among(201).at(20).symptom() => Some(Stuck);
        "among 201, with a short timeout": behind_among(201).timeout(10).at(11).symptom() => None;
        "starting for 299 seconds": starting(-299).symptom() => None;
        "starting for five minutes": starting(-300).symptom() => Some(Stuck);
        "starting when it got the candidate": starting(-10).percent(100).symptom() => Some(Failing);
    }
}

#[test]
fn unhealthy_testers() {
    let failing = |count| web(4).percent(100).stable(count, FailsHealthCheck);
    let outage = || web(4).all(FailsHealthCheck);
    cases! {
        "beside a healthy one, a rejection does not count": failing(3).stable(1, Rejects).end() => Passed(60);
        "without one, it does": failing(4).stable(1, Rejects).end() => Aborted("rejected", 0);
        "one takes the change and recovers": outage().cohort_at(&[10], Recovers).end() => Passed(70);
        "they take it and stay unhealthy": outage().end() => Aborted("timeout", 100);
    }
}

#[test]
fn own_crashes() {
    let crashed_at =
        |scenario: Scenario| scenario.zone("a").named("web-1", HasZone("a")).at(10).named("web-2", Crashes);
    let again = |scenario: Scenario| crashed_at(scenario).next_stage().at(80).named("web-2", Crashes);
    let before = |size, seconds| web(size).named("web-1", CrashedAt(seconds));
    let crashing = |scenario: Scenario| scenario.percent(100).cohort_at(&[10, 20, 30], Crashes).end();
    cases! {
        "in the first stage, and again in the last": again(web(3)).end() => Passed(120);
        "another instance crashes too": again(web(3)).named("web-3", Crashes).end() => Aborted("crashed", 80);
        "it crashed ten minutes before the rollout": crashing(before(2, &[-600])) => Passed(60);
        "longer before": crashing(before(2, &[-610])) => Aborted("crashed", 20);
        "no other instance runs the change": crashing(before(1, &[-600])) => Aborted("crashed", 20);
        "it is admitted last": before(4, &[-600]).percent(75).pace(100).cohort_ids() => ["web-2", "web-3", "web-4"];
    }
}
