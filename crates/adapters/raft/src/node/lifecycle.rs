//! The lifecycle of a node: forming or joining the cluster, checkpoints, leadership transfer, shutdown.

use super::by_name::{self, NamedMembers};
use super::config::{NodeConfig, NodeMember, declared};
use super::follow::follow_members;
use super::identity::{DataFolder, Phase};
use super::join::{JoinReply, wait_to_join};
use super::leadership::{successor, transfer_to};
use super::lost_disk::LostDisk;
use super::members::finish_interrupted_changes;
use super::timing::HEARTBEAT_MS;
use super::{NodeState, RaftNode};
use crate::disk;
use crate::log_store::OnFatal;
use crate::network::NodeStatus;
use crate::space::{IDLE_MEASURE_DELAY, MEASURE_INTERVAL};
use crate::type_config::{NodeId, Payload};
use domain::{ClusterBootstrap, Command, NewApiKey};
use futures::TryFutureExt as _;
use openraft::Instant as _;
use openraft::async_runtime::WatchReceiver as _;
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// The interval between checkpoints. After a crash, a node replays the log entries since the last checkpoint.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(5);
/// The interval between checks of the other members while the cluster forms.
const FORMING_INTERVAL: Duration = Duration::from_millis(50);
/// Time limit for the responses of the other members.
const FORMING_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a former leader keeps responding to nodes that do not know the new leader yet: two heartbeat intervals.
const HAND_OVER_LINGER: Duration = Duration::from_millis(2 * HEARTBEAT_MS);
/// Time limit for stopping the tasks of the node.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) fn spawn(
    tasks: &TaskTracker,
    stop: &CancellationToken,
    shared: &Arc<NodeState>,
    identity: DataFolder,
    invited: mpsc::Receiver<JoinReply>,
    config: NodeConfig,
) {
    let on_fatal = config.on_fatal.clone();
    tasks.spawn(follow_members(shared.clone(), stop.clone(), config.members.clone()));
    tasks.spawn(stop.clone().run_until_cancelled_owned(finish_interrupted_changes(shared.clone())));

    let node = shared.clone();
    let named = NamedMembers::of(&config);
    let members = config.members;
    let join = config.join;
    let admin_key = config.admin_key;
    let forming = async move {
        check_restored(&node, &identity)?;
        let Some(named) = named else {
            return form(node, identity, members, join.then_some(invited), admin_key).await;
        };
        by_name::form(&node, identity, named, invited).await?;
        name_cluster(&node, admin_key).await
    };
    let stopping = stop.clone();
    tasks.spawn(async move {
        tokio::select! {
            () = stopping.cancelled() => {}
            formed = forming => if let Err(error) = formed { on_fatal(error) },
        }
    });

    let checkpoints = checkpoints(shared.clone(), stop.clone(), config.on_fatal.clone());
    tasks.spawn(checkpoints);
    tasks.spawn(watch_space(shared.clone(), stop.clone()));
    // On the runtime of the watchers, because it paces itself by yielding to those that it has woken.
    tasks.spawn_on(wake_followers(shared.clone(), stop.clone()), &shared.clients);
    tasks.spawn(follow_leader(shared.clone(), stop.clone(), config.on_fatal));
}

/// Waits until all members are present or a leader asks this node to join. The member with the lowest id then
/// initialises the cluster, and the leader bootstraps the replicated state.
async fn form(
    shared: Arc<NodeState>,
    mut identity: DataFolder,
    members: Vec<NodeMember>,
    joining: Option<mpsc::Receiver<JoinReply>>,
    admin_key: NewApiKey,
) -> io::Result<()> {
    let lowest_id = members.iter().map(|member| member.id).min();
    let initializes = lowest_id == Some(shared.node_id) && joining.is_none();

    if let (Phase::Fresh, Some(mut invitations)) = (identity.phase(), joining) {
        let declared: Vec<NodeId> = members.iter().map(|member| member.id).collect();
        wait_to_join(&shared, &mut identity, &declared, &mut invitations).await?;
    } else if identity.phase() == Phase::Fresh {
        // Every member must respond. A silent one may be the only one that knows that the cluster exists, and so that
        // this node has lost its disk.
        loop {
            let responses = ask_members(&shared, &members).await;
            if let Some(id) = responses.first(|status| status.initialized) {
                return Err(io::Error::other(LostDisk(id)));
            }
            if responses.all(|_| true) {
                break;
            }
            tokio::time::sleep(FORMING_INTERVAL).await;
        }
        identity.make_ready()?;
    } else if identity.phase() == Phase::Restored {
        wait_for_new_members(&shared, &mut identity, &members).await?;
    }
    shared.ready.store(true, Ordering::Release);

    while initializes && !shared.is_initialized() {
        let responses = ask_members(&shared, &members).await;
        // If a member already has state, it was restored from a backup. That state includes the membership, so the
        // cluster must not be initialised again.
        if responses.all(|status| status.takes_part && status.revision == 0) {
            // Only fails if the cluster is already initialised.
            if let Err(error) = shared.raft.initialize(declared(&members)).await {
                tracing::info!(%error, "cluster already initialised by another member");
            }
        }
        tokio::time::sleep(FORMING_INTERVAL).await;
    }

    name_cluster(&shared, admin_key).await
}

