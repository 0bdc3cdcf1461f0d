//! The limiter for everything that tenants share on a node: a limit for each key first, then one for the node.
//!
//! A [`Limiter`] has a name for refusals and metrics. Waits end at the [`deadline()`] of the current request, so a request
//! is refused before its timeout, however many limiters it passes. This crate knows nothing of Guardian.

mod deadline;
mod limiter;
mod list;
mod ordered_lock;
#[cfg(test)]
mod tests;

pub use deadline::{RequestTimes, arrival, deadline, extend_deadline, with_deadline};
pub use limiter::{Limiter, LimiterLoad, LimiterPortion, LimiterRefusal, LimiterRules};
pub use list::LimiterList;
