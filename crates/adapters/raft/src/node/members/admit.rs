//! Adds a node to the cluster, possibly in place of a member.

use super::finish::to_add;
use super::{MembershipChange, is_voter, not_found, peer_info, refused};
use crate::network::{ChangeError, CompletedMembershipChange};
use crate::node::upgrade::check_release;
use crate::type_config::{NodeId, PeerInfo, RaftMembership};
use application::ports::MemberFault;
use domain::limits::MEMBERS_MAX;
use domain::{Admission, MemberId};
use openraft::ChangeMembers;
use std::collections::{BTreeMap, BTreeSet};

impl MembershipChange<'_> {
    /// Adds the node, and removes the member that it replaces. Checks that both steps are possible before it changes
    /// anything.
    pub(super) async fn admit(
        &self,
        admission: &Admission,
        replaces: Option<MemberId>,
    ) -> Result<CompletedMembershipChange, ChangeError> {
        let id = admission.member.id.get();
        let info = peer_info(&admission.member);
        let stored = self.membership().await?;
        let state = self.shared.store.published().state.clone();
        let membership = stored.membership();

        // The replaced member may be gone already, if this request repeats an interrupted one.
        let leaving = match replaces {
            Some(old) if old.get() == id => {
                return Err(refused(MemberFault::Exists, format!("member {id} cannot replace itself")));
            }
            Some(old) if membership.get_node(&old.get()).is_some() => Some(old.get()),
            Some(old) if !state.is_retired_member(old) => return Err(not_found(old.get())),
            _ => None,
        };
        check_free(membership, id, &info, leaving)?;

        let known = membership.get_node(&id).is_some();
        let votes = is_voter(membership, id);
        if votes && (admission.learner || leaving.is_some()) {
            return Err(refused(MemberFault::Exists, format!("member {id} is already a voter")));
        }
        // The node is already a voter, so there is nothing to do. The exception is a voter that is being removed:
        // `decide` refuses its admission below.
        if votes && !state.is_retired_member(admission.member.id) {
            let revision = state.revision().0;
            let index = stored.log_id().as_ref().map_or(0, |log| log.index);
            return Ok(CompletedMembershipChange { revision, index, ..CompletedMembershipChange::default() });
        }

        // The replicated state records only one admission at a time, so an unfinished admission blocks the next.
        let other = to_add(&state.header().member_changes, membership).map(|other| other.member.id.get());
        if let Some(other) = other.filter(|other| *other != id && Some(*other) != leaving) {
            let detail = format!("member {other} is still being added: wait for it, or remove it");
            return Err(refused(MemberFault::Busy, detail));
        }

        let takes_part = votes || self.meet(id, &info, known).await?;
        if let Some(old) = leaving {
            self.check_no_other_removal(membership, old)?;
            self.check_removal(old).await?;
        }

        // The command comes first: once the state has recorded the change, any leader can finish it (`finish.rs`).
        let revision = self.decide().await?;
        if let Some(old) = leaving {
            self.remove(old).await?;
        }
        let index = self.add(id, info, admission.learner, takes_part).await?;
        Ok(CompletedMembershipChange { revision, changed: !known, index, leader: 0 })
    }

    /// Checks whether the node can become a member. Returns whether it already participates.
    pub(super) async fn meet(&self, id: NodeId, info: &PeerInfo, known: bool) -> Result<bool, ChangeError> {
        let status = self.status_at(id, info).await?;
        check_release(&status, self.shared.store.published().state.header().active_version)?;
        let unfit = |why: &str| Err(refused(MemberFault::NotJoining, format!("member {id} {why}")));
        match (status.takes_part, known, status.joining) {
            (true, ..) => Ok(true),
            (false, true, _) => unfit(
                "is in the cluster, but has lost its data: remove it, and add the machine under a new id",
            ),
            (false, false, true) => Ok(false),
            (false, false, false) => unfit("is running, but is not waiting to join: set cluster.join on it"),
        }
    }

    /// Runs the remaining steps of an admission: the node joins, becomes a learner, and then a voter if requested.
    /// Returns the index of the last membership entry.
    pub(super) async fn add(
        &self,
        id: NodeId,
        info: PeerInfo,
        learner: bool,
        takes_part: bool,
    ) -> Result<u64, ChangeError> {
        let stored = self.membership().await?;
        let name = info.name.clone();
        let mut index = stored.log_id().as_ref().map_or(0, |log| log.index);

        if stored.membership().get_node(&id).is_none() {
            self.shared.peers.learn(id, &info);
            if !takes_part {
                // The node must join before it becomes a member. A new node that finds itself in the membership assumes
                // that it lost its disk.
                let joined = self.shared.peers.join(id, self.deadline).await;
                joined.map_err(|error| refused(MemberFault::NotJoining, format!("member {id}: {error}")))?;
            }
            index = self.alter(ChangeMembers::AddNodes(BTreeMap::from([(id, info.into())]))).await?;
        }

        // A voter counts towards the majority at once, so one that is far behind could hold up every commit.
        if !learner && !is_voter(stored.membership(), id) {
            self.caught_up(id, MemberFault::Behind).await?;
            index = self.alter(ChangeMembers::AddVoterIds(BTreeSet::from([id]))).await?;
        }

        tracing::info!(member = name, node_id = id, learner, "member added");
        Ok(index)
    }
}

/// Fails if another member has the same name or address, if the id belongs to a member with a different name or
/// address, or if the cluster is full. Ignores the member `leaving`.
pub(super) fn check_free(
    membership: &RaftMembership,
    id: NodeId,
    info: &PeerInfo,
    leaving: Option<NodeId>,
) -> Result<(), ChangeError> {
    let staying = || membership.nodes().filter(|(other, _)| Some(**other) != leaving);
    for (other, known) in staying() {
        let fields = [
            ("name", known.name == info.name),
            ("peer_addr", known.peer_addr == info.peer_addr),
            ("api_url", known.api_url == info.api_url),
        ];
        // A repeated admission must match in every field, and another member in none.
        let must_match = *other == id;
        if let Some((field, _)) = fields.into_iter().find(|(_, same)| *same != must_match) {
            let detail = if must_match {
                format!("member {id} already exists with a different {field}")
            } else {
                format!("member {other} has the same {field}")
            };
            return Err(refused(MemberFault::Exists, detail));
        }
    }

    if staying().filter(|(other, _)| **other != id).count() >= MEMBERS_MAX {
        return Err(refused(MemberFault::TooMany, format!("the limit is {MEMBERS_MAX} members")));
    }
    Ok(())
}
