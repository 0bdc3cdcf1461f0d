//! The measures of work. Unless a case says otherwise, each instance had 20 requests a second, of 40 ms each.

use crate::tests::harness::*;
use domain::MeasureVerdict::{Ignored, Passing, Untested, Warning};
use domain::{Measure, Sickness, UntestedRule};

const SLOW: FakeLoad = FakeLoad { duration_ms: 400, ..NORMAL };
const BUSY: FakeLoad = FakeLoad { cpu_ms: 900, ..NORMAL };
const FAILING: FakeLoad = FakeLoad { failed: 20, ..IDLE };
const BLOCKED: FakeLoad = FakeLoad { has_open_work: true, ..IDLE };

fn serving(load: FakeLoad) -> Scenario {
    web(4).timeout(600).all(Serves(load))
}

/// The cohort has this load from the start of the rollout.
fn changed(before: FakeLoad, after: FakeLoad) -> Scenario {
    serving(before).at(0).cohort(1, Serves(after))
}

/// The same without stable instances.
fn alone(load: FakeLoad) -> Scenario {
    serving(NORMAL).percent(100).at(0).all(Serves(load))
}

fn one_in(period: Second) -> FakeLoad {
    FakeLoad { period, good: 1, ..IDLE }
}

#[test]
fn hang() {
    let long_polls = FakeLoad { duration_ms: 45_000, ..NORMAL };
    let stuck_before = serving(FakeLoad { has_open_work: true, ..NORMAL }).at(0);
    let restarted = |hung: Scenario| hung.all(Serves(BLOCKED)).at(10).all(LosesPast).elect_leader().end();
    cases! {
        "all nodes restart in the guard": restarted(serving(NORMAL).guard(300).all(RunsItAsStable)) => Aborted("hang", 191);
        "or in the stage of a single instance": restarted(web(1).timeout(600).all(Serves(NORMAL)).at(0)) => Aborted("hang", 190);
        "work starts and never ends": changed(NORMAL, HUNG).end() => Aborted("hang", 180);
        "all threads are blocked": changed(NORMAL, BLOCKED).end() => Aborted("hang", 180);
        "a tenth still finishes": changed(NORMAL, FakeLoad { good: 2, ..HUNG }).end() => Passed(60);
        "the stable instances hang too": serving(NORMAL).at(0).all(Serves(HUNG)).end() => Aborted("hang", 180);
        "open work may be a long poll": changed(long_polls, BLOCKED).by(170) => Held("awaiting_work");
        "it outlasts three long polls": changed(long_polls, BLOCKED).end() => Aborted("hang", 301);
        "a request was stuck before the night": stuck_before.all(Serves(BLOCKED)).end() => Passed(60);
    }
}

#[test]
fn slowdown() {
    let taking = |duration_ms| FakeLoad { duration_ms, ..NORMAL };
    cases! {
        "over three times as long": changed(NORMAL, taking(170)).end() => Aborted("slowdown", 180);
        "twice as long": changed(NORMAL, taking(85)).end() => Passed(60);
        "ten times, but only 36 ms more": changed(taking(4), NORMAL).end() => Passed(60);
    }
}

#[test]
fn lost_traffic() {
    let blue = || serving(NORMAL).at(0).with(4, "web").all(Serves(IDLE));
    cases! {
        "only the cohort loses it": changed(NORMAL, IDLE).end() => Aborted("lost_traffic", 180);
        "a tenth is left": changed(NORMAL, FakeLoad { good: 2, ..IDLE }).end() => Passed(60);
        "one of three peers loses it too": changed(NORMAL, IDLE).stable(1, Serves(IDLE)).end() => Passed(120);
        "it ends for all": serving(NORMAL).at(0).all(Serves(IDLE)).end() => Passed(60);
        "it moves to a new instance": blue().named("web-8", Serves(NORMAL)).end() => Passed(120);
    }
}

#[test]
fn cpu_usage() {
    let using = |cpu_ms| FakeLoad { cpu_ms, ..NORMAL };
    let uncounted = |cpu_ms| FakeLoad { cpu_ms, is_counted: false, ..IDLE };
    let spinning = || changed(uncounted(10), uncounted(900));
    cases! {
        "half a core more": changed(NORMAL, using(610)).end() => Aborted("cpu_usage", 180);
        "less than that": changed(NORMAL, using(590)).end() => Passed(60);
        "less than twice as much": changed(using(1000), using(1900)).end() => Passed(60);
        "for more work": changed(NORMAL, FakeLoad { good: 200, ..using(1000) }).end() => Passed(60);
        "for one long job": changed(IDLE, FakeLoad { cpu_ms: 1000, ..BLOCKED }).end() => Passed(60);
        "without counted work": spinning().end() => Aborted("cpu_usage", 180);
        "a stable instance is as busy": spinning().stable(1, Serves(uncounted(900))).end() => Passed(60);
    }
}

