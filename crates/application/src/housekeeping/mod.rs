//! Housekeeping of the cluster: prunes the history according to each project's retention, and the audit chain.
//!
//! One node searches for versions to prune. The pruning itself is a replicated command, so all nodes keep the same
//! versions.

mod audit_chain;
mod jobs;
mod purge;
mod trimming;

pub use audit_chain::AuditCopy;
pub use purge::{PurgeReport, PurgeSelection, Purges};

use crate::commit::Committer;
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::replica::LocalReplica;
use crate::request::yield_now;
use domain::limits::PRUNED_VERSIONS_MAX;
use domain::{
    Command, ConfigId, NumberGaps, Project, PruneRange, Rejection, Retention, Timestamp, Usage, Version,
};
use std::sync::Arc;
use trimming::{KeptShares, kept_shares};

/// Maximum number of configs that one command prunes.
const CONFIGS_PER_COMMAND_MAX: usize = 500;
/// Number of configs that are examined before yielding to other tasks.
const CONFIGS_PER_YIELD: usize = 256;
/// Number of versions that are read at a time.
const AGE_BATCH: usize = 64;

/// Maximum number of versions of one config that are read for one command.
const VERSIONS_READ_MAX: u64 = 1024;
/// A prune command is full once the documents that it removes reach this size, in bytes.
const PRUNED_BYTES_MAX: u64 = 256 * 1024 * 1024;

/// Housekeeping of the cluster.
#[derive(Clone, Debug)]
pub struct Housekeeping {
    pub(crate) replica: LocalReplica,
    pub(crate) committer: Committer,
    pub(crate) purges: Purges,
    /// `None` on a node without an identity database.
    pub(crate) audit_copy: Option<Arc<dyn AuditCopy>>,
}

impl Housekeeping {
    /// Prunes versions according to each project's retention. If a project sets no retention and has nearly used up its
    /// history quota, prunes more than the default. Returns the approximate number of pruned versions. The leader must
    /// call this regularly. It is safe to call it on any node, at any time.
    pub async fn prune(&self) -> Result<u64, Error> {
        self.prune_reporting(&|_, _| ()).await
    }

    /// `report` is given the number of finished projects, and the number of all.
    async fn prune_reporting(&self, report: &(dyn Fn(u64, u64) + Sync)) -> Result<u64, Error> {
        let view = self.replica.view(Freshness::STALE).await?;

        let now = self.replica.now();
        let mut plan = PrunePlan::default();
        let mut gone = 0;
        let projects: Vec<Project> = view.state.projects_after(None).cloned().collect();
        let total = projects.len() as u64;
        for (project, done) in projects.into_iter().zip(0..) {
            let usage = view.state.usage(&project.name);
            let rule =
                PruneRule { retention: project.retention, shares: kept_shares(&view.state, &project).await };
            if !rule.may_apply(&usage) {
                continue;
            }
            report(done, total);

            let held = view.state.all_configs(&project.name);
            let prunable = held.filter(|(id, newest)| view.state.oldest_retained(id) < *newest);
            for (number, (id, newest)) in prunable.enumerate() {
                if number.is_multiple_of(CONFIGS_PER_YIELD) {
                    yield_now().await;
                }

                let gaps = view.state.version_gaps(id);
                let mut from = view.state.oldest_retained(id).max(Version(1));
                let oldest = oldest(&view, id, newest, &rule, now).await?;
                while oldest > from {
                    let part = oldest.min(Version(gaps.after(from.0, plan.room())));
                    let bytes = documents(&view, id, from, part).await?;
                    let versions = gaps.count(from.0, part.0);
                    plan.add(PruneRange { id: id.clone(), oldest: part, from, bytes: Some(bytes) }, versions);
                    from = part;
                    if plan.is_full() {
                        gone += self.commit(std::mem::take(&mut plan)).await?;
                    }
                }
            }
        }
        Ok(gone + self.commit(plan).await?)
    }

    /// See [`crate::Purges::expire`].
    pub async fn purge(&self) -> Result<u64, Error> {
        self.purges.expire().await
    }

