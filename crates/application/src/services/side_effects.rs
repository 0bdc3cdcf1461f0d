//! Use cases that also change identity data or write to the audit log, if the node has an identity database.

use super::Application;
use crate::error::Error;
use crate::request::RequestContext;
use crate::write::WriteOutcome;
use domain::{MemberId, ProjectName, Revision};

/// The result of a transfer of the leadership.
#[derive(Clone, Copy, Debug)]
pub struct TransferredLeadership {
    pub leader: MemberId,
    /// The revision at which the permission was checked.
    pub revision: Revision,
}

impl Application {
    /// Deletes a project without configs, and the roles in it. If the identity database is not available, the roles are
    /// removed later, when the deletion is copied to the audit log. Either way, a new project of the same name does not
    /// inherit the roles.
    pub async fn delete_project(
        &self,
        ctx: &RequestContext,
        project: ProjectName,
    ) -> Result<WriteOutcome<()>, Error> {
        let changed = self.projects.delete(ctx, project.clone()).await?;
        if matches!(changed, WriteOutcome::Changed(_))
            && !ctx.dry_run
            && let Some(identity) = &self.identity
            && let Err(error) = identity.organisations.forget_project(&project).await
        {
            tracing::warn!(%error, %project, "roles of a deleted project not removed yet: retried when the audit catches up");
        }
        Ok(changed)
    }

    /// Transfers the leadership to this member, or to any member that has caught up, and audits the transfer.
    pub async fn transfer_leadership(
        &self,
        ctx: &RequestContext,
        to: Option<MemberId>,
    ) -> Result<TransferredLeadership, Error> {
        let (leader, revision) = self.cluster.transfer_leadership(ctx, to).await?;
        if let Some(identity) = &self.identity {
            identity.audit.record_leader_transfer(ctx, leader).await;
        }
        Ok(TransferredLeadership { leader, revision })
    }
}
