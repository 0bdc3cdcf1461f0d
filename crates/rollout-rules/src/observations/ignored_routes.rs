//! The routes that a change breaks on purpose. Other changes reach the same instances, and must not get the blame.

use super::moment::elapsed;
use crate::thresholds::calls::INTENT_LASTS;
use domain::{ConfigKey, Ending, EnvironmentId, KeyFilter, RouteId, RouteName, State, Timestamp};
use std::collections::BTreeSet;

/// The routes that one change request ignores.
#[derive(Clone, Debug)]
pub struct IgnoredRoutes {
    pub(crate) names: BTreeSet<RouteName>,
    pub(crate) changed_keys: Vec<ConfigKey>,
}

impl IgnoredRoutes {
    /// Of the requests that roll out in the environment, or were applied there lately.
    pub fn of(state: &State, environment: &EnvironmentId, now: Timestamp) -> Vec<Self> {
        let ignoring = state.changes(&environment.project).filter_map(|request| {
            let names = request.plan.as_ref()?.ignore_routes.as_ref()?;
            let applied = request.end.as_ref().filter(|end| end.ending == Ending::Applied);
            let is_recent = applied.is_some_and(|end| elapsed(end.at, now) < INTENT_LASTS);
            let is_in_force = request.is_rolling() || (is_recent && !request.is_undone());

            (is_in_force && request.environments.contains(&environment.name)).then(|| Self {
                names: names.clone(),
                changed_keys: request.changed_layers().map(|layer| layer.key.clone()).collect(),
            })
        });
        ignoring.collect()
    }

    /// Another service may have a route of the same name, which the change does not concern.
    pub fn reach(&self, reads: &KeyFilter) -> bool {
        self.changed_keys.iter().any(|key| reads.covers(key))
    }

    pub fn cover(&self, route: &RouteId) -> bool {
        self.names.contains(&route.name) || is_variant_of_any_route(route)
    }
}

/// Such a variant may fail only on the ignored route.
pub(crate) fn is_variant_of_any_route(route: &RouteId) -> bool {
    route.name.is_all_requests() && route.variant.is_some()
}
