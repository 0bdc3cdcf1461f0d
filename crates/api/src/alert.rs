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
    /// `schedule_missed`, `quota_nearly_used`, `instances_restarting`, `secrets_overdue`, `api_key_expiring`,
    /// `harm_after_change`, `shared_failure`, `audit_stopped`, `untested_guard` or `guard_crash`. Later releases may add kinds.
    pub kind: String,
    /// `open`, `acknowledged` or `resolved`.
    pub state: String,
    /// The environment that it concerns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub environment: Option<String>,
    /// The id of the webhook that it concerns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub webhook: Option<u64>,
    /// The id of the change request that it concerns. For `harm_after_change`: the request that is the only suspect.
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
    /// For the kind `harm_after_change`: the changes that may be the cause.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub harm: Option<HarmBody>,
    /// Names of actors such as `user:<id>`, as far as the caller may see them.
    pub names: BTreeMap<String, String>,
}

/// Harm that began within five minutes of a change, or within a minute of a wave of its rollout.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct HarmBody {
    /// `error_rate`, `crashed`, `repeated_exits`, `hang`, `client_errors` or `failed_route`. Later releases may add
    /// symptoms.
    pub symptoms: Vec<String>,
    /// The revisions of the changes, including those that the caller may not read.
    pub revisions: Vec<u64>,
    /// The changes that the caller may read, the newest first.
    pub changes: Vec<SuspectChangeBody>,
    /// The number of changes in the alert, including those that the caller may not read. At most 20.
    pub changes_total: u64,
    /// Whether more configs were changed than an alert can hold.
    pub truncated: bool,
    /// The change requests that may be the cause, the newest first. One that is still rolling out has no entry in
    /// `changes`. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub change_requests: Vec<SuspectRequestBody>,
}

/// A change request that may have caused a harm.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct SuspectRequestBody {
    /// The id of the change request.
    pub id: u64,
    /// How to take it back: `abort` while it rolls out, or `undo`. Absent if neither would restore the configs that ran
    /// well, the caller may not read the request, or the alert is resolved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub action: Option<String>,
    /// The command for that action.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
}

/// A change to a config that the harmed instances read, or that another service of their environment reads.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct SuspectChangeBody {
    /// The environment in which it was made. It may be a base of the alert's environment.
    pub environment: String,
    /// The config key.
    pub key: String,
    /// The revision of the change.
    pub revision: u64,
    /// The version that it made.
    pub version: u64,
    /// The id of the change request that made it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change_request: Option<u64>,
    /// Whether a later change, such as a rollback, has replaced it.
    pub changed_again: bool,
    /// Absent if it was changed again, the earlier version was pruned, or the alert is resolved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undo: Option<SuspectUndoBody>,
}

/// How to take a change back.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct SuspectUndoBody {
    /// `rollback`, `delete` for a config that was created, or `undelete` for one that was deleted.
    pub action: String,
    /// The version to restore; absent for `delete`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to_version: Option<u64>,
    /// The present version, for a precondition; 0 for `undelete`.
    pub expected_version: u64,
    /// The command that does it. It fails if the config has changed meanwhile.
    pub command: String,
}
