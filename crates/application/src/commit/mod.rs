//! The way of a command into the replicated state, which all use cases share: attempts, dry runs and commits.

pub(crate) mod attempts;
pub(crate) mod change_result;
pub(crate) mod checks;
pub(crate) mod core;
pub(crate) mod effects;
mod routes;
pub(crate) mod trial;
pub(crate) mod trial_archive;
pub(crate) mod write_queues;
