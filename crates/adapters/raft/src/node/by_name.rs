//! Forms or joins a cluster whose members know each other by name.
//!
//! A node with a new data folder generates a random id, so it never returns under an old id with an empty log. A member
//! that lost its disk gets a new id, and waits to be added under that id.
//!
//! Only the initial member whose name sorts first initialises the cluster. Choosing the lowest id would be unsafe: if a
//! member loses its disk meanwhile, the ids change, and two members could initialise the cluster.
//!
//! A node with a restored backup starts as a cluster with one member, and adds the other initial members.

use super::NodeState;
use super::config::{NodeConfig, NodeMember, peer_info};
use super::identity::{DataFolder, Phase};
use super::join::{JoinReply, wait_to_join};
use crate::network::{ANY_NODE, NodeStatus};
use crate::type_config::{NodeId, PeerInfo, StoredMembership};
use domain::{
    Actor, AdmissionRequest, Command, MemberAddress, MemberId, MemberName, NewMember, Proposal, Provenance,
    RequestId,
};
use futures::future::join_all;
use serde_json::json;
use std::collections::BTreeMap;
use std::error::Error;
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};

/// Interval between status requests to the other members. Each uses a new connection.
const INTERVAL: Duration = Duration::from_millis(250);
/// Time limit for the responses.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);

/// The initial members, by name.
pub(super) struct NamedMembers {
    /// This node.
    own: PeerInfo,
    /// The other initial members.
    others: Vec<PeerInfo>,
    /// Whether this node only joins, because it is not an initial member.
    join: bool,
}

impl NamedMembers {
    /// The named members in the configuration; `None` if the configuration lists the members by id.
    pub(super) fn of(config: &NodeConfig) -> Option<Self> {
        if config.named_members.is_empty() {
            return None;
        }
        let own = config.members.iter().find(|member| member.id == config.node_id)?;
        Some(Self { own: peer_info(own), others: config.named_members.clone(), join: config.join })
    }
}

/// Forms or joins the cluster. Returns once this node participates in the cluster.
pub(super) async fn form(
    shared: &Arc<NodeState>,
    mut identity: DataFolder,
    members: NamedMembers,
    mut invitations: mpsc::Receiver<JoinReply>,
) -> io::Result<()> {
    if identity.phase() == Phase::Fresh {
        if members.join || identity.joins() || cluster_exists(shared, &members.others).await {
            // Stored, so that after a restart this node does not form a second cluster.
            identity.make_joining()?;
            shared.joining.store(true, Ordering::Release);
            let PeerInfo { name, peer_addr, api_url } = &members.own;
            let member = json!({ "id": shared.node_id.to_string(), "name": name, "peer_addr": peer_addr,
                "api_url": api_url });
            tracing::warn!(
                %member,
                "the cluster exists, and this node's data folder is new: remove the previous member \
                 with this name, if there is one, and add this node"
            );
            return wait_to_join(shared, &mut identity, &[], &mut invitations).await;
        }
        identity.make_ready()?;
    }

    shared.ready.store(true, Ordering::Release);
    if identity.phase() == Phase::Restored {
        add_all(shared, &members.others).await;
        identity.make_ready()?;
    }

    let initializes = !identity.joins() && members.others.iter().all(|other| members.own.name < other.name);
    while initializes && !shared.is_initialized() {
        if let Some(mut all) = participants(shared, &members.others).await {
            all.insert(shared.node_id, Arc::new(members.own.clone()));
            if let Err(error) = shared.raft.initialize(all).await {
                tracing::info!(%error, "cluster not initialised");
            }
        }
        sleep(INTERVAL).await;
    }
    Ok(())
}

/// After this node has restored a backup, adds each of the other initial members as soon as that member is running.
async fn add_all(shared: &Arc<NodeState>, others: &[PeerInfo]) {
    tracing::info!("this node was restored from a backup: adding the other initial members as they start");
    for info in others {
        while let Err(error) = add(shared, info, false, "restore").await {
            tracing::debug!(member = info.name, %error, "member not added yet: retrying");
            sleep(INTERVAL).await;
        }
    }
}

/// Adds the node with this name and address as a voter or as a learner. `request` is the request id for the audit.
pub(super) async fn add(
    shared: &Arc<NodeState>,
    info: &PeerInfo,
    learner: bool,
    request: &str,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let status = shared.peers.status_at(ANY_NODE, info, Instant::now() + ANSWER_TIMEOUT).await?;
    let member = NewMember {
        id: MemberId::new(status.node_id)?,
        name: MemberName::parse(&info.name)?,
        peer_addr: MemberAddress::parse(&info.peer_addr)?,
        api_url: MemberAddress::parse(&info.api_url)?,
    };

    let command = Proposal {
        command: Command::AdmitMember(AdmissionRequest { member, learner, replaces: None }),
        actor: Actor::System,
        request_id: RequestId::parse(request)?,
        at: shared.clock.now(),
        idempotency: None,
        user_rights: None,
        provenance: Provenance::default(),
    };
    shared.change_members(&command).await?;
    Ok(())
}

/// Waits until it is known whether the cluster exists: `true` if any member reports a cluster, `false` if all members
/// respond and none reports one.
async fn cluster_exists(shared: &NodeState, others: &[PeerInfo]) -> bool {
    loop {
        let answers = ask(shared, others).await;
        if answers.iter().flatten().any(|status| status.initialized) {
            return true;
        }
        if answers.iter().all(Option::is_some) {
            return false;
        }
        sleep(INTERVAL).await;
    }
}

/// The other members, by their current ids; `None` if any of them does not participate yet.
async fn participants(shared: &NodeState, others: &[PeerInfo]) -> Option<BTreeMap<NodeId, Arc<PeerInfo>>> {
    let answers = ask(shared, others).await;
    // If a member already has state, it was restored from a backup. That member will add this node.
    let is_new = |status: &NodeStatus| status.takes_part && status.revision == 0;
    let id = |status: Option<NodeStatus>| status.filter(is_new).map(|status| status.node_id);
    answers
        .into_iter()
        .zip(others)
        .map(|(status, info)| Some((id(status)?, Arc::new(info.clone()))))
        .collect()
}

/// The status of each member; `None` for a member that did not respond. Records the names of the unresponsive members,
/// so that the health probes can list them.
async fn ask(shared: &NodeState, others: &[PeerInfo]) -> Vec<Option<NodeStatus>> {
    let deadline = Instant::now() + ANSWER_TIMEOUT;
    let asked =
        others.iter().map(|info| async move { shared.peers.status_at(ANY_NODE, info, deadline).await.ok() });
    let answers = join_all(asked).await;

    let silent = others.iter().zip(&answers).filter(|(_, answer)| answer.is_none());
    shared.missing.set(silent.map(|(info, _)| info.name.clone()).collect());
    answers
}

/// The named members. Their ids come from the stored membership, and their addresses from the settings.
pub(super) fn with_ids(named: &[PeerInfo], stored: &StoredMembership) -> Vec<NodeMember> {
    let member = |(id, known): (&u64, &Arc<PeerInfo>)| {
        let info = named.iter().find(|info| info.name == known.name)?.clone();
        Some(NodeMember { id: *id, name: info.name, peer_addr: info.peer_addr, api_url: info.api_url })
    };
    stored.membership().nodes().filter_map(member).collect()
}