    /// Commits the plan. Returns the approximate number of pruned versions.
    async fn commit(&self, plan: PrunePlan) -> Result<u64, Error> {
        let PrunePlan { pruned, versions, .. } = plan;
        if pruned.is_empty() {
            return Ok(0);
        }
        let ctx = self.replica.system_context();
        match self.committer.commit(&ctx, Command::PruneHistory { pruned }).await {
            Ok(_) => Ok(versions.min(PRUNED_VERSIONS_MAX)),
            Err(Error::Rejected(Rejection::NothingToPrune)) => Ok(0),
            Err(error) => Err(error),
        }
    }
}

/// The content of one prune command.
#[derive(Default)]
struct PrunePlan {
    pruned: Vec<PruneRange>,
    versions: u64,
    bytes: u64,
}

impl PrunePlan {
    fn add(&mut self, range: PruneRange, versions: u64) {
        self.versions += versions;
        self.bytes += range.bytes.unwrap_or(0);
        self.pruned.push(range);
    }

    /// How many versions of the next config still fit into the command.
    fn room(&self) -> u64 {
        (PRUNED_VERSIONS_MAX - self.versions).clamp(1, VERSIONS_READ_MAX)
    }

    fn is_full(&self) -> bool {
        self.pruned.len() == CONFIGS_PER_COMMAND_MAX
            || self.versions >= PRUNED_VERSIONS_MAX
            || self.bytes >= PRUNED_BYTES_MAX
    }
}

/// The pruning rule of one project.
struct PruneRule {
    retention: Retention,
    /// Empty unless the project has no retention, and has nearly used up its history quota.
    shares: KeptShares,
}

impl PruneRule {
    /// Whether there may be something to prune. Looks only at the project's usage, not at each config.
    fn may_apply(&self, usage: &Usage) -> bool {
        let many = self.retention.versions().is_some_and(|count| usage.history.versions >= count);
        many || !self.shares.is_empty() || (self.retention.age_ms().is_some() && usage.history.versions > 0)
    }

    /// The oldest version to keep under the version count limit.
    fn by_count(&self, id: &ConfigId, retained_from: Version, newest: Version, gaps: &NumberGaps) -> Version {
        let after = |count: u64| Version(gaps.member((gaps.rank(newest.0) + 1).saturating_sub(count)));
        let by_retention = self.retention.versions().map_or(Version(0), after);
        let held = gaps.count(retained_from.0.max(1), newest.0 + 1);
        let share = self.shares.get(&id.environment);
        let by_part = share.map_or(Version(0), |share| after((held.saturating_mul(*share) / 1000).max(1)));
        by_retention.max(by_part)
    }
}

/// The total document size of the versions from `from` (inclusive) to `to` (exclusive), in bytes.
async fn documents(view: &View, id: &ConfigId, from: Version, to: Version) -> Result<u64, Error> {
    let mut before = to;
    let mut bytes = 0;
    while before > from {
        let wanted = usize::try_from(before.0 - from.0).unwrap_or(AGE_BATCH).min(AGE_BATCH);
        let batch = view.archive.config_history(id, Some(before), wanted)?;
        yield_now().await;
        let Some(last) = batch.last().map(|found| found.version) else { break };
        let own = batch.iter().filter(|found| found.version >= from);
        bytes += own
            .filter_map(|found| found.content.as_ref())
            .map(|text| text.as_str().len() as u64)
            .sum::<u64>();
        before = last;
    }
    Ok(bytes)
}

/// The oldest version of a config to keep.
async fn oldest(
    view: &View,
    id: &ConfigId,
    newest: Version,
    rule: &PruneRule,
    now: Timestamp,
) -> Result<Version, Error> {
    let by_count = rule.by_count(id, view.state.oldest_retained(id), newest, &view.state.version_gaps(id));
    let Some(age_ms) = rule.retention.age_ms() else { return Ok(by_count) };
    let since = Timestamp(now.0.saturating_sub(age_ms));
    // Scan newest first. The first version older than `since` was current at that time, so it is kept.
    let floor = view.state.oldest_retained(id).max(by_count);
    let mut before = newest.next();
    while before > floor {
        let batch = view.archive.config_history(id, Some(before), AGE_BATCH)?;
        yield_now().await;
        let Some(last) = batch.last().map(|found| found.version) else { break };
        if let Some(current) = batch.iter().find(|found| found.at <= since) {
            return Ok(current.version.max(by_count));
        }
        before = last;
    }
    Ok(by_count)
}
