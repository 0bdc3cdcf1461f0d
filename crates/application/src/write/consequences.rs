//! Works out what a write means for the other requests and the guards on its keys, for temporary changes and for the marks of files.

use super::writer::Writer;
use crate::commit::{ChangeWarning, PlannedArchive, ScheduledView, WarningCode, apply_to_copy, stop_warning};
use crate::edits::{
    TemporaryTerms, has_whole_inverse, operations_of, overtaking_change, stored_command, temporary_effects,
};
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::request::{ChangeRoute, QueueManner, RequestContext, yield_now};
use domain::limits::WAITING_GUARDS_PER_PROJECT_MAX;
use domain::{
    Actor, ChangeDirection, ChangeRequest, ChangeRequestId, Command, Commit, ConfigId, EarlierStep,
    EditTerms, ExemptionKind, FORMAT_VERSION_MAX, Operation, OvertakeKind, OvertakingChange, State,
    WriteConsequences,
};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Maximum number of open requests that one write is compared with. The others are judged when their turn comes.
const COMPARED_REQUESTS_MAX: usize = 32;
/// Maximum size of their commands, in bytes.
const COMPARED_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// What a write brings about beside its documents.
#[derive(Default)]
pub(super) struct ExaminedWrite {
    /// `None` if there are none, or if the write only becomes a request or starts a rollout.
    pub(super) consequences: Option<Box<WriteConsequences>>,
    /// Names the requests that it makes stale.
    pub(super) warnings: Vec<ChangeWarning>,
}

impl Writer {
    /// The context of a proposal, with the terms that follow from its command; `None` on any other route.
    pub(super) async fn with_edit_terms(
        &self,
        ctx: &RequestContext,
        command: &Command,
    ) -> Result<Option<Box<RequestContext>>, Error> {
        let (ChangeRoute::Propose(terms), Some(project)) = (&ctx.route, command.properties().project) else {
            return Ok(None);
        };
        let view = self.replica.view(Freshness::STALE).await?;
        let state = &view.state;
        if !state.has_edits() {
            return Ok(None);
        }

        // This node may have learnt of the format version after the command was prepared.
        let retried = terms
            .retries
            .and_then(|number| state.change(&ChangeRequestId { project: project.clone(), number }));
        let has_edits = operations_of(command)
            .first()
            .is_some_and(|first| !matches!(first, Operation::Put(write) if write.edit.is_none()))
            && retried.is_none_or(ChangeRequest::has_edits);
        let options = ctx.write_options();
        let edit = EditTerms {
            has_edits,
            start: terms.start,
            duration_ms: options.duration_ms,
            stop: stop_of(ctx, command).or(terms.edit.as_ref().and_then(|retried| retried.stop)),
            files: options.files.clone(),
            read_in: Box::pin(self.read_in(ctx, &view, project, command)).await?,
        };
        let terms = domain::RequestTerms { edit: Some(edit), ..(**terms).clone() };
        Ok(Some(Box::new(RequestContext { route: ChangeRoute::Propose(Box::new(terms)), ..ctx.clone() })))
    }

    /// Examines a write. It reads no document unless a request or a temporary change concerns one of its keys.
    pub(super) async fn examine_write(
        &self,
        ctx: &RequestContext,
        command: &Command,
    ) -> Result<ExaminedWrite, Error> {
        let options = ctx.write_options();
        if !command.writes_documents() && options.duration_ms.is_some() {
            return Err(Error::Invalid {
                field: "for_seconds",
                message: "only a change to documents can be temporary".to_owned(),
            });
        }
        let Some(project) = command.properties().project.filter(|_| command.writes_documents()) else {
            return Ok(ExaminedWrite::default());
        };

        // What was stopped must not come back because this node lags.
        let is_stop = matches!(ctx.route, ChangeRoute::Emergency(_)) || stop_of(ctx, command).is_some();
        let is_plain = ctx.route == ChangeRoute::Direct && !is_stop && options.duration_ms.is_none();
        let view =
            self.replica.view(if is_plain { Freshness::STALE } else { Freshness::LINEARIZABLE }).await?;
        if !view.state.has_edits() {
            if options.duration_ms.is_none() {
                return Ok(ExaminedWrite::default());
            }
            self.committer.require_version(FORMAT_VERSION_MAX).await?;
        }
        let mut active = view.state.open_changes_of(project).chain(view.state.guards_of(project));
        if is_plain && ctx.options.is_none() && active.next().is_none() {
            return Ok(ExaminedWrite::default());
        }

        // A plan only names what its steps would stop.
        let mut examined = Box::pin(self.consequences(ctx, &view, command)).await?;
        examined.consequences.take_if(|_| self.is_planning);
        Ok(examined)
    }

