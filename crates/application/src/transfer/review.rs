//! Imports under policies. A change request is one command, so a proposed import must be one transaction of documents. The
//! new environments and schemas that these need are created before it.

use super::import::{Import, ImportMode, PlannedRecord};
use super::plan::{ImportAction, imported_write};
use crate::candidates::keys_above;
use crate::change_warnings::{EditedLayer, LayerEdits, WarningOccasion, examine_documents, freeze_warnings};
use crate::commit::{ChangeWarning, WarningCode, add_warnings, require_first_step, stop_warning};
use crate::error::Error;
use crate::ports::View;
use crate::projects::{BaseChange, UpdateEnvironment};
use crate::request::{ChangeRoute, RequestContext};
use crate::transactions::Transact;
use crate::write::{WriteOutcome, visible_impact};
use domain::{
    BindingChange, ChangeSubject, ConfigId, ConfigKey, EnvironmentId, Operation, Precondition, ReviewRefusal,
};

fn not_one_transaction(why: &str) -> Error {
    let message = format!(
        "a proposed import must be one transaction of documents, but {why}; make or propose that first"
    );
    Error::Invalid { field: "propose", message }
}

/// Whether the update changes more than the description.
fn relinks(view: &View, new: &UpdateEnvironment) -> bool {
    view.state.environment(&new.id).is_some_and(|old| {
        matches!(&new.base, BaseChange::Set(base) if base.as_ref() != old.base())
            || new.is_abstract.is_some_and(|is_abstract| is_abstract != old.is_abstract())
    })
}

impl Import {
    /// Whether the action adds an environment or a schema, or gives an empty environment an empty base. That changes nothing
    /// that anybody reads.
    fn is_addition(&self, view: &View, action: &ImportAction) -> bool {
        match action {
            ImportAction::Environment(_) => true,
            ImportAction::Schema { id, .. } => view.state.schema(id).is_none(),
            ImportAction::Rebase(UpdateEnvironment { id, base: BaseChange::Set(base), .. }) => {
                view.state.is_free_to_rebase(id, base.as_ref(), self.tools.replica.now())
            }
            ImportAction::Rebase(_) | ImportAction::Config { .. } => false,
        }
    }

    /// Whether these changes can become a change request.
    fn can_be_proposed(&self, view: &View, planned: &[PlannedRecord]) -> bool {
        let fits = |action| matches!(action, &ImportAction::Config { .. }) || self.is_addition(view, action);
        planned.iter().all(|record| fits(&record.action))
    }

    /// Warns of the steps that have to wait for the proposed documents. A policy would change what the request needs.
    pub(super) fn note_later_steps(&mut self) {
        let has_more = !self.unfinished.is_empty() || !self.missing_protections.records.is_empty();
        let Some(request) = self.report.proposed.as_mut().filter(|_| has_more) else { return };
        let message = "the import is complete only if it is repeated once this request is applied: it then adds the \
                       contracts and policies, and new environments with a base stop being abstract";
        let warning = ChangeWarning::new(WarningCode::Incomplete, message);
        add_warnings(&mut request.item.warnings, [warning.clone()]);
        add_warnings(&mut request.warnings, [warning]);
    }

    /// The context of the steps that are made at once, also if the documents are proposed.
    pub(super) fn direct_context(&self) -> RequestContext {
        let mut ctx = self.ctx.with_write_options(|options| options.turn = None);
        if ctx.route.is_proposal() {
            ctx.route = ChangeRoute::Direct;
        }
        ctx
    }

    /// Whether the import ends in a change request.
    pub(super) fn is_proposal(&self) -> bool {
        self.ctx.route.is_proposal() && !self.ctx.dry_run
    }

