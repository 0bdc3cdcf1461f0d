//! Configs: documents under a key, with their versions and bindings. The documents are in the archive.

mod commands;
pub(crate) mod edit;
mod events;
mod file_marks;
pub(crate) mod inherited_bindings;
mod layers;
mod secrets;
pub mod segments;
mod series;
mod share;
mod table;
pub mod write;

use crate::limits::HISTORY_ROW_BYTES;
use crate::{
    Actor, ConfigId, Digest, HistorySize, LayerMode, NumberGaps, Revision, SchemaName, SchemaVersion,
    Timestamp, Version,
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The schema that a config must satisfy.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Binding {
    pub schema: SchemaName,
    /// The pinned version; `None` follows the newest version.
    pub pinned: Option<SchemaVersion>,
}

/// The metadata of a live (not deleted) config.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Config {
    pub id: ConfigId,
    /// The version of the last change.
    pub version: Version,
    /// The revision of the last change.
    pub revision: Revision,
    /// The binding to a schema; `None` if the document is unchecked or the binding is inherited.
    pub binding: Option<Binding>,
    /// Whether the binding is inherited from the base.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub inherits_binding: bool,
    /// How the document combines with the base's document.
    #[serde(default, skip_serializing_if = "LayerMode::is_replace")]
    pub mode: LayerMode,
    /// The digest of the document.
    pub digest: Digest,
    /// The size of the document, in bytes.
    pub bytes: u32,
    /// The time at which the config was created, or recreated after a deletion.
    pub created_at: Timestamp,
    /// The time of the last change.
    pub updated_at: Timestamp,
    /// The actor of the last change.
    pub updated_by: Actor,
    /// The oldest version in the history; 0 and 1 both mean that nothing was pruned.
    #[serde(default)]
    pub oldest: Version,
    /// The size of the earlier documents in the history, in bytes; `None` in rows written by older releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub past_bytes: Option<u64>,
    /// The version numbers that were skipped because of a restore.
    #[serde(default, skip_serializing_if = "NumberGaps::is_empty")]
    pub gaps: NumberGaps,
}

/// A layer without its document: the parts that decide how a write to the layer is merged and validated.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct LayerForm {
    pub mode: LayerMode,
    /// The layer's own binding.
    pub binding: Option<Binding>,
    /// Whether the binding is inherited from the base.
    pub inherits_binding: bool,
}

impl From<&Config> for LayerForm {
    fn from(layer: &Config) -> Self {
        Self { mode: layer.mode, binding: layer.binding.clone(), inherits_binding: layer.inherits_binding }
    }
}

impl Config {
    /// The size of the history, without the current document.
    pub fn history(&self) -> HistorySize {
        let versions = self.gaps.count(self.oldest.0.max(1), self.version.0);
        // Older releases did not count the bytes: assume that every version is as large as the current one.
        HistorySize::of(
            versions,
            self.past_bytes.unwrap_or_else(|| versions.saturating_mul(self.bytes.into())),
        )
    }

    /// The size of the earlier documents in the history, in bytes.
    pub(crate) fn past_documents(&self) -> u64 {
        let history = self.history();
        history.bytes.saturating_sub(history.versions.saturating_mul(HISTORY_ROW_BYTES))
    }
}

/// The tombstone of a deleted config: its version counter and its history.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct DeletedConfig {
    /// The version of the deletion.
    pub version: Version,
    /// The revision of the deletion.
    pub revision: Revision,
    /// The oldest version in the history; 0 and 1 both mean that nothing was pruned.
    #[serde(default)]
    pub oldest: Version,
    /// The size of the documents in the history, in bytes; 0 in rows of older releases.
    #[serde(default)]
    pub past_bytes: u64,
    /// The version numbers that were skipped because of a restore.
    #[serde(default, skip_serializing_if = "NumberGaps::is_empty")]
    pub gaps: NumberGaps,
}

impl DeletedConfig {
    /// The size of the history, including the deletion.
    pub fn history(&self) -> HistorySize {
        HistorySize::of(self.gaps.count(self.oldest.0.max(1), self.version.0 + 1), self.past_bytes)
    }
}

/// The pointers of a layer at which every write is sealed. Its document need not have a value there.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SecretMarks {
    pub pointers: BTreeSet<String>,
    /// The revision that last changed the pointers, or created the layer again.
    pub revision: Revision,
    /// Kept up to date by the leader, and only while the project has a maximum age for secret values.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub dates: SecretDates,
}

/// The dates of the secret values of a layer, by pointer.
pub type SecretDates = BTreeMap<String, SecretDate>;

/// When a secret value was first written. It is stored because the history that shows it may be pruned.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SecretDate {
    /// The digest of the ciphertext.
    pub digest: Digest,
    pub written_at: Timestamp,
}
