//! The replicated state of a rollout, and what each step does to it.

use super::values::{CANDIDATE, Second, environment, name, wall_time};
use crate::NextStep;
use domain::{
    Actor, ChangeEnd, ChangeRequest, ChangeRequestId, ChangeSubject, ChangeTarget, ChangeWindow, ConfigKey,
    Digest, Ending, GuardState, Message, Permission, PlanStage, Revision, Rollout, RolloutGuard, RolloutPlan,
    StageFindings, StageStart, StartReaders, StartStep,
};
use std::collections::BTreeSet;
use std::sync::Arc;

const START: Revision = Revision(10);

pub(super) fn rolling_request(keys: &BTreeSet<ConfigKey>) -> ChangeRequest {
    let target = |key| ChangeTarget {
        subject: ChangeSubject::Config(environment("prod").config(key)),
        permission: Permission::DocumentWrite,
        version: 1,
        is_guarded: true,
        base: None,
        is_plain: true,
        was_pinned: false,
        scheduled: None,
    };
    let plan = RolloutPlan { timeout_seconds: 100, ..RolloutPlan::new(vec![PlanStage::new(25, 60)]) };
    let rollout = Rollout {
        revision: START,
        started_at: wall_time(0),
        started_by: Actor::System,
        stepped: START,
        schemas: BTreeSet::new(),
        stages: Vec::new(),
        is_paused: false,
        is_released: false,
        findings: None,
        cohort: None,
        guard: None,
        returns_at_once: false,
        pause: None,
        switch_backs: Vec::new(),
    };

    ChangeRequest {
        edit: None,
        id: ChangeRequestId { project: name("shop"), number: CANDIDATE },
        digest: Digest::default(),
        message: Message::default(),
        author: Actor::System,
        excluded: BTreeSet::new(),
        is_by_writer: true,
        created_at: wall_time(0),
        revision: START,
        window: ChangeWindow::default(),
        targets: keys.iter().map(target).collect(),
        environments: [name("prod")].into(),
        approvals: Vec::new(),
        comments: Vec::new(),
        replaces: None,
        plan: Some(Box::new(plan)),
        waive: BTreeSet::new(),
        rollout: Some(Box::new(rollout)),
        end: None,
        body_bytes: 0,
        has_cohort_rules: true,
        direction: Some(domain::ChangeDirection::Forward),
        rules_version: domain::FORMAT_VERSION_MAX,
        exemption: None,
        retries: None,
        follows: Vec::new(),
        assistant: None,
    }
}

/// Returns whether the step ends a stage or the guard.
pub(super) fn commit(
    request: &mut ChangeRequest,
    step: NextStep,
    at_start: StartReaders,
    now: Second,
) -> bool {
    let rollout = request.rollout.as_mut().expect("a rollout");
    let at = wall_time(now);
    rollout.stepped = rollout.stepped.next();

    match step {
        NextStep::Admit(wave) => {
            let cohort = Arc::make_mut(rollout.cohort.get_or_insert_default());
            cohort.members.retain(|tag, _| !wave.removed.contains(tag));
            cohort.members.extend(wave.admitted);
            cohort.groups = wave.groups;
            cohort.opened_at = cohort.opened_at.or(wave.opens.then_some(at));

            let at = rollout.stages.get(wave.stage).map_or(at, |begun| begun.at);
            set_stage(rollout, wave.stage, StageStart { threshold: 0, expected: wave.expected, at })
        }
        NextStep::Apply => {
            let guard_seconds = request.plan.as_ref().and_then(|plan| plan.guard_seconds);
            rollout.guard = guard_seconds.map(|seconds| RolloutGuard {
                starts: None,
                state: GuardState::Watching,
                reason: Message::default(),
                ends_at: wall_time(now + Second::from(seconds)),
                revision: rollout.stepped,
            });
            let awaited = at_start.are_all.then(|| at_start.services.clone());
            rollout.findings = Some(StageFindings { at_start, ..StageFindings::default() });
            close(request, Ending::Applied, now);
            if let Some(awaited) = awaited {
                await_start(request, &StartStep::Wait(awaited), now);
            }
            true
        }
        NextStep::AwaitStart(step) => {
            await_start(request, &step, now);
            false
        }
        NextStep::SkipBakes => {
            close(request, Ending::Applied, now);
            true
        }
        NextStep::PassGuard => true,
    }
}

fn await_start(request: &mut ChangeRequest, step: &StartStep, now: Second) {
    let guard_seconds = request.plan.as_ref().and_then(|plan| plan.guard_seconds).unwrap_or(0);
    let ends_at = match step {
        StartStep::Wait(_) => request.start_deadline().expect("it is applied"),
        StartStep::Watch(_) => wall_time(now + Second::from(guard_seconds)),
    };
    if let Some(guard) = request.rollout.as_mut().and_then(|rollout| rollout.guard.as_mut()) {
        guard.take(step, ends_at, wall_time(now));
    }
}

pub(super) fn close(request: &mut ChangeRequest, ending: Ending, now: Second) {
    let revision = request.rollout.as_ref().expect("a rollout").stepped;
    request.end = Some(ChangeEnd {
        ending,
        reason: Message::default(),
        by: Actor::System,
        at: wall_time(now),
        revision,
    });
}

/// Returns whether that ends the stage before.
fn set_stage(rollout: &mut Rollout, index: usize, start: StageStart) -> bool {
    let begins = index == rollout.stages.len();
    rollout.is_released &= !begins;
    rollout.stages.truncate(index);
    rollout.stages.push(start);
    begins && index > 0
}
