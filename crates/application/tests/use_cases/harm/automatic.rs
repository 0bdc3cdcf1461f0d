//! Rollouts under an automatic policy: those that nothing can test, and several guards at one time.

use super::shop::{Conduct, count_work};
use crate::fleet_time::{Campus, first};
use crate::rollout_reasons::shown;
use crate::world::{World, config, content, context, environment};
use application::fleet::CandidateVerdict;
use application::{Step, Transact};
use domain::{
    Actor, AlertKind, BindingChange, ChangeCommand, ChangeKind, ChangeRequest, ChangeRequestId, Command,
    Ending, GuardState, Message, Outcome, PlanStage, PolicyRules, Precondition, RequestTerms, ReviewRefusal,
    RolloutPlan, StageFindings, UntestedRule,
};

async fn protect(campus: &Campus, is_automatic: bool) {
    let plan = RolloutPlan {
        guard_seconds: Some(600),
        max_unavailable_percent: Some(100),
        untested: Some(UntestedRule::Allow),
        ..RolloutPlan::new(vec![PlanStage::new(100, 60)])
    };
    let rules = PolicyRules {
        approvals: 0,
        automatic: Some(is_automatic),
        min_plan: Some(plan),
        ..PolicyRules::default()
    };

    let test = &campus.world.test;
    let policies = &test.application.policies;
    Box::pin(policies.set(&test.admin, environment("default"), rules, None)).await.expect("protected");
}

