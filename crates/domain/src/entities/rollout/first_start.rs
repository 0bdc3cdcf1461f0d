//! The guard of a change that some services read only at their start (ADR 0062). It waits for the first process of each
//! such service that starts with the change, and then watches for its usual time.
//!
//! The leader sees the processes. The state has which services are awaited, so that a new leader goes on waiting.

use super::events::RolloutStep;
use super::findings::UntestedGuard;
use super::progress::{GuardState, RolloutGuard};
use super::start_wait::{AwaitedService, StartStep, StartWait};
use crate::entities::rules::Decision;
use crate::limits::{AWAITED_SERVICES_MAX, START_WAIT_MS, WAITING_GUARDS_PER_PROJECT_MAX};
use crate::{ChangeRequest, Event, Message, Rejection, ReviewRefusal, Revision, StageFindings, Timestamp};
use std::collections::BTreeSet;

/// Watches are ordered only this finely, because one process can begin several.
const ORDER_PRECISION_MS: i64 = 10_000;

impl RolloutGuard {
    /// Takes a step that was committed at this time.
    pub fn take(&mut self, step: &StartStep, ends_at: Timestamp, at: Timestamp) {
        (self.state, self.reason, self.ends_at) = (GuardState::Watching, Message::default(), ends_at);
        match (step, &mut self.starts) {
            (StartStep::Wait(awaited), starts) => {
                *starts = Some(StartWait { awaited: awaited.clone(), since: at, watch: None });
            }
            (StartStep::Watch(watch), Some(starts)) => starts.watch = Some(watch.clone()),
            (StartStep::Watch(_), None) => {}
        }
    }
}

impl ChangeRequest {
    /// Whether its guard judges nothing until a process starts with the change.
    pub fn awaits_start(&self) -> bool {
        self.is_guarded() && self.start_wait().is_some_and(|starts| starts.watch.is_none())
    }

    /// Whether it has a guard that judges now.
    pub fn is_watched(&self) -> bool {
        self.is_guarded() && !self.awaits_start()
    }

    /// `None` unless its guard has ever waited for a start.
    pub fn start_wait(&self) -> Option<&StartWait> {
        self.guard()?.starts.as_ref()
    }

    /// When its guard stops waiting for starts; `None` unless the request has ended.
    pub fn start_deadline(&self) -> Option<Timestamp> {
        self.end.as_ref().map(|end| deadline_after(end.at))
    }

    /// When its guard last began to judge.
    pub fn watch_began(&self) -> Option<Timestamp> {
        let watch = self.start_wait().and_then(|starts| starts.watch.as_ref());
        watch.map(|watch| watch.began_at).or(self.end.as_ref().map(|end| end.at))
    }

    /// Orders applied changes by when processes began to use them.
    pub fn order_of_use(&self) -> impl Ord + use<> {
        (self.watch_began().map(|began| began.0 / ORDER_PRECISION_MS), self.ended_revision())
    }
}

impl Decision<'_> {
    /// `after` is the revision of the step before.
    pub(super) fn await_start(
        &self,
        request: &ChangeRequest,
        after: Revision,
        step: &StartStep,
    ) -> Result<Vec<Event>, Rejection> {
        let guard = request.require_guarded()?;
        let at = self.proposal.at;
        let is_in_order = match step {
            StartStep::Wait(awaited) => {
                (1..=AWAITED_SERVICES_MAX).contains(&awaited.len())
                    && !(request.awaits_start() || request.has_open_switch_back())
            }
            // A watch begins again when another service joins it.
            StartStep::Watch(watch) => guard.starts.as_ref().is_some_and(|starts| {
                watch.services.is_subset(&starts.awaited)
                    && starts.watch.as_ref().is_none_or(|old| old.services.len() < watch.services.len())
            }),
        };
        if !is_in_order || request.rollout.as_ref().is_none_or(|rollout| rollout.stepped != after) {
            return Err(ReviewRefusal::StepOutdated.into());
        }

        match step {
            StartStep::Wait(_) if at < guard.ends_at => Err(ReviewRefusal::Baking(guard.ends_at).into()),
            StartStep::Wait(awaited) => Ok(self.begin_to_wait(request, awaited.clone())),
            StartStep::Watch(_) => {
                let ends_at = request.guard_end(at).unwrap_or(at);
                Ok(vec![request.stepped(RolloutStep::StartAwaited { step: step.clone(), ends_at })])
            }
        }
    }

    /// The events that let a guard wait. If too many of the project do, the oldest ends untested.
    pub(super) fn begin_to_wait(
        &self,
        request: &ChangeRequest,
        awaited: BTreeSet<AwaitedService>,
    ) -> Vec<Event> {
        let waiting: Vec<_> =
            self.state.guards_of(&request.id.project).filter(|other| other.awaits_start()).collect();
        let surplus = (waiting.len() + 1).saturating_sub(WAITING_GUARDS_PER_PROJECT_MAX);
        let mut events: Vec<_> =
            waiting[..surplus].iter().flat_map(|oldest| self.stop_waiting(oldest)).collect();

        let ends_at = request.start_deadline().unwrap_or(deadline_after(self.proposal.at));
        events.push(request.stepped(RolloutStep::StartAwaited { step: StartStep::Wait(awaited), ends_at }));
        events
    }

    /// The events that let the guards wait again whose values this request has replaced before any process had tested them.
    /// Its undo brings those values back.
    pub(super) fn wait_again_after(&self, undone: &ChangeRequest) -> Vec<Event> {
        let was_replaced = |request: &&ChangeRequest| {
            request.guard().is_some_and(|guard| {
                guard.has_ended_early() && Some(guard.revision) == undone.ended_revision()
            }) && request.start_deadline() > Some(self.proposal.at)
        };
        let replaced = self.state.changes(&undone.id.project).filter(was_replaced);
        let waits = replaced.filter_map(|request| {
            let step = StartStep::Wait(request.start_wait()?.awaited.clone());
            Some(request.stepped(RolloutStep::StartAwaited { step, ends_at: request.start_deadline()? }))
        });
        waits.collect()
    }

    /// The events that end a waiting guard before its time.
    pub(crate) fn stop_waiting(&self, request: &ChangeRequest) -> Vec<Event> {
        let earlier = request.rollout.as_ref().and_then(|rollout| rollout.findings.clone());
        let findings = StageFindings {
            untested_guard: Some(UntestedGuard::WITHOUT_START),
            ..earlier.unwrap_or_default()
        };
        self.guard_passed(request, &findings)
    }
}

fn deadline_after(applied_at: Timestamp) -> Timestamp {
    Timestamp(applied_at.0.saturating_add(START_WAIT_MS))
}
