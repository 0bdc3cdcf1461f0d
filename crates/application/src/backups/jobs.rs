//! The leader's two jobs for backups. Increments have their own, so that they continue while a backup is written.

use super::schedule::ScheduledBackups;
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use async_trait::async_trait;
use std::sync::Arc;
use std::time::Duration;

/// Interval between checks for a due backup.
const INTERVAL: Duration = Duration::from_secs(1);
/// Pause after a failure to read the files.
const READ_AGAIN_AFTER: Duration = Duration::from_secs(5);
const FAILURE: &str = "backup not written";

impl ScheduledBackups {
    /// The names of the jobs.
    pub const BACKUP_JOB: &str = "backup";
    pub const INCREMENT_JOB: &str = "backup-increment";

    pub fn jobs(self: &Arc<Self>) -> Vec<Box<dyn Job>> {
        let mut jobs: Vec<Box<dyn Job>> = vec![Box::new(BackupJob { backups: self.clone(), failed: None })];
        if !self.schedule.increment_every.is_zero() {
            jobs.push(Box::new(IncrementJob(self.clone())));
        }
        jobs
    }

    /// `None` also if the files are not read in this term.
    fn backup_due(&self, time: JobTime) -> Option<Duration> {
        let times = &*self.schedule.times;
        let has_increments = !self.schedule.increment_every.is_zero();
        self.with(time, |progress| progress.backup_due(times, has_increments, time.now))?
    }
}

struct BackupJob {
    backups: Arc<ScheduledBackups>,
    /// The term in which the last run failed, and the pause after it.
    failed: Option<(Option<u64>, Duration)>,
}

#[async_trait]
impl Job for BackupJob {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: ScheduledBackups::BACKUP_JOB,
            failure: FAILURE,
            is_of_leader: true,
            interval: INTERVAL,
        }
    }

    async fn due(&self, time: JobTime) -> Option<Duration> {
        let failed = self.failed.filter(|(term, _)| *term == time.term);
        let pause = failed.map_or(Duration::ZERO, |(_, pause)| pause.saturating_sub(time.rested));
        match self.backups.with(time, |_| ()) {
            Some(()) => Some(self.backups.backup_due(time)?.max(pause)),
            None => self.backups.is_formed().then_some(pause),
        }
    }

    fn run<'a>(&'a mut self, time: JobTime, handle: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            self.failed = Some((time.term, READ_AGAIN_AFTER));
            self.backups.read(time).await?;
            let mut written = None;
            if self.backups.backup_due(time) == Some(Duration::ZERO) {
                self.failed = Some((time.term, self.backups.schedule.retry_after));
                written = Some(format!("wrote {}", self.backups.back_up(time, handle).await?));
            }
            self.failed = None;
            // The recovery point moves with the next run of the increments.
            handle.board.wake(ScheduledBackups::INCREMENT_JOB);
            Ok(written)
        })
    }
}

struct IncrementJob(Arc<ScheduledBackups>);

#[async_trait]
impl Job for IncrementJob {
    fn plan(&self) -> JobPlan {
        let interval = self.0.schedule.increment_every;
        JobPlan { name: ScheduledBackups::INCREMENT_JOB, failure: FAILURE, is_of_leader: true, interval }
    }

    async fn due(&self, _: JobTime) -> Option<Duration> {
        self.0.is_formed().then_some(Duration::ZERO)
    }

    fn run<'a>(&'a mut self, time: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            self.0.read(time).await?;
            if let Err(error) = self.0.check_if_due(time).await {
                tracing::warn!(%error, "backup files not checked");
            }
            Ok(self
                .0
                .extend(time)
                .await?
                .map(|revision| format!("wrote the changes up to revision {revision}")))
        })
    }
}
