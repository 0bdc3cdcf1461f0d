//! Problem documents (RFC 9457): the body of every refusal.

use crate::{ImportReportBody, LayerBody, ProblemCode, PromotionConflictBody, RefusedLine};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// An error (RFC 9457). Some codes have further members.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "type": "/problems/version_conflict", "title": "Version conflict", "status": 412,
    "detail": "config demo/default/checkout.limits does not meet the precondition",
    "instance": "0198c0de-7a5b-7c1d-9e2f-3a4b5c6d7e8f", "code": "version_conflict",
    "expected_version": 3, "current_version": 4, "updated_by": "api-key:0198c0de",
    "updated_at": "2026-11-21T09:30:00.125Z"
})))]
pub struct ProblemBody {
    /// A relative reference, `/problems/<code>`.
    pub r#type: String,
    /// The meaning of the code.
    pub title: String,
    /// The HTTP status.
    #[cfg_attr(feature = "openapi", schema(minimum = 400, maximum = 599))]
    pub status: u16,
    /// The explanation of this occurrence.
    pub detail: String,
    /// The id of the request.
    pub instance: String,
    /// The stable code, for programs.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub code: ProblemCode,
    /// The violations of a document or a schema (`validation_failed`, `invalid_schema`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub errors: Option<Vec<ViolationBody>>,
    /// The changes that an import made before it failed (`import_refused` and other errors of imports).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub report: Option<ImportReportBody>,
    /// The first 100 lines that an import refused (`import_refused`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refused: Option<Vec<RefusedLine>>,
    /// The index of the refused operation of a transaction or a patch, from 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operation: Option<u64>,
    /// The name of the limit (`quota_exceeded`, `overloaded`), or its value (`nesting_too_deep`, `too_many_changes`,
    /// `schema_check_too_expensive`, `too_many_watchers`).
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<serde_json::Value>,
    /// The value of the limit (`quota_exceeded`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max: Option<u64>,
    /// The current usage (`quota_exceeded`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub used: Option<u64>,
    /// The key of the config (`history_pruned`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The oldest version in the history (`history_pruned`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oldest_version: Option<u64>,
    /// The id of the API key that an earlier request created or rotated (`secret_shown_once`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// The number of documents that would violate their schemas (`schema_breaks_documents`, `change_breaks_documents`),
    /// of lines that an import refused (`import_refused`), or of conflicts (`promotion_conflicts`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub total: Option<u64>,
    /// The first 100 documents that would violate their schemas (`schema_breaks_documents`, `change_breaks_documents`).
    /// A dry run of a schema version lists the first 10,000, each with at most 3 errors. Only documents that the caller
    /// may read are listed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failures: Option<Vec<DocumentFailureBody>>,
    /// The first 100 values that both environments changed (`promotion_conflicts`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub conflicts: Option<Vec<PromotionConflictBody>>,
    /// The version that the client expected (`version_conflict`, `schema_version_conflict`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expected_version: Option<u64>,
    /// The current version, 0 if there is none (`version_conflict`, `schema_version_conflict`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub current_version: Option<u64>,
    /// The actor of the last change (`version_conflict`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub updated_by: Option<String>,
    /// When the config last changed (`version_conflict`).
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub updated_at: Option<String>,
    /// How many configs have a binding to the schema (`schema_in_use`). Configs that inherit the binding do not count.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bound_documents: Option<u64>,
    /// The first 10 schemas that refer to the schema (`schema_in_use`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub used_by: Option<Vec<String>>,
    /// The member of the body or the name that breaks a rule (`invalid_body`, `unknown_field`,
    /// `invalid_name`, `invalid_json`), or the value that is in use (`taken`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub field: Option<String>,
    /// The place in the document, as a JSON Pointer, truncated after 512 characters (`patch_failed`). In the check of
    /// a plan, the refused step.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pointer: Option<String>,
    /// The newest revision (`future_revision`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub newest_revision: Option<u64>,
    /// The allowed form of a name (`invalid_name`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pattern: Option<String>,
    /// The query parameter (`invalid_parameter`, `unknown_parameter`, `invalid_page_token`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parameter: Option<String>,
    /// The available media types (`not_acceptable`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub available: Option<Vec<String>>,
    /// The header (`invalid_precondition`, `unsupported_media_type`, `not_acceptable`, `invalid_host`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub header: Option<String>,
    /// The limit in bytes that was exceeded (`…_too_large`, `uri_too_long`, `invalid_name`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit_bytes: Option<u64>,
    /// The line of a syntax error in the body, from 1 (`invalid_json`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line: Option<u64>,
    /// The column of a syntax error in the body, from 1 (`invalid_json`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub column: Option<u64>,
    /// The requested revision (`future_revision`, `history_pruned`), or the node's revision (`behind`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revision: Option<u64>,
    /// The requested revision (`behind`), or the first revision after a purge (`history_pruned`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_revision: Option<u64>,
    /// The revision of a promotion's plan (`version_conflict`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expected_revision: Option<u64>,
    /// The revision at which the config changed after the plan (`version_conflict`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub current_revision: Option<u64>,
    /// The node's current time (`future_revision`).
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub now: Option<String>,
    /// How many changes were found before the search stopped (`too_many_changes`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_least: Option<u64>,
    /// The actual size in bytes (`document_too_large`, `schema_too_large`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes: Option<u64>,
    /// The environment that the error concerns (`history_pruned`, and errors of layers).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub environment: Option<String>,
    /// The schema's name (`history_pruned`), or its name and version (`unknown_schema`).
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schema: Option<Value>,
    /// The result of each readiness check (`not_ready`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checks: Option<Vec<crate::HealthCheck>>,
    /// The hazard of the change, which the parameter `allow` accepts (`unsafe_change`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allow: Option<String>,
    /// Which case of the code this is, where a program may act on that: `token_expired` or `trust_rule_not_met`
    /// (`unauthenticated`), `cannot_unseal` (`invalid_secret`), `exception_hidden` (`invalid_body`), or `sealable` if
    /// `seal=true` removes the hazard (`unsafe_change`). Later releases may add cases.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub case: Option<String>,
    /// Members that this version does not know.
    #[serde(flatten)]
    #[cfg_attr(feature = "openapi", schema(ignore))]
    pub other: Map<String, Value>,
}

