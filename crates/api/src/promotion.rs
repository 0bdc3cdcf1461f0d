//! Bodies of comparisons and promotions.

use crate::members::present;
use crate::{DiffOperation, LayerBody, LayerModeBody};
use serde::{Deserialize, Serialize};
use serde_json::Value;
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// A page of the configs that differ between two environments.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct DifferenceList {
    /// The configs on this page, sorted by key.
    pub items: Vec<ConfigDifferenceBody>,
    /// The `page_token` of the next page; empty on the last page.
    pub next_page_token: String,
    /// With `include=equal`: the number of equal configs in the range of this page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub equal: Option<u64>,
}

/// A config that differs between two environments.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "key": "checkout.limits", "state": "different", "from": {"version": 4}, "to": {"version": 9},
    "patch": [{"op": "replace", "path": "/max_items", "value": 30}],
    "text": "--- staging\n+++ production\n@@ -1,3 +1,3 @@\n {\n-  \"max_items\": 20\n+  \"max_items\": 30\n }\n",
    "text_truncated": false
})))]
pub struct ConfigDifferenceBody {
    /// The config key.
    pub key: String,
    /// Which environment has the config.
    pub state: DifferenceState,
    /// The config in the first environment; absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<ComparedConfigBody>,
    /// The config in the second environment; absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<ComparedConfigBody>,
    /// The JSON Patch (RFC 6902) from the first document to the second. A missing document counts as `null`.
    pub patch: Vec<DiffOperation>,
    /// A unified diff of the documents with one value per line.
    pub text: String,
    /// Whether the text was truncated after 1 MiB.
    pub text_truncated: bool,
}

/// Which environment has a config.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum DifferenceState {
    /// Only the first.
    OnlyFrom,
    /// Only the second.
    OnlyTo,
    /// Both, with different documents.
    Different,
}

/// A config in one of the environments.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ComparedConfigBody {
    /// The version. In an environment with a base, the version of its own layer, 0 without one.
    pub version: u64,
    /// In an environment with a base: the layers of the document, from this environment down.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub layers: Option<Vec<LayerBody>>,
    /// With `layer=own`: how the layer combines with the layers below; absent if it replaces them.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = LayerModeBody, required = false))]
    pub mode: Option<LayerModeBody>,
}

/// A promotion: applies changes from one environment to another.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "from": "staging", "to": "production", "prefix": "checkout.", "exclude": ["/db/url"], "message": "release 7"
})))]
#[serde(deny_unknown_fields)]
pub struct PromotionBody {
    /// The source environment.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub from: String,
    /// The target environment.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub to: String,
    /// The configs to promote. Either `keys` or `prefix` is required.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(max_items = 2000, max_length = 255, pattern = "config key"))]
    pub keys: Vec<String>,
    /// A prefix of the keys of configs to promote; an empty prefix selects all.
    #[cfg_attr(feature = "openapi", schema(max_length = 255, pattern = "key prefix"))]
    pub prefix: Option<String>,
    /// Promote only changes made after this revision. Default: each config's last promotion from source to target. If a
    /// config was never promoted, its whole content counts as a change.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 9_223_372_036_854_775_807_i64))]
    pub after_revision: Option<u64>,
    /// How to resolve conflicts (values that both environments changed). By default, a conflict fails the promotion.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = PromotionStrategyBody, required = false))]
    pub strategy: Option<PromotionStrategyBody>,
    /// Values of `to` to leave unchanged, as JSON Pointers such as `/db/url`.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(max_items = 128, pattern = "pointer"))]
    pub exclude: Vec<String>,
    /// Values of `to` to leave unchanged in one config each, such as those of single conflicts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 2000))]
    pub keep: Vec<KeptValueBody>,
    /// `true`: also delete configs that `from` deleted.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required = false))]
    pub deletes: bool,
    /// The `Guardian-Revision` of a dry run. The promotion fails if any selected config has changed since then.
    #[cfg_attr(feature = "openapi", schema(minimum = 0, maximum = 9_223_372_036_854_775_807_i64))]
    pub expected_revision: Option<u64>,
    /// The reason for the change, at most 1000 bytes.
    #[cfg_attr(feature = "openapi", schema(max_length = 1000, pattern = "text"))]
    pub message: Option<String>,
}

/// A value that a promotion leaves unchanged.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(deny_unknown_fields)]
pub struct KeptValueBody {
    /// The key of a config that the promotion selects.
    #[cfg_attr(feature = "openapi", schema(max_length = 255, pattern = "config key"))]
    pub key: String,
    /// The position in the content, as a JSON Pointer; empty for the whole config.
    #[cfg_attr(feature = "openapi", schema(pattern = "pointer"))]
    pub pointer: String,
}

/// The resolution of conflicts in a promotion: `from` takes the values of the source, `to` keeps those of the target,
/// and `copy` replaces the whole document.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum PromotionStrategyBody {
    /// Take the values of `from`.
    From,
    /// Keep the values of `to`.
    To,
    /// Replace the whole content by the content of `from`, including values that only `to` changed.
    Copy,
}

/// A value that both environments of a promotion changed.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct PromotionConflictBody {
    /// The config key.
    pub key: String,
    /// The position in the content, as a JSON Pointer; empty for the whole config.
    pub pointer: String,
    /// The value in `from`; absent if missing or too long.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub from: Option<Value>,
    /// The value in `to`; absent if missing or too long.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub to: Option<Value>,
    /// For a flag's targeting or a whole flag: those of the two environments whose value has the kill switch.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub killed_in: Vec<String>,
}

/// The result of a promotion.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct PromotionAnswer {
    /// The changes.
    #[serde(flatten)]
    pub transaction: crate::TransactionAnswer,
    /// The values that were not copied, because they are secret in either environment.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub secrets_left_out: Vec<SecretPlaceBody>,
}

/// The place of a secret value.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct SecretPlaceBody {
    /// The config key.
    pub key: String,
    /// The JSON Pointer in its document.
    pub pointer: String,
}
