//! The Raft adapter: openraft's types, the log on disk, the state on disk, and the peer network.

mod apply_batch;
pub mod codec;
pub mod delta_start;
mod disk;
pub mod log_store;
pub mod network;
mod node;
pub mod observe;
#[cfg(feature = "simulation")]
mod planted_faults;
mod request_id;
pub mod space;
pub mod state_machine;
pub mod store;
pub mod type_config;

pub use node::{
    AppliedPosition, DataFolderError, ElectionTimeout, Machine, NodeConfig, NodeError, NodeHealth,
    NodeMember, NodeStats, Platform, READY_LAG_ENTRIES_MAX, RaftNode, RestoredMember, StoredBytes, Survivor,
    SurvivorConfig, read_backup_head, restore_member, stored_node_id,
};
pub use request_id::random_request_id;

#[cfg(test)]
mod suite;
#[cfg(test)]
mod testing;
