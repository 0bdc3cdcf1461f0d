//! The lines of export files, and the report of an import. Documents are passed unchanged, byte for byte.

use crate::{
    Document, DocumentFailureBody, LayerModeBody, NewEnvironment, PolicyPut, ProblemCode, SchemaModeBody,
    ViolationBody,
};
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// One line of an export: an object whose only member names the kind of line.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"config": {"environment": "default", "key": "checkout.limits",
    "schema": {"name": "limits"}, "content": {"max_items": 20}}})))]
#[serde(rename_all = "snake_case")]
pub enum ExportLineBody {
    /// The header; the first line.
    Export(HeaderLine),
    /// An environment, listed after its base.
    Environment(NewEnvironment),
    /// A version of a schema; the versions of a schema follow each other, oldest first.
    Schema(SchemaLine),
    /// A config.
    Config(ConfigLine),
    /// A contract. Only the export of a project has them.
    Contract(ContractLine),
    /// A policy that somebody has set. Only the export of a project has them.
    Policy(Box<PolicyLine>),
    /// The counts; the last line.
    End(EndLine),
}

/// The header of an export.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(deny_unknown_fields)]
pub struct HeaderLine {
    /// The version of the file format: 1.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 1))]
    pub format: u32,
    /// The exported project.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub project: String,
    /// The exported environment; absent for a whole project.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub environment: Option<String>,
    /// The revision of the export.
    #[serde(default)]
    pub revision: u64,
    /// `true`: the file contains only the environment's own layers, without inherited configs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub own: Option<bool>,
}

/// A version of a schema in an export.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SchemaLine {
    /// The schema's name.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "schema name"))]
    pub name: String,
    /// The version number that bindings in the file use. An import may assign another number.
    #[cfg_attr(feature = "openapi", schema(minimum = 1))]
    pub version: u64,
    /// How later versions treat failing documents.
    pub mode: SchemaModeBody,
    /// The JSON Schema itself.
    #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
    pub schema: Document,
    /// Whether this is the newest version of the schema. The default is `true`, unless the next line is
    /// another version of the schema.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub newest: Option<bool>,
}

/// A config in an export.
#[derive(Clone, Debug, Deserialize, PartialEq)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(deny_unknown_fields)]
#[serde(try_from = "crate::secret_members::ConfigLineWire")]
pub struct ConfigLine {
    /// The environment of the config.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub environment: String,
    /// The config key.
    #[cfg_attr(feature = "openapi", schema(max_length = 255, pattern = "config key"))]
    pub key: String,
    /// The binding, or `null`. An import may leave it out.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub schema: Option<BindingLine>,
    /// `true` if the binding is inherited from the base.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(feature = "openapi", schema(required = false))]
    pub inherit_schema: bool,
    /// How the layer combines with the base's document; absent if it replaces the document.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = LayerModeBody, required = false))]
    pub mode: Option<LayerModeBody>,
    /// The JSON Pointers that are sealed although the document has no value there. A later value becomes a secret.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(required = false, max_items = 256))]
    pub seals: Vec<String>,
    /// The document; `null` for a hidden config.
    #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
    pub content: Document,
}

/// The binding of a config in an export.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(deny_unknown_fields)]
pub struct BindingLine {
    /// The schema's name.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "schema name"))]
    pub name: String,
    /// The pinned version, by its number in the file; absent if the config follows the newest version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1))]
    pub version: Option<u64>,
}

/// A contract in an export. An import adds it if the project lacks it.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ContractLine {
    /// The environment in which it was set.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub environment: String,
    /// The config key.
    #[cfg_attr(feature = "openapi", schema(max_length = 255, pattern = "config key"))]
    pub key: String,
    /// The name of the consumer.
    pub consumer: String,
    /// Whether it stays without a live instance.
    pub permanent: bool,
    /// Whether the exported document breaks it. An import then leaves it out, with a warning.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(feature = "openapi", schema(required = false))]
    pub suspended: bool,
    /// Its JSON Schema.
    #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
    pub schema: Document,
}

/// A policy in an export. An import sets it unless somebody has set one in that environment.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(deny_unknown_fields)]
pub struct PolicyLine {
    /// The protected environment.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub environment: String,
    /// Its rules.
    pub rules: PolicyPut,
}

/// The counts of an export. Contracts and policies are not counted.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(deny_unknown_fields)]
pub struct EndLine {
    /// Environments.
    pub environments: u64,
    /// Versions of schemas.
    pub schemas: u64,
    /// Configs.
    pub configs: u64,
}

/// The result of an import.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"project": "demo", "mode": "merge", "revision": 1042,
    "environments": {"created": 0, "updated": 0, "unchanged": 1, "deleted": 0},
    "schemas": {"created": 1, "updated": 0, "unchanged": 0, "deleted": 0},
    "configs": {"created": 2, "updated": 1, "unchanged": 39, "deleted": 0},
    "contracts": {"created": 0, "updated": 0, "unchanged": 0, "deleted": 0},
    "policies": {"created": 1, "updated": 0, "unchanged": 0, "deleted": 0}})))]
pub struct ImportReportBody {
    /// The project.
    pub project: String,
    /// `create`, `merge` or `replace`.
    pub mode: String,
    /// The newest revision that the import made; if it made none, the revision that it read.
    pub revision: u64,
    /// Environments.
    pub environments: ImportCountsBody,
    /// Versions of schemas; `deleted` counts whole schemas.
    pub schemas: ImportCountsBody,
    /// Configs.
    pub configs: ImportCountsBody,
    /// Contracts.
    #[serde(default)]
    pub contracts: ImportCountsBody,
    /// Policies.
    #[serde(default)]
    pub policies: ImportCountsBody,
    /// The warnings about its changes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warning_details: Vec<crate::WarningBody>,
}

/// The counts of one kind of item.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ImportCountsBody {
    /// Items that did not exist before.
    pub created: u64,
    /// Existing items that were changed; for schemas: versions that were added to an existing schema.
    pub updated: u64,
    /// Existing items that were identical. Includes old schema versions skipped because the project's schema has a
    /// different history.
    pub unchanged: u64,
    /// Existing items that were not in the file.
    pub deleted: u64,
}

/// A refused line.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct RefusedLine {
    /// The line, from 1; 0 for the end of the file.
    pub line: u64,
    /// The stable error code.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub code: ProblemCode,
    /// The explanation.
    pub detail: String,
    /// The violations of its document or schema.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub errors: Option<Vec<ViolationBody>>,
    /// The first document that a new schema version would break.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failures: Option<Vec<DocumentFailureBody>>,
    /// The name or member that breaks its rule.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub field: Option<String>,
    /// The limit in bytes that was exceeded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit_bytes: Option<u64>,
    /// The hazard of the line, as in a problem.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allow: Option<String>,
    /// The case of the code, as in a problem.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub case: Option<String>,
}
