//! Service groups, keys and stages that no instance tests.

use crate::tests::harness::*;
use domain::UntestedRule::{Allow, Refuse};
use std::time::Duration;

#[test]
fn untested_group() {
    let with_api = |count| web(count).with(2, "api");
    let api_is_stuck = |count| with_api(count).named("api", FailsHealthCheck).named("api", Ignores);
    let api_leaves = |percent| with_api(2).percent(percent).timeout(600).at(10).named("api", ShutsDown);
    cases! {
        "no unhealthy instance takes the change": api_is_stuck(2).end() => Passed(60);
        "and there is no other service group": api_is_stuck(0).by(60) => Held("empty_cohort");
        "all leave, inside and outside the cohort": api_leaves(25).end() => Passed(60);
        "all leave with the change, for over six minutes": api_leaves(100).end() => Passed(10 + 361);
    }
}

#[test]
fn untested_keys() {
    let protected = web(2).also_in("test").cluster(|cluster| cluster.demands_rollouts = true);
    cases! {
        "each key has a reader": web(2).stable(1, ReadsOnly("db")).untested() => "";
        "one has none": web(2).all(ReadsOnly("db")).untested() => "prod/cache";
        "the readers have left": web(2).all(ShutsDown).untested() => "prod/cache prod/db";
        "an idle environment has none": web(2).also_in("test").untested() => "";
        "one that demands rollouts has none": protected.untested() => "test/cache test/db";
    }
}

#[test]
fn refused_untested_keys() {
    let refusing = || web(2).plan(|plan| plan.untested = Some(Refuse));
    cases! {
        "an untested key, by default": web(2).all(ReadsOnly("db")).end() => Passed(60);
        "if the plan refuses it": refusing().all(ReadsOnly("db")).end() => Aborted("untested_keys", 0);
        "its reader may yet report": refusing().all(ReadsOnly("db")).partial_fleet().by(10) => Held("new_leader");
        "no stage begins meanwhile": refusing().all(ReadsOnly("db")).partial_fleet().at(10).size() => 0;
        "it loses its readers later": refusing().at(1).all(ReadsOnly("db")).by(10) => Held("baking");
    }
}

#[test]
fn skipped_bakes() {
    let unread = || web(2).automatic().all(ReadsOnly("other"));
    let left_at = |second| web(1).automatic().all(LastReportedAt(second));
    let exiting = web(1).automatic().all(RestartedAt(&[-30, -10])).all(ShutsDown);
    let heir = web(1).automatic().also_in("test").all(RunsIn("test"));
    let unenrolled = web(1).automatic().plan(|plan| plan.enrolled_only = true);
    let flapping =
        unread().elect_leader().at(50).cluster(|cluster| cluster.leader.is_settled_for = Duration::ZERO);
    cases! {
        "no instance reads a key": unread().end() => Passed(0);
        "a policy is not automatic": web(0).by(10) => Held("empty_cohort");
        "an instance selects a key by its prefix": unread().named("web-1", ReadsOnly("d")).by(10) => Held("baking");
        "it runs in an inheriting environment": heir.by(10) => Held("baking");
        "it may not take part": unenrolled.by(10) => Held("empty_cohort");
        "it is overdue": left_at(-30).by(90) => Held("empty_cohort");
        "it has been silent for ten minutes": left_at(-600).end() => Passed(0);
        "it has just shut down": web(1).automatic().all(ShutsDown).end() => Passed(59);
        "it keeps exiting": exiting.by(90) => Held("empty_cohort");
        "it leaves with the change": web(1).automatic().at(5).all(ShutsDown).by(90) => Held("no_instance_available");
        "the leader is new": unread().elect_leader().by(58) => Held("awaiting_readers");
        "a minute later": unread().elect_leader().end() => Passed(59);
        "a reader reports meanwhile": unread().elect_leader().at(30).with(1, "api").by(40) => Held("baking");
        "a node is lost meanwhile": flapping.end() => Passed(59);
        "the plan has a check": unread().check(&[domain::MetricVerdict::Passing]).by(10) => Held("empty_cohort");
        "it has a manual stage": unread().manual().by(10) => Held("empty_cohort");
        "it refuses untested keys": unread().plan(|plan| plan.untested = Some(Refuse)).end() => Aborted("untested_keys", 0);
        "the rollout is paused": unread().pause().by(10) => Held("paused");
    }
}

#[test]
fn empty_cohort() {
    let allowing = |count| web(count).plan(|plan| plan.untested = Some(Allow));
    let node_unheard = || allowing(0).cluster(|cluster| cluster.leader.hears_all_nodes = false);
    let only_test = || web(2).plan(|plan| plan.stages[0].environments = [name("test")].into());
    cases! {
        "no instance reads a key": web(0).end() => Aborted("timeout", 100);
        "with --allow-untested": allowing(0).end() => Passed(60);
        "but a node is not heard": node_unheard().by(60) => Held("empty_cohort");
        "for long, under automatic policies": node_unheard().automatic().manual().by(60) => Held("manual");
        "the labels match nobody": allowing(2).zone("a").by(60) => Held("empty_cohort");
        "the stage's environment stays the same": only_test().end() => Passed(60);
        "it changes, and has no instance": only_test().also_in("test").by(60) => Held("empty_cohort");
    }
}
