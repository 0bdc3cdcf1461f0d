//! Metrics of protected environments, change requests, alerts and webhooks.

use crate::register::{MetricsResult, Registry, counters, gauge, gauges, histogram, set};
use prometheus::{Histogram, IntCounterVec, IntGauge, IntGaugeVec};

const ALERT_KINDS: &[&str] = &[
    "emergency",
    "webhook",
    "rollout_aborted",
    "contract_suspended",
    "join_token_reused",
    "instances_rejecting",
    "instances_lost",
    "instances_behind",
    "change_undone",
    "undo_failed",
    "rollout_paused",
    "schedule_missed",
    "quota_nearly_used",
    "instances_restarting",
    "secrets_overdue",
    "api_key_expiring",
    "harm_after_change",
    "shared_failure",
    "audit_stopped",
    "untested_guard",
    "guard_crash",
];
const WEBHOOK_STATES: &[&str] = &["enabled", "failing", "disabled"];
/// Up to the time limit of an attempt, in seconds.
const ATTEMPT_BUCKETS: &[f64] = &[0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 15.0];

/// Counts in the replicated state, over all projects.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReviewGauges {
    pub protected_environments: u64,
    pub open_changes: u64,
    pub webhooks_enabled: u64,
    pub webhooks_failing: u64,
    pub webhooks_disabled: u64,
}

#[derive(Debug)]
pub(crate) struct ReviewMetrics {
    protected_environments: IntGauge,
    open_changes: IntGauge,
    open_alerts: IntGaugeVec,
    webhooks: IntGaugeVec,
    attempts: IntCounterVec,
    attempt_seconds: Histogram,
}

impl ReviewMetrics {
    pub(crate) fn new(registry: &Registry) -> MetricsResult<Self> {
        let metrics = Self {
            protected_environments: gauge(
                registry,
                "guardian_protected_environments",
                "Environments that have a policy.",
            )?,
            open_changes: gauge(registry, "guardian_change_requests_open", "Change requests that are open.")?,
            open_alerts: gauges(
                registry,
                "guardian_alerts_open",
                "Alerts of projects that are neither acknowledged nor resolved, by their cause.",
                &[("kind", ALERT_KINDS)],
            )?,
            webhooks: gauges(
                registry,
                "guardian_webhooks",
                "Webhooks, by state.",
                &[("state", WEBHOOK_STATES)],
            )?,
            attempts: counters(
                registry,
                "guardian_webhook_attempts_total",
                "Attempts of this node to deliver a message to a webhook: delivered (a 2xx status), refused (another \
                 status) or unreachable (no status).",
                &[
                    ("cause", &["event", "test", "redelivery"]),
                    ("result", &["delivered", "refused", "unreachable"]),
                ],
            )?,
            attempt_seconds: histogram(
                registry,
                "guardian_webhook_attempt_duration_seconds",
                "Duration of an attempt to deliver a message to a webhook.",
                ATTEMPT_BUCKETS,
            )?,
        };
        metrics.report(ReviewGauges::default());
        for kind in ALERT_KINDS {
            metrics.open_alerts(kind, 0);
        }
        Ok(metrics)
    }

    pub(crate) fn report(&self, now: ReviewGauges) {
        set(&self.protected_environments, now.protected_environments);
        set(&self.open_changes, now.open_changes);
        let by_state = [now.webhooks_enabled, now.webhooks_failing, now.webhooks_disabled];
        for (state, count) in WEBHOOK_STATES.iter().zip(by_state) {
            set(&self.webhooks.with_label_values(&[state]), count);
        }
    }

    pub(crate) fn open_alerts(&self, kind: &'static str, count: u64) {
        set(&self.open_alerts.with_label_values(&[kind]), count);
    }

    pub(crate) fn attempt(&self, cause: &'static str, result: &'static str, seconds: f64) {
        self.attempts.with_label_values(&[cause, result]).inc();
        self.attempt_seconds.observe(seconds);
    }
}