/// The node was started although its restore did not finish.
#[derive(Debug, thiserror::Error)]
#[error("the restore of this data folder was interrupted: delete the folder and restore the backup again")]
struct InterruptedRestore;

/// Fails if the folder is marked as restored, but has no state.
fn check_restored(shared: &NodeState, identity: &DataFolder) -> io::Result<()> {
    if identity.phase() == Phase::Restored && shared.store.published().state.revision().0 == 0 {
        return Err(io::Error::other(InterruptedRestore));
    }
    Ok(())
}

/// Another member already has data.
#[derive(Debug, thiserror::Error)]
#[error(
    "this node has the state of a backup, but member {0} has data too: restore a backup on one member only, and start \
     the others with empty data folders"
)]
struct MemberNotNew(u64);

/// Waits until all other members participate, so that this node can copy its restored state to them.
async fn wait_for_new_members(
    shared: &NodeState,
    identity: &mut DataFolder,
    members: &[NodeMember],
) -> io::Result<()> {
    tracing::info!("waiting for the other members: this node was restored from a backup");
    loop {
        let responses = ask_members(shared, members).await;
        if let Some(id) = responses.first(|status| status.initialized || status.revision > 0) {
            return Err(io::Error::other(MemberNotNew(id)));
        }
        if responses.all(|status| status.takes_part) {
            break;
        }
        tokio::time::sleep(FORMING_INTERVAL).await;
    }

    identity.make_ready()?;
    shared.restored.store(false, Ordering::Release);
    shared.raft.runtime_config().elect(true);
    Ok(())
}

/// The responses of the other members; `None` for a member that did not respond.
struct Responses(Vec<(u64, Option<NodeStatus>)>);

impl Responses {
    /// The first member whose status satisfies the condition.
    fn first(&self, fits: impl Fn(&NodeStatus) -> bool) -> Option<u64> {
        let mut all = self.0.iter();
        all.find(|(_, status)| status.as_ref().is_some_and(&fits)).map(|(id, _)| *id)
    }

    /// Whether this member was asked and did not respond.
    fn lacks(&self, member: NodeId) -> bool {
        self.0.iter().any(|(id, status)| *id == member && status.is_none())
    }

    /// Whether all members responded with a status that satisfies the condition.
    fn all(&self, fits: impl Fn(&NodeStatus) -> bool) -> bool {
        self.0.iter().all(|(_, status)| status.as_ref().is_some_and(&fits))
    }
}

/// Asks the other members for their status.
async fn ask_members(shared: &NodeState, members: &[NodeMember]) -> Responses {
    let deadline = Instant::now() + FORMING_TIMEOUT;
    let others = members.iter().filter(|member| member.id != shared.node_id);
    let asked = others.map(|member| async move {
        let status = shared.peers.status(member.id, deadline).await.ok();
        (member.id, status)
    });
    let responses = Responses(futures::future::join_all(asked).await);
    let missing = members.iter().filter(|member| responses.lacks(member.id));
    shared.missing.set(missing.map(|member| member.name.clone()).collect());
    responses
}

/// Proposes the bootstrap command while this node is the leader and the state has no cluster id. Then upgrades the
/// state if an older release wrote it.
async fn name_cluster(shared: &NodeState, admin_key: NewApiKey) -> io::Result<()> {
    while shared.store.published().state.header().cluster_id.is_none() {
        if shared.raft.is_leader() {
            let bootstrap = ClusterBootstrap {
                cluster_id: shared.cluster_id.clone(),
                admin_key: admin_key.clone(),
                active_version: shared.common_version().await,
            };
            let payload = Payload::from(shared.own_payload(Command::Bootstrap(bootstrap), "bootstrap")?);
            if let Err(error) = shared.raft.client_write(payload).await {
                tracing::info!(%error, "bootstrap command not committed yet: retrying");
            }
        }
        tokio::time::sleep(FORMING_INTERVAL).await;
    }
    shared.upgrade().await
}

async fn checkpoints(shared: Arc<NodeState>, stop: CancellationToken, on_fatal: OnFatal) {
    loop {
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(CHECKPOINT_INTERVAL) => {}
            () = shared.store.checkpoint_due() => {}
        }

        if let Err(error) = checkpoint(&shared).and_then(|()| compact(&shared)).await {
            on_fatal(error);
            return;
        }
        shared.disk_ms.store(shared.elapsed_ms(), Ordering::Relaxed);
    }
}

