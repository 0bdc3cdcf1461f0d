//! The archive: immutable versions of configs and schemas, stored outside the state.

use crate::{
    Actor, ConfigId, Content, Dialect, Digest, EnvironmentName, LayerMode, Message, Revision, SchemaId,
    SchemaRef, SchemaUse, SchemaVersion, Timestamp, Version,
};
use serde::{Deserialize, Serialize};

/// The kind of change that created a version of a config.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeKind {
    /// The config was created.
    Create,
    /// The whole document was replaced.
    Update,
    /// The document of an earlier version was written again.
    Rollback {
        /// The version that the document was taken from.
        from: Version,
    },
    /// The key was deleted.
    Delete,
    /// The document was changed by a patch.
    Patch,
    /// The document was imported; the config may have existed before.
    Import,
    /// A deleted config was created again with the document of an earlier version.
    Undelete {
        /// The version that the document was taken from.
        from: Version,
    },
    /// Changes from another environment were applied.
    Promote {
        /// The other environment.
        environment: EnvironmentName,
        /// The last version of the other environment's layer whose changes were applied. For a promoted deletion, the
        /// version of the deletion.
        from: Version,
    },
}

impl ChangeKind {
    /// Whether the layer was copied from an earlier version, another environment or a file.
    pub fn copies(&self) -> bool {
        matches!(self, Self::Rollback { .. } | Self::Undelete { .. } | Self::Promote { .. } | Self::Import)
    }
}

/// One version of a config with its document. Immutable.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ConfigRevision {
    pub id: ConfigId,
    pub version: Version,
    /// The revision that created this version.
    pub revision: Revision,
    pub kind: ChangeKind,
    /// The schema version that the document was checked against; `None` without a binding.
    pub schema: Option<SchemaRef>,
    /// The document; `None` for a deletion, and for a layer that hides the config of the base.
    pub content: Option<Content>,
    /// The digest of the document; zero for a deletion.
    pub digest: Digest,
    /// The change message of the author.
    pub message: Message,
    /// The time of the change.
    pub at: Timestamp,
    /// The time at which the config was created, or recreated after a deletion.
    pub created_at: Timestamp,
    /// The author of the change.
    pub by: Actor,
    /// How the document combines with the base's document.
    #[serde(default, skip_serializing_if = "LayerMode::is_replace")]
    pub mode: LayerMode,
    /// Whether the binding is inherited from the base.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub inherits_binding: bool,
    /// How the version passed the policies.
    #[serde(default, skip_serializing_if = "Option::is_none", rename = "passage")]
    pub review_outcome: Option<Box<crate::ReviewOutcome>>,
}

/// One version of a schema with its body. Immutable.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SchemaRevision {
    pub id: SchemaId,
    pub version: SchemaVersion,
    /// The revision that created this version.
    pub revision: Revision,
    /// The JSON Schema.
    pub schema: Content,
    pub dialect: Dialect,
    /// When it was registered.
    pub at: Timestamp,
    /// Who registered it.
    pub by: Actor,
    /// The schema versions that this version's references resolve to. They are fixed at registration, so the meaning of
    /// this version never changes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uses: Vec<SchemaUse>,
}

impl ConfigRevision {
    /// The number of the change request, if this is a candidate and no version.
    pub fn candidate(&self) -> Option<u64> {
        if let crate::ReviewOutcome::Candidate { number } = self.review_outcome.as_deref()? {
            Some(*number)
        } else {
            None
        }
    }
}
