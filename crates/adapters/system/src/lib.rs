//! Sources of nondeterminism on this machine: the wall clock, new identifiers, and the timers of background jobs.
//!
//! The only crate that may read the wall clock.

mod clock;
mod ids;
mod jobs;

pub use clock::SystemClock;
pub use ids::RandomIds;
pub use jobs::JobRunner;
