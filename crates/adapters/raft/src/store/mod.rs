//! The replicated state on this node: in memory for applying commands and serving reads, and on disk.
//!
//! The log makes changes durable, so the state on disk may lag. Applied entries change the state in memory immediately.
//! The changes wait in a backlog until a checkpoint writes them, together with the last applied log id, in one durable
//! transaction. After a crash the log is replayed from the last checkpoint. One disk write therefore contains the
//! changes of several seconds.

mod archive;
mod audience;
mod audit_chain;
mod backlog;
pub mod backup;
mod change_ring;
mod current_versions;
mod delta;
pub mod disk_engine;
pub mod engine;
mod expired;
mod frames;
pub(crate) mod increment;
mod install;
mod log_item;
mod log_position;
pub(crate) mod marker;
mod published;
pub mod replay;
mod signals;
pub mod snapshot;
pub(crate) mod tables;
#[cfg(test)]
mod tests;

pub use change_ring::{RECENT_BYTES_MAX, RECENT_CHANGES_MAX};
pub use disk_engine::DiskEngine;
pub use engine::{Batch, Engine, EngineView, Table};
pub use increment::IncrementOrigin;
pub(crate) use log_item::DecodedCommand;
pub use log_item::{ApplyItem, LogContent};
pub use published::PublishedState;

use crate::observe::Observer;
#[cfg(feature = "simulation")]
use crate::planted_faults::{Fault, is};
use crate::type_config::{LogId, StoredMembership};
use application::KeyFilter;
use application::ports::ChangeSignal;
use arc_swap::ArcSwap;
use backlog::NewRows;
use change_ring::ChangeRing;
use domain::{EnvironmentId, Outcome, Revision, RowKey, State, Timestamp};
use parking_lot::{Mutex, MutexGuard};
use signals::{AffectedEnvironments, Signals};
use std::collections::HashSet;
use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

/// Maximum size of applied changes that wait for a checkpoint, in bytes. The applier pauses while this limit is
/// exceeded.
pub const PENDING_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Checkpoint overhead for each changed row, in bytes: a table page plus a share of its parent pages.
const CHECKPOINT_ROW_BYTES: usize = 4096 + 1024;
/// Bytes that every checkpoint writes.
const CHECKPOINT_BYTES: usize = 256 * 1024;
/// A checkpoint starts early if it would need this many bytes of disk space. The value is half of the smallest default
/// limit of free disk space, so that a checkpoint still fits when the disk is nearly full.
const CHECKPOINT_DUE_BYTES: usize = 128 * 1024 * 1024;

/// The applied position of this node, for waiting readers.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct ApplyProgress {
    /// The index of the last applied log entry; 0 before the first.
    pub applied_index: u64,
    /// The revision of the state.
    pub revision: u64,
}

/// The store of the state machine, shared by the applier, readers and the checkpoint task.
#[derive(Debug)]
pub struct Store {
    engine: Arc<dyn Engine>,
    published: ArcSwap<PublishedState>,
    inner: Mutex<Inner>,
    /// Held during a checkpoint, a compaction or an install, so that only one runs at a time.
    writing: Mutex<()>,
    /// Wakes the checkpoint task early.
    checkpoint_due: Notify,
    /// Whether a snapshot is being installed.
    installing: AtomicBool,
    progress: watch::Sender<ApplyProgress>,
    signals: Signals,
}

#[derive(Debug, Default)]
struct Inner {
    dirty: HashSet<RowKey>,
    pending_bytes: usize,
    /// A checkpoint failed with a disk error; the node must stop.
    failure: Option<String>,
}

impl Inner {
    /// Bytes that a checkpoint may need on disk: twice the applied bytes, plus the copied pages of changed rows.
    fn checkpoint_bytes(&self) -> usize {
        self.pending_bytes * 2 + self.dirty.len() * CHECKPOINT_ROW_BYTES + CHECKPOINT_BYTES
    }

    fn is_checkpoint_due(&self) -> bool {
        self.pending_bytes >= PENDING_BYTES_MAX / 2 || self.checkpoint_bytes() >= CHECKPOINT_DUE_BYTES
    }
}

impl Store {
    /// Opens the store with the content of the engine.
    pub fn open(engine: Arc<dyn Engine>) -> io::Result<Self> {
        let (state, marker) = tables::load(&*engine.view()?)?;
        #[cfg(feature = "simulation")]
        let marker = Self::misremembered(&*engine, &marker)?;
        let published = PublishedState::new(state, marker, engine.clone());
        let progress = published.progress();
        Ok(Self {
            engine,
            published: ArcSwap::from_pointee(published),
            inner: Mutex::default(),
            writing: Mutex::new(()),
            checkpoint_due: Notify::new(),
            installing: AtomicBool::new(false),
            progress: watch::Sender::new(progress),
            signals: Signals::default(),
        })
    }

