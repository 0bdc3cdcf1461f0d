//! The composite ids by which the entities are sorted, and with which permissions name them.

use crate::{ApiKeyId, ConfigKey, EnvironmentName, ProjectName, SchemaName};
use serde::{Deserialize, Serialize};
use std::fmt;

/// Identifies an environment.
#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
pub struct EnvironmentId {
    /// The owning project.
    pub project: ProjectName,
    /// The name within the project.
    pub name: EnvironmentName,
}

impl EnvironmentId {
    /// The environment with this name in the same project.
    #[must_use]
    pub fn sibling(&self, name: &EnvironmentName) -> Self {
        Self { project: self.project.clone(), name: name.clone() }
    }

    /// The id of the config with this key in this environment.
    #[must_use]
    pub fn config(&self, key: &ConfigKey) -> ConfigId {
        ConfigId { project: self.project.clone(), environment: self.name.clone(), key: key.clone() }
    }
}

impl fmt::Display for EnvironmentId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.project, self.name)
    }
}

/// Identifies a schema.
#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
pub struct SchemaId {
    /// The owning project.
    pub project: ProjectName,
    /// The name within the project.
    pub name: SchemaName,
}

impl fmt::Display for SchemaId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.project, self.name)
    }
}

/// Identifies a config.
#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
pub struct ConfigId {
    /// The owning project.
    pub project: ProjectName,
    pub environment: EnvironmentName,
    pub key: ConfigKey,
}

impl ConfigId {
    /// The id that sorts before all others: names sort by bytes, and "0" is the smallest.
    pub(crate) fn smallest() -> Self {
        Self { project: ProjectName::min(), environment: EnvironmentName::min(), key: ConfigKey::min() }
    }

    /// The id of the config's environment.
    pub fn environment_id(&self) -> EnvironmentId {
        EnvironmentId { project: self.project.clone(), name: self.environment.clone() }
    }

    /// The id of the schema `name` in the config's project.
    pub fn schema_id(&self, name: &SchemaName) -> SchemaId {
        SchemaId { project: self.project.clone(), name: name.clone() }
    }
}

impl fmt::Display for ConfigId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.project, self.environment, self.key)
    }
}

/// Identifies an API key by its owner (a project or the platform) and its id.
#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
pub struct KeyRef {
    /// The owning project; `None` for a key of the platform.
    pub project: Option<ProjectName>,
    /// The id within the owner.
    pub id: ApiKeyId,
}

impl fmt::Display for KeyRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.project {
            Some(project) => write!(f, "{project}/{}", self.id),
            None => self.id.fmt(f),
        }
    }
}

/// Declares ids that are a number within a project, each with the name of its collection in the audit chain. Like a
/// version, such a number is not reused after a restore.
macro_rules! numbered_ids {
    ($($name:ident in $collection:literal;)*) => {$(
        #[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
        pub struct $name {
            pub project: ProjectName,
            pub number: u64,
        }

        impl $name {
            /// All ids of a project.
            pub(crate) fn all(project: &ProjectName) -> std::ops::RangeInclusive<Self> {
                let id = |number| Self { project: project.clone(), number };
                id(0)..=id(u64::MAX)
            }

            /// The name in the audit chain, such as `demo/changes/7`.
            pub fn path(&self) -> String {
                format!("{}/{}/{}", self.project, $collection, self.number)
            }
        }
    )*};
}

numbered_ids! {
    ChangeRequestId in "changes";
    AlertId in "alerts";
    WebhookId in "webhooks";
}

impl ChangeRequestId {
    /// What the stored events of an emergency change have in place of a request. No request has this number.
    pub(crate) fn of_emergency(project: ProjectName) -> Self {
        Self { project, number: 0 }
    }

    /// The id of the request's command in the archive.
    pub fn body(&self) -> ChangeBodyId {
        ChangeBodyId { project: self.project.clone(), number: self.number }
    }
}

/// The id of a [command in the archive](crate::ChangeBody).
#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
pub struct ChangeBodyId {
    pub project: ProjectName,
    pub number: u64,
}

/// The last numbers that a project has used.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct LastNumbers {
    pub change: u64,
    pub alert: u64,
    pub webhook: u64,
}