#[test]
fn worse_measure() {
    cases! {
        "nothing is worse": serving(NORMAL).shown(Measure::Cpu) => Passing;
        "all instances are busier": serving(NORMAL).at(0).all(Serves(BUSY)).shown(Measure::Cpu) => Warning;
        "the cohort was always busier": serving(BUSY).at(0).stable(3, Serves(NORMAL)).end() => Passed(60);
        "busier without stable instances": alone(BUSY).shown(Measure::Cpu) => Warning;
        "a warning holds nothing": alone(BUSY).end() => Passed(60);
        "a minimal client": web(4).shown(Measure::Hang) => Untested;
    }
}

#[test]
fn confirmed_measure() {
    let long_bake = |load| serving(NORMAL).bake(600).at(0).cohort(1, Serves(load));
    cases! {
        "during the bake": changed(NORMAL, BUSY).by(59) => Held("baking");
        "after it": changed(NORMAL, BUSY).by(60) => Held("worse_measure");
        "a cache warms up": changed(NORMAL, BUSY).at(100).all(Serves(NORMAL)).end() => Passed(113);
        "a spin in a long bake": long_bake(BUSY).end() => Aborted("cpu_usage", 720);
        "a hang in a long bake": long_bake(HUNG).end() => Aborted("hang", 181);
        "a shorter timeout": changed(NORMAL, BUSY).timeout(30).end() => Aborted("cpu_usage", 90);
        "a hang in the guard": serving(NORMAL).guard(60).all(Serves(HUNG)).end() => Aborted("hang", 180);
        "a new leader knows the past": changed(NORMAL, IDLE).at(50).elect_leader().end() => Aborted("lost_traffic", 230);
    }
}

#[test]
fn measured_window() {
    let pool = || web(1).with(1, "mail").timeout(600).percent(100).named("web", Serves(NORMAL));
    let rare_hang = FakeLoad { good: 0, unfinished: 1, ..one_in(15) };
    cases! {
        "harm that has ended": changed(NORMAL, BUSY).at(35).all(Serves(NORMAL)).end() => Passed(60);
        "harm that has just begun": serving(NORMAL).at(50).cohort(1, Serves(HUNG)).end() => Aborted("hang", 188);
        "too few events for an abort": changed(one_in(15), rare_hang).by(280) => Held("worse_measure");
        "one service of a pool": pool().all(Serves(NORMAL)).at(0).named("mail", Serves(HUNG)).end() => Aborted("hang", 180);
    }
}

#[test]
fn too_little_work() {
    cases! {
        "five events after the bake": serving(one_in(20)).end() => Passed(100);
        "it waits for them": serving(one_in(20)).by(99) => Held("awaiting_work");
        "twenty would come too late": serving(one_in(20)).timeout(100).end() => Passed(60);
        "a stage without a bake": serving(one_in(20)).bake(0).end() => Passed(0);
        "no work since a hang": changed(NORMAL, HUNG).at(20).all(Serves(IDLE)).by(100) => Held("awaiting_work");
        "no work at all": serving(IDLE).end() => Passed(60);
        "that shows nothing": serving(IDLE).shown(Measure::Hang) => Untested;
        "jobs of ten minutes": serving(BLOCKED).end() => Passed(60);
    }
}

#[test]
fn refused_idleness() {
    let refusing =
        |scenario: Scenario| scenario.plan(|plan| plan.untested = Some(UntestedRule::Refuse)).end();
    cases! {
        "no work": refusing(serving(IDLE)) => Aborted("timeout", 660);
        "work": refusing(serving(NORMAL)) => Passed(60);
        "a minimal client": refusing(web(4)) => Passed(60);
    }
}

