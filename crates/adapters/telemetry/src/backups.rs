//! Metrics of scheduled backups.

use crate::register::{MetricsResult, Registry, counter, gauge, set};
use parking_lot::Mutex;
use prometheus::{IntCounter, IntGauge};

/// The state of scheduled backups. Times are in seconds since 1970.
#[derive(Clone, Copy, Debug, Default)]
pub struct BackupGauges {
    pub newest_at: i64,
    /// The time up to which all changes are in backups and increments.
    pub complete_up_to: i64,
    pub interval_seconds: i64,
    /// 0 if increments are off.
    pub increment_seconds: u64,
    /// The backups of other incarnations that the leader has found.
    pub of_others: usize,
    /// The backups and increments that failed since the start.
    pub failures: u64,
}

#[derive(Debug)]
pub(crate) struct Backups {
    last_success: IntGauge,
    interval: IntGauge,
    recovery_point: IntGauge,
    increment_interval: IntGauge,
    /// Locked during a report, so that two concurrent scrapes do not count the same failures twice.
    failures: Mutex<IntCounter>,
    foreign: IntGauge,
}

impl Backups {
    pub(crate) fn new(registry: &Registry) -> MetricsResult<Self> {
        Ok(Self {
            last_success: gauge(
                registry,
                "guardian_backup_last_success_timestamp_seconds",
                "Time of the newest scheduled backup, in seconds since 1970; 0 if this node was never leader.",
            )?,
            interval: gauge(
                registry,
                "guardian_backup_interval_seconds",
                "Time between two scheduled backups, in seconds; 0 without a schedule.",
            )?,
            recovery_point: gauge(
                registry,
                "guardian_backup_recovery_point_timestamp_seconds",
                "Time up to which all changes are in backups and increments, in seconds since 1970; 0 if this node \
                 was never leader.",
            )?,
            increment_interval: gauge(
                registry,
                "guardian_backup_increment_interval_seconds",
                "Time between two increments, in seconds; 0 without continuous backups.",
            )?,
            failures: counter(
                registry,
                "guardian_backup_failures_total",
                "Scheduled backups and increments that failed.",
            )?
            .into(),
            foreign: gauge(
                registry,
                "guardian_backup_foreign_files",
                "Backups in `backup.dir` with the id of this cluster that another incarnation wrote, or that cannot \
                 be decrypted; 0 on followers.",
            )?,
        })
    }

    pub(crate) fn report(&self, gauges: BackupGauges) {
        self.last_success.set(gauges.newest_at);
        self.interval.set(gauges.interval_seconds);
        self.recovery_point.set(gauges.complete_up_to);
        set(&self.increment_interval, gauges.increment_seconds);
        set(&self.foreign, gauges.of_others as u64);
        let failures = self.failures.lock();
        failures.inc_by(gauges.failures.saturating_sub(failures.get()));
    }
}
