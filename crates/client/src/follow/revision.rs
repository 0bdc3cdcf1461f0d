//! Collects the events of a watch into complete revisions. A follower applies nothing else, so that the application
//! never sees half of a transaction.

use crate::error::Error;
use crate::watch::{ConfigOrigin, OfferedCandidates, ReportAllowance, StaleConfigs, Watch, WatchUpdate};
use futures_util::Stream;
use guardian_api::UnreadableConfig;
use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;
use std::time::Duration;

/// A watch, or a fake in tests.
pub trait UpdateStream: Stream<Item = Result<WatchUpdate, Error>> + Send + Unpin {
    /// See [`Watch::idle_time`].
    fn idle_time(&self) -> Option<Duration>;

    /// Whether a node has sent something on the current connection.
    fn is_connected(&self) -> bool {
        self.idle_time().is_some()
    }

    /// See [`Watch::unreadable`].
    fn unreadable(&self) -> Arc<BTreeMap<String, UnreadableConfig>> {
        Arc::default()
    }

    /// See [`Watch::candidates`].
    fn candidates(&self) -> Arc<OfferedCandidates> {
        Arc::default()
    }

    /// See [`Watch::report_allowance`].
    fn report_allowance(&self) -> ReportAllowance {
        ReportAllowance::default()
    }
}

impl UpdateStream for Watch {
    fn idle_time(&self) -> Option<Duration> {
        Watch::idle_time(self)
    }

    fn candidates(&self) -> Arc<OfferedCandidates> {
        Watch::candidates(self)
    }

    fn unreadable(&self) -> Arc<BTreeMap<String, UnreadableConfig>> {
        Watch::unreadable(self)
    }

    fn report_allowance(&self) -> ReportAllowance {
        Watch::report_allowance(self)
    }
}

/// The events of a watch up to a complete revision.
#[derive(Clone, Debug, Default)]
pub struct WatchRevision {
    /// Whether the events are a snapshot, as at the start of a watch. Configs that are not in a snapshot count as
    /// missing, unless they are unreadable.
    pub whole: bool,
    pub changes: Vec<WatchUpdate>,
    pub revision: u64,
    /// The cluster that sent the events.
    pub origin: Arc<ConfigOrigin>,
    /// All configs that are unreadable at the revision.
    pub unreadable: Arc<BTreeMap<String, UnreadableConfig>>,
    pub candidates: Arc<OfferedCandidates>,
    pub report_allowance: ReportAllowance,
}

impl From<StaleConfigs> for WatchRevision {
    fn from(stale: StaleConfigs) -> Self {
        Self {
            whole: true,
            changes: stale.configs.into_iter().map(|put| WatchUpdate::Put(put.into())).collect(),
            revision: stale.revision,
            origin: stale.origin.into(),
            unreadable: stale.unreadable.into(),
            ..Self::default()
        }
    }
}

/// Holds the events of one watch until their revision is complete.
#[derive(Debug, Default)]
pub struct RevisionCollector {
    changes: Vec<WatchUpdate>,
    has_snapshot: bool,
}

impl RevisionCollector {
    /// Whether the first revision of the watch, which has the whole state, is complete.
    pub fn has_snapshot(&self) -> bool {
        self.has_snapshot
    }

    /// Takes what `watch` has returned last. Fails if that ends the watch.
    pub fn take(
        &mut self,
        item: Option<Result<WatchUpdate, Error>>,
        watch: &dyn UpdateStream,
    ) -> Result<Option<WatchRevision>, Error> {
        // A watch ends only after an error.
        match item.ok_or_else(|| Error::Invalid("the watch has ended".to_owned()))?? {
            WatchUpdate::Synced { revision, origin } => Ok(Some(WatchRevision {
                whole: !mem::replace(&mut self.has_snapshot, true),
                changes: mem::take(&mut self.changes),
                revision,
                origin,
                unreadable: watch.unreadable(),
                candidates: watch.candidates(),
                report_allowance: watch.report_allowance(),
            })),
            change => {
                self.changes.push(change);
                Ok(None)
            }
        }
    }
}
