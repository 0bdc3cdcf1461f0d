//! Follows the membership: updates the addresses of members, detects unresponsive members, and detects the removal of
//! this node.

use super::NodeState;
use super::config::NodeMember;
use super::timing::LEADER_SILENCE_MS_MAX;
use crate::network::NodeStatus;
use crate::type_config::{NodeId, StoredMembership};
use domain::MemberId;
use openraft::async_runtime::WatchReceiver as _;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

/// The interval between checks.
const INTERVAL: Duration = Duration::from_millis(500);
/// Time limit for the responses of the other members.
const ASK_TIMEOUT: Duration = Duration::from_secs(1);

/// Runs until the node stops or is removed. `members` lists the members in the settings.
pub(super) async fn follow_members(
    shared: Arc<NodeState>,
    stop: CancellationToken,
    members: Vec<NodeMember>,
) {
    let mut metrics = shared.raft.server_metrics();
    let mut learned = None;
    let declared: BTreeSet<NodeId> = members.iter().map(|member| member.id).collect();
    let mut compared = false;
    let mut read_only = false;

    loop {
        report_maintenance(&shared, &mut read_only);

        let stored = metrics.borrow_watched().membership_config.clone();
        if learned != *stored.log_id() {
            learned.clone_from(stored.log_id());
            learn(&shared, &stored, &declared);
            if !std::mem::replace(&mut compared, true) {
                for difference in differences(&stored, &members) {
                    tracing::warn!("{difference}");
                }
            }
        }

        if let Some(reporter) = removed_by(&shared, &stored).await {
            leave(&shared, reporter);
            return;
        }

        // The metrics also change with every append.
        let new_membership = async {
            while *metrics.borrow_watched().membership_config.log_id() == learned {
                metrics.changed().await.ok()?;
            }
            Some(())
        };
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(INTERVAL) => {}
            changed = new_membership => if changed.is_none() { return },
        }
    }
}

/// Logs that the cluster became read-only or accepts changes again.
fn report_maintenance(shared: &NodeState, known: &mut bool) {
    let read_only = shared.store.published().state.header().read_only;
    if std::mem::replace(known, read_only) == read_only {
        return;
    }
    if read_only {
        tracing::warn!("the cluster is read-only for maintenance: changes are refused");
    } else {
        tracing::info!("maintenance has ended: the cluster accepts changes again");
    }
}

/// One warning for each name or address in the settings that differs from the stored membership.
pub(super) fn differences(stored: &StoredMembership, members: &[NodeMember]) -> Vec<String> {
    let differing = |member: &NodeMember| {
        let known = stored.membership().get_node(&member.id)?;
        let fields = [
            ("name", &member.name, &known.name),
            ("peer_addr", &member.peer_addr, &known.peer_addr),
            ("api_url", &member.api_url, &known.api_url),
        ];
        let differing = fields.into_iter().filter(|(_, declared, known)| declared != known);
        let warnings = differing.map(|(field, declared, known)| {
            format!(
                "cluster.members: {field} {declared:?} of member {} is ignored: the cluster uses {known:?}. The setting \
                 is only read when a cluster forms; to move a member see docs/operations.md",
                member.id
            )
        });
        Some(warnings.collect::<Vec<_>>())
    };
    members.iter().filter_map(differing).flatten().collect()
}

/// Updates the peers' addresses from the stored membership, which is newer than the settings.
fn learn(shared: &NodeState, stored: &StoredMembership, declared: &BTreeSet<NodeId>) {
    let mut known = declared.clone();
    for (id, info) in stored.membership().nodes().filter(|(id, _)| **id != shared.node_id) {
        shared.peers.learn(*id, info);
        known.insert(*id);
    }
    shared.peers.retain(&known);
}

/// Checks whether this node was removed from the cluster, and returns the id of the node that says so. Looks at the
/// local state first, and asks the peers if there is no contact with a leader. `None` if no node reports a removal.
async fn removed_by(shared: &NodeState, stored: &StoredMembership) -> Option<u64> {
    if !shared.ready.load(Ordering::Acquire) {
        return None;
    }

    let own = MemberId::new(shared.node_id).ok()?;
    let is_member = stored.membership().get_node(&shared.node_id).is_some();
    if !is_member && shared.store.published().state.is_retired_member(own) && !shared.raft.is_leader() {
        return Some(shared.node_id);
    }

    let silence_ms = shared.stale_for_ms().unwrap_or_else(|| shared.elapsed_ms());
    // A leader that is the only voter receives no messages, so its lack of contact is normal.
    if silence_ms < LEADER_SILENCE_MS_MAX || shared.raft.is_leader() && shared.knows_leader() {
        return None;
    }

    // The leader stops replicating to a removed member, so this node's log may never show the removal.
    let deadline = Instant::now() + ASK_TIMEOUT;
    let others = shared.peers.ids().into_iter().filter(|id| *id != shared.node_id);
    let answers = futures::future::join_all(
        others.map(|id| async move { (id, shared.peers.status(id, deadline).await.ok()) }),
    )
    .await;
    let silent = answers.iter().filter(|(_, status)| status.is_none());
    let names = silent.filter_map(|(id, _)| Some(stored.membership().get_node(id)?.name.clone()));
    shared.missing.set(names.collect());

    if shared.raft.is_leader() {
        return None;
    }
    let says_removed = |status: &NodeStatus| status.requester_was_removed;
    answers.into_iter().find(|(_, status)| status.as_ref().is_some_and(says_removed)).map(|(id, _)| id)
}

/// Stops requesting votes and answering peers.
fn leave(shared: &NodeState, reporter: NodeId) {
    shared.removed.store(true, Ordering::Release);
    shared.ready.store(false, Ordering::Release);
    shared.raft.runtime_config().elect(false);
    tracing::error!(
        node_id = shared.node_id,
        reported_by = shared.display_name(reporter),
        "this node was removed from the cluster and no longer participates: stop it; to add the machine again, give \
         it a new node id and an empty data folder"
    );
}
