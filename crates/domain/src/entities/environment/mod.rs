//! Environments: the named sets of configs in a project, and the bases from which they inherit.

mod commands;
mod events;
pub(crate) mod layers;
mod totals;

use crate::{Actor, Description, EnvironmentId, EnvironmentName, PolicyRules, Revision, Timestamp, Version};
use serde::{Deserialize, Serialize};

/// A named set of configs, such as `production`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Environment {
    pub id: EnvironmentId,
    pub created_at: Timestamp,
    /// The revision that created it.
    pub revision: Revision,
    /// The environment's version: 1 at creation, increased by each change.
    #[serde(default = "first", skip_serializing_if = "is_first")]
    pub version: Version,
    #[serde(default, skip_serializing_if = "Description::is_empty")]
    pub description: Description,
    /// The environment's current and past bases, the oldest first. Empty if it never had a base and was never abstract.
    /// Links are never removed, because reads at earlier revisions need them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<BaseLink>,
}

/// The base that an environment has from a given revision on.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct BaseLink {
    /// The revision that set the base.
    pub revision: Revision,
    /// The recorded time of that revision.
    pub at: Timestamp,
    /// The actor that set the base.
    pub by: Actor,
    /// The base environment, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base: Option<EnvironmentName>,
    /// Whether the environment is abstract: it serves only as a base, and its documents may be incomplete.
    #[serde(default, rename = "abstract", skip_serializing_if = "std::ops::Not::not")]
    pub is_abstract: bool,
    /// Whether the base passes on its secrets. Only a principal who may read them can set this.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub inherits_secrets: bool,
}

fn first() -> Version {
    Version(1)
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_first(version: &Version) -> bool {
    *version == first()
}

impl Environment {
    /// A new environment without a base.
    pub fn new(id: EnvironmentId, created_at: Timestamp, revision: Revision) -> Self {
        let description = Description::default();
        let links = Vec::new();
        Self { id, created_at, revision, version: first(), description, links }
    }

    pub fn base(&self) -> Option<&EnvironmentName> {
        self.links.last().and_then(|link| link.base.as_ref())
    }

    /// Whether the environment is abstract: it serves only as a base, and its documents may be incomplete.
    pub fn is_abstract(&self) -> bool {
        self.links.last().is_some_and(|link| link.is_abstract)
    }

    /// Whether the environment has a base that passes on its secrets.
    pub fn inherits_secrets(&self) -> bool {
        self.links.last().is_some_and(|link| link.inherits_secrets)
    }

    /// A copy with only the current base. Omitting the earlier bases keeps stored receipts small.
    pub(crate) fn without_past(&self) -> Self {
        Self { links: self.links.last().cloned().into_iter().collect(), ..self.clone() }
    }

    /// The revision of the last change to its base, or of its creation if the base never changed.
    pub fn linked(&self) -> Revision {
        self.links.last().map_or(self.revision, |link| link.revision)
    }

    /// The newest link that was set at or before `revision`. If `time` is given, the link must also have been set at or
    /// before that time. `None` if there is no such link.
    pub fn link_at(&self, revision: Revision, time: Option<Timestamp>) -> Option<&BaseLink> {
        let held = |link: &&BaseLink| link.revision <= revision && time.is_none_or(|time| link.at <= time);
        self.links.iter().rev().find(held)
    }
}

/// The requested base and description of an environment.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct EnvironmentDefinition {
    pub id: EnvironmentId,
    /// The version that the environment must have; 0 if it must not exist.
    pub expected: Version,
    /// The base environment, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base: Option<EnvironmentName>,
    /// Whether the environment is abstract: it serves only as a base, and its documents may be incomplete.
    #[serde(default, rename = "abstract", skip_serializing_if = "std::ops::Not::not")]
    pub is_abstract: bool,
    /// Whether the base passes on its secrets. Only a principal who may read them can set this.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub inherits_secrets: bool,
    #[serde(default, skip_serializing_if = "Description::is_empty")]
    pub description: Description,
    /// The policy that a new environment gets for its name. A change to an environment ignores it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy: Option<Box<PolicyRules>>,
}

/// An environment with its base and description after a change.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct NewEnvironmentVersion {
    pub id: EnvironmentId,
    /// The version of the environment after the change.
    pub version: Version,
    /// The base environment, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base: Option<EnvironmentName>,
    #[serde(default, rename = "abstract", skip_serializing_if = "std::ops::Not::not")]
    pub is_abstract: bool,
    /// Whether the base passes on its secrets. Only a principal who may read them can set this.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub inherits_secrets: bool,
    #[serde(default, skip_serializing_if = "Description::is_empty")]
    pub description: Description,
}
