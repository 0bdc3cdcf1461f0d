//! Tells the author of a kill or a rollback which rollouts it has aborted.

use crate::commit::{ChangeResult, ChangeWarning, WarningCode};
use crate::replica::LocalReplica;
use crate::request::{ChangeRoute, RequestContext};
use domain::{Command, Ending, ProjectName, Receipt, Revision, StageExemption, State};

/// Where to look for the rollouts that a command aborts.
#[derive(Debug)]
pub(in crate::write) struct AbortScope {
    project: ProjectName,
    /// A command that does nothing gets the present revision, which may be that of an earlier abort.
    since: Revision,
}

impl AbortScope {
    /// `None` unless the command is exempt, or applies a request that may be.
    pub(in crate::write) fn of(
        ctx: &RequestContext,
        command: &Command,
        exemption: Option<StageExemption>,
    ) -> Option<Self> {
        let since = match ctx.route {
            ChangeRoute::Apply(_) => Revision::default(),
            _ => exemption?.checked,
        };
        Some(Self { project: command.properties().project?.clone(), since })
    }

    /// The warnings about a committed change. It is made, so a node that lags must not fail it.
    pub(in crate::write) async fn warnings(
        &self,
        replica: &LocalReplica,
        changed: &ChangeResult<Receipt>,
    ) -> Vec<ChangeWarning> {
        let after = changed.state_after(replica).await;
        after.map_or_default(|after| self.warnings_at(&after, changed.revision))
    }

    /// The warnings about the change that has this revision in the state.
    pub(in crate::write) fn warnings_at(&self, after: &State, revision: Revision) -> Vec<ChangeWarning> {
        let aborted = after.changes(&self.project).filter(|request| {
            let end = request.end.as_ref().filter(|end| end.ending == Ending::Aborted);
            revision > self.since && end.is_some_and(|end| end.revision == revision)
        });
        aborted
            .map(|request| format!("this change aborts the rollout of change request {}", request.id.number))
            .map(|message| ChangeWarning::new(WarningCode::RolloutAborted, message))
            .collect()
    }
}
