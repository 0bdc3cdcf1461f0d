//! Metrics of caches.

use crate::register::{MetricsResult, Registry, counters};
use parking_lot::Mutex;
use prometheus::{IntCounter, IntCounterVec};

#[derive(Debug)]
pub(crate) struct CacheMetrics {
    requests: IntCounterVec,
    /// Held during a report, so that two concurrent scrapes do not count the same look-ups twice.
    reporting: Mutex<()>,
}

impl CacheMetrics {
    pub(crate) fn new(registry: &Registry) -> MetricsResult<Self> {
        let requests = counters(
            registry,
            "guardian_cache_requests_total",
            "Lookups in a cache, by cache (compiled schemas, verified access tokens, documents merged from layers) and \
             result.",
            &[("cache", &["schemas", "access_tokens", "merged_documents"]), ("result", &["hit", "miss"])],
        )?;
        Ok(Self { requests, reporting: Mutex::new(()) })
    }

    /// Sets the totals since the start of the process.
    pub(crate) fn report(&self, cache: &'static str, hits: u64, misses: u64) {
        let _one_at_a_time = self.reporting.lock();
        let raise = |counter: IntCounter, total: u64| counter.inc_by(total.saturating_sub(counter.get()));
        raise(self.requests.with_label_values(&[cache, "hit"]), hits);
        raise(self.requests.with_label_values(&[cache, "miss"]), misses);
    }
}
