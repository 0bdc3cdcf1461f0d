//! The payloads of the commands and events that write configs.

use crate::{
    Binding, ChangeKind, ConfigId, Content, Digest, LayerMode, LayerTag, Message, SchemaName, SchemaRef,
    Timestamp, Version,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The condition that a config must meet for a change to be accepted (RFC 9110 section 13).
///
/// In an environment with a base, an inherited config counts as existing. A version then refers to the environment's
/// own layer, and is 0 if there is no such layer.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Precondition {
    /// The config must not exist (`If-None-Match: *`).
    Absent,
    /// The config must exist, at any version (`If-Match: *`).
    Present,
    /// The config must exist at exactly this version (`If-Match: "7"`).
    Version(Version),
    /// No condition (`overwrite=true`): a put creates or replaces.
    Any,
    /// The effective document must have this tag (`If-Match: "7.1042"`). Only in an environment with a base.
    Tag(LayerTag),
}

impl Precondition {
    /// The version of the config that the precondition names.
    pub fn version(self) -> Option<Version> {
        match self {
            Self::Version(version) => Some(version),
            Self::Tag(tag) => Some(tag.version),
            Self::Absent | Self::Present | Self::Any => None,
        }
    }
}

/// The change that a put makes to the binding of a config.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum BindingChange {
    /// Keep the binding. A new config inherits the base's binding, if any.
    Keep,
    /// Replace the binding; `None` removes it.
    Set(Option<Binding>),
    /// Inherit the binding of the base.
    Inherit,
}

/// One operation of a transaction. Every operation sees the state as it was before the transaction.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Operation {
    /// Changes nothing; the transaction is refused if the precondition is not met.
    Check { id: ConfigId, expected: Precondition },
    /// Writes a whole document, as [`PutConfig`](crate::Command::PutConfig) does.
    Put(ConfigWrite),
    /// Deletes a config, as [`DeleteConfig`](crate::Command::DeleteConfig) does.
    Delete { id: ConfigId, expected: Precondition },
}

impl Operation {
    /// The config that the operation concerns.
    pub fn id(&self) -> &ConfigId {
        match self {
            Self::Check { id, .. } | Self::Put(ConfigWrite { id, .. }) | Self::Delete { id, .. } => id,
        }
    }
}

/// A write of a whole document, alone or in a transaction. The proposer has validated the document against the schema
/// version `checked`. That is the version that the binding referred to at the time of the validation.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ConfigWrite {
    pub id: ConfigId,
    pub content: Content,
    /// The change to its binding.
    pub binding: BindingChange,
    /// The schema version that the document was checked against; `None` without a binding and in a
    /// [`Layered`](crate::Command::Layered) change.
    pub checked: Option<SchemaRef>,
    pub expected: Precondition,
    pub kind: ChangeKind,
    /// If true, a write that changes neither the document nor the binding creates no new version.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keep_same: bool,
    /// How the document combines with the base's document. A write that hides a config has an empty document.
    #[serde(default, skip_serializing_if = "LayerMode::is_replace")]
    pub mode: LayerMode,
    /// The digest of `content`, if the proposer has computed it. Otherwise every node computes it when it applies the
    /// write. Older releases ignore this field and get the same result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digest: Option<Digest>,
    #[serde(default, skip_serializing_if = "SealTerms::is_empty")]
    pub sealing: SealTerms,
    /// In a change request: the values that its author has changed. `None` for a flag that only follows its segments.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edit: Option<Box<crate::LayerEdit>>,
}

impl ConfigWrite {
    /// The size of the document and of the lists of its secrets, in bytes.
    pub(super) fn bytes(&self) -> usize {
        /// What a stored place has beside its pointer, at most.
        const PLACE_BYTES: usize = 96;
        let pointers =
            self.content.secrets().iter().map(|place| &place.pointer).chain(&self.sealing.unsealed);
        let deferred =
            self.sealing.deferred.iter().flat_map(|unseal| unseal.secrets.iter().chain(&unseal.rewritten));
        let pointers = pointers.chain(&self.sealing.marked).chain(deferred);
        self.content.as_str().len()
            + pointers.map(|pointer| pointer.len() + PLACE_BYTES).sum::<usize>()
            + self.edit.as_ref().map_or(0, |edit| edit.bytes())
    }
}

/// What a write says about secrets, beside the places in its document.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct SealTerms {
    /// The [stamp](crate::State::seal_stamp) of the state in which the proposer chose what to seal.
    pub stamp: u64,
    /// The pointers that stop being secret.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unsealed: Vec<String>,
    /// In a change request, these pointers keep ciphertext until the request is applied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deferred: Option<Box<DeferredUnseal>>,
    /// The pointers that become secret although the document has no secret there.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub marked: Vec<String>,
}

/// What the proposer needs to unseal the values of a change request when it is applied.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct DeferredUnseal {
    /// The digest of the document with ciphertext. It stands for the document in the digest of the request.
    pub digest: Digest,
    /// The secret pointers of the applied document.
    pub secrets: Vec<String>,
    /// The unsealed pointers for which the author has written another value than the stored ciphertext.
    pub rewritten: Vec<String>,
}

impl SealTerms {
    /// Whether a change request with this write has the plaintext of secrets, as in format version 3.
    pub fn exposes_plaintext(&self) -> bool {
        !self.unsealed.is_empty() && self.deferred.is_none()
    }

    pub fn is_empty(&self) -> bool {
        self.stamp == 0 && self.unsealed.is_empty() && self.deferred.is_none() && self.marked.is_empty()
    }
}

/// A request to delete a config.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct DeletionRequest {
    pub id: ConfigId,
    pub expected: Precondition,
    pub message: Message,
}

/// A written version of a config.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct NewConfigVersion {
    pub id: ConfigId,
    pub version: Version,
    pub kind: ChangeKind,
    pub binding: Option<Binding>,
    /// The schema version that the document satisfies.
    pub schema: Option<SchemaRef>,
    pub content: Content,
    /// The digest of the document.
    pub digest: Digest,
    /// The recorded time at which the config was created.
    pub created_at: Timestamp,
    pub message: Message,
    /// How the document combines with the base's document.
    #[serde(default, skip_serializing_if = "LayerMode::is_replace")]
    pub mode: LayerMode,
    /// Whether the binding is inherited from the base.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub inherits_binding: bool,
    /// The schemas that configs with the same key follow: in this environment, in its bases, and in the environments
    /// that inherit from it (see [`State::near`](crate::State::near)).
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub near: BTreeSet<SchemaName>,
    /// The pointers that stop being secret.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unsealed: Vec<String>,
    /// The pointers that become secret although the document has no secret there.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub marked: Vec<String>,
}

/// The version of a config that records its deletion.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ConfigTombstone {
    pub id: ConfigId,
    pub version: Version,
    pub created_at: Timestamp,
    pub message: Message,
    /// The schemas that configs with the same key follow: in this environment, in its bases, and in the environments
    /// that inherit from it (see [`State::near`](crate::State::near)).
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub near: BTreeSet<SchemaName>,
}
