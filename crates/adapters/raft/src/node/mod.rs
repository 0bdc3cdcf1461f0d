//! A node of the cluster: log, state, peers and openraft, and the tasks that keep them running.

mod auto_replace;
mod backup;
mod barrier;
mod by_name;
mod config;
mod election_timeout;
mod failover;
mod files;
mod fleet;
mod follow;
mod gathering;
mod heartbeat_pause;
mod identity;
mod increment;
mod jobs;
mod join;
mod known_leader;
mod large_commands;
mod leadership;
mod lifecycle;
mod live_leaders;
mod log_entries;
mod lost_changes;
mod lost_disk;
mod members;
mod membership;
mod missing;
mod peer;
mod platform;
mod proposal_batches;
mod propose;
mod purge;
mod read;
mod recover;
mod relay;
mod restore;
mod start;
mod state;
mod status;
mod timing;
pub(crate) mod upgrade;

pub use identity::{DataFolderError, stored_node_id};
#[cfg(test)]
mod tests;

pub use config::{NodeConfig, NodeMember};
pub use election_timeout::ElectionTimeout;
pub use files::StoredBytes;
pub use increment::read_backup_head;
pub use platform::{Machine, Platform};
pub use recover::{Survivor, SurvivorConfig};
pub use restore::{RestoredMember, restore_member};
pub use start::NodeError;
pub use status::{AppliedPosition, NodeHealth, NodeStats, READY_LAG_ENTRIES_MAX};

pub(crate) use state::{NodeState, RaftHandle};

use barrier::Barrier;
use std::fmt;
use std::sync::Arc;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// A running node. Implements the ports through which the application uses the replicated state.
pub struct RaftNode {
    shared: Arc<NodeState>,
    barrier: Barrier,
    tasks: TaskTracker,
    stop: CancellationToken,
}

impl fmt::Debug for RaftNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RaftNode").field("node_id", &self.shared.node_id).finish_non_exhaustive()
    }
}
