//! The changes that `guardian watch` prints or passes to its command.

use super::journal::Journal;
use crate::output::{Format, compact, json_text};
use guardian_client::WatchUpdate;
use guardian_client::api::{Document, WatchPut};
use guardian_toolkit::failure::Result;
use serde::Serialize;

/// A change, as passed to a command or printed.
#[derive(Clone, Debug, Serialize)]
pub struct WatchedChange {
    pub event: &'static str,
    pub key: String,
    pub version: Option<u64>,
    pub revision: u64,
    pub by: Option<String>,
    pub content: Option<Document>,
    /// The time of the change; `None` for a deletion.
    #[serde(skip)]
    pub at: Option<String>,
    /// The change request, if this is its candidate.
    #[serde(skip)]
    pub request: Option<u64>,
}

impl WatchedChange {
    pub fn put(put: WatchPut) -> Self {
        Self {
            event: "put",
            key: put.meta.key,
            version: Some(put.meta.version),
            revision: put.meta.revision,
            by: Some(put.meta.updated_by),
            content: Some(put.content),
            at: Some(put.meta.updated_at),
            request: None,
        }
    }

    pub fn deletion(key: String, revision: u64, by: Option<String>) -> Self {
        Self { event: "delete", key, version: None, revision, by, content: None, at: None, request: None }
    }

    /// The changes in an event that the command has not handled yet. The end of the first snapshot reveals the configs
    /// that were deleted since the previous run.
    pub fn of(event: WatchUpdate, journal: &mut Option<Journal>) -> Vec<Self> {
        match event {
            WatchUpdate::Put(put) if journal.as_ref().is_some_and(|journal| journal.has(&put.meta)) => {
                Vec::new()
            }
            WatchUpdate::Put(put) => vec![Self::put(*put)],
            WatchUpdate::Deleted(deleted) => {
                vec![Self::deletion(deleted.key, deleted.revision, deleted.deleted_by)]
            }
            WatchUpdate::Synced { revision, .. } => {
                let missing = journal.as_mut().map_or_default(Journal::missing);
                missing.into_iter().map(|key| Self::deletion(key, revision, None)).collect()
            }
        }
    }

    /// Formats a change as one line: human-readable text, the key alone, or a JSON object.
    pub fn line(&self, format: Option<Format>) -> Result<String> {
        match format {
            None | Some(Format::Table | Format::Markdown) => {
                let version = self.version.map_or_default(|version| format!(" version {version}"));
                let content = self.content.as_ref().map(|content| format!(" {}", compact(content.as_str())));
                Ok(format!("{} {}{version}{}", self.event, self.key, content.unwrap_or_default()))
            }
            Some(Format::Name) => Ok(self.key.clone()),
            Some(Format::Json | Format::Yaml | Format::Raw) => json_text(self),
        }
    }
}
