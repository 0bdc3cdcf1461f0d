//! Failed instances, and silence that is no failure.

use crate::tests::harness::*;

#[test]
fn failed_instances() {
    let at_10 = |event| web(4).cohort_at(&[10], event);
    let tolerant = || web(3).with(3, "api").percent(100).abort_after(2).at(10).named("web-1", Rejects).at(20);
    cases! {
        "it rejects the candidate": at_10(Rejects).end() => Aborted("rejected", 10);
        "it fails its health check": at_10(FailsHealthCheck).end() => Aborted("rejected", 10);
        "it shares its id": at_10(SharesId).end() => Aborted("duplicate_id", 10);
        "it crashes": at_10(Crashes).end() => Aborted("crashed", 10);
        "it is outside the cohort": web(4).at(10).stable(1, FailsHealthCheck).end() => Passed(60);
        "during the guard": web(4).guard(30).cohort_at(&[10], RejectsStableConfig).end() => Aborted("rejected", 10);
        "one, of two that must fail": tolerant().end() => Passed(60);
        "the same one again": tolerant().named("web-1", Crashes).by(30) => Held("baking");
        "one more in another service group": tolerant().named("api-1", Rejects).end() => Aborted("rejected", 20);
    }
}

#[test]
fn most_must_run() {
    let two_reject = |count| web(count).percent(100).abort_after(3).stable(2, Rejects);
    cases! {
        "two of five reject the change": two_reject(5).end() => Passed(60);
        "two of four": two_reject(4).by(60) => Held("most_failed");
    }
}

#[test]
fn lost_instance() {
    let silent = || web(2).cohort_at(&[0], FallsSilent);
    cases! {
        "silent for 24 seconds": silent().by(24) => Held("baking");
        "for 25 seconds": silent().by(25) => Held("overdue_reports");
        "for 44 seconds": silent().at(44).all(Recovers).end() => Passed(60);
        "for 45 seconds": silent().end() => Aborted("lost", 45);
        "under a new leader": silent().at(30).elect_leader().end() => Aborted("lost", 30 + 45);
    }
}

#[test]
fn outage() {
    let silent_with = |others| web(5).percent(20).cohort_at(&[0], FallsSilent).stable(others, FallsSilent);
    cases! {
        "two of four stable instances are silent too": silent_with(2).by(45) => Held("outage");
        "one of four, which only raises the usual rate": silent_with(1).by(45) => Held("baking");
        "the outage ends": silent_with(2).at(70).all(Recovers).end() => Passed(70);
    }
}

#[test]
fn unheard_node() {
    let cut_off = || web(2).cohort_at(&[0], LosesNode);
    cases! {
        "silent together with its node": cut_off().by(60) => Held("unheard_node");
        "the node returns": cut_off().at(70).all(Recovers).end() => Passed(70);
        "it does not": cut_off().end() => Aborted("timeout", 25 + 100);
    }
}
