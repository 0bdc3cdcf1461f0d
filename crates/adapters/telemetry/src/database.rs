//! Metrics of the connections to the identity database. A node without this database has no such series.

use crate::register::{MetricsResult, Registry, gauges, histograms, set};
use prometheus::{HistogramVec, IntGaugeVec};

/// The buckets range from an indexed read to the statement timeout.
const BUCKETS_SECONDS: [f64; 11] = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0, 5.0];

/// The connections to the identity database at one moment.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct DatabaseGauges {
    /// Open connections, idle or not.
    pub open: u64,
    pub idle: u64,
    /// The maximum number of connections that this node opens.
    pub max: u64,
}

#[derive(Debug)]
pub(crate) struct DatabaseMetrics {
    open: IntGaugeVec,
    in_use: IntGaugeVec,
    idle: IntGaugeVec,
    max: IntGaugeVec,
    queries: HistogramVec,
}

impl DatabaseMetrics {
    pub(crate) fn new(registry: &Registry) -> MetricsResult<Self> {
        let gauge = |name, help| gauges(registry, name, help, &[]);
        Ok(Self {
            open: gauge("guardian_db_connections_open", "Open connections to the identity database.")?,
            in_use: gauge(
                "guardian_db_connections_in_use",
                "Connections to the identity database that run a statement or a transaction.",
            )?,
            idle: gauge("guardian_db_connections_idle", "Idle connections to the identity database.")?,
            max: gauge(
                "guardian_db_connections_max",
                "Maximum number of connections from this node to the identity database.",
            )?,
            queries: histograms(
                registry,
                "guardian_db_query_duration_seconds",
                "Time until the identity database answered a statement, in seconds, by the kind of statement.",
                &BUCKETS_SECONDS,
                &[("operation", &["select", "insert", "update", "delete", "transaction", "other"])],
            )?,
        })
    }

    pub(crate) fn report(&self, gauges: DatabaseGauges) {
        let in_use = gauges.open.saturating_sub(gauges.idle);
        let report = |gauge: &IntGaugeVec, value| set(&gauge.with_label_values::<&str>(&[]), value);
        report(&self.open, gauges.open);
        report(&self.in_use, in_use);
        report(&self.idle, gauges.idle);
        report(&self.max, gauges.max);
    }

    pub(crate) fn queried(&self, operation: &'static str, seconds: f64) {
        self.queries.with_label_values(&[operation]).observe(seconds);
    }
}
