//! A route that is called at regular times, and what its instance reports about it.

use super::values::{Second, name};
use crate::{CallCounts, DURATION_BOUNDS_MS, RoutePast, RouteReport, RouteRun};
use domain::{RouteId, RouteVariant, RunKind};

#[derive(Clone, Copy, Debug)]
pub(crate) struct FakeRoute {
    pub(crate) name: &'static str,
    /// If the calls get the variant `on` of a flag.
    pub(crate) flag: Option<&'static str>,
    pub(crate) past: RoutePast,
    /// `None` if the calls succeed.
    pub(crate) kind: Option<RunKind>,
    pub(crate) first: Second,
    pub(crate) every: Second,
    /// Later calls succeed.
    pub(crate) until: Second,
    /// Only every so many calls are bad, or take `duration_ms`. The others take 40 ms, as did those of the past.
    pub(crate) one_in: u64,
    pub(crate) duration_ms: u64,
    /// False for a client of 0.5.0, which has no counts.
    pub(crate) has_counts: bool,
}

impl FakeRoute {
    pub(super) fn id(self) -> RouteId {
        let variant = self.flag.map(|flag| RouteVariant { flag: name(flag), name: "on".to_owned() });
        RouteId { name: name(self.name), variant }
    }

    /// Without counts, `None` before its first call.
    pub(super) fn report(self, now: Second) -> Option<RouteReport> {
        let calls_until =
            |time: Second| if time < self.first { 0 } else { (time - self.first) / self.every + 1 };
        let calls = calls_until(now);
        if calls == 0 && !self.has_counts {
            return None;
        }

        let last = if calls == 0 { now.min(0) } else { self.first + (calls - 1) * self.every };
        let age_ms = |time: Second| (now - time).unsigned_abs() * 1000;
        let run =
            self.kind.filter(|_| calls > 0 && last <= self.until && self.one_in == 1).map(|kind| RouteRun {
                kind,
                results: calls.unsigned_abs(),
                began_ms: age_ms(last.min(self.first + self.every)),
                last_ms: age_ms(last),
            });

        let struck = calls_until(now.min(self.until)).unsigned_abs() / self.one_in;
        let all = self.with_calls(calls.unsigned_abs(), struck);
        let counts = self.has_counts.then(|| self.counts(all, struck));
        let past = if run.is_some() { self.past } else { all };
        Some(RouteReport { route: self.id(), past, last_call_ms: age_ms(last), run, counts })
    }

    fn with_calls(self, calls: u64, struck: u64) -> RoutePast {
        let mut all = self.past;
        all.successes += calls - struck;
        *match self.kind {
            None => &mut all.successes,
            Some(RunKind::Failure) => &mut all.failures,
            Some(RunKind::ClientError) => &mut all.client_errors,
            Some(RunKind::Redirect) => &mut all.redirects,
        } += struck;
        all
    }

    fn counts(self, all: RoutePast, struck: u64) -> CallCounts {
        let bucket = |ms| DURATION_BOUNDS_MS.partition_point(|bound| *bound < ms);
        let timed = if self.kind.is_none() { struck } else { 0 };
        let mut durations = vec![0; DURATION_BOUNDS_MS.len()];
        durations[bucket(40)] += all.successes - timed;
        durations[bucket(self.duration_ms)] += timed;

        CallCounts {
            total: all.counts_of(RunKind::Failure).total,
            failures: all.failures,
            refusals: all.client_errors,
            redirects: all.redirects,
            durations,
            ..CallCounts::default()
        }
    }
}
