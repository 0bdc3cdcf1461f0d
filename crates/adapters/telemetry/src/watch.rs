//! Metrics of watches.

use crate::register::{MetricsResult, Registry, counter, counters, gauge};
use prometheus::{IntCounter, IntCounterVec, IntGauge};

#[derive(Debug)]
pub(crate) struct WatchMetrics {
    watchers: IntGauge,
    events: IntCounterVec,
    resets: IntCounter,
}

impl WatchMetrics {
    pub(crate) fn new(registry: &Registry) -> MetricsResult<Self> {
        Ok(Self {
            watchers: gauge(
                registry,
                "guardian_watchers",
                "Clients that watch an environment or wait for a change to a config.",
            )?,
            events: counters(
                registry,
                "guardian_watch_events_total",
                "Events sent to watchers, by type.",
                &[(
                    "event",
                    &["put", "delete", "reset", "synced", "bookmark", "change", "state", "heartbeat"],
                )],
            )?,
            resets: counter(
                registry,
                "guardian_watch_resets_total",
                "Resets (full snapshots) sent to watchers that are new or whose position is no longer available.",
            )?,
        })
    }

    pub(crate) fn opened(&self) {
        self.watchers.inc();
    }

    pub(crate) fn closed(&self) {
        self.watchers.dec();
    }

    pub(crate) fn sent(&self, event: &'static str) {
        self.events.with_label_values(&[event]).inc();
        if event == "reset" {
            self.resets.inc();
        }
    }
}
