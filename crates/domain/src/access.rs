//! The types of authorisation: actors, permissions, resources and scopes.

pub use crate::authorize::{authorize, authorize_somewhere, holds, identify, may_grant};

use crate::role::{BuiltInRole, UserRights};
use crate::upgrade::versions::FORMAT_VERSION_FIRST;
use crate::{ConfigId, ConfigKey, EnvironmentId, EnvironmentName, KeyRef, ProjectName, UserId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;

/// The principal of a request, as recorded in the history and the audit log.
#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Actor {
    /// The cluster itself, for example during bootstrap and upkeep.
    System,
    /// A program with an API key.
    ApiKey(KeyRef),
    /// A user who signed in.
    User(UserId),
}

impl fmt::Display for Actor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::System => f.write_str("system"),
            Self::ApiKey(key) => write!(f, "api-key:{}", key.id),
            Self::User(user) => write!(f, "user:{user}"),
        }
    }
}

macro_rules! permissions {
    ($($(#[doc = $doc:literal])* $(#[cfg($only:meta)])? $name:ident = $text:literal $(since $version:literal)?,)*) => {
        /// A permission, written `namespace:resource:action`.
        #[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
        pub enum Permission {
            $($(#[doc = $doc])* $(#[cfg($only)])? #[serde(rename = $text)] $name,)*
        }

        impl Permission {
            /// All permissions.
            pub const ALL: &'static [Self] = &[$($(#[cfg($only)])? Self::$name,)*];

            /// The permission in its wire form.
            pub fn as_str(self) -> &'static str {
                match self { $($(#[cfg($only)])? Self::$name => $text,)* }
            }

            /// Parses the wire form; `None` if there is no such permission.
            pub fn parse(text: &str) -> Option<Self> {
                match text { $($(#[cfg($only)])? $text => Some(Self::$name),)* _ => None }
            }

            /// The format version that introduced the permission. Members of older releases cannot decode it.
            pub(crate) fn format_version(self) -> u32 {
                match self { $($(#[cfg($only)])? Self::$name => FORMAT_VERSION_FIRST $(.max($version))?,)* }
            }
        }
    };
}

// A new permission needs `since` with a format version that is not released yet.
permissions! {
    /// Read and watch the members of the cluster.
    ClusterRead = "cluster:member:read",
    /// Change the members of the cluster.
    ClusterWrite = "cluster:member:write",
    /// Delete documents.
    DocumentDelete = "config:document:delete",
    /// Read documents and their history.
    DocumentRead = "config:document:read",
    /// Create, change and roll back documents.
    DocumentWrite = "config:document:write",
    /// Delete schemas.
    SchemaDelete = "config:schema:delete",
    /// Read schemas.
    SchemaRead = "config:schema:read",
    /// Register schemas and new versions.
    SchemaWrite = "config:schema:write",
    /// Delete environments.
    EnvironmentDelete = "project:environment:delete",
    /// Read environments.
    EnvironmentRead = "project:environment:read",
    /// Create environments.
    EnvironmentWrite = "project:environment:write",
    /// Read and search audit records.
    AuditRead = "audit:record:read",
    /// Read groups.
    GroupRead = "platform:group:read",
    /// Create, change and delete groups.
    GroupWrite = "platform:group:write",
    /// Read organisations.
    OrganisationRead = "platform:organisation:read",
    /// Change organisations, their members and the projects that they own.
    OrganisationWrite = "platform:organisation:write",
    /// Read roles.
    RoleRead = "platform:role:read",
    /// Create, change and delete roles.
    RoleWrite = "platform:role:write",
    /// Read users.
    UserRead = "platform:user:read",
    /// Invite, change and deactivate users.
    UserWrite = "platform:user:write",
    /// Read the members of a project and their roles.
    MemberRead = "project:member:read",
    /// Grant and revoke roles in a project.
    MemberWrite = "project:member:write",
    /// Change the quotas of projects.
    QuotaWrite = "platform:quota:write",
    /// Read API keys without their secrets.
    KeyRead = "project:key:read",
    /// Create and revoke API keys.
    KeyWrite = "project:key:write",
    /// Create projects.
    ProjectCreate = "project:project:create",
    /// Delete projects.
    ProjectDelete = "project:project:delete",
    /// Read projects.
    ProjectRead = "project:project:read",
    /// Change projects.
    ProjectWrite = "project:project:write",
    /// Submit change requests.
    ChangePropose = "change:request:propose" since 3,
    /// Approve and reject change requests.
    ChangeApprove = "change:request:approve" since 3,
    /// Make changes in spite of approvals and freezes.
    EmergencyWrite = "change:emergency:write" since 3,
    /// Set and delete policies.
    PolicyWrite = "project:policy:write" since 3,
    /// Acknowledge alerts. That of a user's own abort or undo needs no permission.
    AlertAcknowledge = "project:alert:acknowledge" since 3,
    /// Read and manage webhooks.
    WebhookWrite = "project:webhook:write" since 3,
    /// Report as an instance, and so take part in rollouts.
    InstanceReport = "fleet:instance:report" since 3,
    /// Register and delete contracts.
    ContractWrite = "config:contract:write" since 3,
    /// Manage join tokens, trust rules and enrolled instances.
    EnrolmentWrite = "project:enrolment:write" since 3,
    /// Evaluate feature flags, without reading their rules or any other config.
    FlagEvaluate = "config:flag:evaluate" since 3,
    /// Read the plaintext of secret values, and change what checks or inherits them.
    SecretRead = "config:secret:read" since 3,
    /// Stands for any new permission of editors.
    #[cfg(test)]
    Newer = "test:newer:write" since 3,
}

/// The target of an action.
#[derive(Clone, Copy, Debug)]
pub enum Resource<'a> {
    /// The whole platform: the cluster, the list of projects, users and roles.
    Platform,
    /// A project as a whole.
    Project(&'a ProjectName),
    /// An environment as a whole.
    Environment(&'a EnvironmentId),
    /// All configs of an environment whose key starts with a prefix.
    Configs(&'a EnvironmentId, &'a str),
    Config(&'a ConfigId),
}

/// The reason why a principal may not perform an action.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum Denial {
    /// The API key does not exist or was revoked.
    #[error("the API key is unknown or revoked")]
    UnknownKey,
    /// The API key has expired.
    #[error("the API key has expired")]
    ExpiredKey,
    /// A scope of the principal covers the resource, but the principal lacks this permission there.
    #[error("the credential lacks the permission {}", .0.as_str())]
    MissingPermission(Permission),
    /// No scope of the principal covers the resource.
    #[error("the credential's scope does not cover this resource")]
    OutOfScope,
    /// The rights in the request are outdated. After they were resolved, a right or session of the user was revoked,
    /// which incremented the user's epoch (a revocation counter).
    #[error("the access token was issued before a change to the user's rights or sessions; refresh it")]
    Outdated,
    /// The change would remove or replace the binding of this config key in environments that inherit it.
    #[error(
        "other environments inherit the schema binding of {0}; removing or replacing it needs config:schema:write, or \
         config:document:write in each of them"
    )]
    InheritedBinding(ConfigKey),
    /// The change of a base may remove or replace bindings in the environments above.
    #[error(
        "other environments may inherit schema bindings through this one; changing its base needs config:schema:write, \
         or the right to write each of them"
    )]
    InheritedBindings,
    /// The principal is the API key of an assistant.
    #[error(
        "the key of an assistant can only read, propose (propose=true, or --propose), and withdraw its own proposals"
    )]
    Assistant,
    /// The principal is the API key of a monitor.
    #[error("the key of a monitor can only send alarms")]
    Monitor,
    #[error(
        "only the key of a monitor can send alarms; create one with `guardian api-key create NAME --for-monitor`"
    )]
    NotMonitor,
}

/// The permissions that a decision demands of its actor.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Authority {
    /// Those of the command.
    Own,
    /// Those of [a proposer](Permission::for_proposer).
    Proposer,
    /// None: the command is that of a change request, whose submission checked them.
    Granted,
}

/// The actor of a request and, for a user, the rights that the request carries.
#[derive(Clone, Copy, Debug)]
pub struct Principal<'a> {
    pub actor: &'a Actor,
    /// The resolved rights of a user; `None` for other actors.
    pub user_rights: Option<&'a UserRights>,
}

impl Permission {
    /// The weakest built-in role that includes this permission.
    pub fn least_role(self) -> BuiltInRole {
        match self {
            Self::DocumentRead | Self::SchemaRead | Self::EnvironmentRead | Self::ProjectRead => {
                BuiltInRole::Viewer
            }
            Self::DocumentWrite
            | Self::DocumentDelete
            | Self::SchemaWrite
            | Self::ChangePropose
            | Self::FlagEvaluate
            | Self::InstanceReport => BuiltInRole::Editor,
            #[cfg(test)]
            Self::Newer => BuiltInRole::Editor,
            Self::SchemaDelete
            | Self::EnvironmentWrite
            | Self::EnvironmentDelete
            | Self::KeyRead
            | Self::KeyWrite
            | Self::MemberRead
            | Self::MemberWrite
            | Self::AuditRead
            | Self::ChangeApprove
            | Self::EmergencyWrite
            | Self::PolicyWrite
            | Self::AlertAcknowledge
            | Self::WebhookWrite
            | Self::ContractWrite
            | Self::EnrolmentWrite
            | Self::SecretRead
            | Self::ProjectWrite => BuiltInRole::Admin,
            Self::ClusterRead
            | Self::ClusterWrite
            | Self::GroupRead
            | Self::GroupWrite
            | Self::OrganisationRead
            | Self::OrganisationWrite
            | Self::ProjectCreate
            | Self::ProjectDelete
            | Self::QuotaWrite
            | Self::RoleRead
            | Self::RoleWrite
            | Self::UserRead
            | Self::UserWrite => BuiltInRole::PlatformAdmin,
        }
    }

    /// The permission that proposing a change needs in place of this one. An approval makes up only for what an editor
    /// may do.
    #[must_use]
    pub fn for_proposer(self) -> Self {
        let is_of_editor = matches!(self, Self::DocumentWrite | Self::DocumentDelete | Self::SchemaWrite);
        if is_of_editor { Self::ChangePropose } else { self }
    }

    /// Whether the permission only reads metadata of a project: the project, its environments, its schemas.
    pub(crate) fn reads_project(self) -> bool {
        matches!(self, Self::ProjectRead | Self::EnvironmentRead | Self::SchemaRead)
    }
}

/// The part of the platform to which a permission applies.
#[derive(Clone, Copy, Debug)]
pub struct Scope<'a> {
    /// The project; `None` means the platform and all projects.
    pub project: Option<&'a ProjectName>,
    /// The environments; `None` means all.
    pub environments: Option<&'a BTreeSet<EnvironmentName>>,
    /// The prefixes of config keys; `None` means all keys.
    pub key_prefixes: Option<&'a BTreeSet<String>>,
}

impl Scope<'_> {
    /// Whether the scope covers any resource for which this permission is demanded.
    pub fn can_use(self, permission: Permission) -> bool {
        use Permission as P;

        let has_whole_projects = self.environments.is_none() && self.key_prefixes.is_none();
        match permission {
            P::AuditRead
            | P::KeyRead
            | P::KeyWrite
            | P::MemberRead
            | P::MemberWrite
            | P::ProjectDelete
            | P::ProjectWrite
            | P::SchemaDelete
            | P::SchemaWrite
            | P::WebhookWrite => has_whole_projects,
            P::EnrolmentWrite | P::EnvironmentDelete | P::EnvironmentWrite | P::PolicyWrite => {
                self.key_prefixes.is_none()
            }
            other if other.least_role() == BuiltInRole::PlatformAdmin => {
                self.project.is_none() && has_whole_projects
            }
            _ => true,
        }
    }

    /// Whether `other` covers everything that this scope covers.
    pub fn is_within(self, other: Scope<'_>) -> bool {
        let project = other.project.is_none() || self.project == other.project;
        let environments = match (other.environments, self.environments) {
            (None, _) => true,
            (Some(_), None) => false,
            (Some(outer), Some(inner)) => inner.is_subset(outer),
        };
        let prefixes = match (other.key_prefixes, self.key_prefixes) {
            (None, _) => true,
            (Some(_), None) => false,
            (Some(outer), Some(inner)) => {
                inner.iter().all(|prefix| outer.iter().any(|allowed| prefix.starts_with(allowed.as_str())))
            }
        };
        project && environments && prefixes
    }
}
