//! The configs of an environment in memory, updated with every change.

use crate::error::Error;
use crate::follow::{RevisionCollector, WatchRevision};
use crate::panics::caught_async;
use crate::secrets::mismatch;
use crate::watch::{
    ConfigDeletion, OfferedCandidates, ReportAllowance, StaleConfigs, Watch, WatchCalls, WatchUpdate,
};
use backon::{BackoffBuilder as _, ExponentialBuilder};
use futures_util::StreamExt as _;
use guardian_api::{Document, SchemaRefBody, UnreadableConfig, WatchPut};
use serde::de::DeserializeOwned;
use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::sleep;

/// The first pause before a refused watch is tried again. The credential may have been replaced by then.
const REFUSED_PAUSE_MIN: Duration = Duration::from_secs(1);
const REFUSED_PAUSE_MAX: Duration = Duration::from_secs(30);

/// The configs of an environment at one revision.
#[derive(Clone, Debug, Default)]
pub struct SnapshotState {
    revision: u64,
    items: BTreeMap<String, Arc<Item>>,
    error: Option<Arc<Error>>,
    /// For an instance: the candidates, which are not among the items.
    candidates: Arc<OfferedCandidates>,
    unreadable: Arc<BTreeMap<String, UnreadableConfig>>,
    pub(crate) report_allowance: ReportAllowance,
}

/// A config in a [`SnapshotState`].
#[derive(Clone, Debug, PartialEq)]
pub struct Item {
    pub content: Document,
    pub version: u64,
    /// The revision that created this version.
    pub revision: u64,
    /// The schema version that validated the document.
    pub schema: Option<SchemaRefBody>,
}

impl From<WatchPut> for Item {
    fn from(put: WatchPut) -> Self {
        let WatchPut { meta, content } = put;
        Self { content, version: meta.version, revision: meta.revision, schema: meta.schema }
    }
}

impl SnapshotState {
    /// Deserializes a document; `None` if the config does not exist. Fails for a config that is
    /// [unreadable](Self::unreadable) and has no earlier document.
    pub fn get<T: DeserializeOwned>(&self, key: &str) -> Result<Option<T>, Error> {
        let Some(Item { content, .. }) = self.item(key) else {
            return self
                .unreadable
                .get(key)
                .map_or(Ok(None), |error| Err(Error::Invalid(error.detail.clone())));
        };
        content.parse().map(Some).map_err(|source| mismatch(key, source, !content.secrets().is_empty()))
    }

    pub fn item(&self, key: &str) -> Option<&Item> {
        self.items.get(key).map(AsRef::as_ref)
    }

