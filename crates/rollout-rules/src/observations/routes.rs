//! What an instance reports about single routes. Its times are ages at the moment of the report, so they need no common
//! clock. Nodes exchange reports, so the fields keep their names.

use super::calls::CallCounts;
use crate::thresholds::calls::{ASKED_RUN_AGE_MAX, UNUSUAL_RUN_CHANCE};
use domain::{EventCounts, RouteId, RunKind};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// The unlikely runs of an instance, and its answers about the routes of which other instances have listed one. During a
/// rollout or a guard, a node can ask it for all its routes.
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
    /// Since the start of the process; `None` unless the node has asked for all routes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counts: Option<CallCounts>,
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

impl RouteReports {
    /// One item for each route. A route with two runs is listed twice.
    pub fn fullest_items(&self) -> impl Iterator<Item = &RouteReport> {
        let mut fullest = BTreeMap::new();
        for item in &self.items {
            let known = fullest.entry(&item.route).or_insert(item);
            *known = std::cmp::max_by_key(item, *known, |item| {
                (item.counts.is_some(), item.past.counts_of(RunKind::Failure).total)
            });
        }
        fullest.into_values()
    }
}

impl RouteReport {
    /// Whether the other instances of the service should be asked about the route.
    pub fn is_worth_asking(&self) -> bool {
        self.run.is_some_and(|run| {
            let earlier = self.past.counts_of(run.kind);
            run.results >= 2
                && Duration::from_millis(run.began_ms) < ASKED_RUN_AGE_MAX
                && earlier.bad < earlier.total
                && chance_of_run(earlier, run.results) < UNUSUAL_RUN_CHANCE
        })
    }

    pub fn run_of(&self, kind: RunKind) -> Option<RouteRun> {
        self.run.filter(|run| run.kind == kind)
    }

    /// `None` if the route has mostly had such results, as a login has redirects.
    pub(crate) fn unusual_run(&self) -> Option<RouteRun> {
        self.run.filter(|run| {
            let earlier = self.past.counts_of(run.kind);
            earlier.bad < earlier.total - earlier.bad
        })
    }

    /// Two readings of these give the calls between them. Without counts, the past and the run are the best there is.
    pub(crate) fn calls(&self) -> CallCounts {
        self.counts.clone().unwrap_or_else(|| self.past_with(self.run))
    }

    /// What is usual for the route. That includes a usual run, which may be much longer than the past before it.
    pub(crate) fn earlier_calls(&self) -> CallCounts {
        let usual = self.run.filter(|_| self.unusual_run().is_none());
        let calls = self.past_with(usual);
        CallCounts {
            elapsed_ms: calls.elapsed_ms.saturating_add(usual.map_or(0, |run| run.began_ms)),
            ..calls
        }
    }

    fn past_with(&self, run: Option<RouteRun>) -> CallCounts {
        let mut calls = self.past_calls();
        calls.add(&run.map_or_default(|run| CallCounts::of_run(run.kind, run.results)));
        calls
    }

    /// The past has neither durations nor the status 429, so those come from the whole life of the process.
    fn past_calls(&self) -> CallCounts {
        let RoutePast { elapsed_ms, redirects, client_errors, failures, .. } = self.past;
        let throttled = self.counts.as_ref().map_or(0, |counts| {
            let turned_away = u128::from(counts.throttled) + u128::from(counts.refusals);
            let share = u128::from(client_errors) * u128::from(counts.throttled) / turned_away.max(1);
            u64::try_from(share).unwrap_or(client_errors)
        });
        CallCounts {
            total: self.past.counts_of(RunKind::Failure).total,
            failures,
            refusals: client_errors - throttled,
            throttled,
            redirects,
            durations: self.counts.as_ref().map_or_default(|counts| counts.durations.clone()),
            elapsed_ms,
        }
    }
}

impl RoutePast {
    /// All results, and those of this kind.
    pub fn counts_of(self, kind: RunKind) -> EventCounts {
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
pub fn chance_of_run(earlier: EventCounts, results: u64) -> f64 {
    ((earlier.bad as f64 + 1.0) / (earlier.total as f64 + 2.0)).powf(results as f64)
}
