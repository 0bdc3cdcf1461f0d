//! What a request keeps of its measures, the alert about a shared failure, and the warning about content that was aborted before.

use super::shop::{Conduct, count_work};
use crate::fleet_time::{Campus, first, plan};
use crate::rollout_reasons::shown;
use crate::world::put_request;
use application::fleet::CandidateVerdict;
use application::{RequestContext, WriteOutcome};
use domain::{BindingChange, Ending, MeasureVerdict, Permission, Precondition};

async fn work(campus: &mut Campus, seconds: u64, conduct: Conduct) {
    for _ in 0..seconds / 10 {
        campus.live.values_mut().for_each(|report| count_work(report, conduct));
        campus.pass(1, 10).await;
    }
}

/// The cohort has answered a rollout of the document `2`.
async fn rolling(verdict: CandidateVerdict) -> Campus {
    let mut campus = Campus::new(&["a1", "b1", "b2", "b3"]).await;
    work(&mut campus, 120, Conduct::Works).await;
    campus.submit(Some(plan(600))).await.expect("submitted");
    campus.start().await;

    campus.live.get_mut("a1").expect("an instance").changes.insert(1, verdict);
    campus.pass(2, 1).await;
    campus
}

fn has_alert(campus: &Campus) -> bool {
    campus.world.test.node.state().rollout_alert(&first(), domain::AlertKind::SharedFailure).is_some()
}

async fn warnings(campus: &Campus, ctx: &RequestContext, text: &str) -> Vec<String> {
    let request = put_request("k", text, BindingChange::Keep, Precondition::Present);
    let written = Box::pin(campus.world.test.application.configs.put(ctx, request)).await;
    let warnings = written.and_then(WriteOutcome::changed).expect("accepted").warnings;
    warnings.into_iter().map(|warning| warning.message).collect()
}

#[tokio::test]
async fn a_shared_failure_has_an_alert_until_it_or_the_rollout_ends() {
    for (conduct, ending) in [(Conduct::Works, None), (Conduct::FailsAFifth, Some(Ending::Aborted))] {
        let mut campus = rolling(CandidateVerdict::Applied).await;
        work(&mut campus, 40, Conduct::FailsAFifth).await;
        assert!(has_alert(&campus));

        work(&mut campus, 360, conduct).await;
        assert_eq!(campus.progress(), (1, ending));
        assert!(!has_alert(&campus));
    }
}

#[tokio::test]
async fn aborted_content_gets_only_a_warning_once_its_config_has_changed() {
    let campus = rolling(CandidateVerdict::Rejected("no".to_owned())).await;
    let admin = &campus.world.test.admin;
    let dry_run = RequestContext { dry_run: true, ..admin.clone() };
    let blind = RequestContext { dry_run: true, ..campus.world.key(&[Permission::DocumentWrite]).await };
    let expected =
        ["Guardian stopped the same change of k in default before: see change request 1 (rejected)"];

    assert!(warnings(&campus, admin, "3").await.is_empty());
    assert!(warnings(&campus, &blind, "2").await.is_empty());
    assert_eq!(warnings(&campus, &dry_run, "2").await, expected);
    assert_eq!(warnings(&campus, admin, "2").await, expected);
    assert!(warnings(&campus, admin, "2").await.is_empty(), "it changes nothing");
}

#[tokio::test]
async fn an_abort_by_a_person_is_not_repeated_and_causes_no_warning() {
    let campus = rolling(CandidateVerdict::Applied).await;
    let test = &campus.world.test;
    Box::pin(test.application.rollouts.abort(&test.admin, &first())).await.expect("aborted");

    let again = put_request("k", "2", BindingChange::Keep, Precondition::Present);
    let refusal =
        Box::pin(test.application.configs.put(&test.admin, again)).await.expect_err("it was stopped");
    assert!(refusal.to_string().contains("guardian change retry 1"), "{refusal}");
    for text in ["3", "2"] {
        assert!(warnings(&campus, &test.admin, text).await.is_empty());
    }
}

#[tokio::test]
async fn an_applied_request_says_what_it_has_shown_and_what_not() {
    let mut campus = rolling(CandidateVerdict::Applied).await;
    work(&mut campus, 610, Conduct::Works).await;
    for report in campus.live.values_mut() {
        report.changes.insert(1, CandidateVerdict::Applied);
    }
    work(&mut campus, 630, Conduct::Works).await;
    assert_eq!(campus.progress(), (2, Some(Ending::Applied)));

    let measures = shown(&campus).await.findings.groups.remove(0).measures;
    let with = |verdict| -> Vec<_> {
        measures
            .iter()
            .filter(|result| result.verdict == verdict)
            .map(|result| result.measure.name())
            .collect()
    };
    assert_eq!(with(MeasureVerdict::Passing), ["errors", "hang", "4xx", "duration", "traffic"]);
    assert_eq!(with(MeasureVerdict::Untested), ["cpu"]);
}

#[tokio::test]
async fn an_instance_that_still_hangs_after_the_abort_is_named_until_it_recovers() {
    let mut campus = rolling(CandidateVerdict::Applied).await;
    work(&mut campus, 220, Conduct::Hangs).await;
    assert_eq!(shown(&campus).await.reason_code.as_deref(), Some("hang"));

    let revision = campus.report("a1").applied;
    let canary = campus.live.get_mut("a1").expect("an instance");
    canary.changes.clear();
    canary.applied = revision;
    campus.pass(1, 1).await;
    assert!(shown(&campus).await.detail.contains("does not end work that already hangs"));

    work(&mut campus, 20, Conduct::Hangs).await;
    let victims = shown(&campus).await.not_recovered;
    assert_eq!(victims.iter().map(|victim| victim.name.as_str()).collect::<Vec<_>>(), ["a1"]);

    work(&mut campus, 20, Conduct::Works).await;
    assert!(shown(&campus).await.not_recovered.is_empty());
}