async fn protected(names: &[&'static str], is_automatic: bool) -> Campus {
    let mut campus = Box::pin(Campus::new(names)).await;
    protect(&campus, is_automatic).await;
    work(&mut campus, 120, Conduct::Works).await;
    campus
}

/// Starts the change request with this number, which writes a key of its own.
async fn start(campus: &Campus, number: u64) {
    let step = Step::Put {
        id: config(&format!("k{number}")),
        content: content("2"),
        mode: None,
        binding: BindingChange::Keep,
        expected: Precondition::Any,
        kind: ChangeKind::Update,
    };
    let transact = Transact { steps: vec![step], message: Message::default() };

    let test = &campus.world.test;
    let changes = &test.application.changes;
    Box::pin(changes.submit(&test.admin, transact, RequestTerms::default())).await.expect("submitted");
    Box::pin(changes.apply(&test.admin, &ChangeRequestId { number, ..first() })).await.expect("started");
}

fn request(campus: &Campus, number: u64) -> ChangeRequest {
    campus.world.test.node.state().change(&ChangeRequestId { number, ..first() }).expect("it exists").clone()
}

/// The instances work, and take the stable configs and every candidate that has reached them.
async fn work(campus: &mut Campus, seconds: u64, conduct: Conduct) {
    for _ in 0..seconds / 10 {
        let state = campus.world.test.node.state();
        let begun = state
            .rollouts()
            .filter(|request| request.rollout.as_ref().is_some_and(|rollout| rollout.cohort.is_some()));
        let candidates: Vec<_> =
            begun.map(|request| (request.id.number, CandidateVerdict::Applied)).collect();

        for report in campus.live.values_mut() {
            report.applied = state.revision();
            report.changes = candidates.iter().cloned().collect();
            count_work(report, conduct);
        }
        Box::pin(campus.pass(1, 10)).await;
    }
}

async fn roll_out(campus: &mut Campus, number: u64) {
    start(campus, number).await;
    work(campus, 110, Conduct::Works).await;
    assert!(request(campus, number).is_guarded());
}

fn has_alert(campus: &Campus) -> bool {
    campus.world.test.node.state().unresolved_alerts_of_kind(AlertKind::UntestedGuard).next().is_some()
}

#[tokio::test]
async fn an_unread_change_is_applied_at_once_on_a_node_that_has_just_started() {
    let mut campus = Campus::just_started(Box::new(Box::pin(World::new()).await));
    protect(&campus, true).await;
    start(&campus, 1).await;
    campus.pass(2, 1).await;

    assert_eq!(campus.progress(), (0, Some(Ending::Applied)));
    assert!(campus.request().has_skipped_bakes() && campus.request().guard().is_none());
    let progress = shown(&campus).await;
    assert_eq!(progress.untested, [config("k1")]);
    assert!(progress.detail.contains("nothing has tested it"), "{}", progress.detail);
}

#[tokio::test]
async fn a_policy_that_is_not_automatic_keeps_its_bakes() {
    let mut campus = protected(&[], false).await;
    start(&campus, 1).await;
    campus.pass(50, 1).await;
    assert_eq!(campus.progress(), (1, None));
}

#[tokio::test]
async fn the_state_refuses_to_skip_bakes_without_an_automatic_policy_or_after_a_stage_has_begun() {
    for (is_automatic, seconds, refusal) in
        [(false, 0, ReviewRefusal::StageHeld), (true, 30, ReviewRefusal::StepOutdated)]
    {
        let mut campus = protected(&["a1"], is_automatic).await;
        start(&campus, 1).await;
        work(&mut campus, seconds, Conduct::Works).await;

        let finish = ChangeCommand::Finish {
            id: first(),
            after: campus.request().rollout.expect("started").stepped,
            command: Box::new(Command::Transact { operations: Vec::new(), message: Message::default() }),
            findings: Some(Box::new(StageFindings { skipped_bakes: true, ..StageFindings::default() })),
        };
        let test = &campus.world.test;
        let outcome =
            test.node.apply(&test.ports.env.proposal(&context(Actor::System), Command::Change(finish)));
        assert_eq!(
            outcome,
            Outcome::Rejected { revision: test.node.state().revision(), rejection: refusal.into() }
        );
    }
}

#[tokio::test]
async fn a_new_leader_waits_a_minute_for_readers() {
    let mut campus = protected(&[], true).await;
    campus.term += 1;
    start(&campus, 1).await;
    campus.pass(59, 1).await;
    assert_eq!(shown(&campus).await.reason_code.as_deref(), Some("awaiting_readers"));

    campus.pass(2, 1).await;
    assert!(campus.request().has_skipped_bakes());
}

#[tokio::test]
async fn a_dead_node_delays_unread_changes_only_in_its_first_minute() {
    let mut campus = Campus::just_started(Box::new(Box::pin(World::new()).await));
    campus.world.test.application.exchange.set_peers(&[2]);
    protect(&campus, true).await;
    start(&campus, 1).await;
    campus.pass(58, 1).await;
    assert_eq!(campus.progress(), (0, None));

    campus.pass(3, 1).await;
    start(&campus, 2).await;
    campus.pass(2, 1).await;
    assert!(request(&campus, 1).has_skipped_bakes() && request(&campus, 2).has_skipped_bakes());
}

#[tokio::test]
async fn of_three_changes_within_one_guard_only_the_bad_one_is_stopped() {
    for fails_in_guard in [false, true] {
        let mut campus = protected(&["a1", "a2"], true).await;
        roll_out(&mut campus, 1).await;
        roll_out(&mut campus, 2).await;
        start(&campus, 3).await;
        work(&mut campus, if fails_in_guard { 110 } else { 30 }, Conduct::Works).await;
        assert_eq!(request(&campus, 3).is_guarded(), fails_in_guard);

        while request(&campus, 3).is_rolling() || request(&campus, 3).is_guarded() {
            work(&mut campus, 10, Conduct::FailsAFifth).await;
        }
        assert!(request(&campus, 1).is_guarded() && request(&campus, 3).stop_code().is_some());

        // The next report still has failures from before the stop.
        work(&mut campus, 10, Conduct::FailsAFifth).await;
        work(&mut campus, 600, Conduct::Works).await;
        for number in [1, 2] {
            assert_eq!(request(&campus, number).guard().map(|guard| guard.state), Some(GuardState::Passed));
        }
    }
}

#[tokio::test]
async fn an_older_guard_undoes_its_change_if_the_failures_outlast_the_newer_one() {
    let mut campus = protected(&["a1", "a2"], true).await;
    roll_out(&mut campus, 1).await;
    roll_out(&mut campus, 2).await;
    work(&mut campus, 360, Conduct::FailsAFifth).await;
    assert!(request(&campus, 2).is_undone() && request(&campus, 1).is_guarded());

    work(&mut campus, 380, Conduct::FailsAFifth).await;
    assert!(request(&campus, 1).is_undone());
}

#[tokio::test]
async fn a_guard_without_work_is_untested_and_has_an_alert_until_a_reader_works() {
    for (is_automatic, state) in [(true, GuardState::Untested), (false, GuardState::Passed)] {
        let mut campus = protected(&["a1"], is_automatic).await;
        roll_out(&mut campus, 1).await;
        work(&mut campus, 660, Conduct::Idles).await;

        assert_eq!(campus.request().guard().map(|guard| guard.state), Some(state));
        assert_eq!(
            shown(&campus).await.detail,
            "The change is applied, but its guard is untested: its instances had no work."
        );
        assert!(has_alert(&campus));

        work(&mut campus, 10, Conduct::Works).await;
        assert!(!has_alert(&campus));
    }
}
