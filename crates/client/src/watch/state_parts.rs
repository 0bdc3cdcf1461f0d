//! Collects the parts of one state of a state stream, and converts it to updates. It does no I/O.

use super::candidates::OfferedCandidates;
use super::delivered::DeliveredConfigs;
use super::stale::StaleConfigs;
use super::update::{ConfigDeletion, WatchExtras, WatchUpdate};
use guardian_api::{StateBody, StateDeletion, UnreadableConfig, WatchPut};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

#[derive(Debug, Default)]
pub(super) struct StateParts {
    revision: u64,
    is_full: bool,
    report_within_ms: u64,
    /// The last news of each key.
    stable: BTreeMap<String, KeyNews>,
    candidates: OfferedCandidates,
}

#[derive(Debug)]
enum KeyNews {
    Put(Box<WatchPut>),
    Deleted(StateDeletion),
    Unreadable(UnreadableConfig),
}

impl StateParts {
    pub(super) fn add(&mut self, part: StateBody) {
        if part.full {
            *self = Self { is_full: true, ..Self::default() };
        }
        self.revision = part.revision;
        self.report_within_ms = part.report_within_ms;
        self.stable.extend(part.put.into_iter().map(|put| (put.meta.key.clone(), KeyNews::Put(put.into()))));
        self.stable.extend(part.delete.into_iter().map(|gone| (gone.key.clone(), KeyNews::Deleted(gone))));
        self.stable
            .extend(part.errors.into_iter().map(|error| (error.key.clone(), KeyNews::Unreadable(error))));
        part.candidates.into_iter().for_each(|candidate| self.candidates.add(candidate));
    }

    /// Whether it lacks a document that another node may have.
    pub(super) fn has_error_of_node(&self) -> bool {
        self.stable.values().any(|news| matches!(news, KeyNews::Unreadable(error) if error.is_of_node()))
            || self.candidates.errors.values().any(UnreadableConfig::is_of_node)
    }

    /// Moves the revision and the stable configs of a complete state to `stale`.
    pub(super) fn fill(self, stale: &mut StaleConfigs) {
        stale.revision = self.revision;
        for (key, news) in self.stable {
            match news {
                KeyNews::Put(put) => stale.configs.push(*put),
                KeyNews::Unreadable(error) => stale.unreadable.extend([(key, error)]),
                KeyNews::Deleted(_) => {}
            }
        }
    }

    /// Appends the updates of a complete state to `out`.
    pub(super) fn deliver(
        self,
        delivered: &mut DeliveredConfigs,
        extras: &mut WatchExtras,
        out: &mut VecDeque<WatchUpdate>,
    ) {
        let unreadable = Arc::make_mut(&mut extras.unreadable);
        if self.is_full {
            delivered.begin_snapshot();
            unreadable.clear();
        }
        for (key, news) in self.stable {
            unreadable.remove(&key);
            match news {
                KeyNews::Put(put) => delivered.put(*put, out),
                KeyNews::Deleted(StateDeletion { revision, deleted_by, deleted_at, .. }) => {
                    let revision = revision.unwrap_or(self.revision);
                    delivered.delete(ConfigDeletion { key, revision, deleted_by, deleted_at }, out);
                }
                KeyNews::Unreadable(error) => {
                    delivered.keep(&key);
                    unreadable.insert(key, error);
                }
            }
        }
        let has_candidate = self.candidates.requests().next().is_some();
        extras
            .report_allowance
            .note_state(self.revision, if has_candidate { 0 } else { self.report_within_ms });
        extras.candidates = Arc::new(self.candidates);
        delivered.complete(self.revision, out);
    }
}
