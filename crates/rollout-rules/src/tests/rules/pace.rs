//! The pace, on the way to the candidate and back.

use crate::tests::harness::*;

/// A stage of 100 % whose instances stay unavailable until the case lets them apply the change.
fn switching(count: usize) -> Scenario {
    web(count).percent(100).all(Ignores)
}

#[test]
fn pace() {
    let beside_other = |percent| switching(8).pace(75).beside(web(8).pace(percent).at(0));
    cases! {
        "25 % of 12": switching(12).at(10).size() => 3;
        "25 % of 11 are rounded down": switching(11).at(10).size() => 2;
        "only healthy instances count": switching(12).stable(1, FailsHealthCheck).size() => 2;
        "one always may": switching(2).size() => 1;
        "one that has applied the change makes room": switching(8).cohort_at(&[1], Applies).size() => 3;
        "two are unavailable for another rollout": beside_other(75).size() => 6 - 2;
        "the other has a lower percentage": beside_other(25).all(RunsOtherCandidate).size() => 2;
    }
}

#[test]
fn small_waves() {
    let room_for = |count| switching(16).at(1).cohort(count, Applies);
    cases! {
        "a quarter of the pace, after 4 seconds": room_for(1).at(4).size() => 4;
        "after 5 seconds": room_for(1).at(5).size() => 4 + 1;
        "half of the pace, at once": room_for(2).size() => 4 + 2;
        "the bake waits for it": switching(16).percent(30).cohort_at(&[1], Applies).size() => 4 + 1;
    }
}

#[test]
fn paced_return() {
    let running = || web(8).percent(100).at(0);
    let restarting = || running().all(ReloadsByRestart);
    cases! {
        "they reload without a restart": running().waiting_after(0) => 0;
        "they must restart": restarting().waiting_after(0) => 6;
        "they are failing": restarting().all(FailsHealthCheck).waiting_after(0) => 0;
        "just before the timeout": restarting().waiting_after(99) => 6;
        "at the timeout": restarting().waiting_after(100) => 0;
        "with --now": restarting().rollout(|rollout| rollout.returns_at_once = true).waiting_after(0) => 0;
    }
}
