//! Which changes the alarms of a project's monitors stop (ADR 0061).
//!
//! Nothing records that an alarm has acted. Its stops are in the change requests, and so a new leader, a second monitor
//! and a repeated delivery all come to the same result.

use super::progress::GuardState;
use crate::limits::ALARM_SETTLING_MS;
use crate::{Alarm, ApiKey, ChangeRequest, Ending, EnvironmentName, ProjectName, State, Timestamp};

/// A change that an alarm aborts or undoes now.
#[derive(Clone, Copy, Debug)]
pub struct AlarmStop<'a> {
    pub request: &'a ChangeRequest,
    pub monitor: &'a ApiKey,
    pub alarm: &'a Alarm,
}

impl State {
    /// `concerns` says whether a change can be the cause of an alarm, as far as the instances show that.
    pub fn alarm_stops<'a>(
        &'a self,
        project: &'a ProjectName,
        now: Timestamp,
        concerns: impl Fn(&ChangeRequest, &Alarm) -> bool,
    ) -> Vec<AlarmStop<'a>> {
        let mut stops: Vec<AlarmStop<'_>> = Vec::new();
        for (monitor, alarm) in self.firing_alarms(project) {
            let is_suspect = |request: &&ChangeRequest| request.precedes(alarm) && concerns(request, alarm);
            let mut stopped: Vec<_> = self.rollouts_of(project).filter(is_suspect).collect();
            if stopped.is_empty() {
                let newest =
                    self.guards_of(project).filter(is_suspect).max_by_key(|request| request.order_of_use());
                stopped
                    .extend(newest.filter(|suspect| !self.has_other_cause(suspect, alarm, now, &concerns)));
            }

            stopped.retain(|request| stops.iter().all(|stop| stop.request.id != request.id));
            stops.extend(stopped.into_iter().map(|request| AlarmStop { request, monitor, alarm }));
        }
        stops
    }

    /// Whether the alarm may stop a change that is rolling or guarded. If not, it never will.
    pub(crate) fn has_change_before(&self, project: &ProjectName, alarm: &Alarm) -> bool {
        self.rollouts_of(project).chain(self.guards_of(project)).any(|request| request.precedes(alarm))
    }

    /// Whether another change that was taken back after the suspect had arrived may be the cause. A monitor is slow, so its
    /// alarm can begin after that, and can end minutes after the trouble. After an undo it does nothing more, or it would
    /// undo one change after another.
    fn has_other_cause(
        &self,
        suspect: &ChangeRequest,
        alarm: &Alarm,
        now: Timestamp,
        concerns: impl Fn(&ChangeRequest, &Alarm) -> bool,
    ) -> bool {
        let settled = |stop: Timestamp| Timestamp(stop.0.saturating_add(ALARM_SETTLING_MS));
        self.changes(&suspect.id.project).any(|request| {
            let Some((stop, is_undo)) = request.stop_beside(suspect) else { return false };
            suspect.began_in(&alarm.environment) < Some(stop)
                && alarm.began_at < settled(stop)
                && (is_undo || now < settled(stop))
                && request.began_in(&alarm.environment).is_some_and(|began| began < alarm.began_at)
                && concerns(request, alarm)
        })
    }
}

impl ChangeRequest {
    /// Whether it reached the alarm's environment before the alarm began. What ends harm is never an alarm's cause.
    fn precedes(&self, alarm: &Alarm) -> bool {
        let cohort = self.rollout.as_ref().and_then(|rollout| rollout.cohort.as_ref());
        !(self.is_way_back() || self.is_kill() || self.ends().is_some())
            && cohort.is_some_and(|cohort| cohort.environments.contains(&alarm.environment))
            && self.began_in(&alarm.environment).is_some_and(|began| began < alarm.began_at)
    }

    /// The start of its first stage in the environment, or of the first process that its guard has waited for.
    fn began_in(&self, environment: &EnvironmentName) -> Option<Timestamp> {
        if let Some(starts) = self.start_wait() {
            let watch = starts.watch.as_ref()?;
            return watch
                .services
                .iter()
                .any(|service| service.environment == *environment)
                .then_some(watch.began_at);
        }
        if self.has_skipped_bakes() && self.guard().is_some() {
            return self.watch_began().filter(|_| self.environments.contains(environment));
        }

        let mut stages = self.rollout.as_ref()?.stages.iter().zip(&self.plan.as_ref()?.stages);
        let first = stages.find(|(_, stage)| stage.reaches(environment));
        first.filter(|_| self.environments.contains(environment)).map(|(start, _)| start.at)
    }

    /// When it was taken back, and whether its guard did that or tried to. A guard ends early after a rollback, but also
    /// when the suspect replaces its values.
    fn stop_beside(&self, suspect: &Self) -> Option<(Timestamp, bool)> {
        let Some(guard) = self.guard() else {
            return self.end.as_ref().filter(|end| end.ending == Ending::Aborted).map(|end| (end.at, false));
        };
        let is_undo = matches!(guard.state, GuardState::Undone | GuardState::Failed);
        let is_overwritten = guard.has_ended_early() && Some(guard.revision) > suspect.ended_revision();
        (is_undo || is_overwritten).then_some((guard.ends_at, is_undo))
    }

    pub(super) fn ended_revision(&self) -> Option<crate::Revision> {
        self.end.as_ref().map(|end| end.revision)
    }
}
