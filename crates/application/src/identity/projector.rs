//! The projector: records each change to the replicated state in the audit log of the database, exactly once.
//!
//! The replicated state has its own audit chain. The projector copies entries from that chain to the audit log until
//! the log is complete. Nothing is therefore lost while the database is unavailable, and an empty database is filled
//! from the oldest retained entry. The projector stops if the log follows another cluster.

use super::audit_progress::AuditProgress;
use super::audit_source::{AuditLogStatus, AuditSource};
use super::callers::AuthorizedCaller;
use super::entry_records::records_of;
use super::epochs::Epochs;
use super::gap::AuditGaps;
use crate::debug::debug_by_name;
use crate::error::{AuditStop, Error};
use crate::ports::identity::{DeletedResource, NewAuditRecord, Observation, OrganisationStore, UseKind};
use crate::ports::{Freshness, Overload};
use crate::replica::LocalReplica;
use domain::{
    ChainAnchor, ChangeAction, EnvironmentId, EnvironmentName, ProjectName, ResourceKind, Revision, State,
};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Maximum number of revisions that are copied in one transaction. SQLite writes each changed page of an index once for
/// each transaction.
const PROJECTION_BATCH_MAX: usize = 2000;
/// Maximum number of batches that `wait_for_projection` copies before it gives up.
const PROJECTION_BATCHES_MAX: usize = 50;

/// Copies the replicated audit chain into the audit log.
#[derive(Clone)]
pub struct Projector {
    pub(super) replica: LocalReplica,
    pub(super) source: AuditSource,
    /// `None` unless the last comparison with the audit log found the audit stopped.
    pub(super) stopped: Arc<Mutex<Option<StoppedAudit>>>,
    pub(super) progress: AuditProgress,
    pub(super) gaps: AuditGaps,
    pub(super) organisations: Arc<dyn OrganisationStore>,
    pub(super) epochs: Epochs,
}

debug_by_name!(Projector);

#[derive(Clone, Debug)]
pub(super) struct StoppedAudit {
    cause: AuditStop,
    /// The audit log has the changes of this cluster up to this revision.
    complete_through: Revision,
}

#[derive(Debug, thiserror::Error)]
#[error("the audit entry after revision {0} is missing")]
struct MissingEntry(Revision);

impl Projector {
    /// The revision up to which the audit log has the chain. Fails while the audit has stopped.
    pub(crate) async fn projected(&self) -> Result<Revision, Error> {
        match self.log_status().await? {
            AuditLogStatus::Follows { after, .. } => Ok(after),
            AuditLogStatus::Stopped(stop) => Err(Error::AuditStopped(stop)),
            AuditLogStatus::Unknown => Err(Error::NoLeader),
        }
    }

    /// Compares the audit log with this cluster, and records that the cluster uses the database. Must be called on some
    /// node about every second.
    pub async fn watch(&self) -> Result<(), Error> {
        match self.log_status().await? {
            AuditLogStatus::Follows { .. } => self.source.renew_use(UseKind::Audited).await,
            AuditLogStatus::Stopped(_) => self.source.renew_use(UseKind::Stopped).await,
            AuditLogStatus::Unknown => Ok(()),
        }
    }

    /// Why the audit has stopped, as of this node's last comparison.
    pub fn stop(&self) -> Option<AuditStop> {
        self.stopped().as_ref().map(|stopped| stopped.cause.clone())
    }

    /// Compares the audit log with this cluster, and remembers a stop.
    pub(super) async fn log_status(&self) -> Result<AuditLogStatus, Error> {
        let status = Box::pin(self.source.log_status()).await?;
        match &status {
            AuditLogStatus::Follows { .. } => *self.stopped() = None,
            AuditLogStatus::Stopped(cause) if self.stop().as_ref() != Some(cause) => {
                let view = self.replica.view(Freshness::STALE).await?;
                let complete_through = Box::pin(self.source.complete_through(&view)).await?;
                *self.stopped() = Some(StoppedAudit { cause: cause.clone(), complete_through });
            }
            AuditLogStatus::Stopped(_) | AuditLogStatus::Unknown => {}
        }
        Ok(status)
    }