    /// All configs, sorted by key.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Item)> {
        self.items.iter().map(|(key, item)| (key.as_str(), item.as_ref()))
    }

    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// The reason why the configs are currently not updated, for example a revoked API key, or a secret value that the
    /// credential may not read.
    pub fn error(&self) -> Option<&Error> {
        self.error.as_deref()
    }

    /// For an instance: the configs whose newest documents it cannot get, for example a secret value without the
    /// permission. Each keeps its earlier document, if it had one.
    pub fn unreadable(&self) -> impl Iterator<Item = &UnreadableConfig> {
        self.unreadable.values()
    }

    pub(crate) fn of_stale(stale: StaleConfigs) -> Self {
        let mut configs = Self::default();
        configs.receive(stale.into());
        configs
    }

    pub(crate) fn candidates(&self) -> &Arc<OfferedCandidates> {
        &self.candidates
    }

    /// The configs with the candidates of these change requests.
    pub(crate) fn covered(&self, requests: &BTreeSet<u64>) -> Self {
        let mut covered = self.clone();
        for (key, config) in requests.iter().flat_map(|id| self.candidates.configs(*id)) {
            match config {
                Some(put) => covered.items.insert(key.to_owned(), Arc::new(WatchPut::clone(put).into())),
                None => covered.items.remove(key),
            };
        }
        covered
    }

    /// The keys whose configs differ between two states, or exist in only one.
    pub(crate) fn differing_keys(&self, other: &Self) -> Vec<String> {
        let is_same = |key: &String, own: &Arc<Item>| {
            other.items.get(key).is_some_and(|item| Arc::ptr_eq(own, item) || own == item)
        };
        let changed = self.items.iter().filter(|(key, own)| !is_same(key, own)).map(|(key, _)| key);
        changed.chain(other.items.keys().filter(|key| !self.items.contains_key(*key))).cloned().collect()
    }

    /// Applies a complete revision. Returns the events by which the state has changed.
    fn receive(&mut self, next: WatchRevision) -> Vec<WatchUpdate> {
        let WatchRevision { whole, mut changes, revision, origin, unreadable, candidates, report_allowance } =
            next;
        if whole {
            changes = self.changes_to(changes, revision);
            // An unreadable config keeps its earlier document.
            changes.retain(
                |event| !matches!(event, WatchUpdate::Deleted(gone) if unreadable.contains_key(&gone.key)),
            );
        }
        changes.push(WatchUpdate::Synced { revision, origin });
        changes.iter().cloned().for_each(|event| self.apply(event));

        self.error = None;
        self.candidates = candidates;
        self.unreadable = unreadable;
        self.report_allowance = report_allowance;
        changes
    }

    fn apply(&mut self, event: WatchUpdate) {
        match event {
            WatchUpdate::Put(put) => {
                self.items.insert(put.meta.key.clone(), Arc::new(Item::from(*put)));
            }
            WatchUpdate::Deleted(deleted) => {
                self.items.remove(&deleted.key);
            }
            WatchUpdate::Synced { revision, .. } => self.revision = revision,
        }
    }

    /// Computes the changes between this view and the initial state of a new watch. This includes deletions, which a
    /// new watch does not report.
    fn changes_to(&self, state: Vec<WatchUpdate>, revision: u64) -> Vec<WatchUpdate> {
        let mut missing: BTreeSet<String> = self.items.keys().cloned().collect();
        let mut changes = Vec::new();
        for event in state {
            if let WatchUpdate::Put(put) = &event {
                missing.remove(&put.meta.key);
                if self.item(&put.meta.key) == Some(&Item::from(WatchPut::clone(put))) {
                    continue;
                }
            }
            changes.push(event);
        }
        let deleted =
            |key| WatchUpdate::Deleted(ConfigDeletion { key, revision, deleted_by: None, deleted_at: None });
        changes.extend(missing.into_iter().map(deleted));
        changes
    }
}

/// The configs of an environment in memory, updated with every change until this is dropped.
///
/// Reads never wait. They also work when no node can be reached, and then return the last state.
#[derive(Debug)]
pub struct Snapshot {
    view: watch::Receiver<Arc<SnapshotState>>,
    task: JoinHandle<()>,
}

impl Snapshot {
    pub(crate) async fn start(
        calls: WatchCalls,
        on_change: impl Fn(&WatchUpdate) + Send + Sync + 'static,
    ) -> Result<Self, Error> {
        let mut watch = Watch::start(calls.clone()).await?;
        let mut collector = RevisionCollector::default();
        let (sender, _) = watch::channel(Arc::<SnapshotState>::default());
        while sender.borrow().revision == 0 {
            receive_next(&mut watch, &mut collector, &sender, &on_change).await?;
        }

        let view = sender.subscribe();
        let task = tokio::spawn(async move {
            let mut watch = Ok(watch);
            let backoff = ExponentialBuilder::new()
                .with_min_delay(REFUSED_PAUSE_MIN)
                .with_max_delay(REFUSED_PAUSE_MAX)
                .without_max_times();
            let mut pauses = backoff.build();
            loop {
                let error = match watch {
                    Ok(watch) => {
                        caught_async(Box::pin(follow(watch, mem::take(&mut collector), &sender, &on_change)))
                            .await
                            .unwrap_or_else(|cause| panicked(&calls, &cause))
                    }
                    Err(error) => error,
                };
                let was_refused = sender.borrow().error.is_some();
                if !was_refused {
                    pauses = backoff.build();
                }
                sender.send_modify(|view| {
                    let view = Arc::make_mut(view);
                    // A watch that is refused would never learn of an abort, so its candidates end.
                    view.error = Some(Arc::new(error));
                    view.candidates = Arc::default();
                });
                sleep(calls.pause(pauses.next().unwrap_or(REFUSED_PAUSE_MAX))).await;
                watch = caught_async(Box::pin(Watch::start(calls.clone())))
                    .await
                    .unwrap_or_else(|cause| Err(panicked(&calls, &cause)));
            }
        });
        Ok(Self { view, task })
    }

