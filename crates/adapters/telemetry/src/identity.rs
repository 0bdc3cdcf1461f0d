//! Metrics of users: only counts, never names.

use crate::register::{MetricsResult, Registry, counter, counters, gauge, gauges, set};
use prometheus::{IntCounter, IntCounterVec, IntGauge, IntGaugeVec};

/// Gauges of users and the identity database at one moment.
#[derive(Clone, Copy, Debug)]
pub struct IdentityGauges {
    /// Whether the last request to the identity database succeeded.
    pub available: bool,
    /// Running password hashes.
    pub hashes_running: u64,
    /// Waiting password hashes.
    pub hashes_waiting: u64,
    /// The number of revisions in this node's state that are not in the audit log yet.
    pub audit_lag: u64,
    /// Whether the audit log follows another cluster.
    pub is_audit_stopped: bool,
}

/// Metrics of sign-ins and of the audit.
#[derive(Debug)]
pub(crate) struct IdentityMetrics {
    sign_ins: IntCounterVec,
    events: IntCounterVec,
    audit_dropped: IntCounter,
    audit_gaps: IntCounter,
    audit_lag: IntGauge,
    audit_stopped: IntGauge,
    epochs_pending: IntGauge,
    users_locked: IntGauge,
    older_at: IntGauge,
    /// A vector without labels: unlike a plain gauge, it has no series until it is set. So a node without an identity
    /// database does not export this metric.
    available: IntGaugeVec,
    hashes: IntGaugeVec,
}

impl IdentityMetrics {
    pub(crate) fn new(registry: &Registry) -> MetricsResult<Self> {
        Ok(Self {
            sign_ins: counters(
                registry,
                "guardian_sign_ins_total",
                "Sign-in attempts of users, by result: success, failure, throttled.",
                &[("outcome", &["success", "failure", "throttled"])],
            )?,
            events: counters(
                registry,
                "guardian_identity_events_total",
                "Security events: refresh_reused (a refresh token was used twice), suspicious (an address guesses passwords), undelivered (the security webhook passed over an event).",
                &[("event", &["refresh_reused", "suspicious", "undelivered"])],
            )?,
            audit_dropped: counter(
                registry,
                "guardian_audit_dropped_total",
                "Audit records that were dropped because the write queue was full.",
            )?,
            audit_gaps: counter(
                registry,
                "guardian_audit_gaps_total",
                "Times that the identity database lacked revisions that the audit chain had pruned.",
            )?,
            audit_lag: gauge(
                registry,
                "guardian_audit_lag_revisions",
                "Revisions whose changes are not in the audit yet.",
            )?,
            audit_stopped: gauge(
                registry,
                "guardian_audit_stopped",
                "1 if changes do not reach the audit, because another cluster has used the identity database.",
            )?,
            epochs_pending: gauge(
                registry,
                "guardian_epochs_pending",
                "Users whose rights changed and whose old access tokens are not invalidated yet.",
            )?,
            users_locked: gauge(
                registry,
                "guardian_users_locked",
                "Active users who are locked because the identity database lacks changes to their rights.",
            )?,
            older_at: gauge(
                registry,
                "guardian_identity_older_timestamp_seconds",
                "When the identity database was last found to be older than the cluster; 0 if never.",
            )?,
            available: gauges(
                registry,
                "guardian_identity_available",
                "1 if the last check of the identity database succeeded, otherwise 0.",
                &[],
            )?,
            hashes: gauges(
                registry,
                "guardian_password_hashes",
                "Password hashes, by state: running, waiting.",
                &[("state", &["running", "waiting"])],
            )?,
        })
    }

    pub(crate) fn sign_in(&self, outcome: &'static str) {
        self.sign_ins.with_label_values(&[outcome]).inc();
    }

    pub(crate) fn event(&self, event: &'static str) {
        self.events.with_label_values(&[event]).inc();
    }

    pub(crate) fn audit_dropped(&self, records: u64) {
        self.audit_dropped.inc_by(records);
    }

    pub(crate) fn audit_gap(&self) {
        self.audit_gaps.inc();
    }

    pub(crate) fn report(&self, gauges: IdentityGauges) {
        self.available.with_label_values::<&str>(&[]).set(gauges.available.into());
        set(&self.hashes.with_label_values(&["running"]), gauges.hashes_running);
        set(&self.hashes.with_label_values(&["waiting"]), gauges.hashes_waiting);
        set(&self.audit_lag, gauges.audit_lag);
        self.audit_stopped.set(gauges.is_audit_stopped.into());
    }

    pub(crate) fn locks(&self, users: u64, older_at_seconds: i64) {
        set(&self.users_locked, users);
        self.older_at.set(older_at_seconds);
    }

    pub(crate) fn epochs_pending(&self, users: u64) {
        set(&self.epochs_pending, users);
    }
}
