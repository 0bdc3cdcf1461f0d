//! Turns the alarms of monitors into aborts and undos. The domain chooses the changes, and this module adds what only
//! the instances know.

use super::actions::ControllerAction;
use super::service::Rollouts;
use crate::candidates::keys_above;
use crate::cohorts::sentences::as_message;
use crate::ports::View;
use domain::{Alarm, AlarmStop, ChangeRequest, EnvironmentId, ProjectName, StageFindings, State, StopCode};

impl Rollouts {
    /// The changes of a project that its alarms stop now.
    pub(super) async fn alarm_actions<'a>(
        &self,
        view: &'a View,
        project: &'a ProjectName,
    ) -> Vec<(&'a ChangeRequest, ControllerAction)> {
        let state = &view.state;
        let stops = state
            .alarm_stops(project, self.replica.now(), |request, alarm| self.concerns(state, request, alarm));

        let mut actions = Vec::new();
        for AlarmStop { request, monitor, alarm } in stops {
            // A stop never depends on the reports.
            let found = self.cohorts.findings(&self.replica.system_context(), view, request).await;
            let findings = StageFindings { stop_code: Some(StopCode::Alarm), ..found.unwrap_or_default() };
            let reason = format!(
                "the alarm \"{}\" of the monitor \"{}\" began at {} in {}, after the change had arrived there",
                alarm.name,
                monitor.name.as_str(),
                alarm.began_at,
                alarm.environment
            );
            tracing::warn!(
                project = %project,
                change = request.id.number,
                reason_code = StopCode::Alarm.name(),
                monitor = %monitor.key.id,
                "a rollout has failed"
            );
            actions.push((request, ControllerAction::Stop(as_message(&reason), findings)));
        }
        actions
    }

    /// An alarm about one service concerns the changes that this service reads, and those that nobody reports on.
    fn concerns(&self, state: &State, request: &ChangeRequest, alarm: &Alarm) -> bool {
        let Some(service) = &alarm.service else { return true };
        let environment =
            EnvironmentId { project: request.id.project.clone(), name: alarm.environment.clone() };
        let keys = keys_above(state, request.changed_layers()).remove(&environment.name).unwrap_or_default();

        let mut readers = self.cohorts.fleet.instances(state, &environment);
        readers.retain(|instance| keys.iter().any(|key| instance.report.reads.covers(key)));
        let mut labels = readers.iter().flat_map(|instance| instance.report.identity.labels.iter());
        // After a restart, the readers may just not have reported yet.
        (readers.is_empty() && !self.cohorts.has_partial_fleet(state, &environment.project))
            || labels.any(|(name, value)| name.as_str() == "service" && value.as_str() == service)
    }
}
