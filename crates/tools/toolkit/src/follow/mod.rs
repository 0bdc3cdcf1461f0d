//! Follows configs in memory, with a copy on disk as a fallback while no node is reachable.

mod acceptance;
mod follower;
mod identity;
mod outage;
mod participant;
mod pattern;
mod replica;
pub mod secrets;
mod state;
mod state_folder;

pub use acceptance::ClusterAcceptance;
pub use follower::{ClusterUpstream, Events, Follower, Upstream, log_outages, log_retention};
pub use identity::{host_id, instance_options};
pub use outage::{OutageLog, next_event, obstacle};
pub use participant::*;
pub use pattern::{Pattern, selection};
pub use replica::Replica;
pub use state::{ConfigsByKey, ReplicaState};
pub use state_folder::StateFolder;
