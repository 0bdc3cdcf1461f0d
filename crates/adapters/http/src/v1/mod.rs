//! Version 1 of the API: one file per kind of resource. Bodies are in the crate `guardian-api`.

mod access;
mod actors;
mod alarms;
mod all_projects;
mod api_keys;
mod audit;
mod auth;
mod backup;
mod bindings;
mod changes;
mod cluster;
mod configs;
mod contracts;
mod copies;
mod diff;
mod environments;
mod events;
mod export;
mod folders;
mod history;
mod identity;
mod import;
pub(crate) mod instances;
mod jobs;
mod join_tokens;
mod key_overview;
mod last_uses;
mod limited;
mod lists;
mod names;
mod optional;
mod outcome;
mod overview;
mod patch;
mod plans;
mod platform_keys;
mod policies;
mod projects;
mod promotions;
mod purges;
pub(crate) mod rollback;
mod rollouts;
mod schemas;
mod secret_key;
mod secret_policy;
mod transactions;
mod wait;
mod watch;
mod watching;
mod webhooks;

use crate::state::Api;
use axum::Router;

/// Every operation below `/api/v1`.
pub(crate) fn routes() -> Router<Api> {
    Router::new()
        .merge(projects::routes())
        .merge(purges::routes())
        .merge(secret_policy::routes())
        .merge(environments::routes())
        .merge(schemas::routes())
        .merge(configs::routes())
        .merge(lists::routes())
        .merge(bindings::routes())
        .merge(patch::routes())
        .merge(watch::routes())
        .merge(events::routes())
        .merge(overview::routes())
        .merge(last_uses::routes())
        .merge(all_projects::routes())
        .merge(history::routes())
        .merge(diff::routes())
        .merge(rollback::routes())
        .merge(transactions::routes())
        .merge(promotions::routes())
        .merge(copies::routes())
        .merge(plans::routes())
        .merge(changes::routes())
        .merge(rollouts::routes())
        .merge(alarms::routes())
        .merge(policies::routes())
        .merge(instances::routes())
        .merge(contracts::routes())
        .merge(folders::routes())
        .merge(webhooks::routes())
        .merge(export::routes())
        .merge(import::routes())
        .merge(api_keys::routes())
        .merge(platform_keys::routes())
        .merge(join_tokens::routes())
        .merge(auth::routes())
        .merge(identity::routes())
        .merge(access::routes())
        .merge(limited::routes())
        .merge(audit::routes())
        .merge(cluster::routes())
        .merge(jobs::routes())
        .merge(secret_key::routes())
        .merge(key_overview::routes())
        .merge(backup::routes())
}
