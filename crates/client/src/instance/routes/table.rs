//! Finds the route of each call, and counts its result.

use super::call::{CallTarget, EvaluatedFlag, FinishedCall};
use super::changes::{RecentChanges, ResultTotals, RunningChange};
use super::entries::{RouteEntries, RouteEntry};
use super::names::{NameParts, PROBE_PREFIX, has_routes, key_of, variant_name};
use super::paths::{MatchedRoutes, SegmentTrials};
use super::results::{PastResults, ResultKind, TimedResult};
use serde::{Deserialize, Serialize};

/// With `*`, there are 200.
const ROUTES_MAX: usize = 199;
const VARIANTS_MAX: usize = 200;
const PROBES_MAX: usize = 8;
const NOT_FOUND: u16 = 404;
const TOO_MANY_REQUESTS: u16 = 429;

#[derive(Debug, Default, Deserialize, Serialize)]
pub(crate) struct RouteTable {
    /// The route `*`.
    all_requests: Option<RouteEntry>,
    routes: RouteEntries<ROUTES_MAX>,
    variants: RouteEntries<VARIANTS_MAX>,
    has_seen_pattern: bool,
    pub(super) paths: MatchedRoutes,
    pub(super) trials: SegmentTrials,
    totals: ResultTotals,
    pub(super) changes: RecentChanges,
    /// The numbers in the last `Guardian-Routes`.
    pub(super) asked: Vec<u32>,
    /// Whether the last response had `Guardian-All-Routes`. A file of version 0.5.0 lacks it.
    #[serde(default)]
    pub(super) lists_all: bool,
}

impl RouteTable {
    pub(crate) fn record(&mut self, call: FinishedCall<'_>, now: u64) {
        let kind = ResultKind::of(call.status);
        let result = TimedResult {
            kind,
            is_throttled: call.status == TOO_MANY_REQUESTS,
            took: call.took,
            at: now,
            follows_change: self.changes.is_recent(now),
        };

        let route = self.route_of(call.target, result).and_then(|key| self.routes.by_key.get_mut(&key));
        let route_past = route.as_ref().map(|route| route.history.past(now));
        if let Some(route) = route {
            count(route, &mut self.variants, call.flags, route_past, result);
        }

        // A scanner's 404s would drown the other requests.
        let is_request = !matches!(call.target, CallTarget::Probe { .. } | CallTarget::Job { .. });
        if is_request && (route_past.is_some() || call.status != NOT_FOUND) {
            let all = self.all_requests.get_or_insert_with(|| RouteEntry::new("*".to_owned(), now));
            count(all, &mut self.variants, call.flags, route_past, result);
        }

        if !matches!(call.target, CallTarget::Probe { .. }) {
            self.totals.results = self.totals.results.saturating_add(1);
            self.totals.failures = self.totals.failures.saturating_add((kind == ResultKind::Failure).into());
        }
    }

    /// Must be called before the application runs other configs.
    pub(crate) fn take_change(&mut self, change: RunningChange, now: u64) {
        self.drop_unwatched(now);
        let Some(since) = self.changes.take(change, self.totals, now) else { return };

        let entries = self.routes.by_key.values_mut().chain(self.variants.by_key.values_mut());
        let histories = entries.chain(&mut self.all_requests).map(|entry| &mut entry.history);
        for history in histories.chain(self.trials.histories()) {
            history.drop_runs_since(since);
        }
    }

    #[cfg(feature = "flags")]
    pub(crate) fn is_watched(&self, flag: &str, now: u64) -> bool {
        self.changes.is_watched(flag, now)
    }

    /// The change request of the newest candidate, if most work had succeeded before it, with the share that had failed.
    pub(crate) fn suspect(&self) -> Option<(u64, f64)> {
        self.changes.suspect()
    }

    pub(crate) fn has_counted(&self) -> bool {
        self.totals.results > 0 || !self.routes.by_key.is_empty()
    }

    pub(super) fn entries(&self) -> impl Iterator<Item = &RouteEntry> {
        self.all_requests.iter().chain(self.routes.by_key.values()).chain(self.variants.by_key.values())
    }

