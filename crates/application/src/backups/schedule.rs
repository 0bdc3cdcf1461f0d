//! Scheduled and continuous backups. At each scheduled time, the leader writes a new backup and deletes the oldest
//! files. Every few seconds, it writes the latest changes as an increment.

use super::owner::{OwnBackups, is_own};
use super::progress::{BackupProgress, LastIncrement};
use crate::debug::debug_by_name;
use crate::jobs::{JobError, JobHandle, JobTime};
use crate::ports::{
    ArchiveError, BackupContent, BackupHead, BackupLog, BackupName, BackupSource, BackupStore, BackupTimes,
    Freshness, StateReader,
};
use async_trait::async_trait;
use backup_names::{chain, superseded};
use domain::{ClusterId, LogPosition, Timestamp};
use parking_lot::{Mutex, MutexGuard};
use std::sync::Arc;
use std::time::Duration;

/// The leader checks that its files still exist once in this number of increment intervals: every minute by default.
const INTERVALS_PER_CHECK: u32 = 12;

/// The settings of scheduled backups.
#[derive(Clone)]
pub struct BackupSchedule {
    /// The cluster. Backups of other clusters in the place are ignored.
    pub cluster_id: ClusterId,
    pub files: Arc<dyn BackupStore>,
    pub times: Arc<dyn BackupTimes>,
    /// Number of backups to keep.
    pub keep: usize,
    /// Time between two increments; zero disables increments.
    pub increment_every: Duration,
    /// If the last increment is smaller than this, in bytes, it is rewritten to include the new changes.
    pub replace_bytes: u64,
    /// Pause after a backup that failed.
    pub retry_after: Duration,
}

debug_by_name!(BackupSchedule);

/// What this node has seen of the backups while it led.
#[derive(Clone, Copy, Debug, Default)]
pub struct BackupFigures {
    /// The time of the newest backup.
    pub newest: Timestamp,
    /// The time up to which all changes are in the files.
    pub complete_up_to: Timestamp,
    /// The number of backups of other incarnations.
    pub of_others: usize,
}

/// The scheduled backups of a node. Its [jobs](Self::jobs) write them.
pub struct ScheduledBackups {
    pub schedule: BackupSchedule,
    state: Arc<dyn StateReader>,
    source: Arc<dyn BackupSource>,
    log: Arc<dyn BackupLog>,
    known: Mutex<(BackupProgress, BackupFigures)>,
}

debug_by_name!(ScheduledBackups);

impl ScheduledBackups {
    pub fn new(
        schedule: BackupSchedule,
        state: Arc<dyn StateReader>,
        source: Arc<dyn BackupSource>,
        log: Arc<dyn BackupLog>,
    ) -> Arc<Self> {
        Arc::new(Self { schedule, state, source, log, known: Mutex::default() })
    }

    pub fn figures(&self) -> BackupFigures {
        self.known().1
    }

