//! The history of configs: pruning old versions, and purging deleted configs with their tombstones.
//!
//! A tombstone keeps version numbers from being reused, and shows when a config disappeared. After a purge, one
//! [`PurgeMark`] for each environment does both for all purged configs, less precisely.

mod commands;
mod events;
mod table;

use crate::{ConfigId, ConfigKey, EnvironmentName, ProjectName, Revision, Timestamp, Version};
use serde::{Deserialize, Serialize};

/// The versions of one config to prune.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct PruneRange {
    pub id: ConfigId,
    /// The oldest version that stays.
    pub oldest: Version,
    /// The first version that `bytes` counts. If this is no longer the config's oldest version, `bytes` is ignored.
    #[serde(default, skip_serializing_if = "is_unknown")]
    pub from: Version,
    /// The size of the pruned documents, in bytes; `None` if it was not computed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bytes: Option<u64>,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_unknown(version: &Version) -> bool {
    *version == Version(0)
}

/// The pruned versions of a config. `from` is the first pruned version, and `oldest` is the first version that is kept.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct PrunedVersions {
    pub id: ConfigId,
    pub from: Version,
    pub oldest: Version,
    /// The size of the pruned documents, in bytes; `None` if it was not computed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bytes: Option<u64>,
}

/// The deleted configs of one project to purge.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct PurgeRequest {
    pub project: ProjectName,
    pub configs: Vec<PurgeTarget>,
}

/// A deletion as the proposer saw it. The config is skipped if it has changed since.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct PurgeTarget {
    pub environment: EnvironmentName,
    pub key: ConfigKey,
    /// The version of the deletion.
    pub version: Version,
    /// The time of the deletion, which only the archive knows.
    pub deleted_at: Timestamp,
}

/// A config that was purged, with its deletion.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct PurgedConfig {
    pub id: ConfigId,
    pub deletion: PurgeMark,
}

/// The highest version, revision and time among purged deletions.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct PurgeMark {
    /// A config without a history starts above this version.
    pub version: Version,
    /// Before this revision, the environment may have had configs that are no longer known.
    pub revision: Revision,
    /// The same moment as a time.
    pub at: Timestamp,
}

impl PurgeMark {
    /// The mark that covers both.
    #[must_use]
    pub fn with(self, other: Self) -> Self {
        Self {
            version: self.version.max(other.version),
            revision: self.revision.max(other.revision),
            at: self.at.max(other.at),
        }
    }
}
