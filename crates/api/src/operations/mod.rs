//! Every operation of the API, declared once. The server's router, `openapi.yaml` and the calls of Rust clients follow
//! from these declarations. A declaration gives:
//!
//! - a function, such as [`get_webhook()`], which builds the request for a client;
//! - a module of the same name, whose `OPERATION` describes it for the server and for the document.
//!
//! The first line of its doc comment is its summary in the document, and the rest is its description.

mod account;
mod api_keys;
mod audit;
mod batches;
mod changes;
mod cluster;
mod configs;
mod enrolment;
mod fleet;
mod grants;
mod node;
mod overview;
pub mod parameters;
mod projects;
pub mod refusals;
mod rollouts;
mod schemas;
mod sign_in;
mod transfer;
mod users;
mod webhooks;

pub use account::*;
pub use api_keys::*;
pub use audit::*;
pub use batches::*;
pub use changes::*;
pub use cluster::*;
pub use configs::*;
pub use enrolment::*;
pub use fleet::*;
pub use grants::*;
pub use node::*;
pub use overview::*;
pub use projects::*;
pub use rollouts::*;
pub use schemas::*;
pub use sign_in::*;
pub use transfer::*;
pub use users::*;
pub use webhooks::*;

use crate::operation::ApiOperation;

/// All operations.
pub fn all() -> impl Iterator<Item = &'static ApiOperation> {
    let topics = [
        account::DECLARED,
        api_keys::DECLARED,
        audit::DECLARED,
        batches::DECLARED,
        changes::DECLARED,
        cluster::DECLARED,
        configs::DECLARED,
        enrolment::DECLARED,
        fleet::DECLARED,
        grants::DECLARED,
        node::DECLARED,
        overview::DECLARED,
        projects::DECLARED,
        rollouts::DECLARED,
        schemas::DECLARED,
        sign_in::DECLARED,
        transfer::DECLARED,
        users::DECLARED,
        webhooks::DECLARED,
    ];
    topics.into_iter().flatten().copied()
}
