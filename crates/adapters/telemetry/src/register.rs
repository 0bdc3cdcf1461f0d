//! Registers metrics. The registry also stores their declarations, for the reference page and for the tests of alerts
//! and dashboards.

use operating_system::metrics::process_collector;
use parking_lot::Mutex;
use prometheus::core::{Collector, MetricVec, MetricVecBuilder};
use prometheus::{
    Histogram, HistogramOpts, HistogramVec, IntCounter, IntCounterVec, IntGauge, IntGaugeVec, Opts,
    TextEncoder,
};

/// A metric could not be registered or rendered: a bug in this crate.
#[derive(Debug, thiserror::Error)]
#[error("the metrics are inconsistent")]
pub struct MetricsError(#[from] prometheus::Error);

pub(crate) type MetricsResult<T> = Result<T, MetricsError>;

/// A label and its values. The list is empty if the values depend on the cluster, such as names of members.
pub type MetricLabel = (&'static str, &'static [&'static str]);

/// The declaration of a metric.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct MetricInfo {
    pub name: String,
    /// `counter`, `gauge` or `histogram`.
    pub kind: &'static str,
    pub help: String,
    pub labels: Vec<MetricLabel>,
}

/// The metrics of one node and their declarations.
#[derive(Debug)]
pub(crate) struct Registry {
    metrics: prometheus::Registry,
    declared: Mutex<Vec<MetricInfo>>,
}

impl Registry {
    /// A registry with the metrics of the process.
    pub(crate) fn new() -> MetricsResult<Self> {
        let metrics = prometheus::Registry::new();
        let process = process_collector()?;
        let of_process = |name: &str, help: &str| MetricInfo {
            name: name.to_owned(),
            kind: if name.ends_with("_total") { "counter" } else { "gauge" },
            help: help.to_owned(),
            labels: Vec::new(),
        };
        let declared = process
            .desc()
            .into_iter()
            .map(|description| of_process(&description.fq_name, &description.help))
            .collect();
        metrics.register(process)?;
        Ok(Self { metrics, declared: Mutex::new(declared) })
    }

    /// The declarations, in the order of registration.
    pub(crate) fn declared(&self) -> Vec<MetricInfo> {
        self.declared.lock().clone()
    }

    /// The present values of all metrics.
    pub(crate) fn gather(&self) -> Vec<prometheus::proto::MetricFamily> {
        self.metrics.gather()
    }

    /// All metrics in the Prometheus text format 0.0.4.
    pub(crate) fn text(&self) -> MetricsResult<String> {
        Ok(TextEncoder::new().encode_to_string(&self.metrics.gather())?)
    }

    fn keep<C: Collector + Clone + 'static>(
        &self,
        made: prometheus::Result<C>,
        declaration: MetricInfo,
    ) -> MetricsResult<C> {
        let collector = made?;
        self.metrics.register(Box::new(collector.clone()))?;
        self.declared.lock().push(declaration);
        Ok(collector)
    }
}

fn declaration(kind: &'static str, name: &str, help: &str, labels: &[MetricLabel]) -> MetricInfo {
    MetricInfo { name: name.to_owned(), kind, help: help.to_owned(), labels: labels.to_vec() }
}

fn names(labels: &[MetricLabel]) -> Vec<&'static str> {
    labels.iter().map(|(name, _)| *name).collect()
}

/// Creates a series with the value 0 for each combination of the declared label values. Otherwise, the first event
/// would create a series that starts at 1, and no alert would notice the increase.
fn begin<T: MetricVecBuilder>(metrics: &MetricVec<T>, labels: &[MetricLabel]) {
    let mut rows: Vec<Vec<&str>> = vec![Vec::new()];
    for (_, values) in labels {
        let mut longer = Vec::new();
        for row in &rows {
            for value in *values {
                let mut row = row.clone();
                row.push(value);
                longer.push(row);
            }
        }
        rows = longer;
    }
    for row in rows {
        metrics.with_label_values(row.as_slice());
    }
}

pub(crate) fn counter(registry: &Registry, name: &str, help: &str) -> MetricsResult<IntCounter> {
    registry.keep(IntCounter::new(name, help), declaration("counter", name, help, &[]))
}

pub(crate) fn counters(
    registry: &Registry,
    name: &str,
    help: &str,
    labels: &[MetricLabel],
) -> MetricsResult<IntCounterVec> {
    let made = IntCounterVec::new(Opts::new(name, help), &names(labels));
    let metric = registry.keep(made, declaration("counter", name, help, labels))?;
    begin(&metric, labels);
    Ok(metric)
}

pub(crate) fn gauge(registry: &Registry, name: &str, help: &str) -> MetricsResult<IntGauge> {
    registry.keep(IntGauge::new(name, help), declaration("gauge", name, help, &[]))
}

/// Gauges whose series, even those without labels, do not exist until they are set.
pub(crate) fn gauges(
    registry: &Registry,
    name: &str,
    help: &str,
    labels: &[MetricLabel],
) -> MetricsResult<IntGaugeVec> {
    let made = IntGaugeVec::new(Opts::new(name, help), &names(labels));
    registry.keep(made, declaration("gauge", name, help, labels))
}

pub(crate) fn histogram(
    registry: &Registry,
    name: &str,
    help: &str,
    buckets: &[f64],
) -> MetricsResult<Histogram> {
    let made = Histogram::with_opts(HistogramOpts::new(name, help).buckets(buckets.to_vec()));
    registry.keep(made, declaration("histogram", name, help, &[]))
}

pub(crate) fn histograms(
    registry: &Registry,
    name: &str,
    help: &str,
    buckets: &[f64],
    labels: &[MetricLabel],
) -> MetricsResult<HistogramVec> {
    let options = HistogramOpts::new(name, help).buckets(buckets.to_vec());
    let metric = registry
        .keep(HistogramVec::new(options, &names(labels)), declaration("histogram", name, help, labels))?;
    begin(&metric, labels);
    Ok(metric)
}

/// Sets a gauge; values above `i64::MAX` saturate.
pub(crate) fn set(gauge: &IntGauge, value: u64) {
    gauge.set(i64::try_from(value).unwrap_or(i64::MAX));
}
