//! Seeds: the key of each project's secret values, wrapped by a root key. Nothing here can unwrap one.
//!
//! A rotation of the root key gives a project a new seed, which wraps the one before it. So the current root key opens
//! all values of the project, and an earlier root key opens none that was sealed later.

mod rules;

use crate::limits::EARLIER_SEEDS_MAX;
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
    /// The seeds that rotations have retired, the oldest first. They only open values.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier: Vec<EarlierSeed>,
}

/// A seed that a rotation has retired.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct EarlierSeed {
    pub id: String,
    /// The seed, wrapped by the next one.
    pub wrapped: String,
    /// The root key that wrapped it last. It is no longer needed.
    pub retired_root_key: String,
    /// The revision that made the seed.
    pub revision: Revision,
}

impl ProjectSeed {
    /// Whether the project has room for another seed.
    pub fn is_renewable(&self) -> bool {
        self.earlier.len() < EARLIER_SEEDS_MAX
    }

    /// The row with a new seed. `previous` is the present seed, wrapped by the new one.
    #[must_use]
    pub fn renewed(&self, seed: WrappedSeed, previous: String, revision: Revision) -> Self {
        let mut row = Self { seed, revision, ..self.clone() };
        row.earlier.push(EarlierSeed {
            id: self.seed.id.clone(),
            wrapped: previous,
            retired_root_key: self.seed.root_key.clone(),
            revision: self.revision,
        });
        row
    }
}

/// A command whose condition is not met is accepted and changes nothing, so its proposer reads the state again.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SeedCommand {
    /// Gives a project its seed if it has none, unless a rotation has just retired the root key. System actor only.
    Create { project: ProjectName, seed: WrappedSeed },
    /// Stores the same seed under another root key.
    Rewrap(SeedChange),
    /// Stores another seed. All values that the old ones sealed are lost.
    Replace(SeedChange),
    /// Stores another seed for new values. `previous` is the expected seed, wrapped by the new one.
    Renew { change: SeedChange, previous: String },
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
    /// A rotation of the root key, with or without a new seed.
    Rewrapped(ProjectSeed),
    Replaced(ProjectSeed),
}
