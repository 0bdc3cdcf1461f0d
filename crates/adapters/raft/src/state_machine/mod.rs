//! openraft's state machine: applies committed entries, makes and installs snapshots.
//!
//! The state on disk contains everything that a snapshot needs, so a checkpoint serves as a snapshot and lets openraft
//! purge the log. A snapshot file is written only on demand, for the first member that needs purged entries.
//!
//! A write is acknowledged from here: `apply_batch` sends each outcome to its proposer (`node/proposal_batches.rs`). It
//! does not wait for a checkpoint, because a committed entry is already in the logs of a majority. `store/mod.rs`
//! explains how the state returns after a crash.

mod file;

use crate::apply_batch::next_batch;
use crate::codec::command::encode_outcome;
use crate::disk;
use crate::log_store::OnFatal;
use crate::network::SnapshotFile;
use crate::observe::{Observer, TracedStep};
use crate::space::{Level, Space};
use crate::store::marker::Marker;
use crate::store::{ApplyItem, EngineView, LogContent, Store, snapshot};
use crate::type_config::{
    EncodedReply, LogEntry, LogId, RaftSnapshot, SnapshotMeta, StoredMembership, TypeConfig,
};
use bytes::Bytes;
use domain::Outcome;
use futures::{Stream, StreamExt as _};
use openraft::storage::{ApplyResponder, EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend};
use parking_lot::{Mutex, MutexGuard};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// The name of the current snapshot file: the file last written for another member, or the file being installed.
pub(crate) const CURRENT: &str = "current.snap";
/// Pause before checking again whether there is disk space to apply entries.
const ROOM_INTERVAL: Duration = Duration::from_millis(200);
/// A larger batch of commands is applied on another thread, so that heartbeats go on meanwhile.
const INLINE_BYTES_MAX: u64 = 64 * 1024;
/// The file name of a snapshot in progress.
pub(crate) const BUILDING: &str = "building.tmp";
/// Maximum number of entries that are kept for a member that receives a snapshot.
const AWAITED_ENTRIES_MAX: u64 = 1_000_000;
/// Maximum total size of the entries that are kept for a member that receives a snapshot, in bytes.
const AWAITED_BYTES_MAX: u64 = 2 * 1024 * 1024 * 1024;

/// Set if the last snapshot file did not fit on the disk: the file's minimum size in bytes, and the time of the
/// failure.
type SpaceShortage = Option<(u64, Instant)>;

/// The state machine of one node.
#[derive(Clone)]
pub struct StateMachine {
    store: Arc<Store>,
    dir: PathBuf,
    observer: Arc<dyn Observer>,
    on_fatal: OnFatal,
    space: Arc<Space>,
    /// Size of the commands applied since the node started, in bytes.
    applied_bytes: Arc<AtomicU64>,
    /// The log position of the last snapshot. The log may be purged up to here, so an older snapshot file is useless.
    covered: Arc<Mutex<Option<LogId>>>,
    /// Held while a snapshot file is written. Records whether the last full snapshot (index 0) and the last delta
    /// (index 1) failed for lack of disk space.
    writing: Arc<Mutex<[SpaceShortage; 2]>>,
    /// The transfers of snapshots to other members.
    transfers: TaskTracker,
    /// The number and the size of the entries applied since the last snapshot.
    newer: Arc<[AtomicU64; 2]>,
}

impl std::fmt::Debug for StateMachine {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("StateMachine").field("dir", &self.dir).finish_non_exhaustive()
    }
}