    /// Adds the planned changes to the impact. Stops a plain import that a policy would refuse halfway.
    pub(super) async fn meet_policies(&mut self, view: &View, planned: &[PlannedRecord], is_last: bool) {
        let mut layers = Vec::new();
        for PlannedRecord { action, .. } in planned {
            self.subjects.extend(match action {
                ImportAction::Config { record, .. } => {
                    layers.push(self.config_id(record));
                    Some(ChangeSubject::Environment(self.config_id(record).environment_id()))
                }
                ImportAction::Schema { id, .. } => Some(ChangeSubject::Schema(id.clone())),
                ImportAction::Rebase(new) => {
                    relinks(view, new).then(|| ChangeSubject::Environment(new.id.clone()))
                }
                ImportAction::Environment(_) => None,
            });
        }

        // What the file lacks is known only at its end.
        let mut deleted = Vec::new();
        if is_last && self.mode == ImportMode::Replace {
            let is_deleted =
                |id: &EnvironmentId| self.scope.is_none() && !self.known.has_environment(&id.name);
            let mut losing = self.environments_in_scope(view);
            losing.retain(|id| is_deleted(id) || self.deletions(view, id).next().is_some());
            deleted
                .extend(losing.iter().flat_map(|id| self.deletions(view, id)).map(|step| step.id().clone()));
            layers.extend(deleted.iter().cloned());
            self.subjects.extend(losing.into_iter().map(ChangeSubject::Environment));
        }

        let is_plain =
            self.ctx.route == ChangeRoute::Direct && !self.ctx.dry_run && !self.report.has_failures();
        let now = self.tools.replica.now();
        let impact = view.state.impact_of(&self.subjects, now);
        let written = keys_above(&view.state, &layers);
        let mut impact = self.tools.writer.impact_on_readers(&self.ctx, &view.state, impact, &written);
        // An environment stands for its configs here, so the impact cannot tell that only documents change.
        impact.is_automatic =
            view.state.are_stages_automatic(&impact.demands) && self.can_be_proposed(view, planned);
        if let Some(refusal) = impact.refusal(false).filter(|_| is_plain) {
            self.report.stopped = Some(self.tools.replica.refusal(&self.ctx, refusal.into()).await);
        }

        self.report.impact = visible_impact(&self.ctx, &view.state, &self.project, impact, now);
        if !deleted.is_empty()
            && !self.report.has_failures()
            && let Err(error) = Box::pin(self.examine_deletions(view, planned, deleted)).await
        {
            self.report.stopped = Some(error);
        }
        Box::pin(self.examine(view, planned)).await;
    }

    /// Makes the import a proposal if it has a turn, and a policy or the queue is in its way. Only an import that is one
    /// transaction of documents can become one, so the first window decides.
    pub(super) async fn take_turn(&mut self, view: &View, planned: &[PlannedRecord], is_last: bool) {
        if self.ctx.write_options().turn.is_none() {
            return;
        }
        let asked = self.ctx.clone();
        self.ctx = asked.with_write_options(|options| options.turn = None);

        if !is_last || asked.dry_run || !self.can_be_proposed(view, planned) {
            return;
        }
        let layers: Vec<_> = self.planned_layers(planned).map(|(id, _)| id).collect();
        let pending = view.state.pending_on(&view.state.layers_near(&layers), self.tools.replica.now());
        let queued = pending.last().map(|last| Error::Rejected(ReviewRefusal::Queued(last.id.number).into()));
        let Some(obstacle) = self.report.stopped.as_ref().or(queued.as_ref()) else { return };

        match self.tools.writer.next_route(&asked, &self.project, obstacle).await {
            Ok(Some(next)) if next.route.is_proposal() => (self.ctx, self.report.stopped) = (next, None),
            Ok(_) => {}
            Err(error) => self.report.stopped = Some(error),
        }
    }

