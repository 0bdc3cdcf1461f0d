//! The payloads of commands that have more than two fields.

use crate::format_version::supported::{format_version_min, is_format_version_min};
use crate::{
    BindingChange, ChangeKind, ClusterId, ConfigId, Content, Description, Dialect, Digest, DisplayName,
    EnvironmentId, EnvironmentName, KeyRef, LayerMode, MemberId, Message, NewApiKey, NewMember, Precondition,
    ProjectName, Quotas, Retention, Revision, SchemaId, SchemaMode, SchemaRef, SchemaUse, SchemaVersion,
    Version,
};
use serde::{Deserialize, Serialize};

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
    #[serde(default, skip_serializing_if = "Description::is_empty")]
    pub description: Description,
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

/// The id, the format version and the first administrator key of a new cluster.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ClusterBootstrap {
    pub cluster_id: ClusterId,
    pub admin_key: NewApiKey,
    #[serde(default = "format_version_min", skip_serializing_if = "is_format_version_min")]
    pub active_version: u32,
}

/// A change to a project. `None` leaves a value unchanged.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ProjectUpdate {
    pub name: ProjectName,
    pub display_name: Option<DisplayName>,
    pub quotas: Option<Quotas>,
    pub retention: Option<Retention>,
}

/// A request to delete a config.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct DeletionRequest {
    pub id: ConfigId,
    pub expected: Precondition,
    pub message: Message,
}

/// The new secret of an API key.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct KeyRotation {
    pub key: KeyRef,
    /// SHA-256 of the new secret.
    pub hash: Digest,
    /// The first characters of the new secret, for display.
    pub prefix: String,
    /// How long the previous secret stays valid, in milliseconds.
    #[serde(default)]
    pub overlap_ms: u64,
}

/// A request to admit a node as a member.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct AdmissionRequest {
    pub member: NewMember,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub learner: bool,
    /// A member to retire in the same revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<MemberId>,
}
