//! What a rollout says about itself, in codes, times and sentences, on a clock that the test advances.

use crate::fleet_time::{Campus, first, plan};
use crate::world::{World, environment};
use application::RolloutProgress;
use application::fleet::{CandidateVerdict, InstanceHealth};
use application::ports::{Clock as _, Freshness};
use domain::{RolloutPlan, Timestamp};

const INSTANCES: &[&str] = &["a1", "a2", "b1", "b2"];
const COHORT: &[&str] = &["a1", "a2"];
const RETRY: &str = "Correct the change, or try it again with `guardian change retry 1`.";

/// The first cohort runs the change, in a cluster with this format version.
async fn rolling(plan: RolloutPlan) -> Campus {
    let world = Box::new(Box::pin(World::new()).await);
    let mut campus = Campus::in_world(world, INSTANCES).await;
    campus.submit(Some(plan)).await.expect("submitted");
    campus.start().await;
    campus.answer(COHORT, &CandidateVerdict::Applied);
    campus.pass(10, 1).await;
    campus
}

pub async fn guarded() -> Campus {
    let mut campus = rolling(RolloutPlan { guard_seconds: Some(600), ..plan(1) }).await;
    campus.answer(INSTANCES, &CandidateVerdict::Applied);
    campus.pass(10, 1).await;
    assert!(campus.request().is_guarded());

    run_stable_configs(&mut campus, INSTANCES).await;
    campus
}

/// A person has aborted the rollout, and the cohort still runs the change. The pace is one instance at a time.
async fn aborted() -> Campus {
    let paced = RolloutPlan { max_unavailable_percent: Some(25), ..plan(300) };
    let campus = rolling(paced).await;

    let test = &campus.world.test;
    Box::pin(test.application.rollouts.abort(&test.admin, &first())).await.expect("aborted");
    campus
}

pub async fn reject(campus: &mut Campus) {
    campus.answer(&["a1"], &CandidateVerdict::Rejected("no".to_owned()));
    campus.pass(2, 1).await;
}

