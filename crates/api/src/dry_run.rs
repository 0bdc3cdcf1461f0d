//! Bodies of dry runs.

use crate::members::{both, present};
use crate::{DiffOperation, Document};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The response of a dry run: the response body of the change, and its effects.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct DryRunAnswer<B> {
    /// The body; [`NoBody`] for a change without one.
    #[serde(flatten)]
    pub body: B,
    /// The effects.
    #[serde(flatten)]
    pub dry_run: DryRunBody,
}

impl<'de, B: DeserializeOwned> Deserialize<'de> for DryRunAnswer<B> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        both(deserializer).map(|(body, dry_run)| Self { body, dry_run })
    }
}

/// Stands in for a missing response body in a dry run.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct NoBody {}

/// Extra response fields of a change, mostly for dry runs.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"dry_run": true, "effects": [{
    "action": "update", "kind": "config", "name": "demo/default/checkout.limits", "from_version": 3,
    "to_version": 4, "before": {"max_items": 10}, "after": {"max_items": 20}
}]})))]
pub struct DryRunBody {
    /// `true`: nothing was changed.
    pub dry_run: bool,
    /// The effects of the change, in order. If environments inherit configs, these are the changes to their effective
    /// documents. Those that the caller may not read are one last effect, on the environment `PROJECT/*`.
    pub effects: Vec<EffectBody>,
    /// The first 100 configs that lose their schema because the change removed the binding they inherit. Also present
    /// without a dry run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unbound: Vec<ConfigNameBody>,
}

/// The name of a config in its project.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ConfigNameBody {
    /// The environment.
    pub environment: String,
    /// The config key.
    pub key: String,
}

/// The response to a change that removed an inherited binding.
#[derive(Clone, Debug, Serialize)]
pub struct UnboundAnswer<B> {
    /// The body; [`NoBody`] for a change without one.
    #[serde(flatten)]
    pub body: B,
    /// The configs that lost their schema.
    pub unbound: Vec<ConfigNameBody>,
}

/// One effect of a change.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct EffectBody {
    /// `create`, `update` or `delete`.
    pub action: String,
    /// `project`, `environment`, `schema`, `config` or `api_key`.
    pub kind: String,
    /// The name, with project and environment.
    pub name: String,
    /// The version before; 0 if it did not exist.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from_version: Option<u64>,
    /// The version after.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to_version: Option<u64>,
    /// The document or schema before. Absent once the earlier effects have many megabytes of documents.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub before: Option<Document>,
    /// The document or schema after.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub after: Option<Document>,
    /// The diff as a JSON Patch (RFC 6902); absent if `text` is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub patch: Option<Vec<DiffOperation>>,
    /// The unified diff; absent if the caller may not read the earlier content, or with `too_large`. For the environment
    /// `PROJECT/*`: a sentence with the number of documents.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// `true` if `text` is only the first MiB of the diff.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub truncated: Option<bool>,
    /// `true` if the contents were not compared, because the change has more than 32 MiB of documents or 4 MiB of diffs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub too_large: Option<bool>,
    /// `true` if the config loses its inherited schema.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unbound: Option<bool>,
}
