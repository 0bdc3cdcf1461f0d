//! The warning that a change meets a freeze, now or at the time for which it is scheduled.

use crate::commit::{ChangeWarning, WarningCode};
use crate::request::{ChangeRoute, RequestContext};
use domain::{ChangeRequest, Impact, PolicyDemand, State, Timestamp};

/// `impact` must have only the environments that the caller may read. `request` is that of the change, if it has one.
pub(crate) fn freeze_warnings(
    ctx: &RequestContext,
    state: &State,
    impact: &Impact,
    request: Option<&ChangeRequest>,
    now: Timestamp,
) -> Vec<ChangeWarning> {
    if matches!(ctx.route, ChangeRoute::Emergency(_) | ChangeRoute::Undo(_)) {
        return Vec::new();
    }
    let window = request.map(|request| &request.window).or(ctx.route.schedule().map(|terms| &terms.window));
    let start = window.and_then(|window| window.not_before).filter(|start| *start > now);

    let warning = |demand: &PolicyDemand| {
        let until = state.policy(&demand.environment)?.rules.unbroken_freeze_at(start.unwrap_or(now))?.until;
        let name = &demand.environment.name;
        let time = start.map_or_default(|start| format!(" at {start}"));
        let message = format!("{name} is frozen{time}, which holds this change until {until}");
        Some(ChangeWarning::new(WarningCode::Frozen, message).in_environment(name))
    };
    impact.demands.iter().filter_map(warning).collect()
}
