//! The changes whose harm a guard must not take for that of its own change.

use super::moment::RolloutMoment;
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
            .collect()
    }

    /// The time in which a process that started has read its values; `None` unless it was applied, and a start has used it.
    pub(crate) fn start_values(&self, moment: &RolloutMoment<'_>) -> Option<Range<SteadyTime>> {
        let applied = self.request.end.as_ref().filter(|_| self.request.start_wait().is_some())?;
        // An undo that was refused has left the change in force.
        let end = if self.request.is_undone() { moment.steady(self.at) } else { SteadyTime::NEVER };
        Some(moment.steady(applied.at)..end)
    }

    pub(crate) fn of(request: &'a ChangeRequest) -> Option<Self> {
        let end = request.end.as_ref().filter(|_| request.rollout.is_some())?;
        if end.ending != Ending::Applied {
            return Some(Self { request, at: end.at, revision: end.revision, has_failed_guard: false });
        }

        let guard = request.guard()?;
        let has_failed_guard = matches!(guard.state, GuardState::Undone | GuardState::Failed);
        (has_failed_guard || guard.has_ended_early()).then_some(Self {
            request,
            at: guard.ends_at,
            revision: guard.revision,
            has_failed_guard,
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
