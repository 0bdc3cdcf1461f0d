//! Which audit records are security events, and the messages that carry them.

use crate::ports::identity::{AuditOutcome, AuditRecord, StreamCursor};
use domain::Timestamp;
use serde_json::{Value, json};

/// The areas whose successful actions are daily work or upkeep. Every other area is sent, so a new one is not forgotten.
const ROUTINE_AREAS: &[&str] = &[
    "alert",
    "audit",
    "change",
    "config",
    "contract",
    "environment",
    "layers",
    "project",
    "rights",
    "rollout",
    "schema",
    "secret",
];
/// The actions of those areas that are sent nevertheless.
const NOTABLE_ACTIONS: &[&str] = &[
    "audit.resume",
    "audit.retention",
    "change.emergency",
    "project.delete",
    "project.resume",
    "project.suspend",
];
/// The actions of other areas that are not sent. A refused `security.undelivered` would cause the next one.
const ROUTINE_ACTIONS: &[&str] = &["instance.enrol", "security.undelivered", "user.epoch"];

pub(super) fn is_security_event(stored: &AuditRecord) -> bool {
    let action: &str = &stored.record.action;
    let area = action.split_once('.').map_or(action, |(area, _)| area);
    let is_routine = ROUTINE_AREAS.contains(&area) || ROUTINE_ACTIONS.contains(&action);
    stored.record.outcome != AuditOutcome::Success || !is_routine || NOTABLE_ACTIONS.contains(&action)
}

/// A message of the security webhook.
pub(super) struct SecurityEvent {
    pub(super) id: String,
    pub(super) kind: String,
    at: Timestamp,
    data: Value,
}

impl SecurityEvent {
    /// The fields have the names that the API gives them.
    pub(super) fn whole(stored: &AuditRecord) -> Self {
        let record = &stored.record;
        let data = json!({
            "number": stored.number,
            "actor": &*record.actor,
            "address": record.address,
            "user_agent": record.user_agent,
            "resource": record.resource,
            "project": record.project,
            "outcome": record.outcome.as_str(),
            "request_id": record.request_id,
            "detail": serde_json::from_str::<Value>(&record.detail).unwrap_or_default(),
        });
        let kind = String::from(&*record.action);
        Self { id: format!("audit_{}", StreamCursor::of(stored)), kind, at: record.at, data }
    }

    /// The event without any text that a caller can choose.
    pub(super) fn reduced(stored: &AuditRecord) -> Self {
        let mut event = Self::whole(stored);
        event.id = format!("reduced_{}", StreamCursor::of(stored));
        for field in ["user_agent", "resource", "request_id"] {
            event.data[field] = json!("");
        }
        event.data["project"] = Value::Null;
        event.data["detail"] = json!({ "reduced": "true" });
        event
    }

    /// Says that records after the cursor are lost.
    pub(super) fn gap(cursor: StreamCursor, message: &str, at: Timestamp) -> Self {
        let data = json!({ "after_number": cursor.0.number, "message": message });
        Self { id: format!("gap_{cursor}"), kind: "webhook.gap".to_owned(), at, data }
    }

    pub(super) fn body(&self) -> String {
        json!({ "type": self.kind, "timestamp": self.at.to_string(), "data": self.data }).to_string()
    }
}
