//! Finds a route that worked before a change, and has only failed, refused or redirected since.
//!
//! Signals judge a service as a whole, so they miss a small route, and need more events than a few instances have. But
//! a few bad results *in a row* are already unlikely. Instances count these *runs* themselves.
//!
//! `runs` weighs the runs of a service group, also for the alert after a change. `verdict` holds or aborts a rollout.

mod runs;
mod verdict;

pub use runs::{RouteSuspicion, RouteWitness, gravest_route};
pub(super) use verdict::RouteMemory;
