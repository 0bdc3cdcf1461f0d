//! The leader's jobs that prune the history and the audit chain, and purge deleted configs.

use super::Housekeeping;
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use crate::ports::Freshness;
use async_trait::async_trait;
use domain::Revision;
use std::time::Duration;

/// Maximum time between two runs while nothing changes. An idle cluster still needs them, because retention can depend
/// on age.
const IDLE_MAX: Duration = Duration::from_mins(1);

#[derive(Clone, Copy)]
enum Chore {
    PruneHistory,
    Purge,
    /// Has its own job, because only it waits for the identity database.
    PruneAudit,
}

struct ChoreJob {
    chore: Chore,
    own: Housekeeping,
    interval: Duration,
    /// The revision before the last successful run, and the uptime then.
    done: Option<(Revision, Duration)>,
}

impl Housekeeping {
    /// The usual interval of the jobs.
    pub const INTERVAL: Duration = Duration::from_secs(5);

    pub fn jobs(&self, interval: Duration) -> Vec<Box<dyn Job>> {
        let job = |chore| Box::new(ChoreJob { chore, own: self.clone(), interval, done: None }) as _;
        [Chore::PruneHistory, Chore::Purge, Chore::PruneAudit].map(job).into()
    }
}

impl ChoreJob {
    async fn revision(&self) -> Option<Revision> {
        Some(self.own.replica.view(Freshness::STALE).await.ok()?.state.revision())
    }
}

#[async_trait]
impl Job for ChoreJob {
    fn plan(&self) -> JobPlan {
        let (name, failure) = match self.chore {
            Chore::PruneHistory => ("prune-history", "history not pruned"),
            Chore::Purge => ("purge", "deleted configs not purged"),
            Chore::PruneAudit => ("prune-audit", "audit chain not pruned"),
        };
        JobPlan { name, failure, is_of_leader: true, interval: self.interval }
    }

    async fn due(&self, time: JobTime) -> Option<Duration> {
        Some(match (self.chore, self.done) {
            (Chore::PruneHistory | Chore::Purge, Some((seen, at))) if self.revision().await == Some(seen) => {
                time.left(at, IDLE_MAX)
            }
            _ => Duration::ZERO,
        })
    }

    fn run<'a>(&'a mut self, time: JobTime, handle: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            // The revision is read before the work, so that a change during the run is not recorded as handled.
            let revision = self.revision().await;
            let (count, what) = match self.chore {
                Chore::PruneHistory => {
                    let versions = self
                        .own
                        .prune_reporting(&|done, total| handle.report(done, Some(total), "projects"))
                        .await?;
                    if versions > 0 {
                        tracing::info!(versions, "history pruned");
                    }
                    (versions, "versions pruned")
                }
                Chore::Purge => {
                    let configs = self.own.purge().await?;
                    if configs > 0 {
                        tracing::info!(configs, "deleted configs purged");
                    }
                    (configs, "deleted configs purged")
                }
                Chore::PruneAudit => {
                    let entries = self.own.prune_audit().await?;
                    if entries > 0 {
                        tracing::info!(entries, "audit chain pruned");
                    }
                    (entries, "entries pruned")
                }
            };

            self.done = revision.map(|revision| (revision, time.uptime));
            Ok((count > 0).then(|| format!("{what}: {count}")))
        })
    }
}
