//! Scheduled and continuous backups. At each scheduled time, the leader writes a new backup and deletes the
//! oldest files. Every few seconds, the leader writes the latest changes as an increment.

use crate::backup_times::BackupTimes;
use adapter_raft::RaftNode;
use adapter_raft::store::backup::BackupOrigin;
use adapter_raft::store::{IncrementOrigin, LogPosition};
use adapter_system::SystemClock;
use adapter_telemetry::Metrics;
use application::ports::{BackupContent, BackupSource as _, Clock as _, Freshness, StateReader as _};
use backup_files::{BackupFiles, BackupName, chain, superseded};
use domain::{ClusterId, Timestamp};
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

/// Interval between checks for a due backup or increment.
const INTERVAL: Duration = Duration::from_secs(1);
/// Pause after a backup that failed.
const RETRY_AFTER: Duration = Duration::from_mins(1);
/// Pause after a failure to read the folder.
const READ_AGAIN_AFTER: Duration = Duration::from_secs(5);
/// The leader checks that its files still exist once in this number of increment intervals: every minute by default.
const INTERVALS_PER_CHECK: u32 = 12;
/// Size limit for extending an increment, in bytes. If the last increment is smaller, it is rewritten to include the
/// new changes. This avoids many small files.
const EXTENDED_BYTES_MAX: u64 = 256 * 1024;

/// The schedule in `[backup]`.
#[derive(Clone, Debug)]
pub struct BackupSchedule {
    /// The cluster. Backups of other clusters in the folder are ignored.
    pub cluster_id: ClusterId,
    pub node_id: u64,
    pub files: BackupFiles,
    /// When backups are due.
    pub times: BackupTimes,
    /// Number of backups to keep.
    pub keep: usize,
    /// Time between two increments; zero disables increments.
    pub increment_every: Duration,
}

/// The leader's view of the backup files.
#[derive(Debug, Default)]
struct BackupProgress {
    /// The time of the newest backup.
    newest: Timestamp,
    /// The log position after which the next increment starts: the end of the last increment, or else of the backup.
    /// `None` if there is no such position in this cluster's log; increments then need a new backup.
    end: Option<LogPosition>,
    /// Whether the full backup on which the increments build is completely written.
    is_based: bool,
    last: Option<LastIncrement>,
    /// The time of the last attempt to write an increment.
    extended: Option<Instant>,
    /// The time of the last check that the files still exist.
    checked: Option<Instant>,
    /// The time of the last failed backup.
    failed: Option<Instant>,
}

/// An increment that a longer one may replace.
#[derive(Debug)]
struct LastIncrement {
    after: LogPosition,
    name: BackupName,
    bytes: u64,
}

impl BackupSchedule {
    /// Writes backups while the node leads. Never returns.
    pub async fn follow(self, node: Arc<RaftNode>, metrics: Arc<Metrics>) {
        let increment_seconds = i64::try_from(self.increment_every.as_secs()).unwrap_or(i64::MAX);
        let (schedule, mut writing) = (Arc::new(self), JoinSet::<anyhow::Result<Timestamp>>::new());
        let mut progress = None;
        loop {
            let interval_seconds = schedule.times.interval_seconds(SystemClock.now());
            metrics.backups_scheduled(interval_seconds.unwrap_or_default(), increment_seconds);
            sleep(INTERVAL).await;
            let stats = node.stats();
            if !stats.leads() || stats.revision == 0 {
                progress = None;
                continue;
            }
            let now = SystemClock.now();
            let Some(known) = &mut progress else {
                // Another node may have written files since this node was last the leader.
                progress = schedule.read(&node).await.inspect_err(|error| failed(&metrics, error)).ok();
                if progress.is_none() {
                    sleep(READ_AGAIN_AFTER).await;
                }
                continue;
            };
            while let Some(written) = writing.try_join_next() {
                match written.unwrap_or_else(|error| Err(error.into())) {
                    Ok(at) => (known.newest, known.is_based) = (at, true),
                    Err(error) => {
                        failed(&metrics, &error);
                        known.failed = Some(Instant::now());
                        if !known.is_based {
                            known.end = None;
                        }
                    }
                }
            }
            let lacks_base = !schedule.increment_every.is_zero() && known.end.is_none();
            let is_due = schedule.times.is_due(known.newest, now) || lacks_base;
            let may_begin = known.failed.is_none_or(|failed| failed.elapsed() >= RETRY_AFTER);
            if is_due && may_begin && writing.is_empty() {
                if known.end.is_none() {
                    // Increments start at the current log position. The backup is taken at this position or later, so
                    // there is no gap between the backup and the increments.
                    (known.end, known.is_based, known.last) = (Some(node.position()), false, None);
                }
                writing.spawn(schedule.clone().back_up(node.clone(), now));
            }
            schedule.extend_if_due(&node, known, now, &metrics).await;
            metrics.backed_up(known.newest.0 / 1000);
        }
    }

