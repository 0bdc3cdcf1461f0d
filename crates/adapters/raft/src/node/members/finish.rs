//! Finishes interrupted membership changes: the replicated state has recorded the change, but the Raft membership does
//! not reflect it yet. This happens if the request timed out or the leader failed.

use super::admit::check_free;
use super::{MembershipChange, is_voter, peer_info};
use crate::network::ChangeError;
use crate::node::NodeState;
use crate::type_config::{NodeId, RaftMembership};
use bytes::Bytes;
use domain::{Admission, MemberChanges, MemberId};
use openraft::async_runtime::WatchReceiver as _;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The interval between checks.
const INTERVAL: Duration = Duration::from_millis(500);
/// Time limit of one attempt. Shorter than `TURN_TIMEOUT`, so that a membership request can wait for the attempt to end
/// instead of failing as busy.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(1500);
/// Minimum time between two log lines about failed attempts.
const LOG_INTERVAL: Duration = Duration::from_mins(1);

/// Finishes interrupted changes while this node leads. Never returns.
pub(in crate::node) async fn finish_interrupted_changes(shared: Arc<NodeState>) {
    let mut next_log = Instant::now();
    loop {
        sleep(INTERVAL).await;
        if !shared.raft.is_leader() || !is_unfinished(&shared) {
            continue;
        }

        // A change that a request is still making also looks unfinished. That request holds the lock.
        let Ok(_turn) = shared.changing.try_lock() else { continue };
        let deadline = Instant::now() + ATTEMPT_TIMEOUT;
        match (MembershipChange { shared: &shared, payload: Bytes::new(), deadline }).finish().await {
            Ok(()) => tracing::info!("interrupted membership change completed"),
            Err(error) if Instant::now() >= next_log => {
                next_log = Instant::now() + LOG_INTERVAL;
                tracing::warn!(%error, "interrupted membership change not completed yet: retrying");
            }
            Err(_) => {}
        }
    }
}

fn is_unfinished(shared: &NodeState) -> bool {
    let stored = shared.raft.server_metrics().borrow_watched().membership_config.clone();
    let membership = stored.membership();
    let published = shared.store.published();
    let changes = &published.state.header().member_changes;
    membership.get_joint_config().len() > 1
        || to_remove(changes, membership).is_some()
        || to_add(changes, membership).is_some()
}

/// The member whose removal was recorded, if it is still in the Raft membership.
pub(super) fn to_remove(changes: &MemberChanges, membership: &RaftMembership) -> Option<NodeId> {
    changes.retired.map(MemberId::get).filter(|id| membership.get_node(id).is_some())
}

/// The node whose admission was recorded, if it is not in the Raft membership or has yet to become a voter.
pub(super) fn to_add<'a>(changes: &'a MemberChanges, membership: &RaftMembership) -> Option<&'a Admission> {
    changes.admitted.as_ref().filter(|Admission { member, learner }| {
        let id = member.id.get();
        if *learner { membership.get_node(&id).is_none() } else { !is_voter(membership, id) }
    })
}

impl MembershipChange<'_> {
    async fn finish(&self) -> Result<(), ChangeError> {
        self.confirm().await?;
        self.settle().await?;
        // Finish the admission even if the removal fails: the removal may lack a quorum until the new member is a
        // voter.
        let removed = self.finish_removal().await;
        self.finish_admission().await.and(removed)
    }

    async fn finish_removal(&self) -> Result<(), ChangeError> {
        if let Some(id) = to_remove(&self.recorded(), self.membership().await?.membership()) {
            self.check_removal(id).await?;
            self.remove(id).await?;
        }
        Ok(())
    }

    async fn finish_admission(&self) -> Result<(), ChangeError> {
        let stored = self.membership().await?;
        let changes = self.recorded();
        let membership = stored.membership();
        if let Some(Admission { member, learner }) = to_add(&changes, membership) {
            let id = member.id.get();
            // Prefer the addresses in the membership: they may have changed since the learner was admitted.
            let known = membership.get_node(&id);
            let info = known.map_or_else(|| peer_info(member), |known| known.as_ref().clone());
            check_free(membership, id, &info, None)?;
            let takes_part = self.meet(id, &info, known.is_some()).await?;
            self.add(id, info, *learner, takes_part).await?;
        }
        Ok(())
    }
}