impl StateMachine {
    /// A state machine on `store`, with snapshot files in `dir`, which is created if missing. Removes snapshot files
    /// left by an earlier process, except a snapshot that is not installed yet.
    pub fn new(
        store: Arc<Store>,
        dir: PathBuf,
        observer: Arc<dyn Observer>,
        on_fatal: OnFatal,
    ) -> io::Result<Self> {
        std::fs::create_dir_all(&dir)?;
        let covered = store.persisted();
        let current = dir.join(CURRENT);

        // The file is newer than the state if it was received just before the process exited, or if it was restored
        // from a backup. Keep such a file, because openraft installs it.
        let is_newer = || snapshot::head(&current).is_ok_and(|(summary, _)| summary.marker.applied > covered);
        if covered.is_some() && !is_newer() {
            remove(&current)?;
            remove(&dir.join(BUILDING))?;
        }

        let (space, applied_bytes, writing, transfers, newer) = Default::default();
        let covered = Arc::new(Mutex::new(covered));
        Ok(Self { store, dir, observer, on_fatal, space, applied_bytes, covered, writing, transfers, newer })
    }

    /// The size of the commands applied since the node started, in bytes.
    pub fn applied_bytes(&self) -> Arc<AtomicU64> {
        self.applied_bytes.clone()
    }

    /// The same state machine, with checks for disk space.
    #[must_use]
    pub fn with_space(self, space: Arc<Space>) -> Self {
        Self { space, ..self }
    }

    async fn apply_batch(&self, batch: Vec<EntryResponder<TypeConfig>>) -> io::Result<()> {
        // Applied changes stay in memory until a checkpoint. A committed entry cannot be refused, so the only way to
        // bound that memory is to wait.
        while self.store.is_full() {
            let space = self.space.clone();
            let observer = self.observer.clone();
            let room = self.blocking(move |store| {
                let has_room = space.has_room(store.checkpoint_bytes());
                if has_room {
                    store.checkpoint_observed(&*observer)?;
                }
                Ok(has_room)
            });
            if !room.await? {
                tracing::warn!("applying paused: not enough disk space for a checkpoint");
                tokio::time::sleep(ROOM_INTERVAL).await;
            }
        }

        let began = Instant::now();
        let entries = batch.len();
        let traced: Vec<String> = batch.iter().filter_map(|(entry, _)| trace_parent(entry)).collect();
        let (items, responders): (Vec<ApplyItem>, Vec<Option<ApplyResponder<TypeConfig>>>) =
            batch.into_iter().map(|(entry, responder)| (item(entry), responder)).unzip();
        let bytes: u64 = items.iter().map(|item| item.content.command_bytes()).sum();
        let outcomes = self.apply_items(items, bytes).await?;

        self.applied_bytes.fetch_add(bytes, Ordering::Relaxed);
        for (sum, added) in self.newer.iter().zip([entries as u64, bytes]) {
            sum.fetch_add(added, Ordering::Relaxed);
        }
        let took = began.elapsed();
        self.observer.applied(entries, took.as_secs_f64());

        // The new state is published by now, so a proposer finds its own change on this node. Only the node that
        // appended an entry as the leader has a responder for it.
        for (outcome, responder) in outcomes.into_iter().zip(responders) {
            if let Some(responder) = responder {
                let reply = outcome.as_ref().map(encode_outcome).transpose()?.unwrap_or_default();
                responder.send(EncodedReply(Bytes::from(reply)));
            }
        }
        for trace_parent in traced {
            self.observer.traced(&trace_parent, TracedStep { name: "apply", took, entries });
        }
        Ok(())
    }

    /// Only small and simple puts are applied on this thread. Other commands can take longer than a heartbeat may wait.
    async fn apply_items(&self, items: Vec<ApplyItem>, bytes: u64) -> io::Result<Vec<Option<Outcome>>> {
        if bytes > INLINE_BYTES_MAX {
            return self.blocking(move |store| store.apply(items)).await;
        }
        let items = ApplyItem::decode_all(items)?;
        let state = self.store.published().state.clone();
        if items.iter().all(|item| item.is_simple_put(&state)) {
            return Ok(self.store.apply_decoded(items));
        }
        self.blocking(move |store| Ok(store.apply_decoded(items))).await
    }

