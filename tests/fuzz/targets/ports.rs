//! The application's ports (its interfaces to adapters), with implementations that can be replaced. Each input gets a
//! new state, but the router is reused, because it takes long to build.

use application::Ports;
use application::ports::{
    Archive, Backup, BackupSource, ChangeSignal, Clock, ClusterStatus, ClusterView, CompiledSchema,
    Consensus, ConsensusError, Freshness, IdGenerator, KeyMint, Membership, MembershipError,
    MembershipOutcome, MintedKey, SchemaEngine, SchemaFault, StateReader, Validator, View,
};
use async_trait::async_trait;
use domain::{
    ApiKeyId, Content, Digest, EnvironmentId, MemberId, Outcome, Proposal, RequestId, SchemaId,
    SchemaVersion, Timestamp,
};
use parking_lot::RwLock;
use std::sync::Arc;

/// All ports of an application at once.
pub struct ReplaceablePorts(RwLock<Ports>);

impl ReplaceablePorts {
    pub fn new(ports: Ports) -> Arc<Self> {
        Arc::new(Self(RwLock::new(ports)))
    }

    /// Replaces the implementation for all holders.
    pub fn replace(&self, ports: Ports) {
        *self.0.write() = ports;
    }

    /// A `Ports` in which every port delegates to this object.
    pub fn ports(self: &Arc<Self>) -> Ports {
        Ports {
            consensus: self.clone(),
            state: self.clone(),
            schemas: self.clone(),
            keys: self.clone(),
            cluster: self.clone(),
            membership: self.clone(),
            backups: self.clone(),
            env: application::Env { clock: self.clone(), ids: self.clone() },
        }
    }

    fn now(&self) -> Ports {
        self.0.read().clone()
    }
}

#[async_trait]
impl Consensus for ReplaceablePorts {
    async fn propose(&self, command: Proposal<domain::Command>) -> Result<Outcome, ConsensusError> {
        self.now().consensus.propose(command).await
    }
}

#[async_trait]
impl StateReader for ReplaceablePorts {
    async fn view(&self, freshness: Freshness) -> Result<View, ConsensusError> {
        self.now().state.view(freshness).await
    }

    fn follow(&self, environment: &EnvironmentId) -> Box<dyn ChangeSignal> {
        self.now().state.follow(environment)
    }
}

#[async_trait]
impl ClusterView for ReplaceablePorts {
    async fn status(&self) -> ClusterStatus {
        self.now().cluster.status().await
    }
}

#[async_trait]
impl Membership for ReplaceablePorts {
    async fn change(&self, command: Proposal<domain::Command>) -> Result<MembershipOutcome, MembershipError> {
        self.now().membership.change(command).await
    }

    async fn transfer(&self, to: Option<MemberId>) -> Result<MemberId, MembershipError> {
        self.now().membership.transfer(to).await
    }

    async fn snapshot(&self) -> Result<(), ConsensusError> {
        self.now().membership.snapshot().await
    }
}

#[async_trait]
impl BackupSource for ReplaceablePorts {
    async fn backup(&self, at: Timestamp) -> Result<Backup, ConsensusError> {
        self.now().backups.backup(at).await
    }
}

#[async_trait]
impl SchemaEngine for ReplaceablePorts {
    async fn compile(
        &self,
        id: &SchemaId,
        schema: &Content,
        view: &View,
    ) -> Result<CompiledSchema, SchemaFault> {
        self.now().schemas.compile(id, schema, view).await
    }

    async fn committed(
        &self,
        id: &SchemaId,
        version: SchemaVersion,
        archive: &dyn Archive,
    ) -> Result<Arc<dyn Validator>, SchemaFault> {
        self.now().schemas.committed(id, version, archive).await
    }
}

impl KeyMint for ReplaceablePorts {
    fn mint(&self) -> MintedKey {
        self.now().keys.mint()
    }

    fn digest(&self, secret: &str) -> Option<Digest> {
        self.now().keys.digest(secret)
    }
}

impl IdGenerator for ReplaceablePorts {
    fn request_id(&self) -> RequestId {
        self.now().env.ids.request_id()
    }

    fn api_key_id(&self) -> ApiKeyId {
        self.now().env.ids.api_key_id()
    }

    fn user_id(&self) -> domain::UserId {
        self.now().env.ids.user_id()
    }

    fn session_id(&self) -> domain::SessionId {
        self.now().env.ids.session_id()
    }
}

impl Clock for ReplaceablePorts {
    fn now(&self) -> Timestamp {
        Self::now(self).env.clock.now()
    }
}