#[test]
fn repair() {
    let failing = |failed| FakeLoad { good: 20 - failed, failed, ..NORMAL };
    cases! {
        "slower, but without the errors": changed(failing(10), SLOW).end() => Passed(60);
        "a scanner on the stable instances": changed(NORMAL, SLOW).stable(3, Serves(FakeLoad { refused: 20, ..NORMAL })).end() => Aborted("slowdown", 180);
        "there were few errors": changed(failing(2), SLOW).end() => Aborted("slowdown", 180);
    }
}

#[test]
fn ignored_measure() {
    let ignoring = |load, measure| changed(NORMAL, load).plan(|plan| plan.ignore = Some([measure].into()));
    let undo = |load| changed(NORMAL, load).way_back();
    cases! {
        "the harmed measure": ignoring(SLOW, Measure::Duration).end() => Passed(60);
        "it is shown so": ignoring(SLOW, Measure::Duration).shown(Measure::Duration) => Ignored;
        "another one": ignoring(SLOW, Measure::Cpu).end() => Aborted("slowdown", 180);
        "errors include the signals": ignoring(FAILING, Measure::Errors).end() => Passed(60);
        "no signals": serving(NORMAL).plan(|plan| plan.signals = Some(false)).at(0).all(Serves(HUNG)).end() => Passed(60);
        "a slow undo": undo(SLOW).end() => Passed(60);
        "a stored request that may be an undo": changed(NORMAL, SLOW).without_direction().end() => Passed(60);
        "an undo that hangs": undo(HUNG).end() => Aborted("hang", 180);
    }
}

#[test]
fn hang_explains() {
    cases! {
        "a hung process is killed": changed(NORMAL, HUNG).at(40).cohort(1, Crashes).end() => Aborted("hang", 40);
        "a working one": serving(NORMAL).at(40).cohort(1, Crashes).end() => Aborted("crashed", 40);
    }
}

#[test]
fn busy_first() {
    let only = |busy| web(4).named(busy, Serves(NORMAL)).all(Serves(IDLE)).named(busy, Serves(NORMAL));
    cases! {
        "the first instance": only("web-1").cohort_ids() => ["web-1"];
        "the last one": only("web-4").cohort_ids() => ["web-4"];
    }
}

#[test]
fn idle_cohort() {
    let late_traffic = || serving(IDLE).at(0).stable(3, Serves(NORMAL));
    cases! {
        "a peer with work bakes too": late_traffic().end() => Passed(120);
        "it takes the place": late_traffic().at(70).size() => 1;
        "it shows the work": late_traffic().shown(Measure::Hang) => Passing;
    }
}

#[test]
fn last_healthy_instance() {
    let broken = |size| {
        let tried = web(size).all(Serves(NORMAL)).pause().named("web-1", TakesOtherCandidate).at(1);
        let aborted = tried.named("web-1", Serves(FAILING)).at(20).named("web-1", DropsOtherCandidate);
        aborted.at(30).rollout(|rollout| rollout.is_paused = false)
    };
    cases! {
        "one is left": broken(2).by(100) => Held("no_instance_available");
        "it does not get the change": broken(2).size() => 0;
        "nor in a stage for all": broken(2).percent(100).size() => 0;
        "two are left": broken(3).size() => 1;
        "the victim recovers": broken(2).at(40).all(Serves(NORMAL)).at(60).size() => 1;
        "an undo or a rollback": broken(2).way_back().size() => 1;
    }
}

#[test]
fn victims() {
    let tried = || {
        serving(NORMAL)
            .pause()
            .named("web-1", TakesOtherCandidate)
            .at(1)
            .named("web-1", Serves(FAILING))
            .at(20)
    };
    let aborted = || tried().named("web-1", DropsOtherCandidate).at(20);
    cases! {
        "it still fails": aborted().at(30).symptom() => Some(Sickness::Failing);
        "it hangs": aborted().named("web-1", Serves(HUNG)).at(30).symptom() => Some(Sickness::Failing);
        "it recovers at once": aborted().all(Serves(NORMAL)).at(30).symptom() => None;
        "it recovers later": aborted().at(30).all(Serves(NORMAL)).at(50).symptom() => None;
    }
}

#[test]
fn unused_keys() {
    let unused = || web(4).all(LeavesUnused("db"));
    let refusing = unused().plan(|plan| plan.untested = Some(UntestedRule::Refuse));
    cases! {
        "nobody has used it": unused().untested() => "prod/db";
        "that only warns": unused().end() => Passed(60);
        "another service has": unused().with(4, "mail").untested() => "";
        "the plan refuses it": refusing.end() => Aborted("untested_keys", 60);
    }
}
