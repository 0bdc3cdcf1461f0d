//! Membership changes on the leader. They run one at a time, and each step is safe to repeat.
//!
//! A change has two steps. First, a command records in the replicated state that a node is *admitted* (may join) or
//! *retired* (must leave). Then openraft changes the membership. If a change is interrupted between these steps, the
//! leader finishes the change, either in the background or when the request is retried.

mod admit;
mod finish;
mod update;

pub(super) use finish::finish_interrupted_changes;

use super::leadership::{successor, transfer_to};
use super::propose::{LocalError, propose_here};
use super::timing::READ_TIMEOUT;
use super::{NodeState, READY_LAG_ENTRIES_MAX};
use crate::codec::command::{decode_command, decode_outcome};
use crate::network::{ChangeError, CompletedMembershipChange, NodeStatus};
use crate::type_config::{NodeId, PeerInfo, RaftMembership, StoredMembership};
use application::ports::{MemberFault, MemberRefusal};
use bytes::Bytes;
use domain::{Admission, AdmissionRequest, Command, MemberChanges, MemberId, NewMember, Outcome};
use finish::{to_add, to_remove};
use futures::future::join_all;
use openraft::ChangeMembers;
use openraft::async_runtime::WatchReceiver as _;
use openraft::errors::{ClientWriteError, RaftError};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Time limit for one change on the leader; shorter than the time limit of a client request.
const LEADER_TIMEOUT: Duration = Duration::from_secs(8);
/// Maximum wait for another change to finish.
const TURN_TIMEOUT: Duration = Duration::from_secs(2);
/// How long the leader waits for a member's response.
const MEET_TIMEOUT: Duration = Duration::from_secs(1);

fn refused(fault: MemberFault, detail: impl Into<String>) -> ChangeError {
    MemberRefusal { fault, detail: detail.into() }.into()
}

fn not_found(id: NodeId) -> ChangeError {
    refused(MemberFault::NotFound, format!("no member has the id {id}"))
}

fn is_voter(membership: &RaftMembership, id: NodeId) -> bool {
    membership.voter_ids().any(|voter| voter == id)
}

fn peer_info(member: &NewMember) -> PeerInfo {
    PeerInfo {
        name: member.name.to_string(),
        peer_addr: member.peer_addr.to_string(),
        api_url: member.api_url.to_string(),
    }
}

/// Admits, updates or retires a member; this node must be the leader. Runs to completion even if the caller
/// stops waiting.
pub(super) async fn change_here(
    shared: Arc<NodeState>,
    payload: Bytes,
) -> Result<CompletedMembershipChange, ChangeError> {
    let deadline = Instant::now() + LEADER_TIMEOUT;
    let working =
        tokio::spawn(async move { MembershipChange { shared: &shared, payload, deadline }.run().await });
    working.await.unwrap_or_else(|error| Err(ChangeError::Unknown(error.to_string())))
}

/// Transfers leadership; this node must be the leader.
pub(super) async fn hand_over_here(
    shared: &NodeState,
    to: Option<NodeId>,
) -> Result<CompletedMembershipChange, ChangeError> {
    let deadline = Instant::now() + LEADER_TIMEOUT;
    let change = MembershipChange { shared, payload: Bytes::new(), deadline };
    let _turn = change.turn().await?;
    change.confirm().await?;

    let done = |leader, changed| {
        Ok(CompletedMembershipChange { changed, leader, ..CompletedMembershipChange::default() })
    };
    if to == Some(shared.node_id) {
        return done(shared.node_id, false);
    }

    let stored = change.membership().await?;
    let voters: Vec<NodeId> = stored.membership().voter_ids().collect();
    if let Some(to) = to.filter(|to| !voters.contains(to)) {
        return Err(refused(MemberFault::NotFound, format!("no voter has the id {to}")));
    }
    let no_other_voter = || refused(MemberFault::NoSuccessor, "there is no other voter");
    let target = to.or_else(|| successor(shared, &voters)).ok_or_else(no_other_voter)?;

    // The leader accepts no writes during a transfer, so it begins one only if the target can take over.
    let soon = deadline.min(Instant::now() + MEET_TIMEOUT);
    if let Err(error) = shared.peers.status(target, soon).await {
        return Err(refused(MemberFault::NoSuccessor, format!("member {target} cannot lead: {error}")));
    }
    change.caught_up(target, MemberFault::NoSuccessor).await?;

    match transfer_to(shared, target).await {
        Some(leader) => done(leader, true),
        None => Err(refused(
            MemberFault::NoSuccessor,
            format!("member {target} is not the leader yet; an election will choose the leader"),
        )),
    }
}

/// A change in progress.
struct MembershipChange<'a> {
    shared: &'a NodeState,
    payload: Bytes,
    deadline: Instant,
}

