//! The state that a scheduled change will meet: the present one, after the earlier steps on its configs.

use super::planned_archive::{PlannedArchive, PlannedConfigs};
use crate::error::Error;
use crate::ports::View;
use crate::request::{ChangeRoute, RequestContext};
use domain::{
    ChangeRequest, ConfigId, ConfigKey, EnvironmentId, Precondition, ReviewRefusal, State, Timestamp,
};
use std::collections::BTreeSet;
use std::sync::Arc;

pub(crate) struct ScheduledView {
    pub(crate) view: View,
    /// The present state, if there are earlier steps.
    present: Option<Arc<State>>,
}

impl ScheduledView {
    /// The view for a change to these layers. It differs from `view` only for the proposal or the review of a later step.
    pub(crate) async fn of(
        ctx: &RequestContext,
        view: View,
        layers: &[&ConfigId],
        now: Timestamp,
    ) -> Result<Self, Error> {
        let state = view.state.clone();
        let near = || state.layers_near(layers.iter().copied().chain(state.segment_inputs(layers)));

        let mut steps = Vec::new();
        if let ChangeRoute::Review(id) = &ctx.route {
            steps = state.steps_on(&near(), None);
            steps.retain(|step| {
                state.change(id).is_some_and(|own| own.awaited().any(|number| number == step.id.number))
            });
        } else if let Some(terms) = ctx.route.schedule() {
            let near = near();
            // A caller without a right in the project learns nothing of its requests.
            if let Some(first) = layers.first() {
                state.may_list_changes(ctx.principal(), &first.project, now).map_err(Error::Rejected)?;
            }
            if terms.schedule_revision.is_some_and(|read| state.is_rescheduled(&near, read)) {
                return Err(Error::Rejected(ReviewRefusal::Rescheduled.into()));
            }
            steps = state.steps_on(&near, terms.replaces);
            steps.retain(|step| step.window.not_before <= terms.window.not_before);
        }
        if steps.is_empty() {
            return Ok(Self { view, present: None });
        }

        // The view would show the caller the documents of that step.
        if let Some(hidden) = steps.iter().find(|step| !state.may_read_change(ctx.principal(), step, now)) {
            return Err(Error::Rejected(ReviewRefusal::HiddenStep(hidden.id.number).into()));
        }

        let bytes =
            usize::try_from(steps.iter().map(|step| step.body_bytes).sum::<u64>()).unwrap_or(usize::MAX);
        let steps: Vec<_> = steps.into_iter().cloned().collect();
        let near = near();
        let view = Box::pin(ctx.work(bytes, move || after_steps(view, &steps, &near))).await??;
        Ok(Self { view, present: Some(state) })
    }

    /// Whether an earlier step changes this layer. A write that repeats that step still becomes a request, because the
    /// caller would take "unchanged" for the present document.
    pub(crate) fn changes(&self, id: &ConfigId) -> bool {
        self.present
            .as_ref()
            .is_some_and(|present| present.layer_changed(id) != self.view.state.layer_changed(id))
    }

    /// The precondition to store. If there are earlier steps, the caller may name the present version or the one that
    /// they leave. Either becomes `Any`: the request is protected by becoming stale if its config changes otherwise.
    pub(crate) fn expected(&self, id: &ConfigId, given: Precondition) -> Precondition {
        let is_met = |present: &Arc<State>| present.meets(id, given) || self.view.state.meets(id, given);
        if self.present.as_ref().is_some_and(is_met) { Precondition::Any } else { given }
    }
}

fn after_steps(view: View, steps: &[ChangeRequest], near: &BTreeSet<ConfigId>) -> Result<View, Error> {
    let mut state = State::clone(&view.state);
    let mut versions = PlannedConfigs::new();
    for step in steps {
        let mut command = view.archive.change_body(&step.id.body())?.ok_or(Error::Contended)?.command;
        // Its document may be shown only once it is applied.
        if command
            .writes_mut()
            .iter()
            .any(|write| near.contains(&write.id) && !write.sealing.unsealed.is_empty())
        {
            return Err(Error::Rejected(ReviewRefusal::UnsealingStep(step.id.number).into()));
        }
        let documents =
            command.writes_mut().into_iter().map(|write| (write.id.clone(), write.content.clone())).collect();
        let commit = state.anticipate(step, near, &documents);
        versions.extend(commit.config_revisions().map(|made| ((made.id.clone(), made.version), made)));
    }
    let archive = Arc::new(PlannedArchive::with_planned(view.archive, Arc::new(versions)));
    Ok(View { state: Arc::new(state), archive, stale_for_ms: view.stale_for_ms })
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
