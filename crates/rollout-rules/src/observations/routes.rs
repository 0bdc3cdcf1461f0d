//! What an instance reports about single routes. Its times are ages at the moment of the report, so they need no common
//! clock. Nodes exchange reports, so the fields keep their names.

use crate::thresholds::routes::{ASKED_RUN_AGE_MAX, SUSPICION_CHANCE};
use domain::{EventCounts, RouteId, RunKind};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The unlikely runs of an instance, and its answers about the routes of which other instances have listed one.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct RouteReports {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub items: Vec<RouteReport>,
    /// The [numbers](RouteId::number) that it was asked about, and for which it has counted no call.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unknown: Vec<u32>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct RouteReport {
    pub route: RouteId,
    /// Without the results of the run.
    pub past: RoutePast,
    pub last_call_ms: u64,
    pub run: Option<RouteRun>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct RoutePast {
    pub elapsed_ms: u64,
    pub successes: u64,
    pub redirects: u64,
    pub client_errors: u64,
    pub failures: u64,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct RouteRun {
    pub kind: RunKind,
    pub results: u64,
    /// The age of its second result, or of its only one. The first may be a usual error from before a change.
    pub began_ms: u64,
    pub last_ms: u64,
}

impl RouteReport {
    /// Whether the other instances of the service should be asked about the route.
    pub fn is_worth_asking(&self) -> bool {
        self.run.is_some_and(|run| {
            let earlier = self.past.counts_of(run.kind);
            run.results >= 2
                && Duration::from_millis(run.began_ms) < ASKED_RUN_AGE_MAX
                && earlier.bad < earlier.total
                && chance_of_run(earlier, run.results) < SUSPICION_CHANCE
        })
    }

    pub fn run_of(&self, kind: RunKind) -> Option<RouteRun> {
        self.run.filter(|run| run.kind == kind)
    }
}

impl RoutePast {
    /// All results, and those of this kind.
    pub(crate) fn counts_of(self, kind: RunKind) -> EventCounts {
        let all = [self.successes, self.redirects, self.client_errors, self.failures];
        let bad = match kind {
            RunKind::Failure => self.failures,
            RunKind::ClientError => self.client_errors,
            RunKind::Redirect => self.redirects,
        };
        EventCounts { total: all.into_iter().fold(0, u64::saturating_add), bad }
    }
}

/// One more result of each sort is assumed, so that a short past without any bad one does not make them impossible.
#[expect(clippy::cast_precision_loss, reason = "chances are estimates")]
pub(crate) fn chance_of_run(earlier: EventCounts, results: u64) -> f64 {
    ((earlier.bad as f64 + 1.0) / (earlier.total as f64 + 2.0)).powf(results as f64)
}
