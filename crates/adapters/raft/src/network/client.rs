//! The client through which openraft calls a peer. openraft sets the time limit of every call except appends, which
//! `append_pipeline.rs` sends.

use std::future::Future;
use std::sync::Arc;

use futures::future::BoxFuture;
use futures::stream::{self, BoxStream, Stream, StreamExt as _};
use openraft::errors::{ReplicationClosed, StreamingError};
use openraft::network::{RPCOption, RPCTypes, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use openraft::{OptionalSend, RaftNetworkFactory};
use tokio::time::timeout;
use tonic::{Response, Status};

use super::append_pipeline::AppendPipeline;
use super::peer_network::PeerNetwork;
use super::rpc_error::{RpcError, broken, nonsense, unreachable};
use super::{Peers, SnapshotFile, snapshot_send};
use crate::codec::proto;
use crate::type_config::{NodeId, PeerInfo, RaftSnapshot, TypeConfig, Vote};

impl RaftNetworkFactory<TypeConfig> for Peers {
    type Network = PeerNetwork;

    async fn new_client(&mut self, target: NodeId, node: &Arc<PeerInfo>) -> PeerNetwork {
        let channels = self.channels(target, node);
        let append = channels.append.clone();
        PeerNetwork::new(self.clone(), target, &node.name, append, channels)
    }

    async fn new_heartbeat_client(&mut self, target: NodeId, node: &Arc<PeerInfo>) -> PeerNetwork {
        let channels = self.channels(target, node);
        let append = channels.control.clone();
        PeerNetwork::new(self.clone(), target, &node.name, append, channels)
    }

    async fn new_snapshot_client(&mut self, target: NodeId, node: &Arc<PeerInfo>) -> PeerNetwork {
        let channels = self.channels(target, node);
        let append = channels.snapshot.clone();
        PeerNetwork::new(self.clone(), target, &node.name, append, channels)
    }
}

impl PeerNetwork {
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

impl RaftNetworkV2<TypeConfig> for PeerNetwork {
    type SnapshotData = SnapshotFile;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RpcError> {
        let response = AppendPipeline::new(self, stream::iter([rpc])).next().await;
        response.unwrap_or_else(|| Err(broken(&Status::internal("the append got no response"))))
    }

    // Overridden, because openraft's default implementation waits for each response before the next append.
    fn stream_append<S>(
        &mut self,
        input: S,
        _: RPCOption,
    ) -> BoxFuture<'_, Result<BoxStream<'_, Result<AppendResult<TypeConfig>, RpcError>>, RpcError>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        let responses = stream::unfold(AppendPipeline::new(self, input), |mut pipeline| async move {
            Some((pipeline.next().await?, pipeline))
        });
        Box::pin(std::future::ready(Ok(responses.boxed())))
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
