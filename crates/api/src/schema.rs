//! Bodies of schemas.

use crate::members::both;
use crate::{Document, DocumentFailureBody};
use serde::{Deserialize, Deserializer, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;
#[cfg(feature = "openapi")]
use utoipa::openapi::schema::{Object, ObjectBuilder, SchemaType, Type};

/// How a new version treats documents that do not satisfy it: `strict` refuses the version, and `ratchet` keeps them
/// until they are next written.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum SchemaModeBody {
    /// Refuse the version if a bound, unpinned document fails it.
    Strict,
    /// Accept the version. Failing documents are kept until they are next written; new failing documents are refused.
    Ratchet,
}

/// A new schema.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "name": "limits",
    "schema": {"type": "object", "properties": {"max_items": {"type": "integer"}}, "required": ["max_items"]}
})))]
#[serde(deny_unknown_fields)]
pub struct NewSchema {
    /// The name; unique in the project.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "schema name"))]
    pub name: String,
    /// The JSON Schema: an object or a boolean, at most 256 KiB of compact text, 10,000 values, 500 references and 64
    /// levels of nesting. `{"$ref": "schema:port"}` refers to the newest version of the project's schema `port`, and
    /// `schema:port@3` to version 3. Both may have a fragment.
    #[cfg_attr(feature = "openapi", schema(schema_with = first_schema))]
    pub schema: Document,
    /// How later versions treat failing documents. The default is `strict`.
    pub mode: Option<SchemaModeBody>,
}

/// A new version of a schema.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"schema": {"type": "object", "required": ["max_items"]}, "mode": "strict"})))]
#[serde(deny_unknown_fields)]
pub struct SchemaChange {
    /// The JSON Schema, with the limits of the first version.
    #[cfg_attr(feature = "openapi", schema(schema_with = next_schema))]
    pub schema: Document,
    /// How this and later versions treat failing documents. The default is the previous mode.
    pub mode: Option<SchemaModeBody>,
}

/// The metadata of a schema version.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "project": "demo", "name": "limits", "version": 2,
    "dialect": "https://json-schema.org/draft/2020-12/schema", "mode": "strict", "bound_documents": 3,
    "created_at": "2026-11-20T08:00:00.000Z", "created_by": "api-key:0198c0de", "revision": 1040
})))]
pub struct SchemaItem {
    /// The project.
    pub project: String,
    /// The name.
    pub name: String,
    /// The version.
    pub version: u64,
    /// The URI of the JSON Schema dialect.
    #[cfg_attr(feature = "openapi", schema(example = "https://json-schema.org/draft/2020-12/schema"))]
    pub dialect: String,
    /// How the newest version treats failing documents. This is also the default for the next version.
    pub mode: SchemaModeBody,
    /// The number of configs with a binding to any version of the schema. Configs that inherit the binding from a base
    /// do not count.
    pub bound_documents: u64,
    /// When the version was created.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// The actor that created the version.
    pub created_by: String,
    /// The email address of the actor; in lists of versions, if the caller may see it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub created_by_email: Option<String>,
    /// The revision that made the version.
    pub revision: u64,
}

/// A schema version that a schema refers to.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"name": "port", "version": 3, "newest": true})))]
pub struct SchemaUseBody {
    /// The name of the referenced schema.
    pub name: String,
    /// The referenced version, which does not change later.
    pub version: u64,
    /// `true` if the reference names no version. It resolved to the newest one at that time.
    pub newest: bool,
}

/// One version of a schema.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct SchemaVersionBody {
    #[serde(flatten)]
    pub item: SchemaItem,
    /// The schema versions that this version refers to, resolved when this version was created.
    pub uses: Vec<SchemaUseBody>,
    /// The JSON Schema.
    #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
    pub schema: Document,
}

/// A new schema version. A dry run also lists the failing documents.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct UpdatedSchemaBody {
    #[serde(flatten)]
    pub body: SchemaVersionBody,
    /// In a dry run with `ratchet`: the number of documents that would fail.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failing_documents: Option<u64>,
    /// In a dry run with `ratchet`: the first 10,000 failing documents that the caller may read, each with at most 3
    /// errors.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failures: Option<Vec<DocumentFailureBody>>,
}

/// The members of an [`UpdatedSchemaBody`] other than the schema.
#[derive(Deserialize)]
struct Breaks {
    failing_documents: Option<u64>,
    failures: Option<Vec<DocumentFailureBody>>,
}

impl<'de> Deserialize<'de> for UpdatedSchemaBody {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (body, Breaks { failing_documents, failures }) = both(deserializer)?;
        Ok(Self { body, failing_documents, failures })
    }
}

/// A page of documents that fail the newest version of their schema.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct FailureListBody {
    /// The documents, sorted by environment and key, each with at most 3 errors.
    pub items: Vec<DocumentFailureBody>,
    /// The `page_token` of the next page; empty on the last page.
    pub next_page_token: String,
    /// Failing documents left off this page because the caller may not read them.
    pub hidden: u64,
    /// The version of the schema that the documents fail.
    pub version: u64,
}

/// The `OpenAPI` type of a new schema's `schema` field. Its content is validated separately.
#[cfg(feature = "openapi")]
fn first_schema() -> Object {
    object_or_boolean(
        "The JSON Schema: an object or a boolean, at most 256 KiB of compact text, 10,000 values, 500 \
         references and 64 levels of nesting. `{\"$ref\": \"schema:port\"}` refers to the currently newest \
         version of the project's schema `port`, and `schema:port@3` to version 3. Both may have a fragment.",
    )
}

#[cfg(feature = "openapi")]
fn next_schema() -> Object {
    object_or_boolean("The JSON Schema, with the same limits as the first version.")
}

#[cfg(feature = "openapi")]
fn object_or_boolean(description: &str) -> Object {
    let types = SchemaType::from_iter([Type::Object, Type::Boolean]);
    ObjectBuilder::new().schema_type(types).description(Some(description)).build()
}
