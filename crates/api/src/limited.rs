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
    ///
    /// `requests` counts requests in progress, of which a project may use 80 % of `limits.requests_max`.
    /// `large_commands` follows `limits.large_mib_per_second`, `answer_bytes` follows
    /// `limits.answer_mib_per_principal`, and `answer_bytes_of_node` follows `limits.answer_mib`. `large_documents`
    /// allows a project one diff, or one document above 64 KiB, at a time. `imports` allows one for a project and four
    /// on a node, and `exports` two and eight. `proposals`, `read_barriers`, `password_hashes` and `connections` are
    /// queues of the node. `identity_database` means that the database has not caught up with the cluster's state, and
    /// `plan_check` that the check of a plan took too long.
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
