//! Seeds: the key of each project's secret values, wrapped by a root key. Nothing here can unwrap one.

mod rules;

use crate::{ProjectName, Revision};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct WrappedSeed {
    /// The random name of the seed. It stays when another root key wraps the seed.
    pub id: String,
    /// The public name of the root key.
    pub root_key: String,
    pub wrapped: String,
}

/// The seed of a project. A project gets it before its first secret, or its first schema that marks one.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ProjectSeed {
    pub project: ProjectName,
    pub seed: WrappedSeed,
    /// The revision of the project's first seed. Only later schema versions mark secrets.
    pub since: Revision,
    /// The revision that made this seed.
    pub revision: Revision,
}

/// A command whose condition is not met is accepted and changes nothing, so its proposer reads the state again.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SeedCommand {
    /// Gives a project its seed if it has none. System actor only.
    Create { project: ProjectName, seed: WrappedSeed },
    /// Stores the same seed under another root key.
    Rewrap(SeedChange),
    /// Stores another seed. All values that the old one sealed are lost.
    Replace(SeedChange),
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SeedChange {
    pub project: ProjectName,
    /// The condition: the project has this seed now.
    pub expected: WrappedSeed,
    pub seed: WrappedSeed,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SeedEvent {
    Created(ProjectSeed),
    Rewrapped(ProjectSeed),
    Replaced(ProjectSeed),
}
