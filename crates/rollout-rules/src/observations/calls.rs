//! The one form in which the controller sees signals, routes and the work of a whole service: counts of calls by kind.

#![expect(clippy::cast_precision_loss, reason = "durations are estimates")]

use super::measures::DURATION_BOUNDS_MS;
use crate::thresholds::calls::{SLOW_FACTOR, SLOW_MARGIN_MS};
use domain::{CohortTag, EventCounts, LabelName, Measure, RouteId, RunKind};
use serde::{Deserialize, Serialize};

/// The signal in which an SDK counts the errors that its application logs. Its good events include seconds, so it says
/// nothing about the amount of work.
pub const LOGS_SIGNAL: &str = "logs";

/// The signal in which an SDK counts all requests, whatever their protocol is.
pub(crate) const REQUESTS_SIGNAL: &str = "http";

/// Whose calls are compared.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum CallSubject {
    Signal(LabelName),
    Route(RouteId),
    /// All requests and jobs. In a pool of different services, those of one instance.
    Work(Option<CohortTag>),
}

/// What can be wrong with a call.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum CallKind {
    /// Also a bad event of a signal.
    Failure,
    /// A 4xx status other than 429.
    Refusal,
    Throttling,
    Redirect,
    Slow,
}

/// Nodes exchange these counts, so their fields keep their names.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct CallCounts {
    pub total: u64,
    pub failures: u64,
    pub refusals: u64,
    pub throttled: u64,
    pub redirects: u64,
    /// Of good calls, in the buckets of [`DURATION_BOUNDS_MS`]. Empty buckets at the end may be missing.
    pub durations: Vec<u64>,
    /// The time that they cover, added up over instances; 0 if it is unknown.
    #[serde(skip)]
    pub elapsed_ms: u64,
}

impl CallSubject {
    /// The failures and the durations of `*` are those of the work. A variant may well be meant to turn its users away.
    pub(crate) fn kinds(&self) -> &'static [CallKind] {
        use CallKind::{Failure, Redirect, Refusal, Slow, Throttling};

        match self {
            Self::Signal(_) => &[Failure],
            Self::Route(route) if route.variant.is_some() => &[Failure, Slow],
            Self::Route(route) if route.name.is_all_requests() => &[Refusal, Throttling, Redirect],
            Self::Route(_) => &[Failure, Refusal, Throttling, Redirect, Slow],
            Self::Work(_) => &[Failure, Refusal, Throttling, Slow],
        }
    }

    /// A plan that ignores this measure ignores such calls.
    pub fn measure(&self, kind: CallKind) -> Measure {
        match (self, kind) {
            (Self::Signal(name), _) => Measure::of_signal(name),
            (_, CallKind::Failure) => Measure::Errors,
            (_, CallKind::Refusal | CallKind::Throttling | CallKind::Redirect) => Measure::ClientErrors,
            (_, CallKind::Slow) => Measure::Duration,
        }
    }

    /// `None` unless it is only a part of the service.
    pub fn part(&self) -> Option<&RouteId> {
        match self {
            Self::Route(route) if route.variant.is_some() || !route.name.is_all_requests() => Some(route),
            Self::Route(_) | Self::Signal(_) | Self::Work(_) => None,
        }
    }

    /// The route of which it is one variant.
    pub(crate) fn whole_route(&self) -> Option<Self> {
        let variant = self.part().filter(|route| route.variant.is_some())?;
        Some(Self::Route(RouteId { name: variant.name.clone(), variant: None }))
    }
}

impl CallKind {
    /// Whether a caller can cause such calls by itself, as a scanner does.
    pub(crate) fn turns_away(self) -> bool {
        matches!(self, Self::Refusal | Self::Throttling | Self::Redirect)
    }
}

impl CallCounts {
    pub(crate) fn of_signal(events: EventCounts) -> Self {
        Self { total: events.total, failures: events.bad, ..Self::default() }
    }

    pub(crate) fn of_run(kind: RunKind, results: u64) -> Self {
        let only = |own| if kind == own { results } else { 0 };
        Self {
            total: results,
            failures: only(RunKind::Failure),
            refusals: only(RunKind::ClientError),
            redirects: only(RunKind::Redirect),
            ..Self::default()
        }
    }

    /// `first_slow` is the first bucket of slow calls. A failed call has no other kind, so an outage changes no other share.
    pub(crate) fn of_kind(&self, kind: CallKind, first_slow: usize) -> EventCounts {
        let timed = |first| self.durations.iter().skip(first).fold(0, |sum, calls| calls.saturating_add(sum));
        let answered = self.total.saturating_sub(self.failures);
        let (total, bad) = match kind {
            CallKind::Failure => (self.total, self.failures),
            CallKind::Refusal => (answered, self.refusals),
            CallKind::Throttling => (answered, self.throttled),
            CallKind::Redirect => (answered, self.redirects),
            CallKind::Slow => (timed(0), timed(first_slow)),
        };
        EventCounts { total, bad: bad.min(total) }
    }

    /// The first bucket of slow calls, if these are the usual ones.
    ///
    /// Rule `slowdown`: a call is slow if it takes three times the earlier median, and 50 ms longer.
    pub(crate) fn first_slow_bucket(&self) -> Option<usize> {
        let median = median_ms(&self.durations)?;
        let bound = (SLOW_FACTOR * median).max(median + SLOW_MARGIN_MS);
        let is_quick = |pair: &&[u64]| (pair[0].midpoint(pair[1]) as f64) < bound;
        Some(1 + DURATION_BOUNDS_MS.windows(2).take_while(is_quick).count())
    }

    /// Whether a counter is lower than in an earlier reading.
    pub fn runs_backwards_from(&self, earlier: &Self) -> bool {
        self.counters().chain(std::iter::repeat(0)).zip(earlier.counters()).any(|(new, old)| new < old)
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.combine(other, u64::saturating_add);
        self.elapsed_ms = self.elapsed_ms.saturating_add(other.elapsed_ms);
    }

    /// The time stays as it is.
    pub(crate) fn without(mut self, other: &Self) -> Self {
        self.combine(other, u64::saturating_sub);
        self
    }

    fn combine(&mut self, other: &Self, operation: fn(u64, u64) -> u64) {
        self.total = operation(self.total, other.total);
        self.failures = operation(self.failures, other.failures);
        self.refusals = operation(self.refusals, other.refusals);
        self.throttled = operation(self.throttled, other.throttled);
        self.redirects = operation(self.redirects, other.redirects);

        self.durations.resize(self.durations.len().max(other.durations.len()), 0);
        for (own, calls) in self.durations.iter_mut().zip(&other.durations) {
            *own = operation(*own, *calls);
        }
    }

    fn counters(&self) -> impl Iterator<Item = u64> {
        let by_kind = [self.total, self.failures, self.refusals, self.throttled, self.redirects];
        by_kind.into_iter().chain(self.durations.iter().copied())
    }
}

/// It is interpolated within its bucket; `None` without calls.
pub(super) fn median_ms(durations: &[u64]) -> Option<f64> {
    let mut rank = durations.iter().map(|calls| *calls as f64).sum::<f64>() / 2.0;
    let mut lower = 0.0;
    for (bucket, count) in durations.iter().enumerate() {
        let upper = DURATION_BOUNDS_MS.get(bucket).map_or(lower, |bound| *bound as f64);
        if *count > 0 && rank <= *count as f64 {
            return Some(lower + (upper - lower) * rank / *count as f64);
        }
        rank -= *count as f64;
        lower = upper;
    }
    None
}
