//! The report of an import.

use super::Totals;
use crate::commit::{ChangeResult, ChangeWarning, Effect};
use crate::error::{Error, SecretError};
use crate::write::ChangeSummary;
use domain::{EffectAction, Rejection, ResourceKind, Revision};

/// Maximum number of failures that a report lists. The total counts all failures.
pub(super) const FAILURES_LISTED_MAX: usize = 100;
/// Maximum number of effects that a dry run lists. The counts include all of them.
const EFFECTS_LISTED_MAX: usize = 1000;
/// Maximum number of violations of each listed failure.
const REASONS_KEPT_MAX: usize = 10;

/// How many records of one kind were created, updated, unchanged or deleted.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Counts {
    pub created: u64,
    /// Updated; for schemas, the number of added versions.
    pub updated: u64,
    pub unchanged: u64,
    /// Deleted because the file does not contain them.
    pub deleted: u64,
}

/// A refused record.
#[derive(Debug)]
pub struct ImportFailure {
    /// The line number, starting at 1.
    pub line: u64,
    pub error: Error,
}

/// The report of an import. For a dry run, it describes the planned changes.
#[derive(Debug, Default)]
pub struct ImportReport {
    /// The records that were read.
    pub read: Totals,
    pub environments: Counts,
    /// Schema versions.
    pub schemas: Counts,
    pub configs: Counts,
    pub contracts: Counts,
    pub policies: Counts,
    /// In a dry run: the first changes, without their content.
    pub effects: Vec<Effect>,
    /// In a dry run: what the policies demand.
    pub impact: domain::Impact,
    /// The warnings of its transactions.
    pub warnings: Vec<ChangeWarning>,
    /// The number of refused records.
    pub failed: u64,
    /// The first refused records.
    pub failures: Vec<ImportFailure>,
    /// The reason why the import stopped although no record is wrong. To resume the import, import the same records
    /// again.
    pub stopped: Option<Error>,
    /// The change request that a proposed import became.
    pub proposed: Option<Box<ChangeResult<ChangeSummary>>>,
    /// The newest revision that the import created or read.
    pub revision: Revision,
}

impl ImportReport {
    /// Reports a refused record or a failure of the cluster.
    pub(super) fn fail(&mut self, line: u64, error: Error) {
        if is_outside(&error) {
            self.stopped.get_or_insert(error);
            return;
        }
        self.failed += 1;
        if self.failures.len() < FAILURES_LISTED_MAX {
            self.failures.push(ImportFailure { line, error: shortened(error) });
        }
    }

    /// Reports a change in a dry run.
    pub(super) fn effect(&mut self, action: EffectAction, kind: ResourceKind, name: String) {
        if self.effects.len() < EFFECTS_LISTED_MAX {
            self.effects.push(Effect::plain(action, kind, name));
        }
    }

    /// Whether anything failed. After a failure, the import must not change anything else.
    pub(super) fn has_failures(&self) -> bool {
        self.failed > 0 || self.stopped.is_some()
    }
}

/// Whether the error is caused by a policy or by the cluster, such as by a lost leader, rather than by a record.
fn is_outside(error: &Error) -> bool {
    match error {
        Error::NoLeader
        | Error::Overloaded(_)
        | Error::ChecksBusy
        | Error::DiskFull(_)
        | Error::Behind { .. }
        | Error::OutcomeUnknown
        | Error::Contended
        | Error::Secret(SecretError::KeyUnavailable(_))
        | Error::VersionNotActive { .. }
        | Error::Rejected(Rejection::ReadOnly | Rejection::ProjectSuspended(_) | Rejection::Review(_))
        | Error::Withheld(Rejection::Review(_))
        | Error::Internal(_) => true,
        Error::Step { error, .. } => is_outside(error),
        _ => false,
    }
}

/// Truncates the violations of a failure, because there can be many failures and they quote documents.
fn shortened(mut error: Error) -> Error {
    match &mut error {
        Error::ValidationFailed { violations, .. } | Error::SchemaInvalid(violations) => {
            violations.truncate(REASONS_KEPT_MAX);
        }
        Error::SchemaBreaksDocuments(breaks) | Error::ChangeBreaksDocuments(breaks) => {
            breaks.failures.truncate(1);
            breaks.failures.iter_mut().for_each(|failure| failure.violations.truncate(REASONS_KEPT_MAX));
        }
        _ => {}
    }
    error
}
