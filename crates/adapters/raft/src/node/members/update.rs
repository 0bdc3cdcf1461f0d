//! Changes the addresses of a member.

use super::{MembershipChange, not_found, peer_info, refused};
use crate::codec::command::encode_command;
use crate::network::{ChangeError, CompletedMembershipChange};
use application::ports::MemberFault;
use domain::{Command, KeptField, MemberAddress, NewMember, Proposal};
use openraft::ChangeMembers;
use std::collections::BTreeMap;

impl MembershipChange<'_> {
    /// Fills in the addresses that the command keeps, and executes it. The caller has the turn, so they cannot change.
    pub(super) async fn merge_addresses(
        &self,
        mut proposal: Proposal<Command>,
    ) -> Result<CompletedMembershipChange, ChangeError> {
        let Command::UpdateMember { member, kept } = &mut proposal.command else {
            return Err(refused(MemberFault::NotFound, "the command changes no address"));
        };
        let id = member.id.get();
        let stored = self.membership().await?;
        let known = stored.membership().get_node(&id).ok_or_else(|| not_found(id))?;

        let address =
            |text: &str| MemberAddress::parse(text).map_err(|error| ChangeError::NotDone(error.to_string()));
        let kept = std::mem::take(kept);
        kept.keep(KeptField::PeerAddr, &mut member.peer_addr, &address(&known.peer_addr)?);
        kept.keep(KeptField::ApiUrl, &mut member.api_url, &address(&known.api_url)?);

        let member = member.clone();
        let payload = encode_command(&proposal).map_err(|error| ChangeError::NotDone(error.to_string()))?;
        Self { payload: payload.into(), ..*self }.update(&member).await
    }

    /// Changes a member's addresses; the member must respond at the new address. Members read addresses from the log.
    async fn update(&self, new: &NewMember) -> Result<CompletedMembershipChange, ChangeError> {
        let shared = self.shared;
        let id = new.id.get();
        let info = peer_info(new);
        let stored = self.membership().await?;
        let known = stored.membership().get_node(&id).cloned().ok_or_else(|| not_found(id))?;

        let others = stored.membership().nodes().filter(|(other, _)| **other != id);
        for (other, taken) in others {
            let same = [
                ("peer_addr", taken.peer_addr == info.peer_addr),
                ("api_url", taken.api_url == info.api_url),
            ];
            if let Some((field, _)) = same.into_iter().find(|(_, same)| *same) {
                return Err(refused(MemberFault::Exists, format!("member {other} has the same {field}")));
            }
        }

        let index = stored.log_id().as_ref().map_or(0, |log_id| log_id.index);
        if *known == info {
            let revision = shared.store.published().state.revision().0;
            return Ok(CompletedMembershipChange { revision, index, ..CompletedMembershipChange::default() });
        }

        let moves = id != shared.node_id && known.peer_addr != info.peer_addr;
        if moves && !self.status_at(id, &info).await?.takes_part {
            let detail = format!("member {id} responds at {}, but has lost its data", info.peer_addr);
            return Err(refused(MemberFault::NotJoining, detail));
        }

        let revision = self.decide().await?;
        let index = self.alter(ChangeMembers::SetNodes(BTreeMap::from([(id, info.into())]))).await?;
        let NewMember { name, peer_addr, api_url, .. } = new;
        tracing::info!(member = %name, %peer_addr, %api_url, "member addresses changed");
        Ok(CompletedMembershipChange { revision, changed: true, index, leader: 0 })
    }
}
