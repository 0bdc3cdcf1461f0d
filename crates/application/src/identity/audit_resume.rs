//! Makes the audit log follow this cluster again, after another cluster has written to it.

use super::audit_source::AuditLogStatus;
use super::audit_trail::AuditedAction;
use super::{Audit, AuditAction};
use crate::error::{AuditStop, Error};
use crate::ports::identity::{DeletedResource, Observation, UseKind};
use crate::ports::{Freshness, Overload};
use crate::request::RequestContext;
use domain::{Permission, Resource, Revision};

/// What resuming the audit has done.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct AuditResumption {
    /// If false, nothing was changed.
    pub was_stopped: bool,
    /// The log gets all changes after this revision.
    pub after: Revision,
    /// The number of projects and environments that only the other cluster had. Their roles were removed.
    pub foreign_scopes: u64,
}

impl Audit {
    /// Moves the log's position back to the last change that it has of this cluster. The records of the other cluster
    /// stay, because the hash chain covers them. Requires `cluster:member:write` on the platform, and fails while the
    /// other cluster runs.
    pub async fn resume(&self, ctx: &RequestContext) -> Result<AuditResumption, Error> {
        self.callers.require_for_change(ctx, Permission::ClusterWrite, Resource::Platform).await?;
        let projector = &self.projector;
        let position = projector.progress.read().await?;
        match projector.log_status().await? {
            AuditLogStatus::Stopped(AuditStop::OtherHistory) => {}
            AuditLogStatus::Stopped(stop) => return Err(Error::AuditStopped(stop)),
            AuditLogStatus::Unknown => return Err(Error::NoLeader),
            AuditLogStatus::Follows { after, .. } => {
                return Ok(AuditResumption { was_stopped: false, after, foreign_scopes: 0 });
            }
        }

        // Nothing can be granted in a project before it exists, so the roles are listed before the state is read.
        let named = projector.gaps.named().await?;
        let view = self.callers.replica.view(Freshness::LINEARIZABLE).await?;
        let is_foreign = |scope: &DeletedResource| match scope {
            DeletedResource::Project(name) => view.state.project(name).is_none(),
            DeletedResource::Environment(id) => {
                view.state.project(&id.project).is_some() && view.state.environment(id).is_none()
            }
        };
        let foreign: Vec<DeletedResource> = named.into_iter().filter(is_foreign).collect();

        // These roles would apply to a later project or environment of the same name. They go first, because a resume
        // that has moved the position cannot be repeated.
        projector.forget(&foreign).await?;

        // 0.4.0 pruned its chain while the audit had stopped. The projector would take that gap for the sign of an old
        // dump, and remove the roles in all newer projects.
        let complete = projector.source.complete_through(&view).await?;
        let anchor = view.state.header().chain_anchor.filter(|anchor| anchor.revision > complete);
        let after = anchor.map_or(complete, |anchor| anchor.revision);
        let gap = anchor.map(|anchor| projector.gaps.record(complete, anchor));
        if !self.trail.log.project(position, after, gap.as_slice()).await? {
            return Err(Error::Overloaded(Overload::IdentityDatabase));
        }
        if gap.is_some() {
            self.trail.observer.observe(Observation::AuditGap { after: complete, through: after });
        }

        let resumed = AuditedAction::done(AuditAction::AuditResume, "platform")
            .with("from_revision", position)
            .with("to_revision", after)
            .with("removed_roles_in", foreign.iter().map(name_of).collect::<Vec<_>>().join(" "));
        self.trail.audit_action(ctx, resumed).await;
        projector.source.record_use(UseKind::Audited, &view.state).await?;
        projector.log_status().await?;
        Ok(AuditResumption { was_stopped: true, after, foreign_scopes: foreign.len() as u64 })
    }

    /// Fails if the changes of this cluster do not reach the audit log.
    pub(super) async fn require_following(&self) -> Result<(), Error> {
        match self.projector.log_status().await? {
            AuditLogStatus::Stopped(stop) => Err(Error::AuditStopped(stop)),
            AuditLogStatus::Follows { .. } | AuditLogStatus::Unknown => Ok(()),
        }
    }

    /// Fails while another running cluster uses the database.
    pub(crate) async fn require_own_database(&self) -> Result<(), Error> {
        self.projector.source.running_other().await?.map_or(Ok(()), |stop| Err(Error::AuditStopped(stop)))
    }
}

fn name_of(scope: &DeletedResource) -> String {
    match scope {
        DeletedResource::Project(name) => name.to_string(),
        DeletedResource::Environment(id) => format!("{}/{}", id.project, id.name),
    }
}