    /// Reads the backup progress from the existing files.
    async fn read(&self, node: &RaftNode) -> anyhow::Result<BackupProgress> {
        // After this linearizable read, this node has applied all changes that an earlier leader has backed up.
        node.view(Freshness::LINEARIZABLE).await?;
        let names = self.names(node).await?;
        let Some(newest) = names.iter().rfind(|name| name.after.is_none()) else {
            return Ok(BackupProgress::default());
        };
        let Some(origin) = self.origin(newest, BackupOrigin::read).await? else {
            return Ok(BackupProgress::default());
        };
        let end = match chain(&names, newest.revision).last() {
            Some(last) => {
                let last = self.origin(last, IncrementOrigin::read).await?;
                last.map(|origin| origin.end)
            }
            None => origin.position,
        };
        let end = end.filter(|end| node.has_position(end).unwrap_or(false));
        Ok(BackupProgress { newest: origin.at, is_based: end.is_some(), end, ..BackupProgress::default() })
    }

    /// Reads the metadata at the start of a file. `None` if the file is damaged, or encrypted for a key that is no
    /// longer in use. A new backup then replaces the file.
    async fn origin<T>(
        &self,
        name: &BackupName,
        read: fn(&[u8], &Path) -> io::Result<T>,
    ) -> io::Result<Option<T>> {
        let display_path = self.files.display_path(name);
        let origin = self.files.beginning(name).await.and_then(|bytes| read(&bytes, &display_path));
        match origin {
            Err(error) if error.kind() == ErrorKind::InvalidData => {
                tracing::warn!(%error, "backup file unreadable: no increments will be added to it");
                Ok(None)
            }
            origin => origin.map(Some),
        }
    }

    /// Writes a backup and deletes the oldest files. Returns the time of the backup.
    async fn back_up(self: Arc<Self>, node: Arc<RaftNode>, at: Timestamp) -> anyhow::Result<Timestamp> {
        let backup = node.backup(at).await?;
        let name = self.name(None, backup.revision.0);
        self.write(&name, backup.content).await?;
        tracing::info!(path = %self.files.display_path(&name).display(), "backup written");
        if let Err(error) = self.delete_oldest(&node).await {
            tracing::warn!(%error, "old backups not deleted");
        }
        Ok(at)
    }

    async fn extend_if_due(
        &self,
        node: &RaftNode,
        known: &mut BackupProgress,
        now: Timestamp,
        metrics: &Metrics,
    ) {
        let is_early = known.extended.is_some_and(|last| last.elapsed() < self.increment_every);
        if self.increment_every.is_zero() || is_early {
            return;
        }
        known.extended = Some(Instant::now());
        if let Err(error) = self.check_if_due(node, known).await {
            tracing::warn!(%error, "backup files not checked");
        }
        match self.extend(node, known).await {
            Ok(()) if known.is_based && known.end.is_some() => metrics.backups_complete_up_to(now.0 / 1000),
            Ok(()) => {}
            Err(error) => failed(metrics, &error),
        }
    }

