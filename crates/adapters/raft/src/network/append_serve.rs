//! Answers the append stream of a leader, one request at a time.
//!
//! The leader counts a successful reply towards the majority that commits an entry. openraft therefore holds that reply
//! back until `log_store` has reported the flush of the entries.

use std::sync::Arc;

use futures::stream::{self, Stream};
use openraft::Raft;
use openraft::raft::{AppendEntriesRequest, AppendError};
use openraft::storage::RaftStateMachine;
use tonic::{Status, Streaming};

use super::authorize::Sender;
use super::server::{nonsense, own_vote, stopped};
use super::{PeerHandler, SnapshotFile};
use crate::codec::{AppendRange, proto};
use crate::type_config::{LogId, TypeConfig};

/// The replies to `requests`. The stream ends after an error.
pub(super) fn serve_appends<SM>(
    sender: Sender,
    requests: Streaming<proto::AppendRequest>,
    raft: Raft<TypeConfig, SM>,
    handler: Arc<dyn PeerHandler>,
) -> impl Stream<Item = Result<proto::AppendReply, Status>>
where
    SM: RaftStateMachine<TypeConfig, SnapshotData = SnapshotFile>,
{
    let start = (requests, raft, StreamEnd { sender, handler });
    stream::unfold(Some(start), move |state| async move {
        let (mut requests, raft, end) = state?;
        match append_one(sender, &mut requests, &raft, &*end.handler).await {
            Ok(reply) => reply.map(|reply| (Ok(reply), Some((requests, raft, end)))),
            Err(status) => Some((Err(status), None)),
        }
    })
}

/// Reports the end of an append stream on drop. A drop guard is needed because a lost connection produces no error: the
/// stream is just dropped.
struct StreamEnd {
    sender: Sender,
    handler: Arc<dyn PeerHandler>,
}

impl Drop for StreamEnd {
    fn drop(&mut self) {
        self.handler.append_stream_ended(self.sender.0);
    }
}

/// Answers the next request of an append stream; `None` once the stream has ended.
async fn append_one<SM>(
    sender: Sender,
    requests: &mut Streaming<proto::AppendRequest>,
    raft: &Raft<TypeConfig, SM>,
    handler: &dyn PeerHandler,
) -> Result<Option<proto::AppendReply>, Status>
where
    SM: RaftStateMachine<TypeConfig, SnapshotData = SnapshotFile>,
{
    let Some(request) = requests.message().await? else {
        return Ok(None);
    };
    own_vote(sender, request.vote.as_ref())?;
    let rpc: AppendEntriesRequest<TypeConfig> = request.try_into().map_err(|cause| nonsense(&cause))?;
    let range = AppendRange::from(&rpc);
    let heartbeat = rpc.entries.is_empty();

    // This check must precede the append, because openraft assumes that a leader has every committed entry
    // (`node/lost_changes.rs`).
    let entries = rpc.entries.iter().map(|entry| entry.log_id);
    let log_ids: Vec<LogId> = entries.chain(rpc.prev_log_id).chain(rpc.leader_commit).collect();
    handler.check_leader(rpc.vote, &log_ids).await.map_err(|cause| stopped(&cause))?;
    let answer = raft.append_entries(rpc).await.map_err(|cause| stopped(&cause))?;

    // A conflicting heartbeat is how the leader tells this node what it has lost; see `regression.rs`.
    if heartbeat && let Err(AppendError::Conflict { log_id, .. }) = &answer {
        handler.lost_entries().record(*log_id);
    }
    // A message from a deposed leader is no contact with a leader, and must not make the state look fresh.
    if !matches!(answer, Err(AppendError::HigherVote(_))) {
        handler.heard_from_leader(sender.0);
    }
    Ok(Some(proto::AppendReply { space: handler.space() as u32, ..proto::AppendReply::new(&answer, range) }))
}
