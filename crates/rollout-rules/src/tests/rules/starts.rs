//! Changes that services read only at their start.

use crate::tests::harness::*;
use domain::GuardState::Undone;
use domain::{MetricVerdict, UntestedGuard, UntestedRule};

const DAY: Second = 86_400;
const FAILING: FakeLoad = FakeLoad { failed: 20, ..IDLE };

/// The guard has waited for 100 seconds.
fn waiting() -> Scenario {
    web(3).all(ReadsAtStart).all(Serves(NORMAL)).guard(300).at(100)
}

fn restarted() -> Scenario {
    waiting().named("web-1", Restarts)
}

#[test]
fn start_values_need_no_bake() {
    let reading = || web(4).all(ReadsAtStart);
    let refusing = |scenario: Scenario| scenario.plan(|plan| plan.untested = Some(UntestedRule::Refuse));
    cases! {
        "under an automatic policy": reading().automatic().end() => Passed(0);
        "under another": reading().end() => Passed(60);
        "the type still refuses it": reading().automatic().all(Rejects).end() => Aborted("rejected", 0);
        "another service follows it": reading().with(4, "api").automatic().end() => Passed(60);
        "a metric check may know more": reading().automatic().check(&[MetricVerdict::Passing]).by(30) => Held("baking");
        "the plan refuses untested keys": refusing(reading().automatic()).end() => Aborted("untested_keys", 0);
        "but another service tests them": refusing(reading().with(4, "api")).end() => Passed(60);
    }
}

#[test]
fn waiting_guard() {
    let mixed = || web(2).all(ReadsAtStart).with(2, "api").guard(300).named("api", RunsItAsStable);
    let two = || web(2).with(2, "api").all(ReadsAtStart).guard(300).at(100).named("web-1", Restarts);
    cases! {
        "nothing restarts": waiting().end() => Held("awaiting_restart");
        "failures of the earlier value": waiting().all(FailsHealthCheck).end() => Held("awaiting_restart");
        "a process starts": restarted().end() => Passed(400);
        "under a new leader": waiting().elect_leader().at(200).named("web-1", Restarts).end() => Passed(500);
        "one under a new id": waiting().with(1, "web").named("web-4", ReadsAtStart).end() => Passed(400);
        "one of a service that does not read it": waiting().with(1, "api").end() => Held("awaiting_restart");
        "one that exits at once": web(3).all(ReadsAtStart).guard(300).at(100).named("web-1", Restarts).at(110).named("web-1", ShutsDown).end() => Held("awaiting_restart");
        "a service that follows it is watched first": mixed().at(100).named("api-1", FailsHealthCheck).end() => Aborted("rejected", 100);
        "but not later": mixed().at(400).named("web-1", Restarts).named("api", FailsHealthCheck).end() => Passed(700);
        "it waits for each service": two().end() => Held("awaiting_restart");
        "one that starts meanwhile joins the watch": two().at(200).named("api-1", Restarts).end() => Passed(500);
        "and watches the second": two().at(1000).named("api-1", Restarts).named("api-1", FailsHealthCheck).end() => Aborted("rejected", 1000);
    }
    let late = |days| waiting().skip_to(days * DAY);
    assert_eq!(late(6).by(6 * DAY + 1), Held("awaiting_restart"));
    assert_eq!(late(7).untested_end(), Some(UntestedGuard::WITHOUT_START));
    assert_eq!(restarted().untested_end(), None);
}

#[test]
fn first_start() {
    let crash_at = |scenario: Scenario, second| scenario.at(second).named("web-1", Crashes);
    let looping =
        crash_at(crash_at(web(3).all(ReadsAtStart).named("web-1", CrashedAt(&[-20, -10])).guard(300), 5), 10);
    let sick = web(3).all(ReadsAtStart).named("web-1", FailsHealthCheck).guard(300);
    let newer_undone = || restarted().named("web-1", Serves(FAILING)).at(105).stop_other(Some(Undone));
    cases! {
        "it crashes once": crash_at(restarted(), 110).end() => Passed(410);
        "and again": crash_at(crash_at(restarted(), 110), 120).end() => Aborted("crashed", 120);
        "it fails its health check": restarted().at(110).named("web-1", FailsHealthCheck).end() => Aborted("rejected", 110);
        "its calls fail": restarted().named("web-1", Serves(FAILING)).end() => Aborted("error_rate", 123);
        "it gets no calls yet": restarted().named("web-1", Serves(IDLE)).end() => Passed(400);
        "a process with the earlier value fails": restarted().with(2, "api").named("web-2", FallsSilent).end() => Passed(400);
        "it was in a crash loop before": crash_at(crash_at(looping, 15), 20).end() => Passed(305);
        "it never finishes its start": restarted().named("web-1", IsStillStarting).end() => Aborted("rejected", 200);
        "the earlier value made it fail": sick.at(100).named("web-1", Restarts).named("web-1", Recovers).end() => Passed(400);
        "it has read another change too, which is undone": newer_undone().end() => Held("awaiting_restart");
        "its successor still fails": newer_undone().at(200).named("web-1", Restarts).named("web-1", FailsHealthCheck).end() => Aborted("rejected", 200);
    }
}

#[test]
fn start_in_outage() {
    let outage = || waiting().all(Serves(FAILING)).at(110).named("web-1", Restarts);
    let crashing = outage().at(120).named("web-1", Crashes).at(140).named("web-1", Crashes);
    let unhealthy = || outage().named("web-1", FailsHealthCheck).at(200).all(Serves(NORMAL));
    cases! {
        "it crashes until the outage ends": crashing.at(200).all(Serves(NORMAL)).end() => Passed(420);
        "its health returns with the others'": unhealthy().at(210).named("web-1", Recovers).end() => Passed(510);
        "both sides go on failing": outage().end() => Held("awaiting_restart");
        "it does not": unhealthy().end() => Aborted("rejected", 230);
    }
}
