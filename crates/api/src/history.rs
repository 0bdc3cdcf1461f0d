//! Bodies of the history.

use crate::members::present;
use crate::{Document, LayerModeBody, SchemaRefBody};
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// One version of a config, without its document.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "version": 4, "revision": 1042, "kind": "update", "schema": {"name": "limits", "version": 2},
    "message": "raise", "created_at": "2026-11-21T09:30:00.125Z", "created_by": "api-key:0198c0de",
    "content_sha256": "9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab"
})))]
pub struct HistoryItem {
    /// The version.
    pub version: u64,
    /// The revision that made the version.
    pub revision: u64,
    /// `create`, `update`, `patch`, `rollback`, `delete`, `import` or `promote`; with `layer=effective` also `base`.
    /// Later releases may add kinds.
    #[cfg_attr(feature = "openapi", schema(example = "update"))]
    pub kind: String,
    /// The schema version that validated the document; `null` without a binding.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub schema: Option<SchemaRefBody>,
    /// The reason for the change.
    pub message: String,
    /// When the version was made.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// The actor that made the version.
    pub created_by: String,
    /// The email address of the actor, if the caller may see it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub created_by_email: Option<String>,
    /// SHA-256 of the document's compact text, in hexadecimal; `null` for a deletion.
    #[cfg_attr(feature = "openapi", schema(required = true, min_length = 64, max_length = 64))]
    pub content_sha256: Option<String>,
    /// For a rollback: the version that was restored. For a promotion: the version in `from_environment`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from_version: Option<u64>,
    /// For a promotion: the source environment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from_environment: Option<String>,
    /// How the layer combines with the base's document; absent if it replaces the document.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = LayerModeBody, required = false))]
    pub mode: Option<LayerModeBody>,
    /// With `layer=effective`: the environment whose layer changed. For the kind `base`: the environment whose base
    /// changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub environment: Option<String>,
    /// For a flag: the segments that changed, if their copies are all that this version changed. Absent otherwise, and
    /// in the origins of values.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refreshed_segments: Vec<String>,
}

/// One version of a config.
#[derive(Clone, Debug, Deserialize, PartialEq)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(try_from = "crate::secret_members::HistoryVersionWire")]
pub struct HistoryVersion {
    #[serde(flatten)]
    pub item: HistoryItem,
    /// The document; `null` for a deletion. Check `kind`: a document can also be `null`.
    #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
    pub content: Option<Document>,
}