    /// The configs at the newest complete revision. This is cheap. Read related values from the same view, so that they
    /// are consistent.
    pub fn view(&self) -> Arc<SnapshotState> {
        self.view.borrow().clone()
    }

    /// Waits until the view differs from the last one that this method returned.
    pub async fn changed(&mut self) -> Arc<SnapshotState> {
        if self.view.changed().await.is_err() {
            // Not expected: the update task keeps the channel open while the snapshot exists.
            std::future::pending::<()>().await;
        }
        self.view.borrow_and_update().clone()
    }
}

impl Drop for Snapshot {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Applies complete revisions until the watch ends, and returns the error that ended it.
async fn follow(
    mut watch: Watch,
    mut collector: RevisionCollector,
    sender: &watch::Sender<Arc<SnapshotState>>,
    on_change: &impl Fn(&WatchUpdate),
) -> Error {
    loop {
        if let Err(error) = receive_next(&mut watch, &mut collector, sender, on_change).await {
            return error;
        }
    }
}

/// Reads one event, and applies the revision if that completes it.
async fn receive_next(
    watch: &mut Watch,
    collector: &mut RevisionCollector,
    sender: &watch::Sender<Arc<SnapshotState>>,
    on_change: &impl Fn(&WatchUpdate),
) -> Result<(), Error> {
    let item = watch.next().await;
    if let Some(revision) = collector.take(item, watch)? {
        let mut events = Vec::new();
        sender.send_modify(|view| events = Arc::make_mut(view).receive(revision));
        events.iter().for_each(on_change);
    }
    Ok(())
}

/// Shows a panic in the status of the stream, and returns it as the error of the watch.
fn panicked(calls: &WatchCalls, cause: &str) -> Error {
    let text = format!("the task that reads the stream has {cause}");
    if let Some(rounds) = &calls.rounds {
        rounds.set_failure(Some(text.clone()));
    }
    Error::Invalid(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn put(key: &str, revision: u64) -> WatchUpdate {
        let text = format!(
            r#"{{"project":"p","environment":"e","key":"{key}","version":1,"revision":{revision},"schema":null,
            "message":"","created_at":"","updated_at":"","updated_by":"","content":{revision}}}"#
        );
        WatchUpdate::Put(Box::new(serde_json::from_str(&text).expect("a config")))
    }

    #[test]
    fn a_new_watch_removes_configs_that_were_deleted_meanwhile() {
        let mut view = SnapshotState::default();
        for key in ["a", "b", "c"] {
            view.apply(put(key, 1));
        }
        let changes = view.changes_to(vec![put("a", 1), put("b", 2), put("d", 2)], 5);
        assert_eq!(changes.len(), 3, "an unchanged config is no change: {changes:?}");
        for event in changes {
            view.apply(event);
        }
        let items: Vec<_> = view.iter().map(|(key, item)| (key, item.revision)).collect();
        assert_eq!(items, [("a", 1), ("b", 2), ("d", 2)]);
    }
}
