//! Bodies of audit records, as JSON and as CSV.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// An audit record.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "number": 318, "created_at": "2026-11-21T09:30:00.125Z", "actor": "api-key:0198c0de", "address": "192.0.2.7",
    "user_agent": "curl/8.5", "action": "config.put", "resource": "demo/default/checkout.limits",
    "project": "demo", "outcome": "success", "request_id": "0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23",
    "trace_id": "0af7651916cd43dd8448eb211c80319c", "revision": 1042, "detail": {"version": 4},
    "head": "9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab"
})))]
pub struct AuditRecordBody {
    /// The position in the log.
    pub number: u64,
    /// When the action happened.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// The actor: `user:<id>`, `api-key:<id>`, `system` or `anonymous`.
    pub actor: String,
    /// The actor's email, if the caller may see it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub actor_email: Option<String>,
    /// The name of the actor if that is an API key that still exists, and that the caller may read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor_name: Option<String>,
    /// The client address.
    pub address: String,
    /// The user agent.
    pub user_agent: String,
    /// What was done.
    #[cfg_attr(feature = "openapi", schema(example = "auth.login"))]
    pub action: String,
    /// What was acted on.
    pub resource: String,
    /// The project, if any.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub project: Option<String>,
    /// `success`, `denied` or `failure`.
    pub outcome: String,
    /// The id of the request.
    pub request_id: String,
    /// The id of the trace.
    pub trace_id: String,
    /// The revision of the change; `null` if the replicated state did not change.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub revision: Option<u64>,
    /// Further details.
    #[cfg_attr(feature = "openapi", schema(value_type = Object))]
    pub detail: serde_json::Value,
    /// SHA-256 of the previous `head` and this record as it is stored, with digests for the personal values of users.
    pub head: String,
}

/// Audit records in the order in which they were written.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "items": [], "has_more": false,
    "cursor": "318-9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab"
})))]
pub struct AuditEventsBody {
    /// The matching records, the oldest first. May be empty although `has_more` is true.
    pub items: Vec<AuditRecordBody>,
    /// The `after` of the next request.
    pub cursor: String,
    /// Whether records follow the cursor already. If not, wait before the next request.
    pub has_more: bool,
}

/// The result of verifying the hash chain.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "intact": true, "records": 318, "first_bad": null,
    "head": "9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab"
})))]
pub struct AuditVerificationBody {
    /// Whether the chain is intact.
    pub intact: bool,
    /// The number of verified records.
    pub records: u64,
    /// The number of the first invalid record.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub first_bad: Option<u64>,
    /// The hash of the last valid record.
    pub head: String,
}

/// The result of resuming the audit.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "was_stopped": true, "after_revision": 1042, "foreign_scopes": 0
})))]
pub struct AuditResumptionBody {
    /// Whether the audit had stopped. If not, nothing was changed.
    pub was_stopped: bool,
    /// The audit has the changes up to this revision, and gets all later ones.
    pub after_revision: u64,
    /// The number of projects and environments that had roles, but that this cluster lacks. Those roles were removed.
    pub foreign_scopes: u64,
}
