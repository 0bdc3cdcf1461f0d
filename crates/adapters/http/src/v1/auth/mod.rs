//! Sign-in, refresh, sign-out, and operations of users on their own accounts.

mod account;
mod codes;
mod external;
mod factors;
mod security_keys;
mod sign_in;

use crate::state::Api;
use axum::Router;

pub(super) fn routes() -> Router<Api> {
    Router::new()
        .merge(sign_in::routes())
        .merge(account::routes())
        .merge(factors::routes())
        .merge(security_keys::routes())
        .merge(codes::routes())
        .merge(external::routes())
}
