//! The leader that this node knows, for requests that wait until it changes.
//!
//! openraft's metrics change with every message of the leader. A request that waited on them would be woken each time,
//! from another thread.

use super::state::RaftHandle;
use crate::type_config::NodeId;
use openraft::async_runtime::WatchReceiver as _;
use std::mem;
use tokio::sync::watch;

/// A channel that changes only with the leader. It closes when openraft stops.
pub(super) fn watch_leader(raft: &RaftHandle) -> watch::Receiver<Option<NodeId>> {
    let mut metrics = raft.server_metrics();
    let (sender, receiver) = watch::channel(metrics.borrow_watched().current_leader);
    tokio::spawn(async move {
        while metrics.changed().await.is_ok() {
            let leader = metrics.borrow_watched().current_leader;
            sender.send_if_modified(|known| mem::replace(known, leader) != leader);
        }
    });
    receiver
}
