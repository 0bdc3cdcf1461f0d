//! The metrics of the agent, in the text format of Prometheus.

use super::Source;
use super::status::{EnvironmentStatus, Status};
use crate::board::{ReloadEvidence, TargetState};
use operating_system::metrics::process_collector;
use prometheus::core::Collector;
use prometheus::{GaugeVec, IntCounterVec, Opts, Registry, TextEncoder};

/// The current values.
pub fn text(source: &Source) -> Result<String, prometheus::Error> {
    let status = Status::of(source);
    let registry = Registry::new();
    let gauge = |name: &str, help: &str, labels: &[&str]| {
        let gauge = GaugeVec::new(Opts::new(format!("guardian_agent_{name}"), help), labels)?;
        registry.register(Box::new(gauge.clone()) as Box<dyn Collector>).map(|()| gauge)
    };

    let state = gauge("target_state", "1 for the current state of a target", &["path", "state"])?;
    let revision = gauge("target_revision", "Revision of the content of a target", &["path"])?;
    let help = "1 if nothing shows that the application took the last reload of a target";
    let unconfirmed = gauge("target_reload_unconfirmed", help, &["path"])?;
    let help = "Repairs of a target that another process had changed or removed";
    let repairs = IntCounterVec::new(Opts::new("guardian_agent_target_repairs_total", help), &["path"])?;
    registry.register(Box::new(repairs.clone()))?;
    for target in &status.targets {
        repairs.with_label_values(&[&target.path]).inc_by(target.repairs);
        for possible in TargetState::ALL {
            state
                .with_label_values(&[target.path.as_str(), possible.name()])
                .set(f64::from(u8::from(possible == target.state)));
        }
        let is_unconfirmed = target.reload == Some(ReloadEvidence::Unconfirmed);
        unconfirmed.with_label_values(&[&target.path]).set(f64::from(u8::from(is_unconfirmed)));
        revision.with_label_values(&[&target.path]).set(number(target.revision));
    }

    let known = gauge("environment_revision", "Revision of the configs of an environment", &["environment"])?;
    let age =
        gauge("stale_seconds", "Seconds since the configs were last known to be current", &["environment"])?;
    let trouble = gauge("environment_failing", "1 if an environment cannot be followed", &["environment"])?;
    let kept = gauge(
        "retained_configs",
        "Configs that are retained although the server lacks them",
        &["environment"],
    )?;
    for EnvironmentStatus { name, revision, stale_for_ms, reason, retained, .. } in &status.environments {
        kept.with_label_values(&[name]).set(number(retained.len() as u64));
        known.with_label_values(&[name]).set(number(*revision));
        trouble.with_label_values(&[name]).set(f64::from(u8::from(reason.is_some())));
        if let Some(ms) = stale_for_ms {
            age.with_label_values(&[name]).set(number(*ms) / 1000.0);
        }
    }

    let help = "Requests of the application that were counted from its access log or its metrics";
    let requests = IntCounterVec::new(Opts::new("guardian_agent_work_requests_total", help), &["source"])?;
    let help = "Lines of the access log or the metrics that have no known format";
    let unreadable =
        IntCounterVec::new(Opts::new("guardian_agent_work_unreadable_lines_total", help), &["source"])?;
    let help = "Bytes of the access log that were passed over because it grew too fast";
    let skipped =
        IntCounterVec::new(Opts::new("guardian_agent_work_skipped_bytes_total", help), &["source"])?;
    let silence =
        gauge("work_silent_seconds", "Seconds since the last readable line or good scrape", &["source"])?;
    if let Some(work) = &status.work {
        requests.with_label_values(&[&work.source]).inc_by(work.requests);
        unreadable.with_label_values(&[&work.source]).inc_by(work.unreadable_lines);
        skipped.with_label_values(&[&work.source]).inc_by(work.skipped_bytes);
        silence.with_label_values(&[&work.source]).set(number(work.silent_for_ms) / 1000.0);
    }
    for counter in [requests, unreadable, skipped] {
        registry.register(Box::new(counter))?;
    }

    registry.register(process_collector()?)?;
    TextEncoder::new().encode_to_string(&registry.gather())
}

/// A number as the value of a gauge. Revisions are exact, because they are below 2^53.
#[expect(clippy::cast_precision_loss, reason = "revisions stay below 2^53")]
fn number(value: u64) -> f64 {
    value as f64
}