    /// Injects a wrong log position, both in memory and on disk, where snapshots read it.
    #[cfg(feature = "simulation")]
    fn misremembered(engine: &dyn Engine, marker: &marker::Marker) -> io::Result<marker::Marker> {
        let planted = crate::planted_faults::misremembered(marker.clone());
        if planted != *marker {
            engine.commit(&Batch { changes: vec![tables::marker_change(&planted.encode())] })?;
        }
        Ok(planted)
    }

    /// The currently applied state. Later changes do not affect the returned value.
    pub fn published(&self) -> Arc<PublishedState> {
        self.published.load_full()
    }

    /// A receiver for updates of the applied position.
    pub fn progress(&self) -> watch::Receiver<ApplyProgress> {
        self.progress.subscribe()
    }

    /// A signal for a watcher of these keys of an environment.
    pub fn follow(&self, environment: &EnvironmentId, filter: &KeyFilter) -> Box<dyn ChangeSignal> {
        Box::new(self.signals.follow(environment, filter, || self.published().state.revision()))
    }

    /// Waits for pending changes and notifies their watchers. Must be called in a loop.
    pub async fn wake_followers(&self) {
        self.signals.wake().await;
    }

    /// Notifies all watchers that no more changes will come.
    pub fn stop_followers(&self) {
        self.signals.close();
    }

    /// Applies entries in order and publishes the result. Returns one outcome for each entry, `None` for
    /// those that are not commands. Fails only if an entry cannot be decoded, and then changes nothing.
    pub fn apply(&self, items: Vec<ApplyItem>) -> io::Result<Vec<Option<Outcome>>> {
        Ok(self.apply_decoded(ApplyItem::decode_all(items)?))
    }

    pub(crate) fn apply_decoded(&self, items: Vec<ApplyItem<DecodedCommand>>) -> Vec<Option<Outcome>> {
        // The batch is applied to a copy, without a lock. Readers see all of it or none.
        let before = self.published();
        let mut state = State::clone(&before.state);
        let mut marker = before.marker.clone();
        let mut added = NewRows::default();
        let mut dirty = Vec::new();
        let mut touched = AffectedEnvironments::default();
        let mut outcomes = Vec::with_capacity(items.len());
        let mut bytes = 0;

        for item in items {
            let outcome = match item.content {
                LogContent::Blank => None,
                LogContent::Membership(membership) => {
                    marker.membership = Arc::new(StoredMembership::new(Some(item.log_id), membership));
                    None
                }
                LogContent::Command(DecodedCommand { command, encoded_bytes }) => {
                    #[cfg(feature = "simulation")]
                    let command = crate::planted_faults::altered(&state, command);
                    let needed_migration = state.needs_migration();
                    let applied = state.apply(&command);
                    if needed_migration && !state.needs_migration() {
                        dirty.extend(tables::reencoded_rows(&state));
                    }
                    if let Some(committed) = &applied.committed {
                        dirty.extend(committed.touched.iter().cloned());
                        touched.by(&state, committed);
                        added.rows(committed);
                        bytes += encoded_bytes;
                    }
                    #[cfg(feature = "simulation")]
                    let applied = domain::ApplyResult {
                        audit: applied
                            .audit
                            .filter(|entry| !is(Fault::AuditGap) || !entry.revision.0.is_multiple_of(97)),
                        ..applied
                    };
                    if let Some(audit) = applied.audit {
                        added.audit(audit);
                    }
                    Some(applied.outcome)
                }
            };
            marker.applied = Some(item.log_id);
            outcomes.push(outcome);
        }

        // The lock is held until the state is published. A checkpoint in between would take these dirty keys, write
        // their old rows, and never write the new ones.
        let mut inner = self.inner();
        let was_due = inner.is_checkpoint_due();
        inner.dirty.extend(dirty);
        inner.pending_bytes += bytes;
        if !was_due && inner.is_checkpoint_due() {
            self.checkpoint_due.notify_one();
        }

        // Start from the currently published state, because a checkpoint may have changed its backlogs meanwhile.
        // Overwriting `state` and `marker` is safe: only this method changes them, and it never runs concurrently.
        let mut next = PublishedState::clone(&self.published());
        next.state = Arc::new(state);
        next.marker = marker;
        let resumed = Revision(next.state.header().gaps.resumed_at());
        if resumed > before.state.revision() {
            // A recovery skipped the revisions of lost changes. A watch that saw those revisions must start over.
            next.change_ring = ChangeRing::new(resumed);
        }

        // Add the changes before publishing the state that refers to them.
        next.change_ring.add(added.changes().filter(|(place, _)| place.revision > resumed));
        next.active.add(added);
        let revision = next.state.revision();
        self.signals.publish(&touched, revision, || self.publish(next));
        drop(inner);
        outcomes
    }

    /// Whether the applier should wait for a checkpoint.
    pub fn is_full(&self) -> bool {
        self.inner().pending_bytes > PENDING_BYTES_MAX
    }