/// A document that does not satisfy a schema version.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "environment": "default", "key": "checkout.limits", "version": 4,
    "errors": [{
        "pointer": "/max_items", "schema_pointer": "/properties/max_items/type", "keyword": "type",
        "message": "\"many\" is not of type \"integer\""
    }]
})))]
pub struct DocumentFailureBody {
    /// The environment.
    pub environment: String,
    /// The config key.
    pub key: String,
    /// The version; 0 if the document is inherited.
    pub version: u64,
    /// In an environment with a base: the layers of the document, from this environment down.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub layers: Option<Vec<LayerBody>>,
    /// The violations.
    pub errors: Vec<ViolationBody>,
}

/// One reason why a document does not satisfy its schema, or why a schema is invalid.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ViolationBody {
    /// The place in the document, as a JSON Pointer.
    pub pointer: String,
    /// The violated rule in the schema, as a JSON Pointer.
    pub schema_pointer: String,
    /// The keyword of the violated rule.
    pub keyword: String,
    /// The explanation, to be shown to users.
    pub message: String,
    /// In a transaction: the index of the failing operation, from 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operation: Option<u64>,
}

/// The explanation of a code: the response of `/problems/<code>`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct ProblemType {
    /// A relative reference, `/problems/<code>`.
    pub r#type: String,
    /// The code.
    pub code: ProblemCode,
    /// The status of responses with the code.
    pub status: u16,
    /// A short summary of the code.
    pub title: String,
    /// The cause and the remedy.
    pub explanation: String,
}
