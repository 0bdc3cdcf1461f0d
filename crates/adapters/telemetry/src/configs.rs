//! Metrics of operations on configs.

use crate::register::{MetricsResult, Registry, counter, counters};
use prometheus::{IntCounter, IntCounterVec};

/// The operations on configs, and `other` for all other changes.
const OPERATIONS: &[&str] = &[
    "list",
    "get",
    "put",
    "patch",
    "delete",
    "history",
    "rollback",
    "diff",
    "transaction",
    "compare",
    "promote",
    "import",
    "export",
    "other",
];

#[derive(Debug)]
pub(crate) struct ConfigMetrics {
    operations: IntCounterVec,
    dry_runs: IntCounterVec,
    version_conflicts: IntCounter,
    validation_errors: IntCounter,
}

impl ConfigMetrics {
    pub(crate) fn new(registry: &Registry) -> MetricsResult<Self> {
        Ok(Self {
            operations: counters(
                registry,
                "guardian_config_operations_total",
                "Operations on configs, by operation and result.",
                &[("operation", OPERATIONS), ("status", &["ok", "refused", "error"])],
            )?,
            dry_runs: counters(
                registry,
                "guardian_dry_runs_total",
                "Requests for a dry run, by operation.",
                &[("operation", OPERATIONS)],
            )?,
            version_conflicts: counter(
                registry,
                "guardian_config_version_conflicts_total",
                "Writes refused because the config does not have the expected version.",
            )?,
            validation_errors: counter(
                registry,
                "guardian_config_validation_errors_total",
                "Writes refused because the document does not satisfy its schema.",
            )?,
        })
    }

    pub(crate) fn operation(&self, operation: &'static str, status: &'static str) {
        self.operations.with_label_values(&[operation, status]).inc();
    }

    pub(crate) fn dry_run(&self, operation: &'static str) {
        self.dry_runs.with_label_values(&[operation]).inc();
    }

    pub(crate) fn version_conflict(&self) {
        self.version_conflicts.inc();
    }

    pub(crate) fn validation_error(&self) {
        self.validation_errors.inc();
    }
}
