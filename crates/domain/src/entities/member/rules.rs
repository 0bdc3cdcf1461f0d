//! The commands and events of members.

use crate::audit::change::AuditChange;
use crate::entities::rules::{Decision, EntityCommand, EntityEvent, within};
use crate::entities::{MemberCommands, MemberEvents};
use crate::limits::RETIRED_MEMBERS_MAX;
use crate::{
    Admission, AdmissionRequest, ChangeAction, CommandProperties, CommandWeight, Commit, EffectAction, Event,
    EventEffect, Header, MemberChanges, MemberId, NewMember, Permission, Receipt, Rejection, Resource,
    ResourceKind, State,
};

impl<'a> EntityCommand<'a> for MemberCommands<'a> {
    fn properties(&self) -> CommandProperties<'a> {
        CommandProperties::new(None, CommandWeight::Upkeep)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        match *self {
            Self::AdmitMember(request) => decision.admit_member(request),
            Self::RetireMember { id } => decision.retire_member(*id),
            // The leader has filled in the kept addresses.
            Self::UpdateMember { member, kept: _filled } => decision.update_member(member),
        }
    }
}

impl Decision<'_> {
    pub(crate) fn admit_member(&self, request: &AdmissionRequest) -> Result<Vec<Event>, Rejection> {
        let AdmissionRequest { ref member, learner, replaces } = *request;
        self.require(Permission::ClusterWrite, Resource::Platform)?;
        let id = member.id;
        if self.state.is_retired_member(id) || replaces == Some(id) {
            return Err(Rejection::MemberRetired(id));
        }
        let mut events = replaces.map(|old| self.retire_member(old)).transpose()?.unwrap_or_default();
        events.push(Event::MemberAdmitted(Admission { member: member.clone(), learner }));
        Ok(events)
    }

    pub(crate) fn update_member(&self, member: &NewMember) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::ClusterWrite, Resource::Platform)?;
        if self.state.is_retired_member(member.id) {
            return Err(Rejection::MemberRetired(member.id));
        }
        Ok(vec![Event::MemberUpdated { member: member.clone() }])
    }

    /// Accepts an already retired member, because an earlier removal may have been interrupted before the membership
    /// changed.
    pub(crate) fn retire_member(&self, id: MemberId) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::ClusterWrite, Resource::Platform)?;
        if !self.state.is_retired_member(id) {
            within(crate::Limit::RetiredMembers, self.state.retired_members.len(), RETIRED_MEMBERS_MAX)?;
        }
        Ok(vec![Event::MemberRetired { id }])
    }
}

impl<'a> EntityEvent<'a> for MemberEvents<'a> {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        match *self {
            Self::MemberAdmitted(admission) => {
                if let Some(changes) = state.header.recorded_member_changes() {
                    changes.admitted = Some(admission.clone());
                }
            }
            Self::MemberRetired { id } => {
                state.retired_members.insert(*id, committed.revision);
                if let Some(changes) = state.header.recorded_member_changes() {
                    changes.retire(*id);
                }
            }
            // The addresses of members are not part of the state.
            Self::MemberUpdated { .. } => {}
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        let with_addresses = |action, member: &NewMember| {
            AuditChange::new(
                action,
                &format_args!("{} {} {} {}", member.id, member.name, member.peer_addr, member.api_url),
            )
        };
        Some(match *self {
            Self::MemberAdmitted(admission) => with_addresses(ChangeAction::MemberAdmit, &admission.member),
            Self::MemberRetired { id } => AuditChange::new(ChangeAction::MemberRetire, id),
            Self::MemberUpdated { member } => with_addresses(ChangeAction::MemberUpdate, member),
        })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        let (action, id) = match *self {
            Self::MemberAdmitted(admission) => (EffectAction::Create, &admission.member.id),
            Self::MemberRetired { id } => (EffectAction::Delete, id),
            Self::MemberUpdated { member } => (EffectAction::Update, &member.id),
        };
        Some(EventEffect::new(action, ResourceKind::Member, id, None))
    }

    fn receipt(&self, _: &State, _: &[Event]) -> Option<Receipt> {
        None
    }
}

impl State {
    /// Whether the id belonged to a member that was removed.
    pub fn is_retired_member(&self, id: MemberId) -> bool {
        self.retired_members.contains_key(&id)
    }
}

impl Header {
    /// Mutable access to the member changes. `None` in an era that does not record them.
    pub(crate) fn recorded_member_changes(&mut self) -> Option<&mut MemberChanges> {
        self.records_member_changes().then_some(&mut self.member_changes)
    }
}
