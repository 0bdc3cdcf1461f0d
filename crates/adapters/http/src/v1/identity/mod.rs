//! Administration of users, roles, groups and organisations.

mod groups;
mod invitations;
mod members;
mod offboarding;
mod organisations;
mod personal_data;
mod roles;
mod user_ids;
mod users;

use crate::state::Api;
use axum::Router;

pub(super) fn routes() -> Router<Api> {
    Router::new()
        .merge(users::routes())
        .merge(user_ids::routes())
        .merge(offboarding::routes())
        .merge(personal_data::routes())
        .merge(invitations::routes())
        .merge(members::routes())
        .merge(roles::routes())
        .merge(groups::routes())
        .merge(organisations::routes())
}