async fn run_stable_configs(campus: &mut Campus, names: &[&'static str]) {
    for name in names {
        campus.live.insert(name, campus.report(name));
    }
    campus.pass(2, 1).await;
}

pub async fn shown(campus: &Campus) -> RolloutProgress {
    let test = &campus.world.test;
    let found = Box::pin(test.application.changes.get(&test.admin, &first(), Freshness::STALE)).await;
    *found.expect("a request").item.progress.expect("a rollout")
}

#[tokio::test]
async fn an_abort_mentions_no_restart_if_none_is_needed_and_confirms_the_return() {
    let mut campus = aborted().await;
    assert_eq!(
        shown(&campus).await.detail,
        "The rollout was stopped. 2 instances still run the change. Instances return by themselves; if that \
         takes more than a minute, look at their logs."
    );

    run_stable_configs(&mut campus, COHORT).await;
    assert_eq!(
        shown(&campus).await.detail,
        format!("The rollout was stopped. All instances are back on the stable configs. {RETRY}")
    );
}

#[tokio::test]
async fn a_write_during_a_rollout_does_not_hide_a_stuck_instance() {
    let mut campus = Campus::new(INSTANCES).await;
    campus.world.put("earlier", "1").await;
    run_stable_configs(&mut campus, &["a1", "b1", "b2"]).await;
    campus.submit(Some(plan(1))).await.expect("submitted");
    campus.start().await;
    campus.world.put("later", "1").await;

    campus.answer(&["a1"], &CandidateVerdict::Applied);
    campus.pass(30, 1).await;
    assert_eq!(campus.progress(), (2, None), "{}", shown(&campus).await.detail);
}

#[tokio::test]
async fn paced_restarts_are_explained_until_somebody_skips_the_pace() {
    let mut campus = aborted().await;
    for report in campus.live.values_mut() {
        report.vitals.reloads_by_restart = true;
    }
    campus.pass(1, 1).await;
    assert_eq!(
        shown(&campus).await.detail,
        "The rollout was stopped. 2 instances still run the change. To keep the service available, 1 instance \
         waits to restart; `guardian change abort --now 1` restarts all at once."
    );

    let test = &campus.world.test;
    Box::pin(test.application.rollouts.abort_at_once(&test.admin, &first())).await.expect("accepted");
    let detail = shown(&campus).await.detail;
    assert!(detail.contains("2 instances still run") && !detail.contains("--now"), "{detail}");
}

#[tokio::test]
async fn an_instance_that_fell_silent_with_the_change_does_not_count_as_back() {
    let mut campus = aborted().await;
    campus.live.remove("a1");
    run_stable_configs(&mut campus, &["a2"]).await;
    campus.pass(5, 10).await;

    assert_eq!(
        shown(&campus).await.detail,
        "The rollout was stopped. 1 instance has not reported since running the change; check on a1."
    );
}

#[tokio::test]
async fn an_unhealthy_instance_is_mentioned_only_if_it_had_the_change() {
    let mut campus = aborted().await;
    for name in ["a1", "b1"] {
        let mut report = campus.report(name);
        report.vitals.health = Some(InstanceHealth::Failing("no pool".to_owned()));
        campus.live.insert(name, report);
    }
    run_stable_configs(&mut campus, &["a2"]).await;

    assert_eq!(
        shown(&campus).await.detail,
        "The rollout was stopped. 1 instance no longer runs the change, but is starting or unhealthy; if \
         this lasts, check on a1."
    );
}

#[tokio::test]
async fn the_code_and_the_earliest_abort_follow_a_loss() {
    let mut campus = rolling(plan(300)).await;
    let baking = shown(&campus).await;
    assert_eq!(baking.reason_code.as_deref(), Some("baking"));
    assert_eq!(baking.earliest_abort_at, None);

    let last_report = campus.world.test.clock.now();
    campus.live.remove("a1");
    campus.pass(30, 1).await;
    let waiting = shown(&campus).await;
    assert_eq!(waiting.reason_code.as_deref(), Some("overdue_reports"));
    assert_eq!(waiting.earliest_abort_at, Some(Timestamp(last_report.0 + 45_000)));
    assert!(waiting.earliest_abort_at < waiting.deadline_at);

    campus.pass(16, 1).await;
    let ended = shown(&campus).await;
    assert_eq!(ended.reason_code.as_deref(), Some("lost"));
    assert_eq!(ended.earliest_abort_at, None);
}

#[tokio::test]
async fn an_undo_by_the_guard_has_a_code_and_confirms_the_return() {
    let mut campus = guarded().await;
    assert_eq!(shown(&campus).await.reason_code.as_deref(), Some("guarding"));

    reject(&mut campus).await;
    run_stable_configs(&mut campus, INSTANCES).await;
    let undone = shown(&campus).await;
    assert_eq!(undone.reason_code.as_deref(), Some("rejected"));
    assert_eq!(
        undone.detail,
        format!(
            "The change was applied, and undone during its guard (1 instance rejected the change: a1). All \
             instances are back on the earlier configs. {RETRY}"
        )
    );
}

#[tokio::test]
async fn an_abort_by_a_person_has_no_code() {
    assert_eq!(shown(&aborted().await).await.reason_code, None);
}

#[tokio::test]
async fn a_rejection_shows_before_the_leader_has_judged_it() {
    let mut campus = rolling(plan(300)).await;
    campus.answer(&["a1"], &CandidateVerdict::Rejected("no".to_owned()));

    let test = &campus.world.test;
    let report = campus.live["a1"].clone();
    test.application
        .fleet
        .report(&test.admin, &environment("default"), report, &application::ReportedUses::default())
        .await
        .expect("accepted");

    let progress = shown(&campus).await;
    assert_eq!(progress.detail, "The cohort has reported a failure, and the leader judges it now.");
    assert_eq!(progress.earliest_abort_at, Some(test.clock.now()));
}

#[tokio::test]
async fn a_guard_that_runs_over_its_time_says_why() {
    let mut campus = guarded().await;
    let end = campus.request().guard().expect("a guard").ends_at;
    while campus.world.test.clock.now().0 < end.0 - 15_000 {
        campus.pass(1, 10).await;
    }
    assert!(shown(&campus).await.detail.starts_with("The change is applied"));

    campus.live.remove("a1");
    campus.pass(17, 1).await;
    let detail = shown(&campus).await.detail;
    assert!(detail.starts_with("The guard's time is over, and it waits for all instances"), "{detail}");
}