    async fn consequences(
        &self,
        ctx: &RequestContext,
        view: &View,
        command: &Command,
    ) -> Result<ExaminedWrite, Error> {
        let state = &view.state;
        let options = ctx.write_options();
        let own = match &ctx.route {
            ChangeRoute::Apply(id) | ChangeRoute::Finish(id, ..) | ChangeRoute::Review(id) => {
                state.change(id)
            }
            _ => None,
        };
        let terms = own.and_then(|own| own.edit.as_ref()).map(|edit| &edit.terms);
        let number = own.map(|own| own.id.number);

        let stop = match terms.map_or_else(|| stop_of(ctx, command), |terms| terms.stop) {
            _ if matches!(ctx.route, ChangeRoute::Emergency(_)) => Some(OvertakeKind::Emergency),
            Some(ExemptionKind::Kill) => Some(OvertakeKind::Kill),
            Some(ExemptionKind::Rollback) => Some(OvertakeKind::Rollback),
            None => None,
        };
        let mut consequences = WriteConsequences {
            takes_turn: ctx.route == ChangeRoute::Direct
                && stop.is_none()
                && ctx.direction == ChangeDirection::Forward
                && options.turn.as_ref().is_some_and(|turn| turn.manner != QueueManner::Never),
            stop,
            files: file_marks(ctx, state, terms),
            ..WriteConsequences::default()
        };

        let duration_ms = terms.map_or(options.duration_ms, |terms| terms.duration_ms);
        let now = self.replica.now();
        let temporary =
            TemporaryTerms { duration_ms, is_rollback: stop == Some(OvertakeKind::Rollback), now };
        if ctx.route.is_proposal() {
            // Its end is worked out when it is applied. This only refuses what cannot be temporary.
            if duration_ms.is_some() {
                let ahead = ScheduledView::of(ctx, view.clone(), &command.layers(), now).await?.view;
                temporary_effects(ctx, &ahead, command, own, temporary).await?;
            }
        } else if !matches!(ctx.route, ChangeRoute::Review(_)) {
            let effects = temporary_effects(ctx, view, command, own, temporary).await?;
            consequences.released = effects.released;
            consequences.end = effects.end;
        }

        let near = state.layers_near(command.layers());
        let starts_rollout =
            matches!(ctx.route, ChangeRoute::Apply(_)) && own.is_some_and(ChangeRequest::starts_rollout);
        let is_written = !ctx.route.is_proposal() && !starts_rollout;
        if is_written && !ctx.dry_run && matches!(stop, None | Some(OvertakeKind::Emergency)) {
            consequences.kept_guards = Box::pin(self.kept_guards(ctx, view, command, &near)).await?;
        }

        // A step meets other documents than these.
        let is_ahead =
            ctx.route.schedule().is_some() || own.is_some_and(|own| own.awaited().next().is_some());
        let stopped = if is_ahead || own.is_some_and(|own| own.ends().is_some()) {
            Vec::new()
        } else if stop.is_some() {
            state.stopped_by(&near, number)
        } else {
            let waiting = state.waiting_on(&near, number);
            consequences.overtaken = self.overtaken(ctx, view, command, own, &waiting).await?;
            let is_overtaken = |request: &&ChangeRequest| {
                consequences.overtaken.iter().any(|(number, _)| *number == request.id.number)
            };
            waiting.into_iter().filter(is_overtaken).collect()
        };

        let replaced = if let ChangeRoute::Propose(terms) = &ctx.route { terms.replaces } else { None };
        // A plain proposal stops nothing yet. Its review, and the answer to its start, name what it will stop.
        let is_told = stop.is_some() || ctx.dry_run || !ctx.route.is_proposal();
        let stopped = stopped.into_iter().filter(|request| {
            Some(request.id.number) != replaced && (is_told || request.window.not_before.is_some())
        });
        let warnings = stopped.map(|request| self.stale_warning(ctx, state, request)).collect();
        let has_effect = is_written && consequences != WriteConsequences::default();
        Ok(ExaminedWrite { consequences: has_effect.then(|| Box::new(consequences)), warnings })
    }

    /// The waiting requests whose values the command changes. `own` is its request.
    async fn overtaken(
        &self,
        ctx: &RequestContext,
        view: &View,
        command: &Command,
        own: Option<&ChangeRequest>,
        waiting: &[&ChangeRequest],
    ) -> Result<Vec<(u64, OvertakingChange)>, Error> {
        let is_own = |step: &EarlierStep| own.is_some_and(|own| own.id.number == step.number);
        // A request of the queue comes after those that are in it already.
        let comes_later = |other: &ChangeRequest| {
            let takes_turn =
                ctx.write_options().turn.as_ref().is_some_and(|turn| turn.manner != QueueManner::Never);
            let is_queued = (takes_turn || ctx.route.after_others().is_some())
                && view.state.is_queued(other, self.replica.now());
            let is_built_on =
                own.is_some_and(|own| own.predecessors().any(|step| step.number == other.id.number));
            is_queued || (is_built_on && ctx.dry_run)
        };
        let mut bytes = 0;
        let compared: Vec<_> = waiting
            .iter()
            .filter(|other| other.has_edits() && !other.predecessors().any(is_own) && !comes_later(other))
            .take(COMPARED_REQUESTS_MAX)
            .take_while(|other| {
                bytes += other.body_bytes;
                bytes <= COMPARED_BYTES_MAX
            })
            .collect();
        if compared.is_empty() {
            return Ok(Vec::new());
        }

        let Some((after, committed)) = self.view_after(ctx, view, command).await? else {
            return Ok(Vec::new());
        };

        let mut overtaken = Vec::new();
        for other in compared {
            let Some(mut by) =
                overtaking_change(ctx, &after, other, &stored_command(view, &other.id)?).await?
            else {
                continue;
            };
            // The copy has applied the bare command, so its history does not name the request.
            let is_this_change =
                committed.config_revisions().any(|new| new.id == by.layer && Some(new.version) == by.version);
            if let Some(own) = own.filter(|_| is_this_change) {
                by = OvertakingChange { by: Some(own.author.clone()), number: Some(own.id.number), ..by };
            }
            overtaken.push((other.id.number, by));
        }
        Ok(overtaken)
    }

