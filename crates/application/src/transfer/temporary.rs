//! Temporary imports. Only documents return to what they were, so such an import may change nothing else.

use super::import::{Import, PlannedRecord};
use super::plan::ImportAction;
use crate::error::Error;
use crate::ports::View;

fn not_temporary(why: &str) -> Error {
    let message = format!("only a change to documents can be temporary, but {why}");
    Error::Invalid { field: "for_seconds", message }
}

impl Import {
    /// Fails the steps of a temporary import that could not be taken back. Their own commands would be refused too, but
    /// only after the documents have changed.
    pub(super) fn refuse_lasting_steps(&mut self, view: &View, planned: &[PlannedRecord], is_last: bool) {
        if self.ctx.write_options().duration_ms.is_none() {
            return;
        }
        for record in planned.iter().filter(|record| !matches!(record.action, ImportAction::Config { .. })) {
            self.report.fail(record.line, not_temporary("this line changes an environment or a schema"));
        }
        for (line, _) in std::mem::take(&mut self.missing_protections).records {
            self.report.fail(line, not_temporary("this line adds a contract or a policy"));
        }
        if is_last && self.deletes_more_than_configs(view) {
            self.report.fail(0, not_temporary("the mode replace would delete an environment or a schema"));
        }
    }
}
