//! Decisions on which nodes may be members, and on the cluster as a whole. The actual membership change is made by the
//! consensus layer.

use super::{Decision, within};
use crate::access::{Permission, Resource};
use crate::limits::RETIRED_MEMBERS_MAX;
use crate::{Admission, AdmissionRequest, Event, MemberId, NewMember, Rejection};

impl Decision<'_> {
    pub(super) fn admit_member(&self, request: &AdmissionRequest) -> Result<Vec<Event>, Rejection> {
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

    pub(super) fn update_member(&self, member: &NewMember) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::ClusterWrite, Resource::Platform)?;
        if self.state.is_retired_member(member.id) {
            return Err(Rejection::MemberRetired(member.id));
        }
        Ok(vec![Event::MemberUpdated { member: member.clone() }])
    }

    /// Accepts an already retired member, because an earlier removal may have been interrupted before the membership
    /// changed.
    pub(super) fn retire_member(&self, id: MemberId) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::ClusterWrite, Resource::Platform)?;
        if !self.state.is_retired_member(id) {
            within(crate::Limit::RetiredMembers, self.state.retired_members.len(), RETIRED_MEMBERS_MAX)?;
        }
        Ok(vec![Event::MemberRetired { id }])
    }

    pub(super) fn set_read_only(&self, on: bool) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::ClusterWrite, Resource::Platform)?;
        Ok(vec![Event::ReadOnlySet { on }])
    }

    /// Changes nothing unless the version is higher than the active version.
    pub(super) fn activate_version(&self, version: u32) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::ClusterWrite, Resource::Platform)?;
        let is_new = version > self.state.header.active_version;
        Ok(if is_new { vec![Event::VersionActivated { version }] } else { Vec::new() })
    }
}
