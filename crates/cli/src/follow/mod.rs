//! Follows configs in memory, with a copy on disk as a fallback while no node is reachable.

mod follower;
mod pattern;
mod state;
mod state_folder;

#[cfg(test)]
pub use follower::Events;
pub use follower::{Follower, Replica, Upstream};
pub use pattern::{Pattern, selection};
#[cfg(test)]
pub use state::config;
pub use state::{ConfigsByKey, EventBatch, ReplicaState};
pub use state_folder::StateFolder;
