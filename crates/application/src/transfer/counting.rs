//! Counts the records of an import that are not executed.

use super::ExportRecord;
use super::import::Import;
use super::plan::ImportAction;
use crate::projects::{CreateEnvironment, UpdateEnvironment};
use domain::{EffectAction, Precondition, ResourceKind};

impl Import {
    /// Counts a record as unchanged, unless the end of the import will clear its abstract flag.
    pub(super) fn count_without_action(&mut self, line: u64, record: &ExportRecord) {
        if let Some((_, id)) = self.unfinished.last().filter(|(at, _)| *at == line) {
            self.report.environments.updated += 1;
            if self.ctx.dry_run {
                self.report.effect(EffectAction::Update, ResourceKind::Environment, id.to_string());
            }
            return;
        }
        let counts = match record {
            ExportRecord::Environment(_) => &mut self.report.environments,
            ExportRecord::Schema(_) => &mut self.report.schemas,
            ExportRecord::Config(_) => &mut self.report.configs,
            ExportRecord::Protection(_) => return,
        };
        counts.unchanged += 1;
    }

    /// Counts a planned change in a dry run.
    pub(super) fn count(&mut self, action: &ImportAction) {
        let (counts, kind, name, new) = match action {
            ImportAction::Environment(CreateEnvironment { id, .. }) => {
                let name = id.to_string();
                (&mut self.report.environments, ResourceKind::Environment, name, true)
            }
            ImportAction::Rebase(UpdateEnvironment { id, .. }) => {
                let name = id.to_string();
                (&mut self.report.environments, ResourceKind::Environment, name, false)
            }
            ImportAction::Schema { id, new, .. } => {
                (&mut self.report.schemas, ResourceKind::Schema, id.to_string(), *new)
            }
            ImportAction::Config { record, expected } => {
                let name = self.config_id(record).to_string();
                (&mut self.report.configs, ResourceKind::Config, name, *expected == Precondition::Absent)
            }
        };
        *(if new { &mut counts.created } else { &mut counts.updated }) += 1;
        self.report.effect(if new { EffectAction::Create } else { EffectAction::Update }, kind, name);
    }
}
