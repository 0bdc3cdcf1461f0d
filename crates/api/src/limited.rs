//! Bodies about principals at a limit.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The principals that are refused most.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "items": [], "unreported_members": 0
})))]
pub struct LimitedListBody {
    /// At most 50, the most refusals first.
    pub items: Vec<LimitedPrincipalBody>,
    /// The number of members whose refusals are missing, because they do not respond.
    pub unreported_members: u64,
}

/// The refusals of one principal at one limit.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "principal": "api-key:0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23", "project": "demo", "limit": "read", "refused": 120,
    "last_refused_at": "2026-11-20T08:00:00.000Z"
})))]
pub struct LimitedPrincipalBody {
    /// `user:<id>` or `api-key:<id>`, as in the audit.
    pub principal: String,
    /// The project of an API key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<String>,
    /// The name of the limit, such as `read`, `write` or `requests`.
    pub limit: String,
    /// The number of refused requests. A node drops its count after an hour without one.
    pub refused: u64,
    /// When the last one was refused.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub last_refused_at: String,
}

/// The delay after failed sign-ins to an account.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "failures": 9, "delay_seconds": 12
})))]
pub struct SignInDelayBody {
    /// The most failures that one counter of the account has.
    pub failures: u64,
    /// The longest remaining delay in any network; 0 if there is none.
    pub delay_seconds: u64,
}
