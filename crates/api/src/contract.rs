//! Bodies of contracts: what the consumers of a config can read.

use crate::Document;
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// A new or changed contract.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"schema": {"type": "object", "properties": {"max_items": {"maximum": 200}}}})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct ContractPut {
    /// A JSON Schema without references to other schemas. The consumer can read every document that satisfies it.
    #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
    pub schema: Document,
    /// Whether it stays without a live instance, and also holds in inheriting environments. With `false`, it is retired
    /// after 24 hours without an instance. Default: true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub permanent: Option<bool>,
}

/// What one consumer of a config can read.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"environment": "prod", "key": "checkout.limits", "consumer": "proxy-2.4", "permanent": false, "suspended": false, "revision": 1042, "updated_at": "2026-11-21T09:30:00.125Z", "updated_by": "api-key:0198c0de"})))]
pub struct ContractBody {
    /// The environment in which it was set. In a list, that may be a base.
    pub environment: String,
    /// The config key.
    pub key: String,
    /// The name of the consumer, usually with its release.
    pub consumer: String,
    /// Whether it stays without a live instance.
    pub permanent: bool,
    /// Whether a waiver or an emergency change broke it. It is in force again once a document satisfies it.
    pub suspended: bool,
    /// The revision of its registration.
    pub revision: u64,
    /// When it was registered.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub updated_at: String,
    /// The actor that registered it.
    pub updated_by: String,
    /// The schema; absent in lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub schema: Option<Document>,
}

/// What a change does to one contract.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ContractVerdictBody {
    /// The environment.
    pub environment: String,
    /// The config key.
    pub key: String,
    /// The consumer.
    pub consumer: String,
    /// `satisfied`, or `suspended` if the change breaks it and may do so.
    pub result: String,
}
