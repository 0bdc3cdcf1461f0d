//! Scheduled backups in the simulation: the real jobs and increments, on a place in memory that is slow, fails and loses
//! files. A backup has only its head, because a node writes the rest on a thread of its own.
//!
//! Every file must continue the history where its name says. After the healing, the files must reach the last change.

use adapter_raft::RaftNode;
use adapter_raft::store::IncrementOrigin;
use application::backups::{BackupSchedule, ScheduledBackups};
use application::ports::{
    ArchiveError, Backup, BackupContent, BackupHead, BackupLog as _, BackupName, BackupSource, BackupStore,
    BackupTimes, ConsensusError,
};
use async_trait::async_trait;
use domain::{ClusterId, LogPosition, Timestamp};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

const BACKUP_EVERY_MS: i64 = 6000;
/// While faults are injected, one in this many calls fails, and one in this many loses the newest file.
const FAILS_EVERY: u64 = 13;
const LOSES_EVERY: u64 = 59;

/// The place that all members write to.
#[derive(Default)]
pub struct SimBackups {
    files: Mutex<BTreeMap<BackupName, (Timestamp, LogPosition)>>,
    calls: AtomicU64,
    pub is_faulty: AtomicBool,
    pub written: AtomicU64,
    pub violations: Mutex<Vec<String>>,
}

impl SimBackups {
    pub fn of(self: &Arc<Self>, cluster_id: ClusterId, node: &Arc<RaftNode>) -> Arc<ScheduledBackups> {
        let increment_every = Duration::from_millis(700);
        let schedule = BackupSchedule {
            cluster_id,
            files: self.clone(),
            times: self.clone(),
            keep: 2,
            retry_after: Duration::from_secs(2),
            increment_every,
            replace_bytes: 20_000,
        };
        ScheduledBackups::new(schedule, node.clone(), Arc::new(HeadsOnly(node.clone())), node.clone())
    }

    /// The position that a restore from the newest backup would reach.
    pub fn restorable(&self) -> Option<LogPosition> {
        let files = self.files();
        let names: Vec<BackupName> = files.keys().cloned().collect();
        let backup = names.iter().rfind(|name| name.after.is_none())?;
        Some(files[backup_names::chain(&names, backup.revision).pop().unwrap_or(backup)].1.clone())
    }

    fn files(&self) -> MutexGuard<'_, BTreeMap<BackupName, (Timestamp, LogPosition)>> {
        self.files.lock()
    }

    async fn call(&self) -> io::Result<()> {
        let number = self.calls.fetch_add(1, Ordering::Relaxed) + 1;
        tokio::time::sleep(Duration::from_millis(number * 37 % 120)).await;
        let is_faulty = self.is_faulty.load(Ordering::Relaxed);
        if is_faulty && number.is_multiple_of(LOSES_EVERY) {
            self.files().pop_last();
        }
        if is_faulty && number.is_multiple_of(FAILS_EVERY) {
            Err(io::Error::other("the place fails"))
        } else {
            Ok(())
        }
    }
}

impl BackupTimes for SimBackups {
    fn after(&self, time: Timestamp) -> Option<Timestamp> {
        Some(Timestamp((time.0 / BACKUP_EVERY_MS + 1) * BACKUP_EVERY_MS))
    }

    fn interval_seconds(&self, _: Timestamp) -> Option<i64> {
        Some(BACKUP_EVERY_MS / 1000)
    }
}

#[async_trait]
impl BackupStore for SimBackups {
    async fn list(&self) -> io::Result<Vec<BackupName>> {
        self.call().await.map(|()| self.files().keys().cloned().collect())
    }

    async fn head(&self, name: &BackupName) -> io::Result<Option<BackupHead>> {
        Ok(self.heads(std::slice::from_ref(name)).await?.remove(name))
    }

    async fn heads(&self, names: &[BackupName]) -> io::Result<BTreeMap<BackupName, BackupHead>> {
        self.call().await?;
        let head = |(at, end)| BackupHead::Readable { at, end: Some(end) };
        Ok(names
            .iter()
            .filter_map(|name| Some((name.clone(), head(self.files().get(name)?.clone()))))
            .collect())
    }

    async fn write(&self, name: &BackupName, mut content: Box<dyn BackupContent>) -> io::Result<u64> {
        let mut bytes = Vec::new();
        while let Some(chunk) = content.next().await.map_err(io::Error::other)? {
            bytes.extend(chunk);
        }
        self.call().await?;
        let (after, head): (_, (Timestamp, LogPosition)) = if name.after.is_some() {
            let origin = IncrementOrigin::read(&bytes, Path::new(""))?;
            (Some(origin.after.revision.0), (origin.end.time, origin.end))
        } else {
            (None, serde_json::from_slice(&bytes)?)
        };
        if (after, head.1.revision.0) != (name.after, name.revision) {
            let wrong = format!("{name} has the changes after {after:?} up to {}", head.1.revision);
            self.violations.lock().push(wrong);
        }
        self.files().insert(name.clone(), head);
        self.written.fetch_add(1, Ordering::Relaxed);
        Ok(bytes.len() as u64)
    }

    async fn remove(&self, name: &BackupName) -> io::Result<()> {
        self.call().await?;
        self.files().remove(name);
        Ok(())
    }

    fn path(&self, name: &BackupName) -> String {
        name.to_string()
    }
}

struct HeadsOnly(Arc<RaftNode>);

struct OneChunk(Option<Vec<u8>>);

#[async_trait]
impl BackupSource for HeadsOnly {
    async fn backup(&self, at: Timestamp) -> Result<Backup, ConsensusError> {
        let position = self.0.position();
        let head =
            serde_json::to_vec(&(at, &position)).map_err(|error| ConsensusError::Failed(error.into()))?;
        Ok(Backup { revision: position.revision, content: Box::new(OneChunk(Some(head))) })
    }
}

#[async_trait]
impl BackupContent for OneChunk {
    async fn next(&mut self) -> Result<Option<Vec<u8>>, ArchiveError> {
        Ok(self.0.take())
    }
}
