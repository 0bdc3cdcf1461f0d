//! Conversion of observations to metrics. Defines which requests count as operations on configs.

use adapter_http::{FinishedRequest, HttpObserver, LogControl};
use adapter_raft::observe::{AppendSize, Observer, TracedStep};
use adapter_telemetry::{
    Metrics, forwarded_span, log_filter, proposal_step, recent_log_lines, set_log_filter, traceparent,
};
use application::ports::DeliveryAttempt;
use application::ports::identity::{IdentityObserver, Observation};
use guardian_settings::forwarded_for::ForwardedForWarning;
use std::sync::Arc;
use std::time::Duration;
use tracing::Span;

/// The operations on configs, by operation id, with their names in metrics.
const CONFIG_OPERATIONS: [(&str, &str); 18] = [
    ("list_configs", "list"),
    ("get_config", "get"),
    ("get_config_content", "get"),
    ("put_config", "put"),
    ("patch_config", "patch"),
    ("delete_config", "delete"),
    ("list_config_history", "history"),
    ("get_config_version", "history"),
    ("rollback_config", "rollback"),
    ("diff_config", "diff"),
    ("rollback_environment", "rollback"),
    ("transact", "transaction"),
    ("copy_config", "transaction"),
    ("compare_environments", "compare"),
    ("promote", "promote"),
    ("import_project", "import"),
    ("export_project", "export"),
    ("export_environment", "export"),
];

/// Records the metrics of the Raft node.
#[derive(Debug)]
pub struct RaftMetrics(pub Arc<Metrics>);

impl Observer for RaftMetrics {
    fn applied(&self, entries: usize, seconds: f64) {
        self.0.apply(seconds, entries as u64);
    }

    fn snapshot_built(&self, seconds: f64) {
        self.0.snapshot(seconds);
    }

    fn snapshot_installed(&self) {
        self.0.snapshot_installed();
        tracing::info!("state replaced by a snapshot from the leader");
    }

    fn log_appended(&self, bytes: usize) {
        self.0.log_append(bytes);
    }

    fn log_flushed(&self, flushed: AppendSize, seconds: f64) {
        self.0.log_flush(flushed.entries, flushed.bytes, seconds);
    }

    fn leader_changed(&self) {
        self.0.leader_changed();
    }

    fn log_regressed(&self) {
        self.0.log_regressed();
    }

    fn handshake_failed(&self) {
        self.0.peer_handshake_failed();
    }

    fn proposed(&self, seconds: f64) {
        self.0.proposed(seconds);
    }

    fn read_confirmed(&self, seconds: f64) {
        self.0.read_confirmed(seconds);
    }

    fn checkpoint_written(&self, seconds: f64) {
        self.0.checkpoint(seconds);
    }

    fn peer_answered(&self, name: &str, seconds: f64) {
        self.0.peer_answered(name, seconds);
    }

    fn trace_parent(&self) -> String {
        traceparent(&Span::current()).unwrap_or_default()
    }

    fn forwarded_span(&self, trace_parent: &str) -> Span {
        forwarded_span(trace_parent)
    }

    fn traced(&self, trace_parent: &str, step: TracedStep) {
        proposal_step(trace_parent, step.name, step.took, step.entries);
    }

    fn stands_by_vote(&self, term: u64, candidate: u64) {
        tracing::debug!(term, candidate, "vote request answered");
    }
}

/// The log control of this process.
#[derive(Debug)]
pub struct ProcessLog;

impl LogControl for ProcessLog {
    fn filter(&self) -> Option<String> {
        log_filter()
    }

    fn set(&self, filter: &str) -> Result<(), String> {
        set_log_filter(filter).map_err(|error| error.to_string())?;
        tracing::info!(filter, "log filter changed through the API");
        Ok(())
    }

    fn recent(&self) -> Vec<String> {
        recent_log_lines()
    }
}

/// Observes HTTP requests.
#[derive(Debug)]
pub struct HttpMetrics {
    pub metrics: Arc<Metrics>,
    pub forwarded: ForwardedForWarning,
}

