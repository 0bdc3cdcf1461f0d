//! The state that the tasks of a node share.

use super::election_timeout::ElectionTimeout;
use super::join::JoinReply;
use super::large_commands::LargeCommands;
use super::live_leaders::LiveLeaders;
use super::log_entries::LogEntries;
use super::missing::MissingMembers;
use super::proposal_batches::ProposalBatches;
use crate::network::{Peers, ServedFleet};
use crate::observe::Observer;
use crate::space::Space;
use crate::state_machine::StateMachine;
use crate::store::Store;
use crate::type_config::{NodeId, TypeConfig};
use application::ports::Clock;
use domain::ClusterId;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64};
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;
use tokio_util::task::TaskTracker;

pub(crate) type RaftHandle = openraft::Raft<TypeConfig, StateMachine>;

/// The state shared by the tasks of a node.
pub(crate) struct NodeState {
    pub(super) cluster_id: ClusterId,
    pub(super) node_id: NodeId,
    pub(super) api_url: String,
    pub(super) data_dir: std::path::PathBuf,
    pub(super) raft: RaftHandle,
    pub(super) known_leader: watch::Receiver<Option<NodeId>>,
    pub(super) store: Arc<Store>,
    /// The state machine that openraft drives.
    pub(super) machine: StateMachine,
    /// The log, for continuous backups.
    pub(super) log: Box<dyn LogEntries>,
    pub(super) peers: Peers,
    /// The disk space of this node and of its followers.
    pub(super) space: Arc<Space>,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) observer: Arc<dyn Observer>,
    /// Whether this node participates in the cluster; see `identity`.
    pub(super) ready: AtomicBool,
    /// Whether this node is new and waits to join; see `join`.
    pub(super) joining: AtomicBool,
    /// Whether this node has a restored backup and waits for the other members; see `identity`.
    pub(super) restored: AtomicBool,
    /// The channel for the leader's join request.
    pub(super) invitations: mpsc::Sender<JoinReply>,
    /// Whether this node was removed from the cluster; see `follow`.
    pub(super) removed: AtomicBool,
    /// The channel for the ids of nodes whose append streams have ended; see `failover`. Ids are dropped if the channel
    /// is full.
    pub(super) crash_hints: mpsc::Sender<u64>,
    /// Held during a membership change on this node.
    pub(super) changing: tokio::sync::Mutex<()>,
    /// Whether this node is shutting down.
    pub(super) leaving: AtomicBool,
    /// The members that do not respond.
    pub(super) missing: MissingMembers,
    /// The proposals that other nodes forwarded to this node and that have no outcome yet.
    pub(super) forwarded: TaskTracker,
    pub(super) election_timeout: ElectionTimeout,
    pub(super) live_leaders: LiveLeaders,
    /// One slot for each proposal of this node's clients that waits for its outcome.
    pub(super) proposals: tokio::sync::Semaphore,
    pub(super) batches: Arc<ProposalBatches>,
    pub(super) large: LargeCommands,
    /// The background jobs of this node, which it reports to the other members.
    pub(super) jobs: application::jobs::JobBoard,
    /// The fleet's table, once the node exchanges one.
    pub(super) fleet: std::sync::OnceLock<ServedFleet>,
    /// The time at which this node last heard from a leader, in milliseconds after `started`; see
    /// `lifecycle`.
    pub(super) heard_ms: AtomicU64,
    /// The time at which the disk last completed a checkpoint, in milliseconds after `started`.
    pub(super) disk_ms: AtomicU64,
    /// Whether the log had entries or votes when the node started.
    pub(super) began: bool,
    /// Locks the data folder against other processes.
    pub(super) _claim: Arc<std::fs::File>,
    pub(super) started: Instant,
    /// The runtime that serves clients. It may differ from that of the node's own tasks.
    pub(super) clients: tokio::runtime::Handle,
}
