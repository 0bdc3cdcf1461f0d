//! Bodies of watch events. Documents are passed unchanged, byte for byte.

use super::config::schema_ref_body;
use super::document;
use crate::problem::Problem;
use crate::times::rfc3339;
use application::{StateEntries, StateEntry, StatePart};
use domain::ConfigRevision;
use guardian_api::{
    Staged, StateBody, StateCandidate, StateDeletion, UnreadableConfig, WatchDelete, WatchMeta, WatchPut,
};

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

/// The data of `state`, without the interval of heartbeats.
pub(crate) fn state_body(part: StatePart) -> StateBody {
    let StateCandidate { put, delete, errors, .. } = sorted_entries(0, part.stable);
    let mut body = StateBody::default();
    body.revision = part.revision.0;
    body.full = part.is_full;
    body.more = part.has_more;
    body.put = put;
    body.delete = delete;
    body.errors = errors;
    body.candidates = part.candidates.into_iter().map(|(id, entries)| sorted_entries(id, entries)).collect();
    body
}

fn sorted_entries(id: u64, entries: StateEntries) -> StateCandidate {
    let mut lists = StateCandidate::default();
    lists.id = id;
    for (key, entry) in entries {
        match entry {
            StateEntry::Version(config) => match &config.content {
                Some(content) => {
                    lists.put.push(WatchPut { meta: watch_meta(&config), content: document(content) });
                }
                None => lists.delete.push(deletion(key.as_str(), Some(&config))),
            },
            StateEntry::Absent => lists.delete.push(deletion(key.as_str(), None)),
            StateEntry::Unreadable(error) => lists.errors.push(unreadable(key.as_str(), &error.into())),
        }
    }
    lists
}

fn deletion(key: &str, version: Option<&ConfigRevision>) -> StateDeletion {
    let mut body = StateDeletion::default();
    body.key = key.into();
    body.revision = version.map(|version| version.revision.0);
    body.deleted_by = version.map(|version| version.by.to_string());
    body.deleted_at = version.map(|version| rfc3339(version.at));
    body
}

fn unreadable(key: &str, problem: &Problem) -> UnreadableConfig {
    let mut body = UnreadableConfig::default();
    body.key = key.into();
    body.code = problem.code().as_str().into();
    body.detail = format!("the secret values of {key} cannot be read: {}", problem.detail());
    body.retry = problem.retry().into();
    body
}
