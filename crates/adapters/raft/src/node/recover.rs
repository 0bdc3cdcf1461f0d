//! Recovery after the loss of a majority: one surviving member becomes a single-node cluster with its own data.
//!
//! The node must be stopped. Recovery only appends entries to the log: a membership with only this node, a command that
//! skips the revisions of lost changes, the lost revocations, and the removal of every other member. When the node
//! starts, it elects itself and commits its whole log.

use super::identity::DataFolder;
use super::start::{LOG_FOLDER, NodeError, SNAPSHOTS_FOLDER};
use crate::codec::command::{encode_command, taken};
use crate::log_store::{LogStore, LogStoreConfig, OnFatal};
use crate::network::{PeerTls, Peers, Tcp};
use crate::observe::NoRaftObserver;
use crate::state_machine::{CURRENT, item};
use crate::store::{DiskEngine, Store, snapshot};
use crate::type_config::{LogEntry, LogId, NodeId, Payload, PeerInfo, RaftMembership};
use domain::{
    Actor, ClusterId, Command, LostRevocations, MemberId, Proposal, Provenance, Revision, State, Timestamp,
};
use openraft::EntryPayload;
use openraft::storage::{RaftLogReader as _, RaftLogStorage as _, RaftLogStorageExt as _};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Time limit for the responses of the other members.
const ASK_TIMEOUT: Duration = Duration::from_secs(2);

/// The member whose data is used.
#[derive(Clone, Debug)]
pub struct SurvivorConfig {
    pub cluster_id: ClusterId,
    /// The id of the member.
    pub node_id: NodeId,
    /// Its data folder.
    pub data_dir: PathBuf,
    /// The member's TLS credentials, used to check that no other member is running.
    pub peer_tls: PeerTls,
}

/// The locked data of a stopped member. Only [`Self::make_sole_member`] modifies the data.
pub struct Survivor {
    config: SurvivorConfig,
    log: LogStore,
    /// The state after applying the whole log.
    state: Arc<State>,
    /// The membership after applying the whole log.
    membership: RaftMembership,
    own: Arc<PeerInfo>,
    last: LogId,
    unconfirmed: u64,
    confirmed_revision: Revision,
    _lock: DataFolder,
}

impl std::fmt::Debug for Survivor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Survivor").field("config", &self.config).finish_non_exhaustive()
    }
}

fn invalid(message: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, message)
}

impl Survivor {
    /// Opens the data folder and reads its whole log. Fails if the folder has no data, if a process uses it, or if the
    /// node was removed from the cluster.
    pub async fn open(config: SurvivorConfig) -> Result<Self, NodeError> {
        let unusable = NodeError::io("the data cannot be used for a recovery");
        if !config.data_dir.join(LOG_FOLDER).is_dir() {
            return Err(unusable(invalid("the data folder has no log")));
        }
        let lock = DataFolder::claim(&config.data_dir, &config.cluster_id, config.node_id)?;
        let log = LogStore::open(LogStoreConfig {
            dir: config.data_dir.join(LOG_FOLDER),
            cluster_id: config.cluster_id.to_string(),
            node_id: config.node_id,
            on_fatal: on_fatal(),
            observer: Arc::new(NoRaftObserver),
        })?;
        Self::read(config, lock, log).await.map_err(unusable)
    }

    async fn read(config: SurvivorConfig, lock: DataFolder, mut log: LogStore) -> io::Result<Self> {
        let engine = DiskEngine::open(&config.data_dir)?;
        let store = Store::open(Arc::new(engine))?;
        install_newer_snapshot(&config, &store)?;

        // The state can be ahead of the log (see `close_gap`), and whatever it has applied was committed.
        let applied = store.published().marker.applied;
        let last = log.get_log_state().await?.last_log_id.max(applied);
        let last = last.ok_or_else(|| invalid("the log is empty: the cluster was never formed"))?;
        let confirmed = log.read_committed().await?.max(applied);

        let mut next = applied.map_or(0, |log_id| log_id.index + 1);
        let first_unconfirmed = confirmed.map_or(0, |log_id| log_id.index + 1).min(last.index + 1);
        let mut confirmed_revision = store.published().state.revision();
        while next <= last.index {
            // A batch ends at the last confirmed entry, so that the revision at that entry can be noted.
            let end = if next < first_unconfirmed { first_unconfirmed } else { last.index + 1 };
            // The entries are applied in memory only. The node applies them again when it starts.
            let entries = log.limited_get_log_entries(next, end).await?;
            if entries.first().is_none_or(|first| first.log_id.index != next) {
                let why = format!("the log no longer has entry {next}, so the state file is lost or too old");
                return Err(invalid(&why));
            }
            next += entries.len() as u64;
            store.apply(entries.into_iter().map(item).collect())?;
            if next <= first_unconfirmed {
                confirmed_revision = store.published().state.revision();
            }
        }

        let published = store.published();
        let membership = published.marker.membership.membership().clone();
        let own = membership.get_node(&config.node_id).cloned();
        let own =
            own.ok_or_else(|| invalid("the node was removed from the cluster, so its data is outdated"))?;
        Ok(Self {
            state: published.state.clone(),
            unconfirmed: last.index.saturating_sub(confirmed.map_or(0, |log_id| log_id.index)),
            confirmed_revision,
            config,
            log,
            membership,
            own,
            last,
            _lock: lock,
        })
    }

