//! Bodies of transactions.

use crate::{BindingField, Document, LayerModeBody};
use serde::de::{self, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
#[cfg(feature = "openapi")]
use utoipa::ToSchema;
#[cfg(feature = "openapi")]
use utoipa::openapi::schema::{ObjectBuilder, OneOfBuilder, Schema, Type};

/// A transaction.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "operations": [
        {"op": "check", "environment": "default", "key": "checkout.flags", "expected_version": 3},
        {"op": "put", "environment": "default", "key": "checkout.limits", "content": {"max_items": 20},
            "expected_version": 4},
        {"op": "delete", "environment": "default", "key": "checkout.old", "expected_version": 1}
    ],
    "message": "one release"
})))]
#[serde(deny_unknown_fields)]
pub struct TransactionBody {
    /// 1 to 2,000 operations, each on a different config. All of them see the state before
    /// the transaction.
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 2000))]
    pub operations: Vec<TransactionOperationBody>,
    /// The reason for the change, at most 1000 bytes.
    #[cfg_attr(feature = "openapi", schema(max_length = 1000, pattern = "text"))]
    pub message: Option<String>,
}

/// The kind of an operation.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum TransactionOperationKind {
    /// Checks the expected version and changes nothing.
    Check,
    /// Writes a document.
    Put,
    /// Deletes a config.
    Delete,
}

/// One operation of a transaction.
#[derive(Clone, Debug, Deserialize, PartialEq)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(deny_unknown_fields)]
#[serde(try_from = "crate::secret_members::TransactionOperationBodyWire")]
pub struct TransactionOperationBody {
    /// The kind of the operation.
    pub op: TransactionOperationKind,
    /// The environment.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub environment: String,
    /// The config key.
    #[cfg_attr(feature = "openapi", schema(max_length = 255, pattern = "config key"))]
    pub key: String,
    /// The version that the config must have. 0: it must not exist, or exist only by inheritance. `"any"`: no
    /// precondition, for `put` and `delete` only.
    #[cfg_attr(feature = "openapi", schema(schema_with = expected_version))]
    pub expected_version: ExpectedVersion,
    /// The `ETag` that the config must have. In an environment with a base, the `ETag` changes when any layer changes.
    /// `expected_version` must be `"any"` or the version in the `ETag`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = String, required = false, example = "\"7.1042\"",
        pattern = "^\"(0|[1-9][0-9]{0,18})([.](0|[1-9][0-9]{0,18}))?\"$"))]
    pub expected_etag: Option<String>,
    /// The document, for `put` only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub content: Option<Document>,
    /// For `put` only: the schema to bind to. If omitted, the binding is unchanged; `null` removes it.
    #[serde(default, skip_serializing_if = "BindingField::is_missing")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<crate::BindingBody>))]
    pub schema: BindingField,
    /// For `put` only: how the content combines with the base's document. `hide` has no content.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = LayerModeBody, required = false))]
    pub mode: Option<LayerModeBody>,
    /// For `put` only: whether to inherit the base's binding.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(feature = "openapi", schema(required = false))]
    pub inherit_schema: bool,
}

/// The version that a config must have.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ExpectedVersion {
    /// This version; 0: the config must not exist.
    Number(u64),
    /// `"any"`: no precondition.
    Any,
}

impl Serialize for ExpectedVersion {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Number(version) => serializer.serialize_u64(*version),
            Self::Any => serializer.serialize_str("any"),
        }
    }
}

impl<'de> Deserialize<'de> for ExpectedVersion {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Either;

        impl Visitor<'_> for Either {
            type Value = ExpectedVersion;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a version, or \"any\"")
            }

            fn visit_u64<E: de::Error>(self, number: u64) -> Result<ExpectedVersion, E> {
                Ok(ExpectedVersion::Number(number))
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<ExpectedVersion, E> {
                let any = (text == "any").then_some(ExpectedVersion::Any);
                any.ok_or_else(|| E::invalid_value(de::Unexpected::Str(text), &self))
            }
        }

        deserializer.deserialize_any(Either)
    }
}

#[cfg(feature = "openapi")]
fn expected_version() -> Schema {
    let number = ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(0));
    let any = ObjectBuilder::new().schema_type(Type::String).enum_values(Some(["any"]));
    let description = "The version that the config must have. 0: it must not exist, or exist only by \
                       inheritance. `\"any\"`: no precondition, for `put` and `delete` only.";
    let one_of = OneOfBuilder::new().item(number.maximum(Some(i64::MAX)).build()).item(any.build());
    Schema::OneOf(one_of.description(Some(description)).build())
}

/// A rollback of a whole environment, without a precondition. [`EnvironmentRollbackBody`] has all options.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct EnvironmentRollback {
    /// The revision whose state to restore.
    pub to_revision: u64,
    /// The reason for the change, at most 1000 bytes.
    pub message: Option<String>,
}

/// A rollback of an environment.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"to_revision": 1040, "message": "back to before the release"})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct EnvironmentRollbackBody {
    /// The revision whose state to restore.
    #[cfg_attr(feature = "openapi", schema(minimum = 0, maximum = 9_223_372_036_854_775_807_i64))]
    pub to_revision: u64,
    /// Roll back only the configs whose keys have this prefix.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_length = 255, pattern = "key prefix"))]
    pub prefix: Option<String>,
    /// The `Guardian-Revision` of a dry run. The rollback fails if any selected config has changed since then.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 0, maximum = 9_223_372_036_854_775_807_i64))]
    pub expected_revision: Option<u64>,
    /// The reason for the change, at most 1000 bytes.
    #[cfg_attr(feature = "openapi", schema(max_length = 1000, pattern = "text"))]
    pub message: Option<String>,
}

/// The result of a transaction.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"revision": 1043, "results": [
    {"op": "check", "environment": "default", "key": "checkout.flags", "version": 3},
    {"op": "put", "environment": "default", "key": "checkout.limits", "version": 5},
    {"op": "delete", "environment": "default", "key": "checkout.old", "version": 2}
]})))]
pub struct TransactionAnswer {
    /// The revision of the changes; the current revision if nothing changed.
    pub revision: u64,
    /// The results of the operations, in order.
    pub results: Vec<TransactionOperationResultBody>,
}

/// The result of an operation.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct TransactionOperationResultBody {
    /// The kind of the operation.
    pub op: TransactionOperationKind,
    /// The environment.
    pub environment: String,
    /// The config key.
    pub key: String,
    /// The version after the operation; for `delete` the version of the deletion; 0 if the config does not exist.
    pub version: u64,
    /// `true`: the document and the binding were unchanged, so no version was created.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unchanged: Option<bool>,
}