    /// The size of applied changes that wait for a checkpoint, in bytes.
    pub fn backlog_bytes(&self) -> u64 {
        self.inner().pending_bytes as u64
    }

    /// Bytes that a checkpoint may need on disk now.
    pub fn checkpoint_bytes(&self) -> u64 {
        self.inner().checkpoint_bytes() as u64
    }

    /// Waits until the backlog is large enough for an early checkpoint, or a checkpoint has failed.
    pub async fn checkpoint_due(&self) {
        self.checkpoint_due.notified().await;
    }

    /// Writes everything applied so far to disk, durably. Blocks on disk I/O.
    pub fn checkpoint(&self) -> io::Result<()> {
        let _one_at_a_time = self.writing.lock();

        // The state, its backlog and its dirty keys are taken under one lock, so that they belong to one log position.
        let (sealed, dirty) = {
            let mut inner = self.inner();
            let now = self.published();
            if let Some(cause) = &inner.failure {
                return Err(io::Error::other(format!("an earlier checkpoint failed: {cause}")));
            }
            if now.marker.applied == now.persisted {
                return Ok(());
            }
            let sealed = now.seal();
            self.publish(sealed.clone());
            inner.pending_bytes = 0;
            (sealed, std::mem::take(&mut inner.dirty))
        };

        // Entries go on being applied during the write. Readers find the sealed rows in memory until it has ended.
        let written = tables::write(&sealed, dirty);

        let mut inner = self.inner();
        if let Err(error) = written {
            // The rows that were not written stay readable in memory, but no later checkpoint will write them.
            inner.failure = Some(error.to_string());
            // The caller may be a backup, which only reports the error. The next checkpoint stops the node.
            self.checkpoint_due.notify_one();
            return Err(error);
        }
        self.publish(self.published().persisted_up_to(sealed.marker.applied));
        Ok(())
    }

    /// As [`Self::checkpoint`]; reports its duration if there was anything to write.
    pub fn checkpoint_observed(&self, observer: &dyn Observer) -> io::Result<()> {
        let began = Instant::now();
        let before = self.persisted();
        self.checkpoint()?;
        if self.persisted() != before {
            observer.checkpoint_written(began.elapsed().as_secs_f64());
        }
        Ok(())
    }

    /// Frees the disk space of pruned history, one segment per call. See [`Engine::compact`]. Blocks on disk I/O.
    pub fn compact(&self, has_room: &dyn Fn(u64) -> bool) -> io::Result<()> {
        let _one_at_a_time = self.writing.lock();
        self.engine.compact(has_room)
    }

    /// The state on disk, which later checkpoints do not change, and its position in the log.
    pub(crate) fn view_on_disk(&self) -> io::Result<(marker::Marker, Arc<dyn EngineView>)> {
        let view = self.engine.view()?;
        Ok((tables::marker(&*view)?, view))
    }

    /// Writes a snapshot file of everything applied so far and returns its metadata. Blocks on disk I/O.
    pub fn write_snapshot(&self, path: &std::path::Path) -> io::Result<snapshot::SnapshotSummary> {
        self.checkpoint()?;
        snapshot::write(&*self.engine.view()?, path)
    }

    /// A view for a backup of everything applied so far, and its origin. Blocks on disk I/O.
    pub fn backup_view(&self, at: Timestamp) -> io::Result<(backup::BackupOrigin, Arc<dyn EngineView>)> {
        self.checkpoint()?;
        let view = self.engine.view()?;
        Ok((backup::BackupOrigin::of(&*view, at)?, view))
    }

    /// The digest of all replicated tables after everything applied so far. Blocks on disk I/O.
    pub fn state_hash(&self) -> io::Result<domain::Digest> {
        self.checkpoint()?;
        snapshot::hash(&*self.engine.view()?)
    }

    /// Verifies the audit chain, one entry for each revision, from its anchor to the head in the state. Returns the number
    /// of entries; an error names the place where the chain breaks. Blocks on disk I/O.
    pub fn verify_audit(&self) -> io::Result<u64> {
        self.checkpoint()?;
        tables::verify_audit(&*self.engine.view()?)
    }

    /// The retained records of the audit chain, in order. Blocks on disk I/O.
    pub fn audit_records(&self) -> io::Result<Vec<String>> {
        self.checkpoint()?;
        tables::audit_records(&*self.engine.view()?)
    }

    /// The log id up to which the state on disk is complete.
    pub fn persisted(&self) -> Option<LogId> {
        self.published().persisted
    }

    fn publish(&self, next: PublishedState) {
        // The state is stored before its position is announced. A reader that `node/barrier.rs` releases at this
        // position would otherwise get the older state.
        let progress = next.progress();
        self.published.store(Arc::new(next));
        self.progress.send_if_modified(|held| {
            let changed = *held != progress;
            *held = progress;
            changed
        });
    }

    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }
}