    /// The revision of the newest change in this data.
    pub fn revision(&self) -> Revision {
        self.state.revision()
    }

    /// The state after the whole log.
    pub fn state(&self) -> &State {
        &self.state
    }

    /// The revision before the unconfirmed entries. These include an earlier recovery after which the node has not run.
    pub fn confirmed_revision(&self) -> Revision {
        self.confirmed_revision
    }

    /// The time of the newest change in this data.
    pub fn newest_change(&self) -> Timestamp {
        self.state.header().time.unwrap_or_default()
    }

    /// The number of log entries that may not have reached a majority. They stay in the log, although clients may have
    /// received a failure or an unknown outcome for them.
    pub fn unconfirmed(&self) -> u64 {
        self.unconfirmed
    }

    /// The names of the other members, which are removed.
    pub fn others(&self) -> Vec<String> {
        self.other_members().map(|(_, info)| info.name.clone()).collect()
    }

    fn other_members(&self) -> impl Iterator<Item = (u64, &PeerInfo)> {
        let own = self.config.node_id;
        self.membership.nodes().filter(move |(id, _)| **id != own).map(|(id, info)| (*id, &**info))
    }

    /// The names of the other members that respond. They must be stopped before a recovery, or two clusters would serve
    /// clients.
    pub async fn running(&self) -> Vec<String> {
        let peers = Peers::new(Arc::new(Tcp), self.config.peer_tls.clone());
        let deadline = Instant::now() + ASK_TIMEOUT;
        let asked = self.other_members().map(|(id, info)| {
            peers.learn(id, info);
            let peers = peers.clone();
            async move { peers.status(id, deadline).await.is_ok().then(|| info.name.clone()) }
        });
        futures::future::join_all(asked).await.into_iter().flatten().collect()
    }

    /// Makes the node the only member. The ids of the other members are never used again. `now` is the time of the
    /// change.
    pub async fn make_sole_member(mut self, now: Timestamp, lost: &LostRevocations) -> Result<(), NodeError> {
        let proposals =
            self.proposals(now, lost).map_err(NodeError::io("the recovery cannot be prepared"))?;
        self.append(&proposals).await.map_err(NodeError::io("the log cannot be written"))
    }

    fn proposals(&self, now: Timestamp, lost: &LostRevocations) -> io::Result<Vec<Proposal<Command>>> {
        // Skip the revisions of lost changes first, so that these revisions are never reused.
        let recover = Proposal { provenance: lost.provenance(), ..proposal(Command::Recover, now)? };
        let mut recovered = State::clone(&self.state);
        recovered.apply(&recover);
        let repeated = lost.decide(recovered, now, &recover.request_id).map_err(io::Error::other)?;

        let mut proposals = vec![recover];
        proposals.extend(repeated.into_iter().map(|revocation| revocation.proposal));
        for (id, _) in self.other_members() {
            let id = MemberId::new(id).map_err(io::Error::other)?;
            proposals.push(proposal(Command::RetireMember { id }, now)?);
        }
        Ok(proposals)
    }

    async fn append(&mut self, proposals: &[Proposal<Command>]) -> io::Result<()> {
        self.close_gap().await?;

        let own = self.config.node_id;
        let members = BTreeMap::from([(own, self.own.clone())]);
        let alone = RaftMembership::new(vec![BTreeSet::from([own])], members);
        let alone = alone.map_err(|error| io::Error::other(error.to_string()))?;
        let mut payloads = vec![EntryPayload::Membership(alone)];
        for proposal in proposals {
            let payload: Payload = taken(&encode_command(proposal)?, proposal.at).into();
            payloads.push(EntryPayload::Normal(payload));
        }

        let LogId { leader_id, index } = self.last;
        let entries = (index + 1..).zip(payloads);
        let entries =
            entries.map(|(index, payload)| LogEntry { log_id: LogId::new(leader_id, index), payload });
        self.log.blocking_append(entries.collect::<Vec<_>>()).await?;
        Ok(())
    }

    /// After a power failure the log may end before the last applied entry of the state. In that case, purges the log
    /// up to that entry, as a normal start does, so that new entries can be appended after it.
    async fn close_gap(&mut self) -> io::Result<()> {
        if self.log.get_log_state().await?.last_log_id >= Some(self.last) {
            return Ok(());
        }
        self.log.purge(self.last).await
    }
}

/// Installs the current snapshot if it is newer than the state, which means that an earlier installation was
/// interrupted. Unlike a normal start, keeps the file if the installation fails, because no leader can send it again.
fn install_newer_snapshot(config: &SurvivorConfig, store: &Store) -> io::Result<()> {
    let file = config.data_dir.join(SNAPSHOTS_FOLDER).join(CURRENT);
    let is_newer = snapshot::head(&file).is_ok_and(|(summary, _)| summary.marker.applied > store.persisted());
    if is_newer { store.install(&file) } else { Ok(()) }
}

/// A handler that only logs fatal errors. The failing call also returns them.
fn on_fatal() -> OnFatal {
    Arc::new(|error| tracing::error!(%error, "the data cannot be written"))
}

fn proposal(command: Command, now: Timestamp) -> io::Result<Proposal<Command>> {
    Ok(Proposal {
        command,
        actor: Actor::System,
        request_id: crate::random_request_id("recover")?,
        at: now,
        idempotency: None,
        user_rights: None,
        provenance: Provenance::default(),
    })
}