impl MembershipChange<'_> {
    async fn run(&self) -> Result<CompletedMembershipChange, ChangeError> {
        let proposal =
            decode_command(&self.payload).map_err(|error| ChangeError::NotDone(error.to_string()))?;

        // The checks of a change read this node's state. Confirming after the wait for the turn ensures that this state
        // contains the previous change.
        let _turn = self.turn().await?;
        self.confirm().await?;
        self.settle().await?;

        match proposal.command {
            Command::AdmitMember(AdmissionRequest { member, learner, replaces }) => {
                self.admit(&Admission { member, learner }, replaces).await
            }
            Command::RetireMember { id } => self.retire(id).await,
            Command::UpdateMember { .. } => self.merge_addresses(proposal).await,
            _ => Err(refused(MemberFault::NotFound, "the command is not a membership change")),
        }
    }

    async fn turn(&self) -> Result<tokio::sync::MutexGuard<'_, ()>, ChangeError> {
        let turn = timeout_at(Instant::now() + TURN_TIMEOUT, self.shared.changing.lock()).await;
        turn.map_err(|_| refused(MemberFault::Busy, "another membership change is in progress"))
    }

    /// Checks that this node is the leader and has applied all acknowledged writes.
    async fn confirm(&self) -> Result<(), ChangeError> {
        let shared = self.shared;
        let by = self.deadline.min(Instant::now() + READ_TIMEOUT);
        let not_leading = || ChangeError::NotDone("this node is not the leader".to_owned());
        if !shared.raft.is_leader() {
            return Err(not_leading());
        }

        let index = shared.committed_index(shared.node_id, by).await.ok_or_else(not_leading)?;
        let mut progress = shared.store.progress();
        let applied = timeout_at(by, progress.wait_for(|now| now.applied_index >= index)).await;
        if matches!(applied, Ok(Ok(_))) { Ok(()) } else { Err(not_leading()) }
    }

    /// Completes a change that an earlier leader left in a joint configuration.
    async fn settle(&self) -> Result<(), ChangeError> {
        if self.membership().await?.membership().get_joint_config().len() > 1 {
            // A change that adds nobody makes openraft go on to the final configuration.
            self.alter(ChangeMembers::AddVoterIds(BTreeSet::new())).await?;
        }
        Ok(())
    }

    async fn membership(&self) -> Result<StoredMembership, ChangeError> {
        let asked = self.shared.raft.with_raft_state(|raft| (**raft.membership_state.effective()).clone());
        asked.await.map_err(|error| ChangeError::NotDone(error.to_string()))
    }

    /// The status of the node at these addresses.
    async fn status_at(&self, id: NodeId, info: &PeerInfo) -> Result<NodeStatus, ChangeError> {
        let by = self.deadline.min(Instant::now() + MEET_TIMEOUT);
        self.shared.peers.status_at(id, info, by).await.map_err(|error| {
            let detail = format!("member {id} does not answer at peer_addr {}: {error}", info.peer_addr);
            refused(MemberFault::Unreachable, detail)
        })
    }

    async fn retire(&self, id: MemberId) -> Result<CompletedMembershipChange, ChangeError> {
        let stored = self.membership().await?;
        let changes = self.recorded();
        let membership = stored.membership();
        let is_awaited = to_add(&changes, membership).is_some_and(|admission| admission.member.id == id);
        self.check_no_other_removal(membership, id.get())?;

        if is_awaited && membership.get_node(&id.get()).is_none() {
            // Cancels the admission of a node that has not joined.
            return Ok(CompletedMembershipChange {
                revision: self.decide().await?,
                changed: true,
                index: 0,
                leader: 0,
            });
        }

        self.check_removal(id.get()).await?;
        let revision = self.decide().await?;
        let index = self.remove(id.get()).await?;
        Ok(CompletedMembershipChange { revision, changed: true, index, leader: 0 })
    }

    /// The latest admission and removal that the replicated state has recorded.
    fn recorded(&self) -> MemberChanges {
        self.shared.store.published().state.header().member_changes.clone()
    }

    /// Fails if the removal of another member is unfinished, because the state records only one removal at a time.
    fn check_no_other_removal(&self, membership: &RaftMembership, id: NodeId) -> Result<(), ChangeError> {
        match to_remove(&self.recorded(), membership) {
            Some(other) if other != id => {
                Err(refused(MemberFault::Busy, format!("member {other} is still being removed")))
            }
            _ => Ok(()),
        }
    }

    /// Checks that this node can remove the member. If the member is this node, transfers the leadership and fails, so
    /// that the new leader does the removal.
    async fn check_removal(&self, id: NodeId) -> Result<(), ChangeError> {
        let shared = self.shared;
        let stored = self.membership().await?;
        let membership = stored.membership();
        membership.get_node(&id).ok_or_else(|| not_found(id))?;
        if !is_voter(membership, id) {
            return Ok(());
        }

        let rest: Vec<NodeId> = membership.voter_ids().filter(|voter| *voter != id).collect();
        let answering = self.check_quorum(id, &rest).await?;
        if id != shared.node_id {
            return Ok(());
        }

        let target = successor(shared, &answering);
        let target = target.ok_or_else(|| refused(MemberFault::LastVoter, "there is no other voter"))?;
        transfer_to(shared, target).await;
        Err(ChangeError::NotDone(
            "the leadership was transferred first; the new leader removes the member".to_owned(),
        ))
    }

    /// Removes a retired member from the membership. Returns the index of the last entry.
    async fn remove(&self, id: NodeId) -> Result<u64, ChangeError> {
        let stored = self.membership().await?;
        let gone = BTreeSet::from([id]);
        let membership = stored.membership();
        let name = &membership.get_node(&id).ok_or_else(|| not_found(id))?.name;
        let votes = is_voter(membership, id);
        let change = if votes { ChangeMembers::RemoveVoters(gone) } else { ChangeMembers::RemoveNodes(gone) };
        let index = self.alter(change).await?;
        tracing::info!(member = name, node_id = id, "member removed");
        Ok(index)
    }

    /// Checks that the remaining voters keep a quorum. Returns the voters that respond.
    async fn check_quorum(&self, id: NodeId, rest: &[NodeId]) -> Result<Vec<NodeId>, ChangeError> {
        if rest.is_empty() {
            return Err(refused(
                MemberFault::LastVoter,
                format!("member {id} is the last voter: add another voter first"),
            ));
        }

        let by = self.deadline.min(Instant::now() + MEET_TIMEOUT);
        let shared = self.shared;
        let answers = join_all(rest.iter().map(|voter| async move {
            let answers = *voter == shared.node_id
                || shared.peers.status(*voter, by).await.is_ok_and(|status| status.takes_part);
            answers.then_some(*voter)
        }));
        let answering: Vec<NodeId> = answers.await.into_iter().flatten().collect();

        let reachable = answering.len();
        let majority = rest.len() / 2 + 1;
        if reachable < majority {
            return Err(refused(
                MemberFault::QuorumAtRisk,
                format!(
                    "without member {id}, {} voters remain, of which {majority} must respond, but only {reachable} do",
                    rest.len()
                ),
            ));
        }
        Ok(answering)
    }

    /// Commits the command to the replicated state.
    async fn decide(&self) -> Result<u64, ChangeError> {
        match propose_here(self.shared, self.payload.clone(), self.deadline).await {
            Ok(reply) => match decode_outcome(&reply) {
                Ok(Outcome::Accepted { revision, .. } | Outcome::Replayed { revision, .. }) => Ok(revision.0),
                Ok(Outcome::Rejected { .. }) => Err(ChangeError::Rejected(reply)),
                Err(error) => Err(ChangeError::Unknown(error.to_string())),
            },
            Err(LocalError::NotProposed(why) | LocalError::DiskFull(why)) => Err(ChangeError::NotDone(why)),
            Err(LocalError::Unknown(why)) => Err(ChangeError::Unknown(why)),
        }
    }

    /// Changes the membership, in two log entries if voters change. Returns the index of the last entry.
    async fn alter(&self, change: ChangeMembers<u64, Arc<PeerInfo>>) -> Result<u64, ChangeError> {
        match timeout_at(self.deadline, self.shared.raft.change_membership(change, false)).await {
            Ok(Ok(written)) => Ok(written.log_id.index),
            Ok(Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(error)))) => {
                Err(refused(MemberFault::Busy, error.to_string()))
            }
            Ok(Err(error)) => Err(ChangeError::Unknown(error.to_string())),
            Err(_) => Err(ChangeError::Unknown("no majority responded in time".to_owned())),
        }
    }

    /// Waits until a member has nearly caught up with this node.
    async fn caught_up(&self, id: NodeId, otherwise: MemberFault) -> Result<(), ChangeError> {
        let mut metrics = self.shared.raft.metrics();
        let mut behind = None;
        let waiting = async {
            loop {
                {
                    let now = metrics.borrow_watched();
                    let Some(replication) = &now.replication else {
                        return Err(ChangeError::Unknown("the leadership was lost".to_owned()));
                    };
                    if let Some(matched) = replication.get(&id) {
                        let matched_index = matched.as_ref().map_or(0, |log_id| log_id.index);
                        let lag = now.last_log_index.unwrap_or(0).saturating_sub(matched_index);
                        if matched.is_some() && lag <= READY_LAG_ENTRIES_MAX {
                            return Ok(());
                        }
                        behind = Some(lag);
                    }
                }
                if metrics.changed().await.is_err() {
                    return Err(ChangeError::Unknown("this node is stopping".to_owned()));
                }
            }
        };
        if let Ok(done) = timeout_at(self.deadline, waiting).await {
            return done;
        }

        let lag = behind.map_or("an unknown number of".to_owned(), |lag| lag.to_string());
        let detail =
            format!("member {id} is {lag} log entries behind, at most {READY_LAG_ENTRIES_MAX} are allowed");
        Err(refused(otherwise, detail))
    }
}
