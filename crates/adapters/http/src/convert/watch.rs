//! Bodies of watch events. Documents are passed unchanged, byte for byte.

use super::config::schema_ref_body;
use super::document;
use crate::problem::Problem;
use crate::times::rfc3339;
use domain::{ConfigRevision, Content};
use guardian_api::{Staged, StateDeletion, UnreadableConfig, WatchDelete, WatchMeta, WatchPut};

pub(crate) fn watch_meta(config: &ConfigRevision) -> WatchMeta {
    WatchMeta {
        project: config.id.project.as_str().to_owned(),
        environment: config.id.environment.as_str().to_owned(),
        key: config.id.key.as_str().to_owned(),
        version: config.version.0,
        revision: config.revision.0,
        schema: config.schema.as_ref().map(schema_ref_body),
        message: config.message.as_str().to_owned(),
        created_at: rfc3339(config.created_at),
        updated_at: rfc3339(config.at),
        updated_by: config.by.to_string(),
    }
}

pub(crate) fn watch_put(config: &ConfigRevision, content: &Content) -> WatchPut {
    WatchPut { meta: watch_meta(config), content: document(content) }
}

/// The event name for a change, and the event data as JSON.
pub(crate) fn changed(config: &ConfigRevision) -> Result<(&'static str, Vec<u8>), Problem> {
    let (event, data) = match &config.content {
        Some(content) => {
            let item = watch_put(config, content);
            ("put", serde_json::to_vec(&Staged { item, change_request: config.candidate() }))
        }
        None => ("delete", serde_json::to_vec(&WatchDelete { meta: watch_meta(config) })),
    };
    Ok((event, data.map_err(Problem::internal)?))
}

pub(crate) fn deletion(key: &str, version: Option<&ConfigRevision>) -> StateDeletion {
    let mut body = StateDeletion::default();
    body.key = key.into();
    body.revision = version.map(|version| version.revision.0);
    body.deleted_by = version.map(|version| version.by.to_string());
    body.deleted_at = version.map(|version| rfc3339(version.at));
    body
}

pub(crate) fn unreadable(key: &str, problem: &Problem) -> UnreadableConfig {
    let mut body = UnreadableConfig::default();
    body.key = key.into();
    body.code = problem.code().as_str().into();
    body.detail = format!("the secret values of {key} cannot be read: {}", problem.detail());
    body.retry = problem.retry().into();
    body
}
