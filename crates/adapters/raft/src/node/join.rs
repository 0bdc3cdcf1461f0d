//! Joining an existing cluster: a new node waits for a join request and never forms a cluster by itself.
//!
//! The leader sends the request before it adds the node to the membership. So if a node is in the membership while it
//! is still waiting for the request, it must have joined earlier and then lost its disk.

use super::NodeState;
use super::identity::DataFolder;
use super::lost_disk::LostDisk;
use crate::type_config::NodeId;
use std::io;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

/// The interval between checks of the members.
const INTERVAL: Duration = Duration::from_millis(250);
/// Time limit for the responses of the members.
const LOOK_TIMEOUT: Duration = Duration::from_secs(1);

/// The channel for the result of the leader's join request.
pub(super) type JoinReply = oneshot::Sender<Result<(), String>>;

/// The id belonged to a removed member.
#[derive(Debug, thiserror::Error)]
#[error("member {0} reports that this node's id was removed from the cluster permanently: use a new id")]
struct RemovedId(u64);

/// Waits for the leader's join request, and then marks the data folder as ready.
pub(super) async fn wait_to_join(
    shared: &NodeState,
    identity: &mut DataFolder,
    declared: &[NodeId],
    invitations: &mut mpsc::Receiver<JoinReply>,
) -> io::Result<()> {
    tracing::info!("waiting to be added to the cluster: the data folder is new");
    loop {
        check_new(shared, declared).await?;
        let invited = tokio::select! {
            invited = invitations.recv() => invited,
            () = tokio::time::sleep(INTERVAL) => continue,
        };
        let Some(answer) = invited else { continue };

        if let Err(error) = check_new(shared, declared).await {
            // The leader may have stopped waiting for the reply. The error is not lost, because this node logs it too.
            let _gone = answer.send(Err(error.to_string()));
            return Err(error);
        }

        // The folder must be ready before the reply lets the leader add this node. Otherwise, after a crash, it would
        // be a member with a fresh folder, which looks like a lost disk.
        identity.make_ready()?;
        shared.joining.store(false, Ordering::Release);
        shared.ready.store(true, Ordering::Release);
        tracing::info!("joined the cluster");
        let _gone = answer.send(Ok(()));
        return Ok(());
    }
}

/// Fails if a member already knows the id of this new node.
async fn check_new(shared: &NodeState, declared: &[NodeId]) -> io::Result<()> {
    let deadline = Instant::now() + LOOK_TIMEOUT;
    let others = declared.iter().copied().filter(|id| *id != shared.node_id);
    let answers = futures::future::join_all(
        others.map(|id| async move { (id, shared.peers.status(id, deadline).await.ok()) }),
    );
    for (id, status) in answers.await {
        match status {
            Some(status) if status.requester_was_removed => return Err(io::Error::other(RemovedId(id))),
            Some(status) if status.requester_is_member => return Err(io::Error::other(LostDisk(id))),
            _ => {}
        }
    }
    Ok(())
}
