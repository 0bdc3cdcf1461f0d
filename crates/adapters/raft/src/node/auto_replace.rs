//! Replaces members that lost their disk, without an operator.
//!
//! A node with a new data folder gets a new id and waits to join. The node's certificate proves its member name.
//!
//! All nodes watch the members, not only the leader. If the leader fails after it has removed a member, the next leader
//! must know that member in order to add its replacement.

use super::by_name::add;
use super::{NodeState, RaftNode};
use crate::network::ANY_NODE;
use crate::type_config::{NodeId, PeerInfo};
use application::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use domain::{Actor, Command, MemberId, Proposal, Provenance, RequestId};
use futures::future::join_all;
use openraft::async_runtime::WatchReceiver as _;
use std::collections::BTreeMap;
use std::error::Error;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Maximum interval between two checks of the members.
const INTERVAL_MAX: Duration = Duration::from_secs(10);
/// Time limit for the responses of the members.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
/// The request id in the audit records of a replacement.
const REQUEST: &str = "auto-replace";

impl RaftNode {
    /// The job with which the leader replaces each member that has not responded for the duration `after`. A new node
    /// with the same name and address must be waiting to join.
    pub fn replacement_job(&self, after: Duration) -> Box<dyn Job> {
        Box::new(MemberReplacement { shared: self.shared.clone(), after, silent: SilentMembers::default() })
    }
}

struct MemberReplacement {
    shared: Arc<NodeState>,
    after: Duration,
    silent: SilentMembers,
}

#[async_trait::async_trait]
impl Job for MemberReplacement {
    fn plan(&self) -> JobPlan {
        let interval = (self.after / 4).min(INTERVAL_MAX);
        JobPlan {
            name: "replace-members",
            failure: "lost member not replaced",
            is_of_leader: false,
            interval,
        }
    }

    fn run<'a>(&'a mut self, _: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            self.silent.watch(&self.shared).await;
            self.silent.replace(&self.shared, self.after).await?;
            let names: Vec<&str> = self.silent.0.values().map(|member| member.info.name.as_str()).collect();
            Ok((!names.is_empty()).then(|| format!("no response from {}", names.join(", "))))
        })
    }
}

/// The unresponsive members, by node id. A member that was removed meanwhile stays listed until it is replaced.
#[derive(Default)]
pub(super) struct SilentMembers(BTreeMap<NodeId, SilentMember>);

struct SilentMember {
    info: Arc<PeerInfo>,
    votes: bool,
    since: Instant,
}

impl SilentMembers {
    /// Whether any member is unresponsive.
    #[cfg(test)]
    pub(super) fn has_any(&self) -> bool {
        !self.0.is_empty()
    }

    /// Polls the other members. Does nothing while no leader is known: this node itself may be disconnected, so missing
    /// responses would say nothing about the members.
    pub(super) async fn watch(&mut self, shared: &NodeState) {
        if !shared.knows_leader() {
            return;
        }

        let members: Vec<(NodeId, Arc<PeerInfo>, bool)> = {
            let metrics = shared.raft.server_metrics();
            let now = metrics.borrow_watched();
            let membership = now.membership_config.membership();
            let votes = |id: NodeId| membership.voter_ids().any(|voter| voter == id);
            let all = membership.nodes().map(|(id, info)| (*id, info.clone(), votes(*id)));
            all.filter(|(id, ..)| *id != shared.node_id).collect()
        };

        let deadline = Instant::now() + ANSWER_TIMEOUT;
        let asked = members.iter().map(|(id, ..)| shared.peers.status(*id, deadline));
        let answers = join_all(asked).await;

        for ((id, info, votes), answer) in members.into_iter().zip(answers) {
            if answer.is_ok() {
                self.0.remove(&id);
            } else {
                let since = self.0.get(&id).map_or_else(Instant::now, |member| member.since);
                self.0.insert(id, SilentMember { info, votes, since });
            }
        }
    }

    /// Starts or resumes replacing each member that has not responded for the duration `after`. Does nothing unless
    /// this node is the leader.
    pub(super) async fn replace(&mut self, shared: &Arc<NodeState>, after: Duration) -> Result<(), String> {
        if !shared.raft.is_leader() {
            return Ok(());
        }

        let mut replaced = Vec::new();
        let mut result = Ok(());
        for (id, member) in self.0.iter().filter(|(_, member)| member.since.elapsed() >= after) {
            match replace(shared, *id, member).await {
                Ok(true) => replaced.push(*id),
                Ok(false) => {}
                Err(error) => result = Err(format!("{}: {error}", member.info.name)),
            }
        }
        self.0.retain(|id, _| !replaced.contains(id));
        result
    }
}

/// Removes the member, and adds the waiting node that has the same name. Returns whether the replacement is complete.
/// Does nothing if no node is waiting.
async fn replace(
    shared: &Arc<NodeState>,
    lost: NodeId,
    member: &SilentMember,
) -> Result<bool, Box<dyn Error + Send + Sync>> {
    let info = &member.info;
    let status = shared.peers.status_at(ANY_NODE, info, Instant::now() + ANSWER_TIMEOUT).await;
    let waits = status.is_ok_and(|status| status.joining);

    match owner(shared, &info.name) {
        // A new node already has the member's name, and votes if the member did.
        Some((id, votes)) if id != lost && (votes || !member.votes) => return Ok(true),
        // An earlier leader added the node as a learner, but it had not caught up yet. `add` makes it a voter.
        Some((id, _)) if id != lost => {}
        // Silence alone removes nobody: the member may come back with its data.
        _ if !waits => return Ok(false),
        Some(_) => remove(shared, lost, &info.name).await?,
        // An earlier leader removed the member.
        None => {}
    }

    let added = add(shared, info, !member.votes, REQUEST).await;
    if let Err(error) = &added {
        tracing::info!(member = info.name, %error, "new node not added yet: retrying");
    }
    Ok(added.is_ok())
}

/// The node id of the member with this name, and whether the member is a voter.
fn owner(shared: &NodeState, name: &str) -> Option<(NodeId, bool)> {
    let id = shared.member_id(name)?;
    let metrics = shared.raft.server_metrics();
    let now = metrics.borrow_watched();
    let votes = now.membership_config.membership().voter_ids().any(|voter| voter == id);
    Some((id, votes))
}

async fn remove(
    shared: &Arc<NodeState>,
    lost: NodeId,
    name: &str,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let command = Proposal {
        command: Command::RetireMember { id: MemberId::new(lost)? },
        actor: Actor::System,
        request_id: RequestId::parse(REQUEST)?,
        at: shared.clock.now(),
        idempotency: None,
        user_rights: None,
        provenance: Provenance::default(),
    };
    shared.change_members(&command).await?;
    tracing::warn!(
        member = name,
        node_id = lost,
        "removed a member that lost its disk: adding its replacement"
    );
    Ok(())
}
