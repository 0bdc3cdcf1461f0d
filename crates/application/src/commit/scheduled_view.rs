//! The state that a scheduled or queued change will meet: the present one, after the earlier requests on its configs.

use super::planned_archive::PlannedArchive;
use crate::edits::{EditBasis, KillHandling, LayerDocument, merged_document, record_edit, records_edit};
use crate::error::Error;
use crate::ports::View;
use crate::request::{ChangeRoute, QueueManner, RequestContext};
use domain::{
    ChangeKind, ChangeRequest, ChangeRequestId, ConfigId, ConfigKey, ConfigWrite, EnvironmentId,
    Precondition, QueueSelection, ReviewRefusal, State, Timestamp,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(crate) struct ScheduledView {
    pub(crate) view: View,
    /// The present view, if there are earlier requests.
    present: Option<View>,
}

impl ScheduledView {
    /// The view for a change to these layers. It differs from `view` only for a proposal or a review that comes after
    /// other requests.
    pub(crate) async fn of(
        ctx: &RequestContext,
        view: View,
        layers: &[&ConfigId],
        now: Timestamp,
    ) -> Result<Self, Error> {
        let state = view.state.clone();
        let near = || state.layers_near(layers.iter().copied().chain(state.segment_inputs(layers)));

        let turn = ctx.write_options().turn.as_ref().map(|turn| &turn.terms);
        if let Some(read) = ctx.route.after_others().or(turn).and_then(|terms| terms.schedule_revision) {
            require_listing(ctx, &state, layers, now)?;
            if read > state.revision() || state.is_rescheduled(&near(), read) {
                return Err(Error::Rejected(ReviewRefusal::Rescheduled.into()));
            }
        }
        if ctx.route.schedule().is_some() {
            require_listing(ctx, &state, layers, now)?;
        }

        let is_ahead = ctx.route.after_others().is_some() || matches!(ctx.route, ChangeRoute::Review(_));
        let steps = if is_ahead { earlier_requests(ctx, &state, layers, &near(), now) } else { Vec::new() };
        if steps.is_empty() {
            return Ok(Self { view, present: None });
        }
        if ctx.write_options().passed_turn == Some(QueueManner::IfAutomatic)
            && let Some(manual) =
                steps.iter().find(|step| step.is_rolling() && !state.is_automatic(step, now))
        {
            return Err(Error::Rejected(ReviewRefusal::RolloutInProgress(manual.id.number).into()));
        }

        // The view would show the caller the documents of that step.
        if let Some(hidden) = steps.iter().find(|step| !state.may_read_change(ctx.principal(), step, now)) {
            return Err(Error::Rejected(ReviewRefusal::HiddenStep(hidden.id.number).into()));
        }

        let bytes =
            usize::try_from(steps.iter().map(|step| step.body_bytes).sum::<u64>()).unwrap_or(usize::MAX);
        let steps: Vec<_> = steps.into_iter().cloned().collect();
        let (near, present) = (near(), view.clone());
        let view = Box::pin(ctx.work(bytes, move || after_steps(view, &steps, &near))).await??;
        Ok(Self { view, present: Some(present) })
    }

    /// Whether an earlier request changes this layer. A write that repeats it still becomes a request, because the
    /// caller would take "unchanged" for the present document.
    pub(crate) fn changes(&self, id: &ConfigId) -> bool {
        self.present
            .as_ref()
            .is_some_and(|present| present.state.layer_changed(id) != self.view.state.layer_changed(id))
    }

    /// The precondition to store. If there are earlier requests, the caller may name the present version or the one
    /// that they leave. Either becomes `Any`: the request is protected by becoming stale.
    pub(crate) fn expected(&self, id: &ConfigId, given: Precondition) -> Precondition {
        let is_met = |present: &View| present.state.meets(id, given) || self.view.state.meets(id, given);
        if self.present.as_ref().is_some_and(is_met) { Precondition::Any } else { given }
    }

    /// Gives a sealed write its edit, if it needs one. `given` is the precondition of the caller.
    pub(crate) async fn add_edit(
        &self,
        ctx: &RequestContext,
        write: &mut ConfigWrite,
        given: Precondition,
        may_be_skipped: bool,
        kill: KillHandling,
    ) -> Result<(), Error> {
        if !records_edit(ctx, &self.view.state, &write.id, &write.content) {
            return Ok(());
        }
        // The server applies a patch to the document after the earlier requests. Any other write shows by its
        // precondition which document its author has read.
        let has_read_ahead = write.kind == ChangeKind::Patch
            || matches!(given, Precondition::Any | Precondition::Present)
            || ctx.route.after_others().is_some_and(|terms| terms.schedule_revision.is_some());
        let present =
            self.present.as_ref().filter(|present| !has_read_ahead && present.state.meets(&write.id, given));
        let basis = EditBasis { ahead: &self.view, present, given, keeps_kill: kill == KillHandling::Kept };
        Box::pin(record_edit(ctx, basis, write, may_be_skipped)).await
    }
}

/// A caller without a right in the project learns nothing of its requests.
fn require_listing(
    ctx: &RequestContext,
    state: &State,
    layers: &[&ConfigId],
    now: Timestamp,
) -> Result<(), Error> {
    let Some(first) = layers.first() else { return Ok(()) };
    state.may_list_changes(ctx.principal(), &first.project, now).map_err(Error::Rejected)
}

/// The requests that will be applied before the change on this route, in their order. `near` includes the segments of
/// its flags.
fn earlier_requests<'a>(
    ctx: &RequestContext,
    state: &'a State,
    layers: &[&ConfigId],
    near: &BTreeSet<ConfigId>,
    now: Timestamp,
) -> Vec<&'a ChangeRequest> {
    if let ChangeRoute::Review(id) = &ctx.route {
        let Some(own) = state.change(id).filter(|own| !own.is_rolling()) else { return Vec::new() };
        let mut earlier = state.steps_on(near, None);
        earlier.retain(|step| own.awaited().any(|number| number == step.id.number));
        let is_built_on = |other: &&ChangeRequest| {
            own.edit.iter().flat_map(|edit| &edit.builds_on).any(|step| step.number == other.id.number)
                && state.may_read_change(ctx.principal(), other, now)
        };
        earlier.extend(state.pending_on(near, now).into_iter().filter(is_built_on));
        return earlier;
    }

    let Some(terms) = ctx.route.after_others() else { return Vec::new() };
    if terms.window.not_before.is_some() {
        let mut steps = state.steps_on(near, terms.replaces);
        steps.retain(|step| step.window.not_before <= terms.window.not_before);
        return steps;
    }

    let retried = layers.first().zip(terms.retries);
    let retried = retried
        .and_then(|(id, number)| state.change(&ChangeRequestId { project: id.project.clone(), number }));
    if !state.has_edits() || retried.is_some_and(|old| !old.has_edits()) {
        return Vec::new();
    }
    // The queue is the one that `decide` finds. A flag gets the copies of its segments when it starts.
    let selection = QueueSelection {
        who: ctx.principal(),
        near: &state.layers_near(layers.iter().copied()),
        replaces: terms.replaces,
        of_folder: if ctx.write_options().files.is_empty() { &[] } else { layers },
    };
    state.queue_before(selection, now)
}

