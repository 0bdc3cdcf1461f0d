//! Recognises the two changes that automatic policies exempt from their stages: a kill, and the rollback of the last
//! change. Every write passes here. The verdict goes into the command, and `decide` checks that it still holds.

mod aborts;
mod kill;
mod rollback;

pub(super) use aborts::AbortScope;

use super::writer::Writer;
use crate::candidates::keys_above;
use crate::commit::{ChangeWarning, PlannedArchive, apply_to_copy};
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::request::{ChangeRoute, RequestContext};
use domain::{
    ChangeDirection, Command, Commit, ConfigId, ExemptionKind, Operation, Outcome, Permission, Resource,
    StageExemption, Timestamp,
};
use rollback::RestoredChange;
use std::sync::Arc;

/// What the examination of a command has found.
#[derive(Debug, Default)]
pub(super) struct ExemptionVerdict {
    pub(super) exemption: Option<StageExemption>,
    /// Whether the command is exempt and changes no document, so that it only aborts rollouts.
    pub(super) only_aborts: bool,
    /// Why a rollback is not exempt, if another command would be.
    pub(super) warning: Option<ChangeWarning>,
}

/// A command that the state would accept, were it not for policies and locks.
struct ExaminedChange<'a> {
    ctx: &'a RequestContext,
    before: &'a View,
    after: &'a View,
    /// The layers that it writes or deletes.
    layers: &'a [&'a ConfigId],
    /// `None` if it changes nothing.
    committed: Option<&'a Commit>,
    now: Timestamp,
}

impl Writer {
    /// Examines a command. Reads no document and waits for no other member, unless the command may be exempt.
    pub(super) async fn exemption(
        &self,
        ctx: &RequestContext,
        command: &Command,
    ) -> Result<ExemptionVerdict, Error> {
        // An author who names a plan wants its stages, and a scheduled change will meet other documents than these.
        let is_open = match &ctx.route {
            ChangeRoute::Direct => true,
            ChangeRoute::Propose(terms) => {
                terms.plan.is_none() && terms.window.not_before.is_none() && !self.is_planning
            }
            _ => false,
        };
        let Some(project) = command.properties().project.filter(|_| is_open && command.writes_documents())
        else {
            return Ok(ExemptionVerdict::default());
        };

        // A kill must not take stages because this node does not know of the policy yet.
        let may_kill = kill::writes_only_switches(command);
        let state =
            self.replica.view(if may_kill { Freshness::LINEARIZABLE } else { Freshness::STALE }).await?.state;
        let may_go_back = (is_way_back(ctx) || is_deletion(command))
            && state.policies(project).any(|policy| policy.rules.is_automatic());
        let kind = if may_kill { ExemptionKind::Kill } else { ExemptionKind::Rollback };
        let may_be_exempt = (may_kill || may_go_back)
            && state.grants_exemption_to(kind, &written_layers(command), self.replica.now());
        if may_be_exempt {
            Box::pin(self.examine(ctx, command)).await
        } else {
            Ok(ExemptionVerdict::default())
        }
    }

    async fn examine(&self, ctx: &RequestContext, command: &Command) -> Result<ExemptionVerdict, Error> {
        // Nothing would correct a wrong "no" from a stale view: the change would take stages.
        let before = self.replica.view(Freshness::LINEARIZABLE).await?;
        let without_key = RequestContext { idempotency: None, ..ctx.clone() };
        let proposal = Arc::new(self.proposal(&without_key, command.clone()).await?);
        let (state, applied) = apply_to_copy(ctx, &before, &proposal, ctx.route.authority()).await?;
        let layers = written_layers(command);
        let grants = |kind| before.state.grants_exemption_to(kind, &layers, proposal.at);
        if !matches!(applied.outcome, Outcome::Accepted { .. }) || !grants(ExemptionKind::Kill) {
            return Ok(ExemptionVerdict::default());
        }

        // Without a change there is nothing to approve, so only a writer may abort rollouts in this way.
        let committed = applied.committed.as_ref();
        let direct = RequestContext { route: ChangeRoute::Direct, ..without_key };
        let may_write = |id: &&ConfigId| {
            direct.require(&before, Permission::DocumentWrite, Resource::Config(id), proposal.at).is_ok()
        };
        if committed.is_none() && !layers.iter().all(may_write) {
            return Ok(ExemptionVerdict::default());
        }

        let mut after = View { state: Arc::new(state), ..before.clone() };
        if let Some(committed) = committed {
            after.archive = Arc::new(PlannedArchive::with_configs(before.archive.clone(), committed));
        }
        let change = ExaminedChange {
            ctx,
            before: &before,
            after: &after,
            layers: &layers,
            committed,
            now: proposal.at,
        };
        let exempt = |kind| ExemptionVerdict {
            exemption: Some(StageExemption { kind, checked: before.state.revision() }),
            only_aborts: committed.is_none(),
            warning: None,
        };

        if kill::writes_only_switches(command) && change.is_kill().await? {
            return Ok(exempt(ExemptionKind::Kill));
        }

        // Writing the old content again is no rollback, nor is deleting a config. But a first override has no earlier
        // version, so it is rolled back by its deletion.
        let inherits_again = is_deletion(command) && layers.iter().all(|id| after.state.stack(id).exists());
        if !(is_way_back(ctx) || inherits_again) || !grants(ExemptionKind::Rollback) {
            return Ok(ExemptionVerdict::default());
        }
        // During a rollout, a rollback writes the stable document again.
        let Some(committed) = committed else { return Ok(exempt(ExemptionKind::Rollback)) };

        let takes_stages = || {
            let impact = before.state.impact(&proposal, &committed.events);
            let written = keys_above(&before.state, layers.iter().copied());
            self.impact_on_readers(ctx, &before.state, impact, &written).is_automatic
        };
        Ok(match change.restored_change().await? {
            Some(RestoredChange { is_whole: true, .. }) => exempt(ExemptionKind::Rollback),
            Some(part) if takes_stages() => ExemptionVerdict {
                warning: Some(change.partial_warning(part)),
                ..ExemptionVerdict::default()
            },
            _ => ExemptionVerdict::default(),
        })
    }
}

/// Whether the caller has asked for a rollback or an undo, or retries the request for one.
fn is_way_back(ctx: &RequestContext) -> bool {
    [ctx.direction, ctx.route.direction()].contains(&ChangeDirection::Back)
}

fn is_deletion(command: &Command) -> bool {
    matches!(command.unlayered(), Command::DeleteConfig(_))
}

fn written_layers(command: &Command) -> Vec<&ConfigId> {
    let Command::Transact { operations, .. } = command.unlayered() else { return command.layers() };
    let writes = operations.iter().filter(|operation| !matches!(operation, Operation::Check { .. }));
    writes.map(Operation::id).collect()
}

impl ExaminedChange<'_> {
    /// The configs whose effective documents depend on the layer, before the change or after it.
    fn configs_of(&self, layer: &ConfigId) -> Vec<ConfigId> {
        let depends = |id: &ConfigId| {
            let after = self.after.state.stack(id);
            after.layers.iter().any(|below| below.id == *layer)
                || after.revision != self.before.state.stack(id).revision
        };
        let environments = self.before.state.subtree(&layer.environment_id());
        environments.iter().map(|environment| environment.config(&layer.key)).filter(depends).collect()
    }
}