    /// The guards on these layers that can still undo their changes after the command. Any other guard there ends with it.
    async fn kept_guards(
        &self,
        ctx: &RequestContext,
        view: &View,
        command: &Command,
        near: &BTreeSet<ConfigId>,
    ) -> Result<Vec<u64>, Error> {
        let guards = near.first().into_iter().flat_map(|id| view.state.guards_of(&id.project));
        let is_near = |guard: &&ChangeRequest| {
            (guard.has_edits() || guard.has_skipped_bakes())
                && guard.changed_layers().any(|id| near.contains(id))
        };
        let guards: Vec<_> =
            guards.filter(is_near).take(COMPARED_REQUESTS_MAX + WAITING_GUARDS_PER_PROJECT_MAX).collect();
        if guards.is_empty() {
            return Ok(Vec::new());
        }

        let Some((after, _)) = self.view_after(ctx, view, command).await? else { return Ok(Vec::new()) };
        let mut kept = Vec::new();
        for guard in guards {
            kept.extend(has_whole_inverse(&after, guard).then_some(guard.id.number));
            yield_now().await;
        }
        Ok(kept)
    }

    /// `None` if a copy of the state refuses the command, and so will the commit.
    pub(super) async fn view_after(
        &self,
        ctx: &RequestContext,
        view: &View,
        command: &Command,
    ) -> Result<Option<(View, Commit)>, Error> {
        let without_key = RequestContext { idempotency: None, ..ctx.clone() };
        let proposal = Arc::new(self.proposal(&without_key, command.clone()).await?);
        let (state, applied) = apply_to_copy(ctx, view, &proposal, ctx.route.authority()).await?;
        Ok(applied.committed.map(|committed| {
            let archive = Arc::new(PlannedArchive::with_configs(view.archive.clone(), &committed));
            (View { state: Arc::new(state), archive, stale_for_ms: None }, committed)
        }))
    }

    fn stale_warning(&self, ctx: &RequestContext, state: &State, request: &ChangeRequest) -> ChangeWarning {
        if request.window.not_before.is_some() {
            return stop_warning(ctx, state, request, self.replica.now(), false);
        }
        let message = format!(
            "with this change, change request {} is stale, and will not be applied",
            request.id.number
        );
        ChangeWarning::new(WarningCode::Overtaken, message)
    }
}

/// Whether the command is a kill or a rollback. An undo is neither: it takes back only its own values.
fn stop_of(ctx: &RequestContext, command: &Command) -> Option<ExemptionKind> {
    if ctx.direction == ChangeDirection::Back {
        let is_undo = ctx.write_options().is_undo || matches!(ctx.route, ChangeRoute::Undo(_));
        return (!is_undo).then_some(ExemptionKind::Rollback);
    }
    let is_kill = |write: &domain::ConfigWrite| write.edit.as_ref().is_some_and(|edit| edit.is_kill);
    let only_kills = match command.unlayered() {
        Command::PutConfig { write, .. } => is_kill(write),
        other => {
            let operations = other.properties().operations;
            let mut writes = operations
                .iter()
                .filter(|operation| !matches!(operation, Operation::Check { .. }))
                .peekable();
            writes.peek().is_some()
                && writes.all(|operation| matches!(operation, Operation::Put(write) if is_kill(write)))
        }
    };
    only_kills.then_some(ExemptionKind::Kill)
}

/// The marks that the write sets. After a guard has undone a commit, the folder is in charge again. After a person has,
/// the config counts as changed outside the folder.
fn file_marks(ctx: &RequestContext, state: &State, terms: Option<&EditTerms>) -> Vec<domain::FileMarkChange> {
    match &ctx.route {
        ChangeRoute::Undo(undo) if ctx.actor == Actor::System => {
            let edit = state.change(&undo.id).and_then(|request| request.edit.as_ref());
            edit.map_or_default(|edit| edit.earlier_files.clone())
        }
        _ => terms.map_or(&ctx.write_options().files, |terms| &terms.files).clone(),
    }
}
