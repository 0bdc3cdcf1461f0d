//! The changes whose harm a guard must not take for that of its own change.

use super::moment::RolloutMoment;
use super::report::InstanceReport;
use crate::time::SteadyTime;
use domain::{ChangeRequest, ConfigKey, Ending, EnvironmentId, GuardState, Revision, State, Timestamp};
use std::ops::Range;

/// A change whose rollout was aborted, or whose guard has failed it or was ended by another change, such as a kill.
#[derive(Clone, Copy, Debug)]
pub struct StoppedChange<'a> {
    pub(crate) request: &'a ChangeRequest,
    pub(crate) at: Timestamp,
    pub(crate) revision: Revision,
    /// Whether its guard has found a failure, which older guards may have left to it.
    pub(crate) has_failed_guard: bool,
    /// `None` while it is in force, because its undo was refused.
    replaced_at: Option<Timestamp>,
}

/// A change that reached all its readers at once, while a guard was watching.
#[derive(Clone, Debug)]
pub struct UnstagedChange {
    pub key: ConfigKey,
    pub revision: Revision,
    pub at: Timestamp,
}

impl<'a> StoppedChange<'a> {
    /// Those in the environment that were stopped after the revision.
    pub fn after(state: &'a State, environment: &EnvironmentId, revision: Revision) -> Vec<Self> {
        let stopped = state.changes(&environment.project).filter_map(Self::of);
        stopped
            .filter(|change| {
                change.revision > revision && change.request.environments.contains(&environment.name)
            })
            .map(|change| Self {
                replaced_at: change.replaced_at.or_else(|| change.repaired_at(state)),
                ..change
            })
            .collect()
    }

    /// The time in which a process of this instance that started has read the change; `None` unless the guard has failed it
    /// at a start.
    pub(crate) fn start_values(
        &self,
        report: &InstanceReport,
        moment: &RolloutMoment<'_>,
    ) -> Option<Range<SteadyTime>> {
        let is_read = self.has_failed_guard
            && self.request.start_wait().is_some()
            && self.request.changed_layers().any(|layer| report.reads.covers(&layer.key));
        let applied = self.request.end.as_ref().filter(|_| is_read)?;
        Some(moment.steady(applied.at)..self.replaced_at.map_or(SteadyTime::NEVER, |at| moment.steady(at)))
    }

    fn repaired_at(&self, state: &State) -> Option<Timestamp> {
        let rewritten =
            self.request.changed_layers().filter(|layer| state.layer_changed(layer) > Some(self.revision));
        rewritten.map(|layer| state.config(layer).map_or(self.at, |config| config.updated_at)).min()
    }

    pub(crate) fn of(request: &'a ChangeRequest) -> Option<Self> {
        let end = request.end.as_ref().filter(|_| request.rollout.is_some())?;
        if end.ending != Ending::Applied {
            return Some(Self {
                request,
                at: end.at,
                revision: end.revision,
                has_failed_guard: false,
                replaced_at: Some(end.at),
            });
        }

        let guard = request.guard()?;
        let has_failed_guard = matches!(guard.state, GuardState::Undone | GuardState::Failed);
        (has_failed_guard || guard.has_ended_early()).then_some(Self {
            request,
            at: guard.ends_at,
            revision: guard.revision,
            has_failed_guard,
            replaced_at: (guard.state != GuardState::Failed).then_some(guard.ends_at),
        })
    }
}

/// The guards that began after this one, in any of its environments. The gravest counts.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum NewerGuards {
    Absent,
    Calm,
    /// See [`RolloutDecision::suspects_failure`](crate::RolloutDecision::suspects_failure).
    Failing,
}