    async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Store) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let store = self.store.clone();
        disk::blocking(move || work(&store)).await
    }

    /// Locks the log position of the last snapshot. No file is replaced while the lock is held.
    fn covered(&self) -> MutexGuard<'_, Option<LogId>> {
        self.covered.lock()
    }

    /// A snapshot of the state on disk.
    fn snapshot_of(&self, marker: Marker, view: Arc<dyn EngineView>) -> RaftSnapshot {
        let machine = self.clone();
        let write = move |start, cancelled: &CancellationToken| {
            machine.write_file(&*view, start, cancelled).map_err(|error| machine.fatal_unless_harmless(error))
        };
        let snapshot = SnapshotFile::deferred(write).counted(&self.transfers);
        RaftSnapshot { meta: described(marker), snapshot }
    }

    /// Whether to keep the log for a member that is receiving a snapshot and will need the entries after it. If a newer
    /// snapshot purged these entries, the member would have to start over, and would never catch up under load. Returns
    /// `false` once too many entries have accumulated, because the transfer may never succeed.
    fn keeps_log(&self) -> bool {
        let within = |(sum, max): (&AtomicU64, u64)| sum.load(Ordering::Relaxed) < max;
        !self.transfers.is_empty()
            && self.space.level() == Level::Ample
            && self.newer.iter().zip([AWAITED_ENTRIES_MAX, AWAITED_BYTES_MAX]).all(within)
    }

    /// Deletes the last snapshot file if disk space is low and no transfer is running. Blocks on disk I/O.
    pub fn free_disk(&self) -> io::Result<()> {
        if self.space.level() == Level::Ample || !self.transfers.is_empty() {
            return Ok(());
        }
        // Do not wait for the lock: a snapshot installation can hold it for minutes.
        let Some(_covered) = self.covered.try_lock() else { return Ok(()) };
        let path = self.dir.join(CURRENT);
        match snapshot::head(&path) {
            Ok((summary, _)) if summary.marker.applied <= self.store.persisted() => remove(&path),
            // There is no snapshot file, or openraft is about to install it.
            _ => Ok(()),
        }
    }

    /// Treats every error as fatal, except a cancelled transfer and a full disk. On a full disk, the lagging member has
    /// to wait.
    fn fatal_unless_harmless(&self, error: io::Error) -> io::Error {
        match error.kind() {
            io::ErrorKind::Interrupted => error,
            io::ErrorKind::StorageFull => {
                tracing::warn!("no snapshot for a member that is far behind: not enough disk space");
                error
            }
            _ => self.fatal(error),
        }
    }

    /// Reports an error as fatal. The cause is a disk error or an unknown command; in both cases the node must stop.
    fn fatal(&self, error: io::Error) -> io::Error {
        (self.on_fatal)(io::Error::new(error.kind(), error.to_string()));
        error
    }
}

/// The content of a log entry, for [`Store::apply`].
pub(crate) fn item(entry: LogEntry) -> ApplyItem {
    let content = match entry.payload {
        EntryPayload::Blank => LogContent::Blank,
        EntryPayload::Normal(payload) => LogContent::Command(payload.command),
        EntryPayload::Membership(membership) => LogContent::Membership(membership),
    };
    ApplyItem { log_id: entry.log_id, content }
}