    pub(super) fn drop_unwatched(&mut self, now: u64) {
        self.changes.forget_old_flags(now);
        let is_watched = |flag: &EvaluatedFlag| self.changes.is_watched(&flag.key, now);
        self.variants.by_key.retain(|_, entry| entry.flag.as_ref().is_some_and(is_watched));
    }

    /// Creates the route if the call earns it. The key of a route that does not exist means that the call has none.
    fn route_of(&mut self, target: CallTarget<'_>, result: TimedResult) -> Option<u64> {
        match target {
            CallTarget::Request { method, .. } if !has_routes(method) => None,
            CallTarget::Request { method, path, pattern: Some(pattern) } => {
                self.has_seen_pattern = true;
                let route = self.admit(NameParts::of_pattern(method, pattern), result.at)?;
                self.paths.remember(key_of(&[method, path]), route);
                Some(route)
            }
            CallTarget::Request { method, path, pattern: None } if self.has_seen_pattern => {
                self.paths.recall(key_of(&[method, path]))
            }
            CallTarget::Request { method, path, pattern: None } => {
                self.route_of_segments(NameParts::of_segments(method, path), result)
            }
            CallTarget::Probe { path } => self.route_of_probe(NameParts::of_probe(path), result),
            // An outer layer may refuse a call of any path, so only `OK` shows that the method exists.
            CallTarget::Grpc { path } if result.kind == ResultKind::Success => {
                self.admit(NameParts::of_grpc(path), result.at)
            }
            CallTarget::Grpc { path } => Some(NameParts::of_grpc(path).key()),
            CallTarget::Job { name } => self.admit(NameParts::of_job(name), result.at),
            CallTarget::Backend { name } => self.admit(NameParts::of_backend(name), result.at),
        }
    }

    fn route_of_segments(&mut self, name: NameParts<'_>, result: TimedResult) -> Option<u64> {
        let key = name.key();
        if self.routes.by_key.contains_key(&key) {
            return Some(key);
        }

        if self.trials.passes(key, result.kind) {
            let earned = || {
                let entry = RouteEntry::new(name.text(), result.at);
                RouteEntry { history: self.trials.take(key).unwrap_or(entry.history), ..entry }
            };
            if self.routes.admit(key, result.at, earned).is_some() {
                return Some(key);
            }
        }
        self.trials.record(key, result);
        None
    }

    fn route_of_probe(&mut self, name: NameParts<'_>, result: TimedResult) -> Option<u64> {
        let key = name.key();
        if !result.kind.is_good() || self.routes.by_key.contains_key(&key) {
            return Some(key);
        }

        let probes = self.routes.by_key.values().filter(|entry| entry.name.starts_with(PROBE_PREFIX));
        if probes.count() < PROBES_MAX { self.admit(name, result.at) } else { None }
    }

    fn admit(&mut self, name: NameParts<'_>, now: u64) -> Option<u64> {
        self.routes.admit(name.key(), now, || RouteEntry::new(name.text(), now))
    }
}

/// A new variant takes the past of the call's own route, also under `*`. Otherwise a route that has always failed would
/// count against a flag that only it reads.
fn count(
    route: &mut RouteEntry,
    variants: &mut RouteEntries<VARIANTS_MAX>,
    flags: &[EvaluatedFlag],
    route_past: Option<PastResults>,
    result: TimedResult,
) {
    for flag in flags {
        let variant = variant_name(&flag.variant);
        let key = key_of(&[&route.name, "\n", &flag.key, "\n", &variant]);
        let new = || RouteEntry {
            flag: Some(EvaluatedFlag { key: flag.key.clone(), variant }),
            ..RouteEntry::new(route.name.clone(), result.at)
        };
        if let Some(entry) = variants.admit(key, result.at, new).and_then(|key| variants.by_key.get_mut(&key))
        {
            entry.history.record_variant(result, route_past.unwrap_or_else(|| route.history.past(result.at)));
        }
    }
    route.history.record(result);
}
