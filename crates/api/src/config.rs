//! Bodies of configs. Documents are passed unchanged, byte for byte.

use crate::{Document, LayerBody, LayerModeBody};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The new content of a config.
#[derive(Clone, Debug, Deserialize, PartialEq)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"content": {"max_items": 20}, "schema": {"name": "limits"}, "message": "raise"})))]
#[serde(deny_unknown_fields)]
#[serde(try_from = "crate::secret_members::ConfigPutWire")]
pub struct ConfigPut {
    /// The document: any JSON value, at most 1 MiB of compact text and 64 levels of nesting, without
    /// duplicate members. Must be `null` if `mode` is `hide`.
    #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
    pub content: Document,
    /// How the content combines with the base's document. Required if the config is inherited or merged. Default:
    /// `replace`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = LayerModeBody, required = false))]
    pub mode: Option<LayerModeBody>,
    /// The schema to bind to. If omitted, the binding is unchanged; `null` removes it.
    #[serde(default, skip_serializing_if = "BindingField::is_missing")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<BindingBody>))]
    pub schema: BindingField,
    /// `true`: inherit the base's binding (the default if the config has no binding of its own). Cannot be combined
    /// with `schema`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(feature = "openapi", schema(required = false))]
    pub inherit_schema: bool,
    /// The reason for the change, at most 1000 bytes.
    #[cfg_attr(feature = "openapi", schema(max_length = 1000, pattern = "text"))]
    pub message: Option<String>,
}

/// A schema to bind to.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(deny_unknown_fields)]
pub struct BindingBody {
    /// The schema's name.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "schema name"))]
    pub name: String,
    /// The version to pin. Without it, the config follows the newest version.
    #[cfg_attr(feature = "openapi", schema(minimum = 1))]
    pub version: Option<u64>,
}

/// The `schema` member of a body.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum BindingField {
    /// Absent.
    #[default]
    Missing,
    /// `null`.
    Null,
    /// A schema.
    Named(BindingBody),
}

impl BindingField {
    /// Whether the member is absent.
    pub fn is_missing(&self) -> bool {
        matches!(self, Self::Missing)
    }
}

impl Serialize for BindingField {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Missing | Self::Null => serializer.serialize_none(),
            Self::Named(binding) => binding.serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for BindingField {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Option::deserialize(deserializer)?.map_or(Self::Null, Self::Named))
    }
}

/// Configs to bind to a schema.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"prefixes": ["checkout."], "schema": {"name": "limits"}, "message": "hold them"})))]
#[serde(deny_unknown_fields)]
pub struct BindingsBody {
    /// Keys of configs. `keys` and `prefixes` need 1 to 128 items in total.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(max_items = 128, max_length = 255, pattern = "config key"))]
    pub keys: Vec<String>,
    /// Prefixes of keys; an empty prefix selects all configs.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(max_items = 128, max_length = 255, pattern = "key prefix"))]
    pub prefixes: Vec<String>,
    /// The schema to bind to; `null` removes the binding.
    #[serde(default, skip_serializing_if = "BindingField::is_missing")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<BindingBody>, required = true))]
    pub schema: BindingField,
    /// The reason for the change, at most 1000 bytes.
    #[cfg_attr(feature = "openapi", schema(max_length = 1000, pattern = "text"))]
    pub message: Option<String>,
}

/// A config that is bound to a schema.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "environment": "default", "key": "checkout.limits", "version": 4, "revision": 1042, "pinned_version": null
})))]
pub struct BoundConfigBody {
    /// The environment.
    pub environment: String,
    /// The config key.
    pub key: String,
    /// The version.
    pub version: u64,
    /// The revision that made the version.
    pub revision: u64,
    /// The pinned version of the schema; `null` if the config follows the newest version.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub pinned_version: Option<u64>,
}

/// A rollback of a config.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"to_version": 3, "message": "back to what worked"})))]
#[serde(deny_unknown_fields)]
pub struct RollbackBody {
    /// The version whose document to restore.
    #[cfg_attr(feature = "openapi", schema(minimum = 1))]
    pub to_version: u64,
    /// The reason for the change, at most 1000 bytes.
    #[cfg_attr(feature = "openapi", schema(max_length = 1000, pattern = "text"))]
    pub message: Option<String>,
}

/// The schema version that validated a document.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct SchemaRefBody {
    /// The schema's name.
    pub name: String,
    /// The version.
    pub version: u64,
}

/// The metadata of a config.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ConfigMeta {
    /// The project.
    pub project: String,
    /// The environment.
    pub environment: String,
    /// The config key.
    pub key: String,
    /// The number of changes to this key, including deletions. The `ETag` is this number in quotes.
    pub version: u64,
    /// The revision that made the version.
    pub revision: u64,
    /// The schema version that validated the document; `null` without a binding.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub schema: Option<SchemaRefBody>,
    /// The reason for the last change.
    pub message: String,
    /// When the config was created, or created again after a deletion.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// When the config last changed.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub updated_at: String,
    /// The actor of the last change.
    #[cfg_attr(feature = "openapi", schema(example = "api-key:0198c0de"))]
    pub updated_by: String,
    /// In an environment with a base: the layers of the document, from this environment down. `version` then refers to
    /// this environment's own layer (0 if none). `message`, `updated_at` and `updated_by` come from the layer that
    /// changed last.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub layers: Option<Vec<LayerBody>>,
    /// `true` if this environment has no layer of its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inherited: Option<bool>,
    /// With `layer=own`: how the layer combines with the layers below, if it does not replace them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = LayerModeBody, required = false))]
    pub mode: Option<LayerModeBody>,
}

/// A config with its document.
#[derive(Clone, Debug, Deserialize, PartialEq)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "project": "demo", "environment": "default", "key": "checkout.limits", "version": 4, "revision": 1042,
    "schema": {"name": "limits", "version": 2}, "content": {"max_items": 20}, "message": "raise",
    "created_at": "2026-11-20T08:00:00.000Z", "updated_at": "2026-11-21T09:30:00.125Z",
    "updated_by": "api-key:0198c0de"
})))]
#[serde(try_from = "crate::secret_members::ConfigBodyWire")]
pub struct ConfigBody {
    #[serde(flatten)]
    pub meta: ConfigMeta,
    /// The document.
    #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
    pub content: Document,
    /// `true` if document and binding were unchanged, so no version was created. If the caller may not read the config,
    /// every write creates a version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unchanged: Option<bool>,
}

/// A config in a list.
#[derive(Clone, Debug, Deserialize, PartialEq)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "project": "demo", "environment": "default", "key": "checkout.limits", "version": 4, "revision": 1042,
    "schema": {"name": "limits", "version": 2}, "message": "raise", "created_at": "2026-11-20T08:00:00.000Z",
    "updated_at": "2026-11-21T09:30:00.125Z", "updated_by": "api-key:0198c0de"
})))]
#[serde(try_from = "crate::secret_members::ConfigItemWire")]
pub struct ConfigItem {
    #[serde(flatten)]
    pub meta: ConfigMeta,
    /// The document, with `include=content`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub content: Option<Document>,
    /// `true` in a list of deleted configs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deleted: Option<bool>,
}
