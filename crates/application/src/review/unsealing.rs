//! Change requests and seals: when a request that unseals values gets their plaintext, and what readers of requests see.

use super::ChangeRequests;
use crate::commit::{Effect, add_differences};
use crate::error::Error;
use crate::ports::View;
use crate::request::{ChangeRoute, RequestContext, yield_now};
use crate::secrets::{HistoryCover, hide_unsealed, label_unsealed};
use domain::{ChangeRequest, ChangeRequestId, Command, ResourceKind, Revision};
use std::collections::BTreeMap;

impl ChangeRequests {
    /// Gives the command of a request its plaintext, if this step writes the documents.
    pub(super) async fn unseal_if_due(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ChangeRequestId,
        mut command: Command,
    ) -> Result<Command, Error> {
        let starts_rollout = view.state.change(id).is_some_and(domain::ChangeRequest::starts_rollout);
        if ctx.dry_run
            || starts_rollout
            || command.writes_mut().iter().all(|write| write.sealing.deferred.is_none())
        {
            return Ok(command);
        }

        // Schemas and contracts quote ordinary values, so they first check the sealed documents.
        let review = RequestContext { dry_run: true, route: ChangeRoute::Review(id.clone()), ..ctx.clone() };
        let checked = self.check_again(&review, view.clone(), id, command.clone()).await?;
        self.writer.commit(&review, checked.command).await?;

        for write in command.writes_mut() {
            self.writer.sealer(ctx, view).unseal_deferred(write).await?;
        }
        Ok(command)
    }

    /// Hides the stored plaintext that the caller may not read. Returns whether there was any.
    pub(super) fn hide_plaintext(
        &self,
        ctx: &RequestContext,
        view: &View,
        command: &mut Command,
    ) -> Result<bool, Error> {
        let mut is_hidden = false;
        for write in command.writes_mut().into_iter().filter(|write| write.sealing.exposes_plaintext()) {
            if self.writer.checks.secrets.reveal_stored(ctx, view, &write.id).is_err() {
                hide_unsealed(write)?;
                is_hidden = true;
            }
        }
        Ok(is_hidden)
    }

    /// Withholds the plaintext that the stored documents of a request have at pointers which are sealed now.
    pub(super) async fn cover_effects(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &ChangeRequest,
        effects: &mut [Effect],
    ) -> Result<(), Error> {
        let cover = HistoryCover { replica: &self.replica, ctx, view };
        let layers: BTreeMap<_, _> = request.layers().map(|id| (id.to_string(), id)).collect();
        for effect in effects {
            let Some(id) = layers.get(&effect.name).filter(|_| effect.kind == ResourceKind::Config) else {
                continue;
            };
            effect.before = cover.document(id, Revision(0), effect.before.take()).await?;
            effect.after = cover.document(id, Revision(0), effect.after.take()).await?;
        }
        Ok(())
    }
}

/// Shows in the effects of a request which secrets it unseals.
pub(super) async fn label_effects(
    ctx: &RequestContext,
    effects: &mut [Effect],
    command: &mut Command,
) -> Result<(), Error> {
    let mut writes = command.writes_mut();
    writes.retain(|write| write.sealing.deferred.is_some());
    for write in &writes {
        let of_key = effects
            .iter_mut()
            .filter(|effect| effect.name.splitn(3, '/').last() == Some(write.id.key.as_str()));
        for effect in of_key {
            if let Some(after) = &mut effect.after {
                label_unsealed(after, write)?;
            } else if effect.from_version.is_none() && effect.difference.take().is_some() {
                // The diff was made from contents that are no longer at hand, and lacks the labels.
                effect.is_too_large = true;
            }
            yield_now().await;
        }
    }
    if writes.is_empty() { Ok(()) } else { add_differences(ctx, effects).await }
}