    fn stopped(&self) -> MutexGuard<'_, Option<StoppedAudit>> {
        self.stopped.lock()
    }

    /// Copies missing revisions, at most one batch, and returns whether there may be more. Must be
    /// called on some node after each commit or about every second; concurrent calls are harmless. Copies
    /// nothing while the audit has stopped, which [`Self::stop`] then shows.
    pub async fn run(&self) -> Result<bool, Error> {
        self.project().await
    }

    /// Reads the progress, on a node that does not call [`Self::run`].
    pub async fn read_progress(&self) -> Result<(), Error> {
        self.progress.read().await.map(drop)
    }

    /// The last completely copied revision, as of the last time the progress was read. Works even while the database is
    /// unavailable. The projector's lag is this node's revision minus this value.
    pub fn reached(&self) -> Revision {
        let position = Revision(self.progress.reached.load(Ordering::Relaxed));
        self.stopped().as_ref().map_or(position, |stopped| stopped.complete_through)
    }

    async fn project(&self) -> Result<bool, Error> {
        let AuditLogStatus::Follows { view, position: from, after } = self.log_status().await? else {
            return Ok(false);
        };
        self.progress.reached.store(after.0, Ordering::Relaxed);
        if let Some(anchor) = view.state.header().chain_anchor.filter(|anchor| anchor.revision > from) {
            return self.skip_gap(from, anchor, &view.state).await.map(|()| true);
        }

        let entries = view.archive.audit_entries(after, PROJECTION_BATCH_MAX)?;
        let Some(through) = entries.last().map(|entry| entry.revision) else { return Ok(false) };
        let mut records = Vec::with_capacity(entries.len());
        let mut before = after;
        let gaps = &view.state.header().gaps;
        for entry in &entries {
            if entry.revision.0 != gaps.after(before.0 + 1, 0) {
                return Err(Error::Internal(Box::new(MissingEntry(before))));
            }
            before = entry.revision;
            records.extend(records_of(entry)?);
        }

        let mut deleted: Vec<DeletedResource> = records.iter().filter_map(gone).collect();
        if !gaps.has(from.0) {
            // The cluster was restored from a backup that is older than the audit log. The lost changes may have
            // created or deleted projects and environments, and the database may still have roles in them. Remove those
            // roles, so that they do not apply to other projects and environments with the same names.
            let backup = Revision(gaps.member(gaps.rank(from.0)));
            deleted.extend(self.progress.log.created_or_deleted(backup).await?);
        }
        self.forget_deleted(from, &deleted).await?;

        if self.progress.log.project(from, through, &records).await? {
            self.progress.reached.store(through.0, Ordering::Relaxed);
        }
        Ok(through < view.state.revision())
    }

    /// Continues after the entries that were pruned before this audit log had them, and records their revisions.
    async fn skip_gap(&self, from: Revision, anchor: ChainAnchor, state: &State) -> Result<(), Error> {
        // If a restore lost the revision `from`, the database and the state agree only up to the backup.
        let skipped = &state.header().gaps;
        let shared = Revision(skipped.member(skipped.rank(from.0)));
        let mut deleted = self.gaps.deleted(shared, state).await?;
        if shared < from {
            deleted.extend(self.progress.log.created_or_deleted(shared).await?);
        }
        self.forget_deleted(from, &deleted).await?;
        let through = anchor.revision;
        if self.progress.log.project(from, through, &[self.gaps.record(from, anchor)]).await? {
            self.progress.reached.store(through.0, Ordering::Relaxed);
            self.gaps.observer.observe(Observation::AuditGap { after: from, through });
        }
        Ok(())
    }

    /// Removes the roles in deleted projects and environments, so that they do not apply to new resources of the same
    /// name. Runs before the batch is written, so an interrupted removal is repeated with the batch. Until the batch is
    /// written, no role can be granted in a new project of that name (see [`Projector::wait_for_projection`]).
    async fn forget_deleted(&self, from: Revision, deleted: &[DeletedResource]) -> Result<(), Error> {
        if deleted.is_empty() || self.progress.read().await? != from {
            return Ok(());
        }
        self.forget(deleted).await
    }

    pub(super) async fn forget(&self, deleted: &[DeletedResource]) -> Result<(), Error> {
        for gone in deleted {
            self.organisations.forget(gone).await?;
        }
        self.epochs.flush_epochs().await;
        Ok(())
    }

    /// Waits until the roles of earlier projects and environments of the same name are removed. Rights that are
    /// resolved afterwards apply to the current projects and environments.
    pub(super) async fn wait_for_projection(
        &self,
        caller: &AuthorizedCaller,
        project: &ProjectName,
        environments: Option<&BTreeSet<EnvironmentName>>,
    ) -> Result<(), Error> {
        let state = &caller.view.state;
        let Some(created) = state.project(project).map(|project| project.created_revision) else {
            return Err(Error::not_found(ResourceKind::Project, project));
        };
        let named = environments.into_iter().flatten().filter_map(|name| {
            let id = EnvironmentId { project: project.clone(), name: name.clone() };
            state.environment(&id).map(|environment| environment.revision)
        });
        let created = named.fold(created, Revision::max);
        for _ in 0..PROJECTION_BATCHES_MAX {
            // The position of a stopped audit is another cluster's. A resume may still remove roles of this name.
            if let Some(stop) = self.stop().filter(|_| self.reached() < created) {
                return Err(Error::IdentityUnavailable(Some(Box::new(stop))));
            }
            if self.progress.read().await? >= created {
                return Ok(());
            }
            self.project().await?;
        }
        Err(Error::Overloaded(Overload::IdentityDatabase))
    }
}

/// The project or environment whose deletion a record describes.
fn gone(record: &NewAuditRecord) -> Option<DeletedResource> {
    let deletions = [ChangeAction::ProjectDelete, ChangeAction::EnvironmentDelete];
    let action = ChangeAction::parse(&record.action).filter(|action| deletions.contains(action))?;
    DeletedResource::parse(action, &record.resource)
}