    /// The layers that the window writes.
    fn planned_layers<'a>(
        &'a self,
        planned: &'a [PlannedRecord],
    ) -> impl Iterator<Item = (ConfigId, EditedLayer)> {
        planned.iter().filter_map(|PlannedRecord { action, .. }| {
            let ImportAction::Config { record, .. } = action else { return None };
            let binding = if record.inherits_binding {
                BindingChange::Inherit
            } else {
                BindingChange::Set(record.binding.clone())
            };
            Some((
                self.config_id(record),
                EditedLayer { content: record.content.clone(), mode: record.mode, binding },
            ))
        })
    }

    /// The deletions are transactions of their own, after all writes. So only this sees a rename among them, and refuses
    /// them before the last window is written.
    async fn examine_deletions(
        &self,
        view: &View,
        planned: &[PlannedRecord],
        deleted: Vec<ConfigId>,
    ) -> Result<(), Error> {
        let mut edits = LayerEdits::default();
        let mut operations = Vec::new();
        for (id, layer) in self.planned_layers(planned) {
            operations.push(Operation::Put(imported_write(
                id.clone(),
                layer.content.clone(),
                layer.binding.clone(),
                layer.mode,
            )));
            edits.put(id, layer);
        }
        for id in deleted {
            edits.delete(&id);
            operations.push(Operation::Delete { id, expected: Precondition::Any });
        }

        let (writer, now) = (&self.tools.writer, self.tools.replica.now());
        writer.examine_renames(&self.ctx, view, &operations).await?;
        examine_documents(&self.ctx, &writer.uses, view.clone(), edits, WarningOccasion::Write, now)
            .await
            .map(drop)
    }

    /// Stops at a hazard before anything is written. Adds the warnings of the transactions that a dry run does not make.
    async fn examine(&mut self, view: &View, planned: &[PlannedRecord]) {
        let mut edits = LayerEdits::default();
        let mut written = Vec::new();
        for (id, layer) in self.planned_layers(planned) {
            edits.put(id.clone(), layer);
            written.push(id);
        }

        let now = self.tools.replica.now();
        let occasion = if self.ctx.dry_run { WarningOccasion::Preview } else { WarningOccasion::Write };
        let examined =
            examine_documents(&self.ctx, &self.tools.writer.uses, view.clone(), edits, occasion, now);
        let mut warnings = match examined.await {
            Ok(warnings) if self.ctx.dry_run => warnings,
            Ok(_) => return,
            Err(error) => {
                self.report.stopped = Some(error);
                return;
            }
        };
        warnings.extend(freeze_warnings(&self.ctx, &view.state, &self.report.impact, None, now));
        if view.state.scheduled(&self.project).next().is_some() {
            let steps = view.state.steps_on(&view.state.layers_near(&written), None);
            warnings.extend(steps.iter().map(|step| stop_warning(&self.ctx, &view.state, step, now, false)));
        }
        add_warnings(&mut self.report.warnings, warnings);
    }

    fn environments_in_scope(&self, view: &View) -> Vec<EnvironmentId> {
        let all = view.state.environments(&self.project).map(|environment| environment.id.clone());
        all.filter(|id| self.scope.as_ref().is_none_or(|only| id.name == *only)).collect()
    }

    /// Submits the planned changes as a change request.
    pub(super) async fn propose(&mut self, view: &View, planned: Vec<PlannedRecord>) {
        for id in self.environments_in_scope(view) {
            let selects = |key: &ConfigKey| {
                self.mode == ImportMode::Replace || self.configs_to_keep.contains(&id.config(key))
            };
            if let Err(error) = require_first_step(&self.ctx, &view.state, &id, selects) {
                self.report.stopped = Some(error);
                return;
            }
        }

        let (additions, changes): (Vec<_>, Vec<_>) =
            planned.into_iter().partition(|record| self.is_addition(view, &record.action));
        let mut documents = Vec::new();
        for PlannedRecord { line, action } in changes {
            match action {
                ImportAction::Config { record, expected } => documents.push((line, record, expected)),
                _ => self
                    .report
                    .fail(line, not_one_transaction("this line changes an environment or a schema")),
            }
        }

        if self.deletes_more_than_configs(view) {
            self.report
                .fail(0, not_one_transaction("the mode replace would delete an environment or a schema"));
        }
        let mut deletions = Vec::new();
        if self.mode == ImportMode::Replace {
            let scope = self.environments_in_scope(view);
            let all = scope.iter().flat_map(|id| self.deletions(view, id));
            // One operation over the limit is enough for the transaction to be refused.
            deletions.extend(all.take(domain::limits::TRANSACTION_OPERATIONS_MAX + 1));
        }

        // The steps come after the additions, because they need the numbers of the new schema versions.
        let direct = self.direct_context();
        let proposing = std::mem::replace(&mut self.ctx, direct);
        Box::pin(self.execute(additions)).await;
        self.ctx = proposing;
        if self.report.has_failures() {
            return;
        }
        let mut steps = Vec::new();
        for (line, record, expected) in documents {
            match self.step(&record, expected) {
                Ok(step) => steps.push(step),
                Err(error) => self.report.fail(line, error),
            }
        }
        steps.extend(deletions);

        if !steps.is_empty() && !self.report.has_failures() {
            let request = Transact { steps, message: self.message.clone() };
            match self.tools.transactions.transact(&self.ctx, request).await {
                Ok(WriteOutcome::Proposed(request)) => self.report.proposed = Some(request),
                // The file changes nothing.
                Ok(WriteOutcome::Changed(_)) => {}
                Err(error) => self.report.stopped = Some(error),
            }
        }
    }
}
