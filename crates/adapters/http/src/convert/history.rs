//! Bodies of the history.

use super::config::schema_ref_body;
use super::document;
use crate::layer::layer_mode_body;
use crate::times::rfc3339;
use application::EffectiveChange;
use domain::{ChangeKind, ConfigRevision, LayerMode};
use guardian_api::{HistoryItem, HistoryVersion};

pub(crate) fn history_item(config: &ConfigRevision) -> HistoryItem {
    let (kind, from_version) = match &config.kind {
        ChangeKind::Create => ("create", None),
        ChangeKind::Update => ("update", None),
        ChangeKind::Rollback { from } | ChangeKind::Undelete { from } => ("rollback", Some(from.0)),
        ChangeKind::Delete => ("delete", None),
        ChangeKind::Patch => ("patch", None),
        ChangeKind::Import => ("import", None),
        ChangeKind::Promote { from, .. } => ("promote", Some(from.0)),
    };

    HistoryItem {
        version: config.version.0,
        revision: config.revision.0,
        kind: kind.to_owned(),
        schema: config.schema.as_ref().map(schema_ref_body),
        message: config.message.as_str().to_owned(),
        created_at: rfc3339(config.at),
        created_by: config.by.to_string(),
        created_by_email: None,
        content_sha256: (config.kind != ChangeKind::Delete).then(|| config.digest.to_string()),
        from_version,
        from_environment: match &config.kind {
            ChangeKind::Promote { environment, .. } => Some(environment.to_string()),
            _ => None,
        },
        mode: (config.mode != LayerMode::Replace).then(|| layer_mode_body(config.mode)),
        environment: None,
        refreshed_segments: Vec::new(),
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
            refreshed_segments: Vec::new(),
        },
    }
}

pub(crate) fn history_version(config: &ConfigRevision) -> HistoryVersion {
    HistoryVersion { item: history_item(config), content: config.content.as_ref().map(document) }
}
