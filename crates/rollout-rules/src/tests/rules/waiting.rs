//! Timeouts, pauses and leaders.

use crate::tests::harness::*;
use crate::{Blocker, RefusedStep};

#[test]
fn timeout() {
    let unanswered = || web(3).all(Ignores);
    let hanging = web(3).cohort_at(&[59], HangsInHealthCheck).stable(2, Ignores);
    let replaced = hanging.at(70).stable(1, Restarts).cohort(1, ShutsDown);
    cases! {
        "an instance does not answer": unanswered().end() => Aborted("timeout", 100);
        "it answers just in time": unanswered().at(99).all(Applies).by(110) => Held("baking");
        "a further wave": unanswered().percent(100).at(50).with(5, "web").end() => Aborted("timeout", 150);
        "another obstacle": unanswered().cohort_at(&[50], LosesNode).end() => Aborted("timeout", 100);
        "no answer in a pause": unanswered().at(10).pause().end() => Aborted("timeout", 100);
        "a pause prevents the admission that it needs": web(0).at(10).pause().by(110) => Held("paused");
        "the leader may not know everyone": web(0).partial_fleet().by(110) => Held("empty_cohort");
        "a replacement after the bake": replaced.end() => Aborted("timeout", 63 + 100);
        "one before the bake": unanswered().cohort_at(&[50], ShutsDown).end() => Aborted("timeout", 55 + 100);
    }
}

#[test]
fn tolerated_instances() {
    let unanswered = |count| web(4).percent(100).pace(100).timeout(20).abort_after(2).stable(count, Ignores);
    cases! {
        "one does not answer, where two must fail": unanswered(1).end() => Passed(60);
        "two do not": unanswered(2).end() => Aborted("timeout", 20);
        "another has failed before": unanswered(1).named("web-4", Rejects).end() => Aborted("timeout", 20);
        "another fails later": unanswered(1).at(30).named("web-4", Rejects).end() => Aborted("rejected", 30);
    }
}

#[test]
fn held_stage() {
    let paused = || web(2).at(10).pause().at(70);
    let manual = || web(2).manual().at(70);
    cases! {
        "a pause": paused().by(200) => Held("paused");
        "it ends": paused().rollout(|rollout| rollout.is_paused = false).end() => Passed(70);
        "a failure in it": paused().all(Rejects).end() => Aborted("rejected", 70);
        "a manual stage": manual().by(200) => Held("manual");
        "it is advanced": manual().rollout(|rollout| rollout.is_released = true).end() => Passed(70);
        "a failure before that": manual().all(Rejects).end() => Aborted("rejected", 70);
        "the leader may not know everyone": web(2).partial_fleet().by(70) => Held("new_leader");
    }
}

#[test]
fn blocked_step() {
    let frozen = || web(2).at(10).cluster(|cluster| cluster.blocker = Some(Blocker::Frozen));
    let thawed = || frozen().at(70).cluster(|cluster| cluster.blocker = None);
    let refusal = RefusedStep { at: steady(70), cause: Blocker::DiskFull };
    cases! {
        "a freeze during the bake": frozen().by(59) => Held("baking");
        "long after it": frozen().by(200) => Held("blocked");
        "a failure in a freeze": frozen().at(70).all(Rejects).end() => Aborted("rejected", 70);
        "the freeze ends": thawed().end() => Passed(70);
        "a refused step": thawed().cluster(|cluster| cluster.refused_step = Some(refusal)).end() => Passed(71);
    }
}

#[test]
fn new_leader() {
    let uninformed = web(2).cluster(|cluster| cluster.leader.has_read_peers = false);
    cases! {
        "it starts the bake again": web(2).at(30).elect_leader().end() => Passed(90);
        "and the timeout": web(2).all(Ignores).at(30).elect_leader().end() => Aborted("timeout", 130);
        "it acts on a rejection at once": web(2).at(30).elect_leader().all(Rejects).end() => Aborted("rejected", 30);
        "it takes no step without the reports of the other nodes": uninformed.at(10).size() => 0;
    }
}
