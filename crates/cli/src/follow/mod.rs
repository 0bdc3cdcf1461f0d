//! Follows configs in memory, with a copy on disk as a fallback while no node is reachable.

mod acceptance;
mod follower;
mod outage;
mod pattern;
mod state;
mod state_folder;

pub use acceptance::ClusterAcceptance;
pub use follower::{Events, Follower, Replica, UpdateStream, Upstream, log_outages, log_retention};
pub use outage::{OutageLog, next_event, obstacle};
pub use pattern::{Pattern, selection};
#[cfg(test)]
pub use state::config;
pub use state::{ConfigsByKey, EventBatch, ReplicaState};
pub use state_folder::StateFolder;
