//! When a stage or a guard passes.

use crate::tests::harness::*;

/// A service whose instances have each been recycled once, so that further restarts are usual.
fn recycled(count: usize, lifetime: Second) -> Scenario {
    web(count).all(StartedAt(-lifetime)).all(Restarts)
}

fn demanding(events: u32) -> Scenario {
    web(2).plan(|plan| plan.min_events = Some(events))
}

#[test]
fn bake_begins() {
    let half_applied = || web(8).all(Ignores).cohort_at(&[5], Applies);
    cases! {
        "the cohort applies the change at once": web(4).end() => Passed(60);
        "one of two has applied it": half_applied().by(10) => Held("not_applied");
        "the second follows": half_applied().at(10).all(Applies).bake_end() => Some(70);
        "the pace has no room": web(4).beside(web(4).at(0)).by(10) => Held("admitting");
        "all are busy with an earlier change": web(4).all(LacksEarlierChange).by(5) => Held("no_instance_available");
        "a stage without a bake": web(4).bake(0).all(Ignores).at(10).all(Applies).end() => Passed(10);
    }
}

#[test]
fn health_after_bake() {
    let at_59 = |event| web(2).percent(100).cohort_at(&[59], event);
    let starting = |ends| recycled(5, 50).manual().cohort_at(ends, Restarts).cohort(1, IsStillStarting);
    cases! {
        "a report is 2 seconds late": at_59(FallsSilent).by(62) => Held("baking");
        "3 seconds late": at_59(FallsSilent).by(63) => Held("no_health_report");
        "it arrives": at_59(FallsSilent).at(70).all(Recovers).end() => Passed(70);
        "it has no new health check": at_59(HangsInHealthCheck).by(63) => Held("no_health_report");
        "a process starts after the bake": starting(&[40, 65]).by(66) => Held("not_applied");
        "where processes come and go all the time": starting(&[20, 40, 65]).by(66) => Held("manual");
        "it started within the bake": starting(&[20, 40, 59]).by(66) => Held("not_applied");
    }
}

#[test]
fn recent_shutdown() {
    let shutdown_at = |second| web(3).percent(100).cohort_at(&[second], ShutsDown);
    cases! {
        "15 seconds before the end of the bake": shutdown_at(45).end() => Passed(60);
        "14 seconds before it": shutdown_at(46).end() => Passed(61);
        "a successor starts during the wait": shutdown_at(50).at(62).with(1, "web").end() => Passed(122);
    }
}

#[test]
fn whole_bake() {
    let restarting = |count| recycled(4, 100).percent(100).at(30).cohort(count, Restarts);
    cases! {
        "half of the cohort restarts": restarting(2).end() => Passed(60);
        "more than half": restarting(3).end() => Passed(90);
        "after 60 % of the usual lifetime": recycled(3, 50).cohort_at(&[30, 59], Restarts).end() => Passed(60);
        "always sooner": recycled(3, 50).cohort_at(&[29, 58, 87, 116], Restarts).by(120) => Held("no_whole_bake");
        "two ends give no usual lifetime": recycled(2, 50).cohort_at(&[30], Restarts).end() => Passed(90);
    }
}

#[test]
fn min_events() {
    let counting = |scenario: Scenario, events| scenario.at(1).named("web", Counts(0, events));
    cases! {
        "the cohort counts 99 of 100": counting(demanding(100), 99).by(60) => Held("too_few_events");
        "it counts 100": counting(demanding(100), 100).end() => Passed(60);
        "another service group has no signal": counting(demanding(100).with(2, "api"), 100).end() => Passed(60);
        "two signals do not add up": counting(demanding(100).all(Serves(FakeLoad { good: 1, ..IDLE })), 60).by(60) => Held("too_few_events");
        "each stage counts anew": counting(demanding(100), 100).next_stage().by(120) => Held("too_few_events");
    }
}

#[test]
fn events_need_signals() {
    cases! {
        "no signal during the bake": demanding(1).by(59) => Held("baking");
        "none after it": demanding(1).by(60) => Held("too_few_events");
        "the plan demands no events": demanding(0).end() => Passed(60);
    }
}

#[test]
fn reports_after_guard() {
    let at_29 = |event| web(2).guard(30).cohort_at(&[29], event);
    cases! {
        "all report": web(2).guard(30).end() => Passed(30);
        "one has not reported since the end": at_29(FallsSilent).by(40) => Held("guarding");
        "it reports": at_29(FallsSilent).at(40).all(Recovers).end() => Passed(40);
        "it never does, which is one crash": at_29(FallsSilent).end() => Passed(29 + 25 + 30);
    }
}
