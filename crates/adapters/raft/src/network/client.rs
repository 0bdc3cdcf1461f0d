//! The client through which openraft calls a peer. openraft sets the time limit of every call except appends, whose
//! limit grows with their size. The append stream carries one request at a time and is dropped after any failure.

use std::future::Future;
use std::time::Duration;

use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable};
use openraft::network::{RPCOption, RPCTypes, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use openraft::{EntryPayload, OptionalSend, RaftNetworkFactory};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Response, Status, Streaming};

use super::channel::{PeerChannels, PeerConnection};
use super::{Peers, SnapshotFile, snapshot_send};
use crate::codec::{AppendRange, DecodeError, proto};
use crate::space::Level;
use crate::type_config::{LogEntry, NodeId, PeerInfo, RaftSnapshot, TypeConfig, Vote};

type RpcError = RPCError<TypeConfig>;

/// Time limit of an append without entries. openraft proposes less than one heartbeat interval, so a member with a longer
/// round trip or flush would never acknowledge anything.
const APPEND_TIMEOUT: Duration = Duration::from_secs(1);
/// The lowest supported rate at which a follower receives and flushes entries, in bytes per millisecond (1 MB/s).
const APPEND_BYTES_PER_MS_MIN: u64 = 1000;

impl RaftNetworkFactory<TypeConfig> for Peers {
    type Network = PeerNetwork;

    async fn new_client(&mut self, target: NodeId, node: &PeerInfo) -> PeerNetwork {
        let channels = self.channels(target, node);
        let append = channels.append.clone();
        PeerNetwork::new(self.clone(), target, &node.name, append, channels)
    }

    async fn new_heartbeat_client(&mut self, target: NodeId, node: &PeerInfo) -> PeerNetwork {
        let channels = self.channels(target, node);
        let append = channels.control.clone();
        PeerNetwork::new(self.clone(), target, &node.name, append, channels)
    }

    async fn new_snapshot_client(&mut self, target: NodeId, node: &PeerInfo) -> PeerNetwork {
        let channels = self.channels(target, node);
        let append = channels.snapshot.clone();
        PeerNetwork::new(self.clone(), target, &node.name, append, channels)
    }
}

/// openraft's network connection to one peer.
#[derive(Debug)]
pub struct PeerNetwork {
    peers: Peers,
    target: NodeId,
    /// The name of the target.
    name: String,
    append: PeerConnection,
    control: PeerConnection,
    snapshot: PeerConnection,
    stream: Option<AppendStream>,
}

/// An open stream without an outstanding response.
#[derive(Debug)]
struct AppendStream {
    requests: mpsc::Sender<proto::AppendRequest>,
    replies: Streaming<proto::AppendReply>,
}

impl PeerNetwork {
    fn new(peers: Peers, target: NodeId, name: &str, append: PeerConnection, channels: PeerChannels) -> Self {
        let control = channels.control;
        let snapshot = channels.snapshot;
        Self { peers, target, name: name.to_owned(), append, control, snapshot, stream: None }
    }

    fn timeout(&self, action: RPCTypes, after: Duration) -> Timeout<TypeConfig> {
        Timeout { action, id: self.peers.node_id(), target: self.target, timeout: after }
    }

    /// Sends a request and receives its response. Keeps the stream open only on success.
    async fn exchange(&mut self, request: proto::AppendRequest) -> Result<proto::AppendReply, RpcError> {
        let fresh = self.stream.is_none();
        // Replies have no id. The stream is taken out until its reply has arrived, so that a cancelled call drops it.
        // Otherwise a late reply would acknowledge the entries of the next request.
        let mut stream = if let Some(stream) = self.stream.take() {
            let sent = stream.requests.send(request).await;
            sent.map_err(|_| broken(&Status::unavailable("the append stream has ended")))?;
            stream
        } else {
            let (requests, outgoing) = mpsc::channel(1);
            // The first request is sent together with the opening of the stream.
            let sent = requests.send(request).await;
            sent.map_err(|_| broken(&Status::internal("the append stream has no receiver")))?;
            let opened = self.append.append(ReceiverStream::new(outgoing)).await;
            let replies = opened.map_err(|status| unreachable(&status))?.into_inner();
            AppendStream { requests, replies }
        };

        match stream.replies.message().await {
            Ok(Some(reply)) => {
                self.stream = Some(stream);
                Ok(reply)
            }
            Ok(None) => Err(broken(&Status::unavailable("the append stream has ended"))),
            // A stream that never worked is treated like a failed connection.
            Err(status) if fresh => Err(unreachable(&status)),
            Err(status) => Err(broken(&status)),
        }
    }