fn after_steps(mut view: View, steps: &[ChangeRequest], near: &BTreeSet<ConfigId>) -> Result<View, Error> {
    for step in steps {
        let mut command = view.archive.change_body(&step.id.body())?.ok_or(Error::Contended)?.command;
        let mut documents = BTreeMap::new();
        for write in command.writes_mut().into_iter().filter(|write| near.contains(&write.id)) {
            // Its document may be shown only once it is applied.
            if !write.sealing.unsealed.is_empty() {
                return Err(Error::Rejected(ReviewRefusal::UnsealingStep(step.id.number).into()));
            }
            let layer = LayerDocument::present(&view, &write.id)?;
            documents.insert(write.id.clone(), merged_document(&layer, write)?);
        }

        let mut state = State::clone(&view.state);
        let commit = state.anticipate(step, near, &documents);
        view.archive = Arc::new(PlannedArchive::with_configs(view.archive, &commit));
        view.state = Arc::new(state);
    }
    Ok(view)
}

/// For an operation that is worked out from the present documents of the selected keys: fails if it is scheduled, and an
/// earlier step changes one of them.
pub(crate) fn require_first_step(
    ctx: &RequestContext,
    state: &State,
    environment: &EnvironmentId,
    selects: impl Fn(&ConfigKey) -> bool,
) -> Result<(), Error> {
    let Some(terms) = ctx.route.schedule() else { return Ok(()) };
    let scheduled = state.scheduled(&environment.project).flat_map(ChangeRequest::changed_layers);
    let layers: BTreeSet<_> =
        scheduled.filter(|id| selects(&id.key)).map(|id| environment.config(&id.key)).collect();
    let steps = state.steps_on(&state.layers_near(&layers), terms.replaces);
    let earlier = steps.iter().find(|step| step.window.not_before <= terms.window.not_before);
    earlier.map_or(Ok(()), |step| Err(Error::Rejected(ReviewRefusal::IgnoredStep(step.id.number).into())))
}