async fn wake_followers(shared: Arc<NodeState>, stop: CancellationToken) {
    let waking = async {
        loop {
            shared.store.wake_followers().await;
        }
    };
    stop.run_until_cancelled(waking).await;
}

/// Writes a checkpoint if there is enough disk space. Postponing a checkpoint is safe, because the log contains all
/// changes.
async fn checkpoint(shared: &Arc<NodeState>) -> io::Result<()> {
    let store = shared.store.clone();
    let space = shared.space.clone();
    let observer = shared.observer.clone();
    disk::blocking(move || {
        if space.has_room(store.checkpoint_bytes()) {
            return store.checkpoint_observed(&*observer);
        }
        tracing::warn!("checkpoint postponed: not enough disk space");
        Ok(())
    })
    .await
}

async fn compact(shared: &NodeState) -> io::Result<()> {
    let store = shared.store.clone();
    let space = shared.space.clone();
    disk::blocking(move || store.compact(&|bytes| space.has_room(bytes))).await
}

/// Measures the disk at regular intervals, and frees space when little is left. A checkpoint may be waiting for the
/// freed space.
async fn watch_space(shared: Arc<NodeState>, stop: CancellationToken) {
    let mut progress = shared.store.progress();
    let measuring = async {
        loop {
            tokio::time::sleep(MEASURE_INTERVAL).await;
            if shared.space.is_far_from_full() {
                let _either_way = timeout(IDLE_MEASURE_DELAY, progress.changed()).await;
            }

            let node = shared.clone();
            let freed = disk::blocking(move || {
                node.space.refresh();
                node.machine.free_disk()
            });
            if let Err(error) = freed.await {
                tracing::warn!(%error, "disk space not freed");
            }
        }
    };
    stop.run_until_cancelled(measuring).await;
}

/// Reports leader changes. On the leader, also records when a majority last responded. Stops the process if openraft
/// has stopped.
async fn follow_leader(shared: Arc<NodeState>, stop: CancellationToken, on_fatal: OnFatal) {
    let mut metrics = shared.raft.metrics();
    let mut known = None;
    let mut stopped = std::pin::pin!(stop.cancelled());
    loop {
        let (running, leader, acked_ago) = {
            let now = metrics.borrow_watched();
            (now.running_state.clone(), now.current_leader, now.last_quorum_acked.map(|at| at.elapsed()))
        };
        if let Err(error) = running {
            if !stop.is_cancelled() {
                on_fatal(io::Error::other(error));
            }
            return;
        }

        if leader == Some(shared.node_id)
            && let Some(ago) = acked_ago.filter(|ago| *ago < shared.election_timeout.majority_heard_within())
        {
            shared.heard_before(u64::try_from(ago.as_millis()).unwrap_or(u64::MAX));
        }
        if let Some(new) = leader.filter(|new| known != Some(*new)) {
            known = leader;
            shared.observer.leader_changed();
            tracing::info!(leader = shared.display_name(new), "leader changed");
        }

        tokio::select! {
            () = &mut stopped => return,
            changed = metrics.changed() => if changed.is_err() { return },
        }
    }
}

impl RaftNode {
    /// Makes the node unready, so that it receives no new traffic. The node continues to serve.
    pub fn leave(&self) {
        self.shared.leaving.store(true, Ordering::Release);
    }

    /// If this node is the leader, transfers the leadership to the most up-to-date other voter. Best effort: if the
    /// transfer fails, the others elect a leader after this node has stopped. Returns when all proposals that other
    /// nodes forwarded to this node have an outcome.
    pub async fn hand_over(&self) {
        self.leave();
        let shared = &self.shared;
        if !shared.raft.is_leader() {
            return;
        }

        let voters: Vec<NodeId> = {
            let metrics = shared.raft.server_metrics();
            let now = metrics.borrow_watched();
            now.membership_config.membership().voter_ids().collect()
        };
        let Some(target) = successor(shared, &voters) else { return };
        transfer_to(shared, target).await;

        // Stopping now would break the streams of the followers, and make the outcomes of their proposals unknown.
        shared.forwarded.close();
        if timeout(shared.election_timeout.propose_timeout(), shared.forwarded.wait()).await.is_err() {
            tracing::warn!("timed out waiting for the outcomes of forwarded proposals");
        }
        tokio::time::sleep(HAND_OVER_LINGER).await;
    }

    /// Stops the node: first Raft, then a last checkpoint, then everything else.
    pub async fn shutdown(&self) -> io::Result<()> {
        self.leave();
        let shared = &self.shared;
        self.stop.cancel();
        shared.store.stop_followers();
        if let Err(error) = shared.raft.shutdown().await {
            tracing::warn!(%error, "Raft task failed during shutdown");
        }

        let written = checkpoint(shared).await;
        self.tasks.close();
        if timeout(STOP_TIMEOUT, self.tasks.wait()).await.is_err() {
            tracing::warn!("background tasks did not stop in time");
        }
        written
    }
}