impl HttpObserver for HttpMetrics {
    fn started(&self) {
        self.metrics.http_started();
    }

    fn finished(&self, request: &FinishedRequest<'_>) {
        self.metrics.http_finished(request.method, request.route, request.status, request.seconds);
        let operation = request.operation.and_then(config_operation);
        if let Some(operation) = operation {
            self.metrics.config_operation(operation, outcome(request.status));
        }
        if request.dry_run && request.operation.is_some() {
            self.metrics.dry_run(operation.unwrap_or("other"));
        }
        if let Some(code) = request.code {
            self.metrics.http_refused(code, request.limit);
        }
        match request.code {
            Some("version_conflict") => self.metrics.version_conflict(),
            Some("validation_failed") => self.metrics.validation_error(),
            _ => {}
        }
    }

    fn forwarded_for_ignored(&self) {
        self.forwarded.record();
    }

    fn watch_opened(&self) {
        self.metrics.watch_opened();
    }

    fn watch_closed(&self) {
        self.metrics.watch_closed();
    }

    fn watch_sent(&self, event: &'static str) {
        self.metrics.watch_sent(event);
    }
}

fn config_operation(id: &str) -> Option<&'static str> {
    CONFIG_OPERATIONS.iter().find(|(known, _)| *known == id).map(|(_, name)| *name)
}

fn outcome(status: u16) -> &'static str {
    match status {
        0..400 => "ok",
        400..500 => "refused",
        _ => "error",
    }
}

/// Counts an attempt to deliver a message to a webhook.
pub fn count_attempt(metrics: &Metrics, attempt: &DeliveryAttempt) {
    let result = match attempt.result {
        Ok(_) if attempt.is_delivered() => "delivered",
        Ok(_) => "refused",
        Err(_) => "unreachable",
    };
    let seconds = Duration::from_millis(attempt.duration_ms).as_secs_f64();
    metrics.webhook_attempt(attempt.cause.as_str(), result, seconds);
}

/// Counts identity observations in metrics.
#[derive(Debug)]
pub struct IdentityCounters(pub Arc<Metrics>);

impl IdentityObserver for IdentityCounters {
    fn observe(&self, observation: Observation) {
        match observation {
            Observation::SignedIn => self.0.sign_in("success"),
            Observation::SignInFailed => self.0.sign_in("failure"),
            Observation::Throttled => self.0.sign_in("throttled"),
            Observation::RefreshReused => self.0.identity_event("refresh_reused"),
            Observation::Suspicious => self.0.identity_event("suspicious"),
            Observation::SecurityEventPassedOver => self.0.identity_event("undelivered"),
            Observation::AuditDropped(records) => self.0.audit_dropped(records),
            Observation::AuditGap { after, through } => {
                self.0.audit_gap();
                tracing::error!(
                    from_revision = after.next().0,
                    to_revision = through.0,
                    "the audit has a gap: the identity database lacks revisions that the audit chain has pruned"
                );
            }
            Observation::EpochsPending(users) => self.0.epochs_pending(users),
            Observation::Locks(locks) => {
                self.0.user_locks(locks.locked, locks.older_at.map_or(0, |at| at.0 / 1000));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn config_operations_exist_in_the_openapi_document() {
        let contract = adapter_http::OPENAPI_YAML;
        for (id, name) in CONFIG_OPERATIONS {
            assert!(contract.contains(&format!("operationId: {id}\n")), "{id} is not an operation");
            assert_eq!(config_operation(id), Some(name));
        }
        assert_eq!(config_operation("livez"), None);
    }

    #[test]
    fn config_operations_are_declared_values_of_the_label() {
        let declared = Metrics::new("", "").expect("consistent metrics").declared();
        let operations = declared.iter().find(|metric| metric.name == "guardian_config_operations_total");
        let (_, values) = operations.expect("it exists").labels[0];
        for (_, name) in CONFIG_OPERATIONS {
            assert!(values.contains(&name), "{name}");
        }
    }
}
