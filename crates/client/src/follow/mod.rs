//! The rules of following an environment that this crate shares with the agent and `guardian run`. Those two also keep
//! configs that a cluster may have lost, so they hold the configs in a type of their own.

mod revision;
mod verdicts;

pub use revision::{RevisionCollector, UpdateStream, WatchRevision};
pub use verdicts::CandidateVerdicts;
