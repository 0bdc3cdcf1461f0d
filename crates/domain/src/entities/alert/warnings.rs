//! The rules of warnings: alerts that the leader raises while a condition holds.

use super::{Alert, AlertCause, AlertEvent, AlertState};
use crate::entities::rules::Decision;
use crate::{
    Actor, ChangeRequestId, Event, Permission, ProjectName, Rejection, Resource, ReviewRefusal, State,
};

impl State {
    /// The open or acknowledged alert with exactly this cause.
    pub fn warning(&self, project: &ProjectName, cause: &AlertCause) -> Option<&Alert> {
        self.alerts(project).find(|alert| alert.state != AlertState::Resolved && alert.cause == *cause)
    }
}

impl Decision<'_> {
    /// A new alert replaces an acknowledged one, so a cause never has two.
    pub(super) fn warn(
        &self,
        project: &ProjectName,
        cause: &AlertCause,
        is_present: bool,
    ) -> Result<Vec<Event>, Rejection> {
        self.require_system()?;
        self.existing_project(project)?;
        if let Some(number) = cause.change.filter(|_| is_present) {
            // Nothing would resolve a warning about a rollout that has just ended.
            let request = self.state.change(&ChangeRequestId { project: project.clone(), number });
            request
                .filter(|request| request.is_rolling() || request.is_guarded())
                .ok_or(ReviewRefusal::NotRolling(number))?;
        }

        let mut events = Vec::new();
        if let Some(alert) = self.state.warning(project, cause)
            && (!is_present || alert.state == AlertState::Acknowledged)
        {
            events.push(Event::Alert(AlertEvent::Resolved { id: alert.id.clone(), cause: cause.clone() }));
        }
        if is_present {
            self.state.add_alerts(&mut events, project, &Actor::System, vec![cause.clone()]);
        }
        Ok(events)
    }

    pub(super) fn set_secret_policy(
        &self,
        project: &ProjectName,
        max_age_ms: Option<i64>,
    ) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::ProjectWrite, Resource::Project(project))?;
        self.existing_project(project)?;
        Ok(vec![Event::Alert(AlertEvent::SecretPolicySet { project: project.clone(), max_age_ms })])
    }
}
