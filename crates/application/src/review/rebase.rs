//! Brings a request up to date before it starts: stores its merge with the present documents, or that it is stale.

use super::ChangeRequests;
use super::apply::stale;
use crate::checks::concerns_segments;
use crate::commit::with_digests;
use crate::edits::{MergeVerdict, MergedCommand, merged_command, merged_end, operations_of};
use crate::error::Error;
use crate::ports::View;
use crate::request::{ChangeRoute, RequestContext};
use domain::{
    ChangeCommand, ChangeRequest, ChangeRequestId, Command, Message, Operation, OvertakingChange, Rejection,
    RequestRebase,
};

impl ChangeRequests {
    /// The command of a request with edits, merged with the second view. Fails if it is overtaken in the first.
    pub(super) async fn merge(
        &self,
        ctx: &RequestContext,
        views: [&View; 2],
        request: &ChangeRequest,
        stored: &Command,
    ) -> Result<MergedCommand, Error> {
        if request.ends().is_some() {
            return merged_end(ctx, views[1], request, stored).await;
        }
        match merged_command(ctx, views, request, stored).await? {
            MergeVerdict::Merged(merged) => Ok(merged),
            MergeVerdict::Overtaken(by) => {
                if matches!(ctx.route, ChangeRoute::Apply(_)) && !ctx.dry_run {
                    self.stop(&request.id, Some(by), Message::default()).await?;
                }
                Err(stale(&request.id))
            }
        }
    }

    /// Stores the merged command in place of `stored`, unless that is still right. Returns whether it has.
    pub(super) async fn rebase(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &ChangeRequest,
        stored: &Command,
        merged: MergedCommand,
    ) -> Result<bool, Error> {
        let is_outdated = merged.differs || view.state.needs_rebase(request);
        if ctx.dry_run || !(is_outdated || concerns_segments(&view.state, &merged.command)) {
            return Ok(false);
        }
        // The environments of the end of a temporary change may all be gone.
        if merged.command.layers().is_empty() {
            self.stop(&request.id, None, Message::parse("its environments were deleted").unwrap_or_default())
                .await?;
            return Ok(true);
        }

        let id = request.id.clone();
        let checking =
            RequestContext { route: ChangeRoute::Rebase(id.clone()), idempotency: None, ..ctx.clone() };
        let command = self.check_again(&checking, view.clone(), &id, merged.command).await?.command;
        if !is_outdated && has_same_documents(&command, stored) {
            return Ok(false);
        }

        let system = self.replica.system_context();
        let rebase = RequestRebase {
            id,
            digest: request.digest,
            read: view.state.revision(),
            command: Box::new(with_digests(&system, command).await?),
            needs_stages: merged.needs_stages,
        };
        self.committer.commit(&system, Command::Change(ChangeCommand::Rebase(rebase))).await.map(|_| true)
    }

    /// Records that a request is stale, or withdraws it for a reason. Does nothing if it has ended or started meanwhile.
    pub(super) async fn stop(
        &self,
        id: &ChangeRequestId,
        overtaken: Option<OvertakingChange>,
        reason: Message,
    ) -> Result<(), Error> {
        let command = ChangeCommand::Stop { id: id.clone(), overtaken: overtaken.map(Box::new), reason };
        match self.committer.commit(&self.replica.system_context(), Command::Change(command)).await {
            Ok(_) | Err(Error::Rejected(Rejection::Review(_))) => Ok(()),
            Err(error) => Err(error),
        }
    }
}

fn has_same_documents(one: &Command, other: &Command) -> bool {
    let [one, other] = [one, other].map(operations_of);
    let is_same = |pair: (&Operation, &Operation)| match pair {
        (Operation::Put(one), Operation::Put(other)) => one.id == other.id && one.content == other.content,
        (one, other) => one.id() == other.id(),
    };
    one.len() == other.len() && one.iter().zip(&other).all(is_same)
}