    fn known(&self) -> MutexGuard<'_, (BackupProgress, BackupFigures)> {
        self.known.lock()
    }

    /// Reads or changes the progress of this term; `None` if the files are not read in it.
    pub(super) fn with<T>(&self, time: JobTime, change: impl FnOnce(&mut BackupProgress) -> T) -> Option<T> {
        let (progress, figures) = &mut *self.known();
        let result = (time.term.is_some() && progress.term == time.term).then(|| change(progress))?;
        figures.newest = progress.newest;
        Some(result)
    }

    /// Whether the cluster has anything to back up.
    pub(super) fn is_formed(&self) -> bool {
        self.log.position().revision.0 > 0
    }

    /// Reads the progress from the existing files, unless that was done in this term.
    pub(super) async fn read(&self, time: JobTime) -> Result<(), JobError> {
        if self.with(time, |_| ()).is_some() {
            return Ok(());
        }
        // After this linearizable read, this node has applied all changes that an earlier leader has backed up.
        self.state.view(Freshness::LINEARIZABLE).await?;
        let own = self.list().await?;
        self.log_others(&own);
        let mut read = BackupProgress { term: time.term, stem: own.stem, ..BackupProgress::default() };
        if let Some(newest) = own.names.iter().rfind(|name| name.after.is_none())
            && let Some((at, position)) = self.origin(newest).await?
        {
            let end = match chain(&own.names, newest.revision).last() {
                Some(last) => self.origin(last).await?.and_then(|(_, end)| end),
                None => position,
            };
            read.end = end.filter(|end| self.log.has_position(end).unwrap_or(false));
            read.newest = at;
            read.is_based = read.end.is_some();
        }
        let progress = &mut self.known().0;
        // The other job may have read the files meanwhile.
        if progress.term < time.term {
            *progress = read;
        }
        Ok(())
    }

    /// Reads the time and the end of a file. `None` if the file is damaged, or encrypted for a key that is no longer in
    /// use. A new backup is then written.
    async fn origin(&self, name: &BackupName) -> Result<Option<(Timestamp, Option<LogPosition>)>, JobError> {
        Ok(match self.schedule.files.head(name).await? {
            Some(BackupHead::Readable { at, end }) => Some((at, end)),
            Some(BackupHead::Encrypted(error) | BackupHead::Damaged(error)) => {
                tracing::warn!(%error, "backup file unreadable: no increments will be added to it");
                None
            }
            None => None,
        })
    }

    /// Writes a backup and deletes the oldest files. Returns where the backup is.
    pub(super) async fn back_up(&self, time: JobTime, handle: &JobHandle) -> Result<String, JobError> {
        let position = self.log.position();
        let incarnation = position.incarnation.map(|own| own.id.to_string());
        self.with(time, |progress| progress.begin_backup(position));
        let written = self.write_backup(time.now, handle).await;
        self.with(time, |progress| progress.end_backup(written.is_ok().then_some(time.now)));
        let path = self.schedule.files.path(&written?);
        tracing::info!(%path, incarnation, "backup written");
        if let Err(error) = self.delete_oldest().await {
            tracing::warn!(%error, "old backups not deleted");
        }
        Ok(path)
    }

    async fn write_backup(&self, at: Timestamp, handle: &JobHandle) -> Result<BackupName, JobError> {
        let cluster = self.list().await?.stem;
        let backup = self.source.backup(at).await?;
        let name = BackupName { cluster, revision: backup.revision.0, after: None };
        let content = ReportedContent { content: backup.content, handle: handle.clone(), bytes: 0 };
        self.schedule.files.write(&name, Box::new(content)).await?;
        Ok(name)
    }

    /// Starts over with a new backup if files were lost, for example with a replaced volume. Later increments would be
    /// useless without them.
    pub(super) async fn check_if_due(&self, time: JobTime) -> Result<(), JobError> {
        let pause = self.schedule.increment_every * INTERVALS_PER_CHECK;
        let end = self.with(time, |progress| {
            let is_due =
                progress.is_based && progress.checked.is_none_or(|at| time.left(at, pause).is_zero());
            progress.end.clone().filter(|_| is_due).inspect(|_| progress.checked = Some(time.uptime))
        });
        let Some(end) = end.flatten() else { return Ok(()) };
        let OwnBackups { stem, names, .. } = self.list().await?;
        self.with(time, |progress| progress.stem = stem);
        let newest = names.iter().rfind(|name| name.after.is_none());
        let restorable = newest.map(|backup| chain(&names, backup.revision).pop().unwrap_or(backup).revision);
        if restorable < Some(end.revision.0) {
            tracing::warn!("backup files are missing: writing a new backup");
            self.with(time, |progress| progress.advance(&end, None, None));
        }
        Ok(())
    }

    /// Writes the changes after the last increment, if there are any. Returns the revision up to which it wrote them.
    pub(super) async fn extend(&self, time: JobTime) -> Result<Option<u64>, JobError> {
        let written = self.write_increment(time).await?;
        if self.with(time, |progress| progress.is_complete()) == Some(true) {
            self.known().1.complete_up_to = time.now;
        }
        Ok(written)
    }

    async fn write_increment(&self, time: JobTime) -> Result<Option<u64>, JobError> {
        let Some(BackupProgress { stem, end: Some(end), last, .. }) =
            self.with(time, |progress| progress.clone())
        else {
            return Ok(None);
        };
        if self.log.position().revision <= end.revision {
            return Ok(None);
        }

        // A small last increment is written again with the new changes, which keeps the number of files low. If the log
        // no longer reaches back to its start, the new increment follows it instead.
        let mut replaced = last.filter(|last| last.bytes < self.schedule.replace_bytes);
        let (after, increment) = loop {
            let after = replaced.as_ref().map_or(&end, |last| &last.after).clone();
            match self.log.increment(&after).await? {
                Some(increment) => break (after, increment),
                None if replaced.take().is_some() => {}
                None => {
                    tracing::warn!("the log lacks the changes since the last file: writing a new backup");
                    self.with(time, |progress| progress.advance(&end, None, None));
                    return Ok(None);
                }
            }
        };

        let files = &self.schedule.files;
        let revision = increment.end.revision.0;
        let name = BackupName { cluster: stem, revision, after: Some(after.revision.0) };
        let bytes = files.write(&name, increment.content).await?;
        self.with(time, |progress| {
            progress.advance(&end, Some(increment.end), Some(LastIncrement { after, name, bytes }));
        });

        // The changes are safe by now. A leftover only wastes space, and is deleted with its backup.
        if let Some(replaced) = replaced
            && let Err(error) = files.remove(&replaced.name).await
        {
            tracing::warn!(%error, "replaced increment not deleted");
        }
        Ok(Some(revision))
    }

    /// Deletes all backups except the newest that are kept, and the increments that only the deleted backups need.
    async fn delete_oldest(&self) -> Result<(), JobError> {
        let own = self.list().await?;
        let files = &self.schedule.files;
        self.log_others(&own);
        for name in superseded(&own.candidates, self.schedule.keep) {
            if let Some(head) = files.head(name).await?
                && is_own(&*self.log, name, &head)?
            {
                files.remove(name).await?;
            }
        }
        Ok(())
    }

    async fn list(&self) -> Result<OwnBackups, JobError> {
        let own = OwnBackups::list(&*self.schedule.files, &self.schedule.cluster_id, &*self.log).await?;
        self.known().1.of_others = own.others.iter().filter(|name| name.after.is_none()).count();
        Ok(own)
    }

    fn log_others(&self, own: &OwnBackups) {
        if let Some(other) = own.others.last() {
            tracing::warn!(
                other = %self.schedule.files.path(other),
                incarnation = self.log.position().incarnation.map(|own| own.id.to_string()),
                "backup.dir has files of another incarnation of the cluster, or for another key: they are never deleted"
            );
        }
    }
}

/// Shows the bytes of a backup as the progress of its job.
struct ReportedContent {
    content: Box<dyn BackupContent>,
    handle: JobHandle,
    bytes: u64,
}

#[async_trait]
impl BackupContent for ReportedContent {
    async fn next(&mut self) -> Result<Option<Vec<u8>>, ArchiveError> {
        self.handle.report(self.bytes, None, "bytes");
        Ok(self.content.next().await?.inspect(|chunk| self.bytes += chunk.len() as u64))
    }
}
