//! Schemas: named series of immutable JSON Schemas. The bodies are in the archive.

mod built_in;
mod commands;
mod events;

pub use built_in::{BUILT_IN_VERSION, FLAG_SCHEMA, SEGMENT_SCHEMA};

use crate::limits::SCHEMA_HOLD_MS;
use crate::{Actor, Content, NumberGaps, Revision, SchemaId, SchemaName, SchemaVersion, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The JSON Schema dialect that a schema is written in.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Dialect {
    /// Draft 4 (2013).
    Draft4,
    /// Draft 6 (2017).
    Draft6,
    /// Draft 7 (2018).
    Draft7,
    /// Draft 2019-09.
    Draft201909,
    /// Draft 2020-12.
    Draft202012,
}

/// What happens when a new schema version is registered and existing documents do not satisfy it.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SchemaMode {
    /// Refuses the version if any document that follows the schema fails.
    #[default]
    Strict,
    /// Accepts the version. Failing documents stay until their next write; a write must satisfy the version.
    Ratchet,
}

/// A schema: a named series of immutable versions. The bodies are in the archive.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Schema {
    pub id: SchemaId,
    /// The newest version, which documents with an unpinned binding must satisfy.
    pub latest: SchemaVersion,
    /// The first version of this schema. Lower versions belong to a deleted schema of the same
    /// name.
    pub first: SchemaVersion,
    /// The dialect of the newest version.
    pub dialect: Dialect,
    /// The mode of the newest version. It is also the default mode for the next version.
    pub mode: SchemaMode,
    /// When the newest version was registered.
    pub created_at: Timestamp,
    /// Who registered the newest version.
    pub created_by: Actor,
    /// The revision that registered the newest version.
    pub revision: Revision,
    /// The revision of the last write to a document that follows this schema. A document *follows* a schema if it is
    /// bound to the schema without a pinned version. A validation of these documents is still current if it ran at this
    /// revision or later.
    pub bound_changed: Revision,
    /// The schemas that any version of this schema refers to.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub uses: BTreeSet<SchemaName>,
    /// When a block began on writes of the documents that follow the schema; `None` without such a block.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub held_at: Option<Timestamp>,
    /// The size of all versions, in bytes. Versions registered by older releases are not counted.
    #[serde(default)]
    pub bytes: u64,
    /// The version numbers that were skipped because of a restore.
    #[serde(default, skip_serializing_if = "NumberGaps::is_empty")]
    pub gaps: NumberGaps,
}

impl Schema {
    /// The number of versions since the schema was last created.
    pub fn versions(&self) -> u64 {
        self.gaps.count(self.first.0, self.latest.0 + 1)
    }

    /// The versions since the schema was last created, the oldest first.
    pub fn all_versions(&self) -> impl DoubleEndedIterator<Item = SchemaVersion> + '_ {
        let ranks = self.gaps.rank(self.first.0)..=self.gaps.rank(self.latest.0);
        ranks.map(move |rank| SchemaVersion(self.gaps.member(rank)))
    }

    /// Whether the schema has this version.
    pub fn has(&self, version: SchemaVersion) -> bool {
        (self.first..=self.latest).contains(&version) && self.gaps.has(version.0)
    }

    /// Whether writes of documents that follow the schema are blocked at the time `at`. The block (*hold*) also covers
    /// times shortly before it began, because the clocks of nodes differ.
    pub fn is_held(&self, at: Timestamp) -> bool {
        self.held_at.is_some_and(|since| at.0.abs_diff(since.0) < SCHEMA_HOLD_MS.unsigned_abs())
    }
}

/// One version of a schema of the project.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SchemaRef {
    pub name: SchemaName,
    pub version: SchemaVersion,
}

/// A reference from a schema to one version of another schema in the project.
#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub struct SchemaUse {
    pub name: SchemaName,
    /// The version that the reference resolves to. It never changes.
    pub version: SchemaVersion,
    /// Whether the reference names no version. Such a reference was resolved to the newest version at registration.
    pub newest: bool,
}

/// A new schema with its first version.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SchemaCreation {
    /// The schema, whose name must be unused.
    pub id: SchemaId,
    /// The JSON Schema.
    pub schema: Content,
    pub dialect: Dialect,
    /// What happens if existing documents do not satisfy a new version.
    pub mode: SchemaMode,
    /// The schema versions that it refers to.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uses: Vec<SchemaUse>,
}

/// A new version of a schema.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SchemaUpdate {
    pub id: SchemaId,
    /// The JSON Schema.
    pub schema: Content,
    pub dialect: Dialect,
    /// The new mode; `None` keeps the current mode.
    pub mode: Option<SchemaMode>,
    /// Precondition: the schema's newest version must be this one. `None` means no precondition.
    pub expected: Option<SchemaVersion>,
    /// The revision at which the documents that follow the schema were validated against the new version.
    pub checked: Revision,
    /// The schema versions that the new version refers to.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uses: Vec<SchemaUse>,
}

/// A registered schema version.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct NewSchemaVersion {
    pub id: SchemaId,
    pub version: SchemaVersion,
    /// Whether this version created the schema.
    pub first: bool,
    /// The JSON Schema.
    pub schema: Content,
    pub dialect: Dialect,
    /// What happens if existing documents do not satisfy a new version.
    pub mode: SchemaMode,
    /// The schema versions that it refers to.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uses: Vec<SchemaUse>,
}
