//! Imports and policies. A change request is one command, so a proposed import must be one transaction of documents.

use super::import::{Import, PlannedRecord};
use super::plan::ImportAction;
use crate::ports::View;
use crate::{Error, ImportMode, Transact};
use domain::{ChangeSubject, EnvironmentId};

fn not_one_transaction(why: &str) -> Error {
    let message = format!(
        "a proposed import must be one transaction of documents, but {why}; make or propose that first"
    );
    Error::Invalid { field: "propose", message }
}

impl Import {
    /// Whether the import ends in a change request.
    pub(super) fn is_proposal(&self) -> bool {
        self.ctx.route.is_proposal() && !self.ctx.dry_run
    }

    /// Adds the planned changes to the impact. Stops a plain import that a policy would refuse halfway.
    pub(super) async fn meet_policies(&mut self, view: &View, planned: &[PlannedRecord]) {
        for PlannedRecord { action, .. } in planned {
            self.subjects.extend(match action {
                ImportAction::Config { record, .. } => {
                    Some(ChangeSubject::Environment(self.config_id(record).environment_id()))
                }
                ImportAction::Schema { id, .. } => Some(ChangeSubject::Schema(id.clone())),
                ImportAction::Environment(_) | ImportAction::Rebase(_) => None,
            });
        }
        let is_plain =
            self.ctx.route == crate::ChangeRoute::Direct && !self.ctx.dry_run && !self.report.has_failures();
        if let Some(refusal) = self.note_impact(view).filter(|_| is_plain) {
            self.report.stopped = Some(self.tools.core.refusal(&self.ctx, refusal.into()).await);
        }
    }

    /// Sets the impact of the report, and returns why the policies would refuse the changes so far.
    pub(super) fn note_impact(&mut self, view: &View) -> Option<domain::ReviewRefusal> {
        let now = self.tools.core.env.clock.now();
        let impact = view.state.impact_of(&self.subjects, now);
        let refusal = impact.refusal(false);
        self.report.impact =
            crate::review::visible_impact(&self.ctx, &view.state, &self.project, impact, now);
        refusal
    }

    /// Submits the planned changes. The report then has [`Error::Proposed`] as the reason why it stopped.
    pub(super) async fn propose(&mut self, view: &View, planned: Vec<PlannedRecord>) {
        let mut steps = Vec::new();
        for PlannedRecord { line, action } in planned {
            let step = match action {
                ImportAction::Config { record, expected } => self.step(&record, expected),
                _ => Err(not_one_transaction("this line changes an environment or a schema")),
            };
            match step {
                Ok(step) => steps.push(step),
                Err(error) => self.report.fail(line, error),
            }
        }
        if self.mode == ImportMode::Replace {
            let mut scope: Vec<EnvironmentId> =
                view.state.environments(&self.project).map(|one| one.id.clone()).collect();
            scope.retain(|id| self.scope.as_ref().is_none_or(|only| id.name == *only));
            let lacks_some = scope.iter().any(|id| !self.known.has_environment(&id.name))
                || view.state.schemas(&self.project).any(|schema| !self.mentions(&schema.id.name));
            if self.scope.is_none() && lacks_some {
                self.report
                    .fail(0, not_one_transaction("the mode replace would delete an environment or a schema"));
            }
            let deletions = scope.iter().flat_map(|id| self.deletions(view, id));
            steps.extend(deletions.take(domain::limits::TRANSACTION_OPERATIONS_MAX + 1));
        }
        if !self.unfinished.is_empty() {
            self.report.fail(0, not_one_transaction("the file makes an abstract environment complete"));
        }
        if !steps.is_empty() && !self.report.has_failures() {
            let request = Transact { steps, message: self.message.clone() };
            self.report.stopped = self.tools.transactions.transact(&self.ctx, request).await.err();
        }
    }
}
