//! Under an automatic policy, a kill and the rollback of the last change need no stages. Nothing else passes as one.

mod kills;
mod rollbacks;

use crate::layered::*;
use crate::world::*;
use application::{
    ChangeResult, ChangeRoute, ChangeSummary, Error, RequestContext, Step, Transact, TransactionResult,
    WarningCode, WriteOutcome,
};
use domain::{
    BindingChange, ChangeKind, ChangeRequestId, Ending, ExemptionKind, LayerMode, Message, PlanStage,
    PolicyRules, Precondition, Reason, Rejection, ReviewOutcome, ReviewRefusal, RolloutPlan,
};
use std::fmt::Debug;

type Written<T> = Result<WriteOutcome<T>, Error>;

fn automatic() -> PolicyRules {
    let min_plan = Some(RolloutPlan::new(vec![PlanStage::new(5, 60)]));
    PolicyRules { automatic: Some(true), min_plan, ..PolicyRules::default() }
}

async fn protect(world: &World, name: &str, rules: PolicyRules) {
    let policies = &world.test.application.policies;
    Box::pin(policies.set(&world.test.admin, environment(name), rules, None)).await.expect("a new policy");
}

fn direct(world: &World) -> RequestContext {
    world.test.admin.clone()
}

fn proposing(world: &World) -> RequestContext {
    RequestContext { route: ChangeRoute::Propose(Box::default()), ..direct(world) }
}

fn urgent(world: &World) -> RequestContext {
    RequestContext { route: ChangeRoute::Emergency(Reason::parse("now").expect("text")), ..direct(world) }
}

fn trying(ctx: RequestContext) -> RequestContext {
    RequestContext { dry_run: true, ..ctx }
}

fn step(name: &str, key: &str, mode: LayerMode, text: &str) -> Step {
    Step::Put {
        id: of(name, key),
        content: content(text),
        mode: Some(mode),
        binding: BindingChange::Keep,
        expected: Precondition::Any,
        kind: ChangeKind::Update,
    }
}

/// Replaces a document of `default`.
fn whole(key: &str, text: &str) -> Step {
    step("default", key, LayerMode::Replace, text)
}

async fn transact(world: &World, ctx: &RequestContext, steps: Vec<Step>) -> Written<TransactionResult> {
    let request = Transact { steps, message: Message::default() };
    Box::pin(world.test.application.transactions.transact(ctx, request)).await
}

#[track_caller]
fn proposed<T: Debug>(outcome: Written<T>) -> ChangeSummary {
    match outcome {
        Ok(WriteOutcome::Proposed(request)) => request.item,
        other => panic!("{other:?}"),
    }
}

/// Proposes and applies a change. Under a policy, that starts its rollout.
async fn request(world: &World, steps: Vec<Step>) -> ChangeRequestId {
    let id = proposed(transact(world, &proposing(world), steps).await).request.id;
    Box::pin(world.test.application.changes.apply(&direct(world), &id)).await.expect("applied");
    id
}

fn ending(world: &World, id: &ChangeRequestId) -> Option<Ending> {
    world.test.node.state().change(id).expect("it exists").end.as_ref().map(|end| end.ending)
}

#[track_caller]
fn made<T: Debug>(outcome: Written<T>) -> ChangeResult<T> {
    outcome.and_then(WriteOutcome::changed).expect("it needs no stages")
}

#[track_caller]
fn refusal<T: Debug>(outcome: Result<T, Error>) -> ReviewRefusal {
    match outcome {
        Err(Error::Rejected(Rejection::Review(refusal))) => *refusal,
        other => panic!("{other:?}"),
    }
}

#[track_caller]
fn takes_stages<T: Debug>(outcome: Written<T>, case: &str) {
    let refusal = outcome.expect_err(case);
    assert!(refusal.to_string().contains("is protected by a rollout plan"), "{case}: {refusal:?}");
}

/// The numbers of the rollouts that the answer names as aborted.
fn aborted<T>(changed: &ChangeResult<T>) -> Vec<u64> {
    let warnings = changed.warnings.iter().filter(|warning| warning.code == WarningCode::RolloutAborted);
    warnings.filter_map(|warning| warning.message.rsplit(' ').next()?.parse().ok()).collect()
}

/// What the history says about the newest version of a config in `default`.
async fn recorded(world: &World, key: &str) -> Option<ExemptionKind> {
    let configs = &world.test.application.configs;
    let found = configs.get(&world.test.admin, &config(key), application::Moment::Now, FRESH).await;
    match found.expect("it exists").item.review_outcome.as_deref() {
        Some(ReviewOutcome::Exempt { kind }) => Some(*kind),
        _ => None,
    }
}
