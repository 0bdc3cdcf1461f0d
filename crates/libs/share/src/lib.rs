//! The limiter for everything that tenants share on a node: a limit for each key first, then one for the node.
//!
//! A [`Share`] has a name for refusals and metrics. Waits end at the [`deadline()`] of the current request, so a request
//! that passes several limiters waits no longer than one that passes a single limiter. This crate knows nothing of
//! Guardian.

mod deadline;
mod list;
mod share;
#[cfg(test)]
mod tests;

pub use deadline::{deadline, with_deadline};
pub use list::ShareList;
pub use share::{Share, ShareLoad, SharePortion, ShareRefusal, ShareRules};
