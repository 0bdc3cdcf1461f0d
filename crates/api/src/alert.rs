//! Bodies of alerts.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// Something in a project that needs attention.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"id": 3, "kind": "emergency_change", "state": "open", "environment": "prod",
    "message": "checkout is down", "actor": "api-key:0198c0de", "count": 1, "revision": 1042,
    "created_at": "2026-11-21T09:30:00.125Z", "updated_at": "2026-11-21T09:30:00.125Z", "names": {}})))]
pub struct AlertBody {
    /// The number within the project.
    pub id: u64,
    /// `emergency_change`, `webhook_disabled`, `rollout_aborted`, `contract_suspended`, `join_token_reused`,
    /// `instances_rejecting`, `instances_lost`, `instances_behind`, `change_undone`, `undo_failed`, `rollout_paused`,
    /// `schedule_missed`, `quota_nearly_used`, `instances_restarting`, `secrets_overdue` or `api_key_expiring`.
    /// Later releases may add kinds.
    pub kind: String,
    /// `open`, `acknowledged` or `resolved`.
    pub state: String,
    /// The environment that it concerns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub environment: Option<String>,
    /// The id of the webhook that it concerns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub webhook: Option<u64>,
    /// The id of the change request that it concerns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change_request: Option<u64>,
    /// What happened, such as the reason of the last emergency change.
    pub message: String,
    /// The actor that caused it.
    pub actor: String,
    /// How often it was caused while it was open.
    pub count: u64,
    /// The revision that last caused it.
    pub revision: u64,
    /// When it opened.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// When it last changed.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub updated_at: String,
    /// The user who acknowledged it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub acknowledged_by: Option<String>,
    /// Names of actors such as `user:<id>`, as far as the caller may see them.
    pub names: BTreeMap<String, String>,
}
