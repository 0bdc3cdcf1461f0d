//! The events of `guardian watch`: opens their stream, logs its outages, and collects them in batches.

use super::journal::Journal;
use crate::output::note;
use futures_util::{FutureExt as _, Stream, StreamExt as _, stream};
use guardian_client::{
    EnvironmentClient, Error, InstanceOptions, OfferedCandidates, Selection, Watch, WatchUpdate,
};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::{OutageLog, next_event, obstacle};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout_at};

/// The pause before the next attempt to open a watch.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// Maximum number of events that are collected before the command runs.
const BATCH_MAX: usize = 1000;

/// What a watch follows, and as which instance.
pub(super) struct WatchSource {
    pub(super) environment: EnvironmentClient,
    pub(super) selection: Selection,
    pub(super) instance: Option<InstanceOptions>,
}

/// Opens the watch. With `is_patient`, waits while no node can be reached.
pub(super) async fn open(source: &WatchSource, is_patient: bool) -> Result<Watch> {
    let WatchSource { environment, selection, instance } = source;
    loop {
        let opened = match instance {
            Some(options) => environment.watch_as(options, selection.clone()).await,
            None => environment.watch(selection.clone()).await,
        };
        match opened {
            Err(error) if is_patient && error.is_temporary() => {
                note(&format!("{}; trying again", Failure::from(error).message()));
                sleep(RETRY_PAUSE).await;
            }
            opened => return Ok(opened?),
        }
    }
}

/// The events of a watch. While no node can be reached, the reason is logged. `candidates` gets those of the last
/// complete revision.
pub(super) fn with_outage_log(
    events: Watch,
    environment: &EnvironmentClient,
    log: &RefCell<OutageLog>,
    candidates: &RefCell<Arc<OfferedCandidates>>,
) -> impl Stream<Item = std::result::Result<WatchUpdate, Error>> {
    stream::unfold(events, move |mut events| async move {
        let diagnose = || obstacle(environment).map(|trouble| log.borrow_mut().update(trouble.as_ref()));
        let event = next_event(&mut events, |events| events.idle_time().is_some(), diagnose).await?;
        if event.is_ok() {
            log.borrow_mut().update(None);
        }
        if matches!(event, Ok(WatchUpdate::Synced { .. })) {
            candidates.replace(events.candidates());
        }
        Some((event, events))
    })
}

/// Waits for an event, and collects more until a deadline. The result is empty at the end of the watch. With
/// `once`, the batch ends with the snapshot, so that a later event cannot replace one of the snapshot's events.
pub(super) async fn batch<S>(
    events: &mut S,
    until: Instant,
    once: bool,
) -> Vec<std::result::Result<WatchUpdate, Error>>
where
    S: Stream<Item = std::result::Result<WatchUpdate, Error>> + Unpin,
{
    let mut batch: Vec<_> = events.next().await.into_iter().collect();
    while !batch.is_empty()
        && batch.len() < BATCH_MAX
        && !(once && matches!(batch.last(), Some(Ok(WatchUpdate::Synced { .. }))))
        && Instant::now() < until
        && let Ok(Some(event)) = timeout_at(until, events.next()).await
    {
        batch.push(event);
    }
    batch
}

/// Keeps only the last event of each config.
pub(super) fn newest(
    mut batch: Vec<std::result::Result<WatchUpdate, Error>>,
    journal: &mut Option<Journal>,
) -> Vec<std::result::Result<WatchUpdate, Error>> {
    let mut later = BTreeSet::new();
    batch.reverse();
    batch.retain(|event| {
        let key = match event {
            Ok(WatchUpdate::Put(put)) => &put.meta.key,
            Ok(WatchUpdate::Deleted(deleted)) => &deleted.key,
            Ok(WatchUpdate::Synced { .. }) | Err(_) => return true,
        };
        // A key that is still unseen at the end of the first snapshot counts as deleted. So mark the key as seen now:
        // its snapshot event may be dropped here in favour of a later event.
        if let Some(journal) = journal {
            journal.see(key);
        }
        later.insert(key.clone())
    });
    batch.reverse();
    batch
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::process::watched_change::WatchedChange;
    use guardian_client::api::WatchPut;

    /// The config `web` with the revision as its document.
    fn config(revision: u64) -> WatchPut {
        let put = serde_json::json!({"project": "p", "environment": "e", "key": "web", "version": 1,
            "revision": revision, "schema": null, "message": "", "created_at": "", "updated_at": "",
            "updated_by": "", "content": revision});
        serde_json::from_str(&put.to_string()).expect("a config")
    }

    #[tokio::test(start_paused = true)]
    async fn changes_soon_after_a_run_are_collected() {
        const SECOND: Duration = Duration::from_secs(1);
        let events = stream::unfold(1, async |revision| {
            sleep(SECOND).await;
            Some((Ok(WatchUpdate::Put(Box::new(config(revision)))), revision + 1))
        });
        let mut events = events.boxed();
        let began = Instant::now();
        assert_eq!(batch(&mut events, began, false).await.len(), 1, "the first change is not delayed");
        assert_eq!(batch(&mut events, began + SECOND * 9 / 2, false).await.len(), 3);
        assert_eq!(batch(&mut events, began, false).await.len(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn once_collects_nothing_after_the_snapshot() {
        let put = |revision| Ok(WatchUpdate::Put(Box::new(config(revision))));
        let synced = Ok(WatchUpdate::Synced { revision: 1, origin: Arc::default() });
        let mut events = stream::iter([put(1), synced, put(2)]);
        assert_eq!(batch(&mut events, Instant::now() + Duration::from_secs(1), true).await.len(), 2);
    }

    #[test]
    fn a_config_that_changes_after_the_first_snapshot_is_not_deleted() {
        let folder = tempfile::tempdir().expect("a folder");
        let open = || Journal::open(folder.path(), "p", "e", &Selection::all());
        let mut earlier = open().expect("it is new");
        earlier.note("web", Some((1, String::new()))).expect("it can be written");
        drop(earlier);
        let mut journal = Some(open().expect("a journal"));
        let put = |revision| Ok(WatchUpdate::Put(Box::new(config(revision))));
        let batch = vec![put(1), Ok(WatchUpdate::Synced { revision: 1, origin: Arc::default() }), put(2)];
        let mut events = Vec::new();
        for event in newest(batch, &mut journal) {
            let changes = WatchedChange::of(event.expect("an event"), &mut journal);
            events.extend(changes.into_iter().map(|change| (change.event, change.revision)));
        }
        assert_eq!(events, [("put", 2)]);
    }
}
