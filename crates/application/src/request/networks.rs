//! The checks of a client's address: against the networks of its API key, and against those for platform operations.
//! The node that receives a request makes them. The replicated state never decides by an address.

use super::RequestContext;
use crate::error::{AddressRefusal, Error};
use domain::access::authorize;
use domain::{ApiKey, BuiltInRole, Command, Permission, ProjectName, Resource, State, Timestamp};
use std::net::IpAddr;

/// Checks that the API key, or a credential that acts as it, can be used from this address.
pub(crate) fn check_networks(key: &ApiKey, address: Option<IpAddr>) -> Result<(), Error> {
    if key.networks.as_ref().is_some_and(|networks| !networks.contains(address)) {
        return Err(AddressRefusal::Credential { key: key.key.clone(), address }.into());
    }
    Ok(())
}

impl RequestContext {
    /// Checks that the permission can be used from the caller's address. The list of projects is no platform operation.
    pub(super) fn check_network_of(
        &self,
        permission: Permission,
        resource: Resource<'_>,
    ) -> Result<(), Error> {
        self.check_admin_networks(|| match resource {
            Resource::Platform => permission != Permission::ProjectRead,
            _ => permission.least_role() == BuiltInRole::PlatformAdmin,
        })
    }

    /// The same check for a command, whose permissions only the replicated state may check.
    pub(crate) fn check_network_of_command(&self, command: &Command) -> Result<(), Error> {
        self.check_admin_networks(|| match command.unlayered() {
            Command::CreateProject { .. } | Command::DeleteProject { .. } => true,
            Command::ChangeProject(update) => update.quotas.is_some(),
            // A test compares the outcome with the authorisation matrix, so that no new command slips through.
            other => !other.writes_documents() && other.properties().project.is_none(),
        })
    }

    /// The same check for a command that overrides a suspension. Callers without that right get the state's refusal.
    pub(crate) fn check_network_of_override(
        &self,
        state: &State,
        project: &ProjectName,
        at: Timestamp,
    ) -> Result<(), Error> {
        self.check_admin_networks(|| {
            state.is_suspended(project)
                && authorize(state, self.principal(), Permission::QuotaWrite, Resource::Platform, at).is_ok()
        })
    }

    fn check_admin_networks(&self, is_for_platform: impl FnOnce() -> bool) -> Result<(), Error> {
        if self.is_outside_admin_networks && is_for_platform() {
            return Err(AddressRefusal::Platform(self.origin.address.parse().ok()).into());
        }
        Ok(())
    }
}
