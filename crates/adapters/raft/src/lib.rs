//! The Raft adapter: openraft's types, the log on disk, the state on disk, and the peer network.
//!
//! | Question | Begin with |
//! |---|---|
//! | Why is a write safe when its leader is lost? | `node/propose.rs` |
//! | Why is a linearizable read not stale? | `node/barrier.rs` |
//! | What is on disk when a write is acknowledged? | `log_store/mod.rs`, then `store/mod.rs` |
//! | How does a node start, and find its cluster? | `node/start.rs`, then `node/lifecycle.rs` |
//! | How does the membership change? | `node/members/mod.rs` |
//! | What happens when a disk fills up? | `space/mod.rs` |
//!
//! Code under the feature `simulation` injects faults, to prove that the simulation detects them. Skip it on a first
//! reading.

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
