//! Bodies of watch events. Documents are passed unchanged, byte for byte.

use super::config::schema_ref_body;
use super::document;
use crate::problem::Problem;
use crate::times::rfc3339;
use domain::ConfigRevision;
use guardian_api::{Staged, WatchDelete, WatchMeta, WatchPut};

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

/// The event name for a change, and the event data as JSON.
pub(crate) fn changed(config: &ConfigRevision) -> Result<(&'static str, Vec<u8>), Problem> {
    let meta = watch_meta(config);
    let (event, data) = match &config.content {
        Some(content) => {
            let item = WatchPut { meta, content: document(content) };
            ("put", serde_json::to_vec(&Staged { item, change_request: config.candidate() }))
        }
        None => ("delete", serde_json::to_vec(&WatchDelete { meta })),
    };
    Ok((event, data.map_err(Problem::internal)?))
}
