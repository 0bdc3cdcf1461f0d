//! The changes for which instances of an environment may have to restart: those that roll out, and those that were
//! taken back.

use super::moment::elapsed;
use super::report::{CandidateVerdict, InstanceReport};
use crate::time::seconds;
use domain::{ChangeRequest, Ending, EnvironmentId, GuardState, Revision, State, Timestamp};
use std::ops::Range;

/// The changes that share the pace of an environment.
#[derive(Debug, Default)]
pub struct PacedChanges<'a> {
    pub rolling: Vec<&'a ChangeRequest>,
    pub recalled: Vec<RecalledChange<'a>>,
}

/// A change that was aborted or undone.
#[derive(Clone, Debug)]
pub struct RecalledChange<'a> {
    pub(crate) request: &'a ChangeRequest,
    at: Timestamp,
    /// The revisions in which it was the stable config; `None` after an abort.
    was_stable: Option<Range<Revision>>,
}

impl<'a> PacedChanges<'a> {
    pub fn of(state: &'a State, environment: &EnvironmentId, now: Timestamp) -> Self {
        let mut changes = Self::default();
        for request in state.changes(&environment.project) {
            if request.rollout.is_some() && request.environments.contains(&environment.name) {
                changes.rolling.extend(request.is_rolling().then_some(request));
                changes.recalled.extend(RecalledChange::of(request).filter(|change| change.is_paced(now)));
            }
        }
        changes
    }
}

impl<'a> RecalledChange<'a> {
    pub fn of(request: &'a ChangeRequest) -> Option<Self> {
        let end = request.end.as_ref().filter(|_| request.rollout.is_some())?;
        if end.ending != Ending::Applied {
            return Some(Self { request, at: end.at, was_stable: None });
        }

        let guard = request.guard().filter(|guard| guard.state == GuardState::Undone)?;
        Some(Self { request, at: guard.ends_at, was_stable: Some(end.revision..guard.revision) })
    }

    /// Whether instances that must restart to give it up still keep to the pace.
    pub fn is_paced(&self, now: Timestamp) -> bool {
        let is_recent = self
            .request
            .plan
            .as_ref()
            .is_some_and(|plan| elapsed(self.at, now) < seconds(plan.timeout_seconds));
        is_recent && self.request.rollout.as_ref().is_some_and(|rollout| !rollout.returns_at_once)
    }

    pub fn is_run_by(&self, report: &InstanceReport) -> bool {
        let number = self.request.id.number;
        let runs_as_stable = |revisions: &Range<Revision>| {
            revisions.contains(&report.applied)
                && self.request.changed_layers().any(|layer| report.reads.covers(&layer.key))
        };

        report.changes.get(&number) == Some(&CandidateVerdict::Applied)
            || report.vitals.pending.contains(&number)
            || self.was_stable.as_ref().is_some_and(runs_as_stable)
    }
}
