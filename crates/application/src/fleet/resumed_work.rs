//! Resolves the alert about an untested guard. The end of that guard has opened it.

use super::table::FleetTable;
use domain::{Alert, AlertCommand, AlertKind, ChangeRequestId, EnvironmentId, State};

/// The commands that resolve the alerts whose changes have a working reader again.
pub(super) fn resumed_work(state: &State, table: &FleetTable) -> Vec<AlertCommand> {
    let alerts = state.unresolved_alerts_of_kind(AlertKind::UntestedGuard);
    let resolve = |alert: &Alert| AlertCommand::Warn {
        project: alert.id.project.clone(),
        cause: alert.cause.clone(),
        is_present: false,
    };
    alerts.filter(|alert| is_over(alert, state, table)).map(resolve).collect()
}

fn is_over(alert: &Alert, state: &State, table: &FleetTable) -> bool {
    let project = &alert.id.project;
    let id = alert.cause.change.map(|number| ChangeRequestId { project: project.clone(), number });
    // Without the request, nothing could ever resolve the alert.
    let Some(request) = id.and_then(|id| state.change(&id)) else { return true };

    let keys = request.changed_layers().map(|layer| layer.key.clone()).collect();
    request.environments.iter().any(|name| {
        let instances =
            table.histories(state, &EnvironmentId { project: project.clone(), name: name.clone() });
        instances
            .iter()
            .any(|instance| instance.is_present() && instance.has_work() && instance.reads_any(&keys))
    })
}
