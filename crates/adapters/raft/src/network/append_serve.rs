//! Answers the append stream of a leader, in the order of the requests. A request does not wait for the flush of
//! the one before it, so one flush covers all that have arrived meanwhile.
//!
//! The leader counts a successful reply towards the majority that commits an entry. openraft therefore holds that reply
//! back until `log_store` has reported the flush of the entries.

use std::sync::Arc;

use futures::{Stream, TryFutureExt as _, TryStreamExt as _};
use openraft::Raft;
use openraft::raft::{AppendEntriesRequest, AppendError};
use openraft::storage::RaftStateMachine;
use tonic::{Status, Streaming};

use super::append_window::WINDOW_REQUESTS;
use super::authorize::Sender;
use super::refusals::{nonsense, own_vote, stopped};
use super::{PeerHandler, SnapshotFile};
use crate::codec::{AppendRange, proto};
use crate::type_config::{LogId, TypeConfig};

/// The replies to `requests`. The server ends the stream at the first error.
pub(super) fn serve_appends<SM>(
    sender: Sender,
    requests: Streaming<proto::AppendRequest>,
    raft: Raft<TypeConfig, SM>,
    handler: Arc<dyn PeerHandler>,
) -> impl Stream<Item = Result<proto::AppendReply, Status>>
where
    SM: RaftStateMachine<TypeConfig, SnapshotData = SnapshotFile>,
{
    let end = StreamEnd { sender, handler: handler.clone() };
    requests
        .and_then(move |request| {
            // Names the whole guard, so that the closure owns it and drops it with the stream.
            let end = &end;
            let is_answered = !request.omit_reply;
            checked(sender, request, end.handler.clone()).map_ok(move |rpc| (rpc, is_answered))
        })
        .map_ok(move |(rpc, is_answered)| {
            append(sender, rpc, raft.clone(), handler.clone())
                .map_ok(move |reply| is_answered.then_some(reply))
        })
        .try_buffered(WINDOW_REQUESTS)
        .try_filter_map(futures::future::ok)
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

/// The append, if this node may pass it to openraft.
async fn checked(
    sender: Sender,
    request: proto::AppendRequest,
    handler: Arc<dyn PeerHandler>,
) -> Result<AppendEntriesRequest<TypeConfig>, Status> {
    own_vote(sender, request.vote.as_ref())?;
    let rpc: AppendEntriesRequest<TypeConfig> = request.try_into().map_err(|cause| nonsense(&cause))?;

    // This check must precede the append, because openraft assumes that a leader has every committed entry
    // (`node/lost_changes.rs`).
    let entries = rpc.entries.iter().map(|entry| entry.log_id);
    let log_ids: Vec<LogId> = entries.chain(rpc.prev_log_id).chain(rpc.leader_commit).collect();
    handler.check_leader(rpc.vote, &log_ids).await.map_err(|cause| stopped(&cause))?;
    Ok(rpc)
}

async fn append<SM>(
    sender: Sender,
    rpc: AppendEntriesRequest<TypeConfig>,
    raft: Raft<TypeConfig, SM>,
    handler: Arc<dyn PeerHandler>,
) -> Result<proto::AppendReply, Status>
where
    SM: RaftStateMachine<TypeConfig, SnapshotData = SnapshotFile>,
{
    let range = AppendRange::from(&rpc);
    let heartbeat = rpc.entries.is_empty();
    let answer = raft.append_entries(rpc).await.map_err(|cause| stopped(&cause))?;

    // A conflicting heartbeat is how the leader tells this node what it has lost; see `regression.rs`.
    if heartbeat && let Err(AppendError::Conflict { log_id, .. }) = &answer {
        handler.lost_entries().record(*log_id);
    }
    // A message from a deposed leader is no contact with a leader, and must not make the state look fresh.
    if !matches!(answer, Err(AppendError::HigherVote(_))) {
        handler.heard_from_leader(sender.0);
    }
    let reply = proto::AppendReply::new(&answer, range);
    Ok(proto::AppendReply { space: handler.space() as u32, can_omit_reply: true, ..reply })
}
