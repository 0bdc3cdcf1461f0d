//! Bodies of the history.

use super::config::{layer_mode_body, schema_ref_body};
use super::document;
use crate::times::rfc3339;
use application::EffectiveChange;
use domain::{ChangeKind, ConfigRevision, LayerMode};
use guardian_api::{HistoryItem, HistoryVersion};

pub(crate) fn history_item(shown: &ConfigRevision) -> HistoryItem {
    let (kind, from_version) = match &shown.kind {
        ChangeKind::Create => ("create", None),
        ChangeKind::Update => ("update", None),
        ChangeKind::Rollback { from } | ChangeKind::Undelete { from } => ("rollback", Some(from.0)),
        ChangeKind::Delete => ("delete", None),
        ChangeKind::Patch => ("patch", None),
        ChangeKind::Import => ("import", None),
        ChangeKind::Promote { from, .. } => ("promote", Some(from.0)),
    };
    HistoryItem {
        version: shown.version.0,
        revision: shown.revision.0,
        kind: kind.to_owned(),
        schema: shown.schema.as_ref().map(schema_ref_body),
        message: shown.message.as_str().to_owned(),
        created_at: rfc3339(shown.at),
        created_by: shown.by.to_string(),
        created_by_email: None,
        content_sha256: (shown.kind != ChangeKind::Delete).then(|| shown.digest.to_string()),
        from_version,
        from_environment: match &shown.kind {
            ChangeKind::Promote { environment, .. } => Some(environment.to_string()),
            _ => None,
        },
        mode: (shown.mode != LayerMode::Replace).then(|| layer_mode_body(shown.mode)),
        environment: None,
    }
}

/// A change to the effective document of an environment.
pub(crate) fn effective_item(change: &EffectiveChange) -> HistoryItem {
    match change {
        EffectiveChange::Layer(layer) => {
            HistoryItem { environment: Some(layer.id.environment.to_string()), ..history_item(layer) }
        }
        EffectiveChange::Base { environment, link } => HistoryItem {
            version: 0,
            revision: link.revision.0,
            kind: "base".to_owned(),
            schema: None,
            message: String::new(),
            created_at: rfc3339(link.at),
            created_by: link.by.to_string(),
            created_by_email: None,
            content_sha256: None,
            from_version: None,
            from_environment: None,
            mode: None,
            environment: Some(environment.name.to_string()),
        },
    }
}

pub(crate) fn history_version(shown: &ConfigRevision) -> HistoryVersion {
    HistoryVersion { item: history_item(shown), content: shown.content.as_ref().map(document) }
}
