//! Metrics of the other members, by name. Only the leader reports them.

use crate::register::{MetricsResult, Registry, gauges, histograms, set};
use parking_lot::Mutex;
use prometheus::{HistogramVec, IntGaugeVec};
use std::collections::BTreeSet;

/// The buckets range from a member on the same machine to a member on another continent.
const BUCKETS_SECONDS: [f64; 12] =
    [1e-4, 2.5e-4, 5e-4, 1e-3, 2.5e-3, 5e-3, 1e-2, 2.5e-2, 5e-2, 0.1, 0.25, 1.0];

#[derive(Debug)]
pub(crate) struct PeerMetrics {
    lag: IntGaugeVec,
    round_trip: HistogramVec,
    /// The members of the last report.
    known: Mutex<BTreeSet<String>>,
}

impl PeerMetrics {
    pub(crate) fn new(registry: &Registry) -> MetricsResult<Self> {
        Ok(Self {
            lag: gauges(
                registry,
                "guardian_raft_peer_lag_entries",
                "Log entries that a member does not have yet, as far as its leader knows.",
                &[("peer", &[])],
            )?,
            round_trip: histograms(
                registry,
                "guardian_raft_peer_round_trip_seconds",
                "Time from a heartbeat of the leader to the response of a member, in seconds.",
                &BUCKETS_SECONDS,
                &[("peer", &[])],
            )?,
            known: Mutex::default(),
        })
    }

    pub(crate) fn answered(&self, peer: &str, seconds: f64) {
        self.round_trip.with_label_values(&[peer]).observe(seconds);
    }

    /// Reports the lag of each peer, and removes the series of members that are not in `peers`.
    pub(crate) fn report(&self, peers: &[(String, u64)]) {
        let mut known = self.known.lock();
        let now: BTreeSet<String> = peers.iter().map(|(name, _)| name.clone()).collect();
        for gone in known.difference(&now) {
            // Fails if there is no such series.
            let _ = self.lag.remove_label_values(&[gone]);
            let _ = self.round_trip.remove_label_values(&[gone]);
        }
        for (name, lag) in peers {
            set(&self.lag.with_label_values(&[name]), *lag);
        }
        *known = now;
    }
}
