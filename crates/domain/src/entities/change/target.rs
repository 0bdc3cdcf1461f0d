//! What a change request changes.

use crate::{
    ConfigId, ConfigTombstone, EnvironmentId, NewConfigVersion, Permission, ProjectName, Resource, Revision,
    SchemaId,
};
use serde::{Deserialize, Serialize};

/// A thing that a policy can protect.
#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeSubject {
    Config(ConfigId),
    Environment(EnvironmentId),
    Schema(SchemaId),
    Policy(EnvironmentId),
    /// The existence of a project, or how much of its history stays.
    Project(ProjectName),
}

/// One subject of a request.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ChangeTarget {
    pub subject: ChangeSubject,
    /// The permission that the plain change needs.
    pub permission: Permission,
    /// The version at the submission, or after the earlier steps; 0 if the subject did not exist.
    pub version: u64,
    /// Whether policies apply. They do not to a new description, for example.
    pub is_guarded: bool,
    /// For an environment: the base that it gets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base: Option<EnvironmentId>,
    /// For a config: whether only its document changes, so that an exception of a policy can cover it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_plain: bool,
    /// For a config: whether its binding was pinned. An undo needs this, and the history does not have it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_pinned: bool,
    /// For a config that a scheduled request changes: the version that it will get.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scheduled: Option<ScheduledVersion>,
}

/// A request that must be applied before another.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct EarlierStep {
    pub number: u64,
    /// The revision that applied it. The request itself may be removed before the later one is due.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied: Option<Revision>,
}

/// The version that a step will make, without its document and its message. `decide` cannot read the archive.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ScheduledVersion {
    Put(Box<NewConfigVersion>),
    Deleted(Box<ConfigTombstone>),
}

impl ChangeSubject {
    pub fn project(&self) -> &ProjectName {
        match self {
            Self::Config(id) => &id.project,
            Self::Environment(id) | Self::Policy(id) => &id.project,
            Self::Schema(id) => &id.project,
            Self::Project(name) => name,
        }
    }

    pub fn resource(&self) -> Resource<'_> {
        match self {
            Self::Config(id) => Resource::Config(id),
            Self::Environment(id) | Self::Policy(id) => Resource::Environment(id),
            Self::Schema(_) | Self::Project(_) => Resource::Project(self.project()),
        }
    }

    pub fn read_permission(&self) -> Permission {
        match self {
            Self::Config(_) => Permission::DocumentRead,
            Self::Environment(_) | Self::Policy(_) => Permission::EnvironmentRead,
            Self::Schema(_) => Permission::SchemaRead,
            Self::Project(_) => Permission::ProjectRead,
        }
    }
}

impl ChangeTarget {
    pub fn layer(&self) -> Option<&ConfigId> {
        if let ChangeSubject::Config(id) = &self.subject { Some(id) } else { None }
    }

    /// Whether the request only has a precondition on the subject.
    pub fn is_check(&self) -> bool {
        self.permission == Permission::DocumentRead
    }
}