    /// Starts over with a new backup if files were lost, for example with a replaced volume. Later increments would be
    /// useless without them.
    async fn check_if_due(&self, node: &RaftNode, known: &mut BackupProgress) -> io::Result<()> {
        let is_early =
            known.checked.is_some_and(|last| last.elapsed() < self.increment_every * INTERVALS_PER_CHECK);
        let Some(end) = known.end.as_ref().filter(|_| known.is_based && !is_early) else { return Ok(()) };
        known.checked = Some(Instant::now());
        let names = self.names(node).await?;
        let newest = names.iter().rfind(|name| name.after.is_none());
        let restorable = newest.map(|backup| chain(&names, backup.revision).pop().unwrap_or(backup).revision);
        if restorable < Some(end.revision.0) {
            tracing::warn!("backup files are missing: writing a new backup");
            known.end = None;
        }
        Ok(())
    }

    /// Writes the changes after the last increment, if there are any.
    async fn extend(&self, node: &RaftNode, known: &mut BackupProgress) -> anyhow::Result<()> {
        while let Some(end) = known.end.clone().filter(|end| node.position().revision > end.revision) {
            let replaced = known.last.take().filter(|last| last.bytes < EXTENDED_BYTES_MAX);
            let after = replaced.as_ref().map_or(end, |last| last.after.clone());
            let Some(increment) = node.increment(&after).await? else {
                if replaced.is_none() {
                    tracing::warn!("the log lacks the changes since the last file: writing a new backup");
                    known.end = None;
                }
                continue;
            };
            let name = self.name(Some(after.revision.0), increment.end.revision.0);
            let bytes = self.write(&name, increment.content).await?;
            known.end = Some(increment.end);
            known.last = Some(LastIncrement { after, name, bytes });
            if let Some(replaced) = replaced {
                self.files.remove(&replaced.name).await?;
            }
            break;
        }
        Ok(())
    }

    /// Writes a file. Returns its size in bytes.
    async fn write(&self, name: &BackupName, mut content: Box<dyn BackupContent>) -> anyhow::Result<u64> {
        let writer = format!("{}-{}", self.cluster_id, self.node_id);
        let mut upload = self.files.begin(name, &writer).await?;
        let copied = async {
            while let Some(chunk) = content.next().await? {
                upload.write(chunk).await?;
            }
            anyhow::Ok(())
        };
        if let Err(error) = copied.await {
            upload.abort().await;
            return Err(error);
        }
        Ok(upload.finish().await?)
    }

    /// Deletes all backups except the newest [`Self::keep`], and the increments that only the deleted backups need.
    async fn delete_oldest(&self, node: &RaftNode) -> io::Result<()> {
        let names = self.names(node).await?;
        for name in superseded(&names, self.keep) {
            self.files.remove(name).await?;
        }
        Ok(())
    }

    /// The files of the cluster in the folder, sorted by revision. Fails if a file has a revision that the cluster does
    /// not have. Such a file is from an earlier cluster with the same id, and a restore could not tell the two apart.
    async fn names(&self, node: &RaftNode) -> io::Result<Vec<BackupName>> {
        let (mut names, newest) = (self.files.list().await?, node.position().revision.0);
        names.retain(|name| name.cluster == self.cluster_id.as_str());
        match names.last().filter(|name| name.revision > newest) {
            None => Ok(names),
            Some(name) => Err(io::Error::other(format!(
                "{} is from an earlier cluster with the same id, because this cluster has only revision {newest}; \
                 move the old files away, or set another backup.dir",
                self.files.display_path(name).display()
            ))),
        }
    }

    fn name(&self, after: Option<u64>, revision: u64) -> BackupName {
        BackupName { cluster: self.cluster_id.to_string(), revision, after }
    }
}

fn failed(metrics: &Metrics, error: &anyhow::Error) {
    tracing::warn!(error = format!("{error:#}"), "backup not written: retrying");
    metrics.backup_failed();
}
