//! What the background jobs of a node need of it.

use super::RaftNode;
use application::jobs::{JobBoard, Leadership};
use openraft::async_runtime::WatchReceiver as _;

impl RaftNode {
    /// The board whose jobs this node reports to the other members.
    pub fn jobs(&self) -> &JobBoard {
        &self.shared.jobs
    }
}

impl Leadership for RaftNode {
    fn term(&self) -> Option<u64> {
        let metrics = self.shared.raft.server_metrics();
        let now = metrics.borrow_watched();
        now.state.is_leader().then_some(now.vote.leader_id.term)
    }
}
