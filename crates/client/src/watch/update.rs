//! What a watch delivers.

use super::allowance::ReportAllowance;
use super::candidates::OfferedCandidates;
use super::origin::ConfigOrigin;
use guardian_api::{UnreadableConfig, WatchPut};
use std::collections::BTreeMap;
use std::sync::Arc;

/// One event of a watch.
#[derive(Clone, Debug, PartialEq)]
pub enum WatchUpdate {
    /// A config existed at the start, or was written.
    Put(Box<WatchPut>),
    /// A config was deleted.
    Deleted(ConfigDeletion),
    /// All changes up to this revision were delivered. The first such event ends the initial state.
    Synced {
        revision: u64,
        /// The cluster that sent the events. It changes if another cluster responds at the same address.
        origin: Arc<ConfigOrigin>,
    },
}

/// A deleted config.
#[derive(Clone, Debug, PartialEq)]
pub struct ConfigDeletion {
    pub key: String,
    /// The revision of the deletion, or a later one.
    pub revision: u64,
    /// The actor; `None` if the deletion happened while the watch was disconnected.
    pub deleted_by: Option<String>,
    /// When the config was deleted; `None` if the deletion happened while the watch was disconnected.
    pub deleted_at: Option<String>,
}

/// What a state has beside its stable documents.
#[derive(Clone, Debug, Default)]
pub(super) struct WatchExtras {
    pub(super) candidates: Arc<OfferedCandidates>,
    pub(super) unreadable: Arc<BTreeMap<String, UnreadableConfig>>,
    pub(super) report_allowance: ReportAllowance,
}