/// The trace context of an entry; `None` if its trace is not exported.
fn trace_parent(entry: &LogEntry) -> Option<String> {
    match &entry.payload {
        EntryPayload::Normal(payload) if !payload.trace_parent.is_empty() => {
            Some(payload.trace_parent.clone())
        }
        _ => None,
    }
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        let published = self.store.published();
        Ok((published.marker.applied, StoredMembership::clone(&published.marker.membership)))
    }

    async fn apply<Strm>(&mut self, entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<TypeConfig>, io::Error>> + Unpin + OptionalSend,
    {
        let mut entries = entries.fuse();
        loop {
            let batch = next_batch(&mut entries).await?;
            if batch.is_empty() {
                return Ok(());
            }
            // A node that skipped an entry would differ from the others for good, so it stops instead.
            self.apply_batch(batch).await.map_err(|error| self.fatal(error))?;
        }
    }

    /// Unless `force` is set, skips the snapshot if there is no disk space or a member still needs the log. openraft
    /// requests the snapshot again later.
    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Self> {
        if !force && self.keeps_log() {
            tracing::debug!("snapshot postponed: a member still needs the log entries");
            return None;
        }
        let space = self.space.clone();
        let room = self.blocking(move |store| Ok(space.has_room(store.checkpoint_bytes())));
        if force || room.await.unwrap_or(true) {
            return Some(self.clone());
        }
        tracing::warn!("snapshot postponed: not enough disk space");
        None
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotFile,
    ) -> Result<(), io::Error> {
        let machine = self.clone();
        let expected = meta.last_log_id;
        let work = move |store: &Store| -> io::Result<()> {
            let file = snapshot.written()?;
            let current = machine.dir.join(CURRENT);
            snapshot::verify_position(file.path(), expected)?;

            let mut covered = machine.covered();
            // Store the file before installing it. After a crash between the two steps, openraft finds a snapshot newer
            // than the state and installs it.
            let is_received = file.path() != current;
            if is_received {
                replace(file.path(), &current, &machine.dir)?;
            }
            store.install(&current).inspect_err(|_| {
                // Remove the file, or every later start would fail on it too. Keep it only if it comes from a restored
                // backup, because no leader can send that state again.
                if is_received || covered.is_some() {
                    let _ = remove(&current);
                }
            })?;

            *covered = expected;
            remove(&current)
        };

        self.blocking(work).await.map_err(|error| self.fatal(error))?;
        self.observer.snapshot_installed();
        Ok(())
    }

    /// Returns the existing snapshot file if it reaches `covered`, the position up to which the log may be purged.
    /// Otherwise returns a snapshot of the state on disk, whose file is written on demand.
    async fn get_current_snapshot(&mut self) -> Result<Option<RaftSnapshot>, io::Error> {
        let machine = self.clone();
        let work = move |store: &Store| -> io::Result<Option<RaftSnapshot>> {
            let covered = machine.covered();
            let path = machine.dir.join(CURRENT);
            if path.try_exists()? {
                match snapshot::head(&path) {
                    Ok((summary, file)) if summary.marker.applied >= *covered => {
                        let snapshot =
                            machine.unless_delta(SnapshotFile::borrowed(path, summary.bytes, file));
                        return Ok(Some(RaftSnapshot { meta: described(summary.marker), snapshot }));
                    }
                    // With no state on disk, the unreadable file is the only copy of a restored backup, so fail.
                    Err(error) if covered.is_none() => return Err(error),
                    _ => {}
                }
            }

            let (marker, view) = store.view_on_disk()?;
            Ok(marker.applied.is_some().then(|| machine.snapshot_of(marker, view)))
        };
        self.blocking(work).await
    }
}

impl RaftSnapshotBuilder<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotFile;

    async fn build_snapshot(&mut self) -> Result<RaftSnapshot, io::Error> {
        let machine = self.clone();
        let began = Instant::now();
        let work = move |store: &Store| -> io::Result<RaftSnapshot> {
            machine.newer.iter().for_each(|sum| sum.store(0, Ordering::Relaxed));
            // openraft may purge the log up to this snapshot, so the state must be on disk before it is reported.
            store.checkpoint()?;

            let mut covered = machine.covered();
            let (marker, view) = store.view_on_disk()?;
            if marker.applied != *covered {
                remove(&machine.dir.join(CURRENT))?;
            }
            *covered = marker.applied;
            machine.observer.snapshot_built(began.elapsed().as_secs_f64());
            Ok(machine.snapshot_of(marker, view))
        };
        self.blocking(work).await.map_err(|error| self.fatal(error))
    }
}

fn described(marker: Marker) -> SnapshotMeta {
    SnapshotMeta { last_log_id: marker.applied, last_membership: Arc::unwrap_or_clone(marker.membership) }
}

/// Removes a file if it exists.
fn remove(path: &Path) -> io::Result<()> {
    match std::fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Replaces a file atomically: a crash leaves either the old or the new file.
pub(crate) fn replace(from: &Path, to: &Path, dir: &Path) -> io::Result<()> {
    std::fs::rename(from, to)?;
    std::fs::File::open(dir)?.sync_all()
}
