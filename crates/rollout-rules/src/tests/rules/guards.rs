//! Guards beside other changes, and guards that test nothing.

use crate::NewerGuards::{Calm, Failing};
use crate::tests::harness::*;
use domain::GuardState::Undone;
use domain::{Measure, MetricVerdict, UntestedGuard};

const FAILING: FakeLoad = FakeLoad { failed: 20, ..IDLE };

fn working() -> Scenario {
    web(2).all(Serves(NORMAL)).guard(300).all(RunsItAsStable)
}

#[test]
fn single_crash() {
    let killed = |size, guard| web(size).guard(guard).at(30).named("web-1", Crashes);
    let lost = |size| web(size).timeout(600).guard(100).at(30).named("web-1", FallsSilent);
    cases! {
        "it prolongs the guard": killed(3, 300).end() => Passed(330);
        "also under a new leader": killed(3, 300).at(100).elect_leader().end() => Passed(330);
        "a second one of the same instance": killed(3, 300).at(320).named("web-1", Crashes).end() => Aborted("crashed", 320);
        "or of another": killed(3, 300).at(320).named("web-2", Crashes).end() => Aborted("crashed", 320);
        "or much later in a long guard": killed(3, 3000).at(2000).named("web-2", Crashes).end() => Aborted("crashed", 2000);
        "a single instance that restarts": killed(1, 300).end() => Passed(330);
        "one of several is lost": lost(3).end() => Passed(155);
        "the only one stays away": lost(1).end() => Aborted("lost", 175);
        "in a stage, one crash counts": web(3).percent(100).at(30).named("web-1", Crashes).end() => Aborted("crashed", 30);
    }
}

#[test]
fn newer_candidate() {
    let older = || web(2).all(TakesOtherCandidate).guard(100).at(10);
    let newer = || web(2).guard(100).at(5).all(TakesOtherCandidate).at(10);
    let erring = |guard: Scenario| guard.at(5).all(TakesOtherCandidate).all(Serves(FAILING));
    let applied = erring(working()).at(100).all(DropsOtherCandidate);
    cases! {
        "a crash with an older one": older().all(Crashes).end() => Aborted("crashed", 10);
        "a failed check with an older one": older().named("web-1", FailsHealthCheck).end() => Aborted("rejected", 10);
        "a crash with a newer one": newer().all(Crashes).end() => Passed(100);
        "errors with a newer one prolong the guard until its timeout": erring(working()).end() => Passed(400);
        "a newer one without errors": working().at(5).all(TakesOtherCandidate).end() => Passed(300);
        "they outlast it": applied.end() => Aborted("shared_failure", 224);
        "it rejects a guarded key": newer().named("web-1", RejectsStableConfig).end() => Aborted("rejected", 10);
    }
}

#[test]
fn newest_guard_first() {
    let beside = |newer| web(2).guard(100).cluster(|cluster| cluster.newer_guards = newer).at(10);
    let failing = |guard: Scenario| guard.all(FailsHealthCheck);
    cases! {
        "the newer guard fails too": failing(beside(Failing)).by(200) => Held("newer_guard");
        "it does not": failing(beside(Calm)).end() => Aborted("rejected", 20);
        "only the newer one fails": beside(Failing).end() => Passed(100);
    }
}

#[test]
fn stopped_change() {
    let yielding = || working().cluster(|cluster| cluster.newer_guards = Failing).at(10);
    let undo_at = |guard: Scenario, second| {
        guard.at(second).stop_other(Some(Undone)).cluster(|cluster| cluster.newer_guards = Calm)
    };
    let undone = |second| undo_at(yielding().all(Serves(FAILING)), second);
    let aborted = |event| {
        let tried = working().at(10).named("web-1", TakesOtherCandidate).at(20).stop_other(None);
        tried.named("web-1", DropsOtherCandidate).named("web-1", event)
    };
    let hung = web(1).all(Serves(NORMAL)).guard(600).all(RunsItAsStable).at(10).all(TakesOtherCandidate);
    let stuck = FakeLoad { has_open_work: true, ..HUNG };
    let hung = hung.all(Serves(stuck)).at(100).stop_other(None);
    let long = working().at(10).all(TakesOtherCandidate);
    let long = long.all(Serves(FakeLoad { has_open_work: true, ..FAILING })).at(50).stop_other(None);
    cases! {
        "the errors end with the undo": undone(50).at(60).all(Serves(NORMAL)).end() => Passed(300);
        "they go on": undone(50).end() => Aborted("shared_failure", 214);
        "the guard's time is over by then": undone(310).end() => Aborted("shared_failure", 474);
        "but not beyond its timeout": undone(390).all(Serves(NORMAL)).end() => Passed(400);
        "it is prolonged": undone(280).all(Serves(NORMAL)).end() => Passed(370);
        "a crash before the undo": undo_at(yielding().all(Crashes), 20).end() => Passed(300);
        "under a new leader": undo_at(yielding().all(Crashes), 20).at(100).elect_leader().end() => Passed(300);
        "a crash after the recovery": undo_at(yielding(), 20).at(50).all(Crashes).end() => Aborted("crashed", 60);
        "a check still fails just after an abort": aborted(FailsHealthCheck).at(49).all(Recovers).end() => Passed(300);
        "it keeps failing": aborted(FailsHealthCheck).end() => Aborted("rejected", 50);
        "an instance without that change fails": aborted(Recovers).named("web-2", FailsHealthCheck).end() => Aborted("rejected", 20);
        "errors go on beside a long request": long.all(DropsOtherCandidate).end() => Aborted("shared_failure", 204);
        "work still hangs after an abort": hung.all(DropsOtherCandidate).end() => Passed(600);
        "it still hangs after an undo": undo_at(yielding().all(Serves(stuck)), 50).end() => Aborted("hang", 271);
    }
}

#[test]
fn untested_guard() {
    let untested =
        |has_instances, was_busy| Some(UntestedGuard { has_instances, was_busy, lacks_start: false });
    let quiet = || web(2).all(Serves(FakeLoad { period: 10, good: 1, ..IDLE }));
    let ignoring = working().plan(|plan| plan.ignore = Some([Measure::Traffic].into()));
    cases! {
        "the instances work": working().untested_end() => None;
        "they do not count their work": web(2).guard(300).untested_end() => None;
        "one of them still works": working().at(10).named("web-1", ShutsDown).untested_end() => None;
        "all leave": working().at(10).all(ShutsDown).untested_end() => untested(false, true);
        "all lose their work": working().at(200).all(Serves(IDLE)).untested_end() => untested(true, true);
        "the plan ignores traffic": ignoring.at(10).all(ShutsDown).untested_end() => untested(false, false);
        "they never had any": web(2).all(Serves(IDLE)).guard(300).untested_end() => untested(true, false);
        "a quiet service had some in the guard": quiet().guard(300).at(100).all(Serves(IDLE)).untested_end() => None;
        "it leaves": quiet().guard(300).at(100).all(ShutsDown).untested_end() => untested(false, false);
        "a metric check tests the change": web(2).check(&[MetricVerdict::Passing]).guard(300).at(10).all(ShutsDown).untested_end() => None;
    }
}
