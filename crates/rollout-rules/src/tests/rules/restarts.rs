//! Crashes and shutdowns. One end is unusual if at most 0.0513 are expected, and unexplained if at most 0.001 are.

use crate::tests::harness::*;
use domain::PlanStage;

#[test]
fn usual_restart_rate() {
    let crash_at = |second, scenario: Scenario| scenario.cohort_at(&[second], Crashes);
    let before = |event| crash_at(10, web(4).all(event)).by(10);
    // One crash in 4 × 300 seconds, doubled: the cohort expects one in 600 seconds.
    let new_fleet = || web(4).all(StartedAt(-100)).stable(1, Crashes);
    cases! {
        "crashes in the last hour": before(CrashedAt(&[-3400])) => Held("baking");
        "crashes an hour ago": before(CrashedAt(&[-3590])) => Aborted("crashed", 10);
        "shutdowns explain no crash": before(RestartedAt(&[-3400])) => Aborted("crashed", 10);
        "a crash outside the cohort now": crash_at(10, web(4).at(5).stable(1, Crashes)).bake_end() => Some(60);
        "those of an unhealthy instance": crash_at(10, web(4).stable(1, CrashedAt(&[-20, -10]))).by(10)
            => Aborted("crashed", 10);
        "in a new fleet, a chance of 4.9 %": crash_at(30, new_fleet()).bake_end() => Some(90);
        "in a new fleet, a chance of 5.03 %": crash_at(31, new_fleet()).bake_end() => Some(60);
    }
}

#[test]
fn unexplained_crashes() {
    // One crash in 4 × 3,500 seconds, doubled: each instance expects one in 7,000 seconds.
    let rarely_crashing = || web(4).stable(1, CrashedAt(&[-1000]));
    let crashing = |count| rarely_crashing().percent(100).abort_after(2).at(10).cohort(count, Crashes);
    cases! {
        "a chance of 0.09 %": rarely_crashing().cohort_at(&[6], Crashes).end() => Aborted("crashed", 6);
        "a chance of 0.11 %": rarely_crashing().cohort_at(&[8], Crashes).end() => Passed(68);
        "one beyond the explained one, where two must fail": crashing(2).end() => Passed(70);
        "two beyond it": crashing(3).end() => Aborted("crashed", 10);
    }
}

#[test]
fn counted_ends() {
    let two_stages = || web(2).abort_after(2).plan(|plan| plan.stages = vec![PlanStage::new(100, 60); 2]);
    let crashed = |bake| two_stages().bake(bake).at(1).named("web-1", Crashes);
    let again_at = |second, scenario: Scenario| scenario.at(second).named("web-2", Crashes).by(second);
    cases! {
        "two crashes within ten minutes": again_at(601, crashed(60).manual()) => Aborted("crashed", 601);
        "further apart": again_at(602, crashed(60).manual()) => Held("baking");
        "but within two bakes": again_at(602, crashed(301).manual()) => Aborted("crashed", 602);
        "in different stages": again_at(70, crashed(60).next_stage()) => Held("baking");
    }
}

#[test]
fn bake_begins_again() {
    cases! {
        "an unusual shutdown": web(2).cohort_at(&[10], Restarts).bake_end() => Some(70);
        "an unusual crash": web(2).abort_after(2).cohort_at(&[10], Crashes).bake_end() => Some(70);
        "the stable instances restart too": web(2).at(10).all(Restarts).bake_end() => Some(60);
        "29 seconds after a whole bake": web(2).manual().cohort_at(&[89], Restarts).bake_end() => Some(149);
        "30 seconds after it": web(2).manual().cohort_at(&[90], Restarts).bake_end() => Some(60);
        "during the guard": web(2).guard(30).cohort_at(&[10], Restarts).end() => Passed(30);
    }
}

#[test]
fn one_bake_per_deploy() {
    let deploy = |percent| web(2).percent(percent).at(10).named("web-1", Restarts).at(20);
    cases! {
        "a deploy at 100 %": deploy(100).named("web-2", Restarts).bake_end() => Some(70);
        "below 100 %": deploy(99).named("web-2", Restarts).bake_end() => Some(80);
        "a replacement stops too": deploy(100).named("web-1", Restarts).bake_end() => Some(80);
        "a scale-in": web(2).percent(100).cohort_at(&[10], ShutsDown).bake_end() => Some(60);
    }
}

#[test]
fn restart_loop() {
    let twice = || web(2).cohort_at(&[10, 20], Restarts);
    // It expects 1.5 shutdowns in a minute, so six have a chance of 0.4 %.
    let recycled = || web(1).all(StartedAt(-80)).all(Restarts).cohort_at(&[10, 20, 30, 40, 50], Restarts);
    cases! {
        "two shutdowns": twice().end() => Passed(80);
        "three": twice().cohort_at(&[30], Restarts).end() => Aborted("restart_loop", 30);
        "the third has no successor": twice().cohort_at(&[30], ShutsDown).by(40) => Held("unexplained_exits");
        "a deploy stops each process once": web(4).percent(100).at(10).all(Restarts).end() => Passed(70);
        "only unusual, with four repeated replacements": recycled().by(60) => Held("baking");
        "with five": recycled().cohort_at(&[60], Restarts).end() => Aborted("restart_loop", 60);
    }
}

#[test]
fn repeated_bakes() {
    let tolerant = || web(2).abort_after(2).at(0);
    let crashing = |seconds| tolerant().cohort_at(seconds, Crashes).by(110);
    cases! {
        "the fourth time, a timeout after the first": crashing(&[10, 40, 70, 110]) => Aborted("repeated_bakes", 110);
        "a second sooner": crashing(&[10, 40, 70, 109]) => Held("baking");
        "the third time": crashing(&[10, 60, 110]) => Held("baking");
        "in a pause": tolerant().pause().cohort_at(&[10, 40, 70, 110], Crashes).by(110) => Held("paused");
    }
}

#[test]
fn too_many_replacements() {
    // The rule `repeated_exits` would stop these shutdowns sooner.
    crate::RolloutFault::plant(Some(crate::RolloutFault::ExitsUnbounded));
    let five = || web(8).percent(10).cohort_at(&[1, 7, 13, 19, 25], ShutsDown);
    cases! {
        "five for one place": five().by(40) => Held("baking");
        "six": five().cohort_at(&[31], ShutsDown).end() => Aborted("too_many_replacements", 31 + 5);
    }
}