    /// Sends an append. Also returns whether the response reveals that the log of the target went backwards.
    async fn append(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
    ) -> Result<(AppendResult<TypeConfig>, bool), RpcError> {
        let limit = APPEND_TIMEOUT.max(self.peers.lease()) + transfer_time(&rpc.entries);
        let late = self.timeout(RPCTypes::AppendEntries, limit);
        let heartbeat = rpc.entries.is_empty();
        let range = AppendRange::from(&rpc);
        let began = Instant::now();

        // Read before sending: a conflict proves a loss only if the entry was acknowledged before the request.
        let before = self.peers.acknowledged(self.target, rpc.vote);
        // A timeout drops the stream, so that a late response is discarded too.
        let reply = timeout(limit, self.exchange(rpc.into())).await;
        let reply = reply.map_err(|_| RpcError::from(late))??;

        if heartbeat {
            self.peers.answered(&self.name, began.elapsed().as_secs_f64());
        }
        self.peers.heard_space(self.target, &self.name, Level::from_number(reply.space));
        let response = reply.into_result(range).map_err(|cause| nonsense(&cause))?;
        let regressed = self.peers.heard_append(self.target, &self.name, &before, &response);
        Ok((response, regressed))
    }

    /// Fails while the log of this node ends before entries that it has lost: it must not count its own vote.
    fn check_campaign(&self, rpc: &VoteRequest<TypeConfig>) -> Result<(), RpcError> {
        self.peers.lost_entries().check_candidate(rpc.last_log_id).map_err(|status| unreachable(&status))
    }

    async fn unary<T>(
        &self,
        action: RPCTypes,
        option: &RPCOption,
        call: impl Future<Output = Result<Response<T>, Status>>,
    ) -> Result<T, RpcError> {
        let limit = option.soft_ttl();
        match timeout(limit, call).await {
            Err(_) => Err(self.timeout(action, limit).into()),
            Ok(Err(status)) => Err(unreachable(&status)),
            Ok(Ok(response)) => Ok(response.into_inner()),
        }
    }
}

/// The extra time that an append gets for its entries. Without it, a large entry could time out at every attempt, and no
/// later write would be committed.
fn transfer_time(entries: &[LogEntry]) -> Duration {
    let bytes = |entry: &LogEntry| match &entry.payload {
        EntryPayload::Normal(payload) => payload.command.len() as u64,
        EntryPayload::Blank | EntryPayload::Membership(_) => 0,
    };
    Duration::from_millis(entries.iter().map(bytes).sum::<u64>() / APPEND_BYTES_PER_MS_MIN)
}

/// An error after which openraft backs off before it retries.
fn unreachable(status: &Status) -> RpcError {
    Unreachable::new(status).into()
}

/// An error after which openraft retries immediately, on a new stream.
fn broken(status: &Status) -> RpcError {
    NetworkError::new(status).into()
}

fn nonsense(cause: &DecodeError) -> RpcError {
    NetworkError::new(cause).into()
}

impl RaftNetworkV2<TypeConfig> for PeerNetwork {
    type SnapshotData = SnapshotFile;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RpcError> {
        let vote = rpc.vote;
        let leader_commit = rpc.leader_commit;
        let heartbeat = rpc.entries.is_empty();
        let (response, regressed) = self.append(rpc).await?;

        // Tells the member what it has lost: at once, and with every heartbeat in case it restarts.
        if (regressed || heartbeat)
            && let Some(lost) = self.peers.acknowledged(self.target, vote).lost
        {
            let notice =
                AppendEntriesRequest { vote, prev_log_id: Some(lost), entries: Vec::new(), leader_commit };
            if let Err(error) = self.append(notice).await {
                tracing::debug!(member = self.name, %error, "member not told of its lost entries");
            }
        }
        Ok(response)
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RpcError> {
        self.check_campaign(&rpc)?;
        let mut client = self.control.clone();
        let call = client.vote(proto::VoteRequest::from(rpc));
        let reply = self.unary(RPCTypes::Vote, &option, call).await?;
        reply.try_into().map_err(|cause| nonsense(&cause))
    }

    // Overridden, because openraft's default implementation grants every pre-vote.
    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RpcError> {
        self.check_campaign(&rpc)?;
        let mut client = self.control.clone();
        let call = client.pre_vote(proto::VoteRequest::from(rpc));
        let reply = self.unary(RPCTypes::Vote, &option, call).await?;
        reply.try_into().map_err(|cause| nonsense(&cause))
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: RaftSnapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let limit = option.soft_ttl();
        let late = self.timeout(RPCTypes::InstallSnapshot, limit);
        let sending = snapshot_send::send(self.snapshot.clone(), vote, snapshot, limit);
        tokio::select! {
            closed = cancel => Err(closed.into()),
            sent = sending => match sent {
                Ok(Some(vote)) => Ok(SnapshotResponse::new(vote)),
                Ok(None) => Err(late.into()),
                Err(cause) => Err(cause),
            },
        }
    }

    // Overridden, because openraft's default implementation always fails.
    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RpcError> {
        let mut client = self.control.clone();
        let call = client.transfer_leader(proto::TransferLeaderRequest::from(&request));
        let reply = self.unary(RPCTypes::TransferLeader, &option, call).await?;
        reply.into_response().map_err(|cause| nonsense(&cause))
    }
}
