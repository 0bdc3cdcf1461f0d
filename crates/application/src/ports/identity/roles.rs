//! Role bindings and custom roles.

use super::{IdentityError, PutMode};
use async_trait::async_trait;
use domain::{
    Actor, EnvironmentName, Grant, GroupName, OrganisationName, Permission, ProjectName, RoleName, Timestamp,
    UserId,
};
use std::collections::BTreeSet;

/// The scope of a role: where it is granted.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum RoleScope {
    /// The platform and all projects.
    Platform,
    /// All projects that the organisation owns, now or later.
    Organisation(OrganisationName),
    /// One project.
    Project(ProjectName),
}

/// The holder of a role.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Subject {
    User(UserId),
    /// All members of the group and of the groups within it.
    Group(GroupName),
}

/// A role granted to a subject in a scope.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct RoleBinding {
    pub subject: Subject,
    /// The role. `platform-admin` is allowed only on the platform, the other built-in roles only in projects and
    /// organisations. Custom roles are allowed in every scope.
    pub role: RoleName,
    pub scope: RoleScope,
    /// The environments that the role applies to; `None` means all.
    pub environments: Option<BTreeSet<EnvironmentName>>,
    /// The prefixes of the config keys that the role applies to; `None` means all keys.
    pub key_prefixes: Option<BTreeSet<String>>,
    /// The actor that granted the role.
    pub granted_by: Actor,
    /// The time at which the role was granted.
    pub granted_at: Timestamp,
}

/// A role that the platform's administrators defined.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct CustomRole {
    /// The name; must differ from the names of the built-in roles.
    pub name: RoleName,
    pub description: String,
    pub permissions: BTreeSet<Permission>,
    /// The time of the last change.
    pub updated_at: Timestamp,
}

/// A subject with a role in one scope.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct RoleMember {
    /// The binding that gives the role.
    pub binding: RoleBinding,
    /// The user; `None` for a group.
    pub user: Option<super::User>,
}

/// The projects in which the roles of an organisation apply.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum GrantHorizon {
    /// The projects that the organisation currently owns.
    Now,
    /// All projects, because the organisation may own any of them later. Used to compare the rights of two
    /// users.
    Ever,
}

/// Stores custom roles and role bindings. A change of rights adds every affected user to the epoch outbox in the same
/// transaction. This invalidates their access tokens.
#[async_trait]
pub trait RoleStore: Send + Sync {
    /// The grants of an active user, including those through groups and organisations, with custom roles resolved.
    /// Sorted by project and role; empty for unknown and deactivated users.
    async fn grants(&self, user: &UserId, reach: GrantHorizon) -> Result<Vec<Grant>, IdentityError>;

    /// Grants a role. A subject has at most one role in a scope, so the new role replaces an earlier role. Fails with
    /// `Missing(User | Group | Role | Organisation)` and `LastAdministrator`.
    async fn bind(&self, binding: &RoleBinding) -> Result<(), IdentityError>;

    /// Revokes the role of a subject in a scope; false if there was none. Fails with `LastAdministrator` if
    /// the platform would have no active administrator.
    async fn unbind(&self, subject: &Subject, scope: &RoleScope) -> Result<bool, IdentityError>;

    /// The subjects with a role in exactly this scope, in order. Starts after `after` and returns at most `limit`.
    async fn members(
        &self,
        scope: &RoleScope,
        after: Option<&Subject>,
        limit: u32,
    ) -> Result<Vec<RoleMember>, IdentityError>;

    /// The custom roles, sorted by name.
    async fn custom(&self) -> Result<Vec<CustomRole>, IdentityError>;

    /// Creates or changes a custom role. Fails with `Full` beyond [`crate::identity::ROLES_MAX`].
    /// Fails with `Exists` if `mode` allows no change. Returns what it has stored.
    async fn put_custom(&self, role: &CustomRole, mode: &PutMode) -> Result<CustomRole, IdentityError>;

    /// Deletes a custom role and its bindings; false if there was none.
    async fn delete_custom(&self, name: &RoleName) -> Result<bool, IdentityError>;
}
