//! The routes that a change breaks on purpose. Other changes reach the same instances, and must not get the blame.

use super::moment::elapsed;
use crate::thresholds::routes::INTENT_LASTS;
use domain::{Ending, EnvironmentId, RouteName, State, Timestamp};

/// The routes ignored by the requests that roll out in the environment, or were applied there lately.
pub fn routes_ignored_in<'a>(
    state: &'a State,
    environment: &EnvironmentId,
    now: Timestamp,
) -> Vec<&'a RouteName> {
    let mut names = Vec::new();
    for request in state.changes(&environment.project) {
        let Some(ignored) = request.plan.as_ref().and_then(|plan| plan.ignore_routes.as_ref()) else {
            continue;
        };
        let is_recent = request
            .end
            .as_ref()
            .is_some_and(|end| end.ending == Ending::Applied && elapsed(end.at, now) < INTENT_LASTS);
        let is_in_force = request.is_rolling() || (is_recent && !request.is_undone());
        if is_in_force && request.environments.contains(&environment.name) {
            names.extend(ignored);
        }
    }
    names
}
