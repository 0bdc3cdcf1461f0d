//! The instances that would not get a change, because they may not read its secrets.

use crate::candidates::changed_keys;
use crate::fleet::FleetTable;
use crate::ports::View;
use crate::request::RequestContext;
use domain::access::{Principal, authorize};
use domain::{Actor, ConfigId, EnvironmentId, Event, Permission, Resource, State, Timestamp};
use std::collections::BTreeSet;

const LISTED_MAX: usize = 100;

/// The first such instances as `ENVIRONMENT/ID`, among the readers of configs that the caller may read. Instances that
/// run as a user are left out, because the replicated state does not have their rights.
pub(crate) fn readers_without_permission(
    ctx: &RequestContext,
    view: &View,
    after: &State,
    fleet: &FleetTable,
    events: &[Event],
    now: Timestamp,
) -> Vec<String> {
    let mut layers = events.iter().filter_map(|event| match event {
        Event::ConfigPut(new) => Some(&new.id),
        Event::ConfigDeleted(gone) => Some(&gone.id),
        _ => None,
    });
    // The dry run of a project's first secret creates no seed.
    let layer = layers.find(|id| after.seed(&id.project).is_some() || after.marks(id).is_some());
    let Some(ConfigId { project, .. }) = layer else { return Vec::new() };

    let mut names = BTreeSet::new();
    for (name, keys) in changed_keys(&view.state, after, events) {
        let environment = EnvironmentId { project: project.clone(), name };
        let mut sealed: Vec<_> = keys.iter().map(|key| environment.config(key)).collect();
        sealed.retain(|id| {
            has_secrets(after, id)
                && ctx.require(view, Permission::DocumentRead, Resource::Config(id), now).is_ok()
        });
        if sealed.is_empty() {
            continue;
        }

        for instance in fleet.instances(&view.state, &environment) {
            let reader = Principal { actor: &instance.credential, user_rights: None };
            // The scope of an API key is the same for all its permissions, so one config decides.
            if !instance.has_left
                && matches!(instance.credential, Actor::ApiKey(_))
                && let Some(id) = sealed.iter().find(|id| instance.report.reads.covers(&id.key))
                && authorize(&view.state, reader, Permission::SecretRead, Resource::Config(id), now).is_err()
            {
                names.insert(format!("{}/{}", environment.name, instance.report.identity.name));
            }
        }
    }
    names.into_iter().take(LISTED_MAX).collect()
}

fn has_secrets(state: &State, id: &ConfigId) -> bool {
    state.stack(id).layers.iter().any(|layer| state.marks(&layer.id).is_some())
}
