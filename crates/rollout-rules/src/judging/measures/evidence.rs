//! Sequential tests of the bad calls of a cohort: against its past, against the stable instances, and against a scanner.
//!
//! The *evidence* of a test is a likelihood ratio, averaged over several sizes of harm. For a harmless change, it ever
//! reaches a value A with a chance of at most 1 / A, however often it is looked at. That holds for independent calls.
//! Retries are not independent, so an abort also disregards the worst windows.

use crate::judging::signals::EventSum;
use crate::thresholds::control::{
    BURST_WINDOWS, CALM_EVIDENCE, CONTROL_EVIDENCE, HOLDING_EVIDENCE, PAST_EVIDENCE, SCANNER_EVIDENCE,
    SCANNER_WINDOWS_MAX,
};
use crate::thresholds::signals::LIMIT_FACTOR;
use domain::EventCounts;
use std::collections::VecDeque;

/// The sizes of harm, as the share of the good calls that it breaks.
const BROKEN_SHARES: [f64; 4] = [0.02, 0.06, 0.2, 0.6];
/// The sizes of harm, as multiples of the rate of the stable instances.
const RATE_FACTORS: [f64; 3] = [4.0, 16.0, 64.0];
/// Keeps the logarithms finite.
const HARMLESS_RATE_MAX: f64 = 0.99;
/// The oldest window is forgotten beyond this number.
const WINDOWS_MAX: usize = 60;

/// One kind of bad calls in one span of time.
#[derive(Clone, Copy, Debug)]
pub(super) struct CallWindow {
    pub(super) cohort: WindowSide,
    pub(super) control: WindowSide,
    /// The highest rate that passes, by the past of the cohort.
    pub(super) limit: f64,
    /// The rate that the test against the past takes for harmless.
    pub(super) harmless: f64,
    /// `None` for failures, which are harm even if they are further calls.
    pub(super) displacement: Option<Displacement>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct WindowSide {
    /// What users see.
    pub(super) counts: EventCounts,
    /// What the tests use.
    pub(super) weighted: EventSum,
}

/// Tells refused users from a scanner.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Displacement {
    /// Beyond the earlier share.
    pub(super) further_refusals: f64,
    /// Here and below, only the responses that are no refusals.
    pub(super) expected: f64,
    pub(super) given: f64,
    /// Those on which the expectation rests.
    pub(super) earlier: f64,
}

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(super) enum Certainty {
    #[default]
    None,
    Suspicious,
    Certain,
}

/// The windows since the cohort last looked harmless, the oldest first. So a calm bake excuses no later harm.
#[derive(Debug, Default)]
pub(super) struct CallEvidence {
    windows: VecDeque<CallWindow>,
    pub(super) certainty: Certainty,
}

impl CallEvidence {
    pub(super) fn add(&mut self, window: CallWindow, ignores_bursts: bool) {
        if self.windows.len() == WINDOWS_MAX {
            self.windows.pop_front();
        }
        self.windows.push_back(window);

        let has_calmed = (1..self.windows.len()).any(|first| self.against_past(first, 1.0) <= CALM_EVIDENCE);
        if has_calmed || self.against_past(0, 1.0) <= 1.0 {
            self.windows.clear();
        }

        let lasting_rate = if ignores_bursts { self.lasting_rate() } else { 1.0 };
        let against_scanner = self.against_scanner();
        let needed =
            if self.windows.len() > SCANNER_WINDOWS_MAX { HOLDING_EVIDENCE } else { CONTROL_EVIDENCE };
        self.certainty =
            if self.shows(lasting_rate, PAST_EVIDENCE, CONTROL_EVIDENCE) && against_scanner >= needed {
                Certainty::Certain
            } else if self.shows(1.0, HOLDING_EVIDENCE, 1.0) && against_scanner > SCANNER_EVIDENCE {
                Certainty::Suspicious
            } else {
                Certainty::None
            };
    }

    /// The fewest further windows that can make it certain.
    pub(super) fn missing_windows(&self) -> usize {
        (BURST_WINDOWS + 1).saturating_sub(self.windows.len()).max(1)
    }

    pub(super) fn counts(&self, side: fn(&CallWindow) -> WindowSide) -> EventCounts {
        sum_of(self.windows.iter().map(|window| side(window).counts))
    }

    /// Here and below, no window counts with a rate above `rate_cap`.
    fn shows(&self, rate_cap: f64, past_evidence: f64, control_evidence: f64) -> bool {
        let above_limit =
            self.sum(|window| window.bad_calls(rate_cap) - window.limit * window.cohort.weighted.total);
        above_limit > 0.0
            && self.against_past(0, rate_cap) >= past_evidence
            && self.against_control(rate_cap) >= control_evidence
    }

    /// Refusing a user takes one other response away, and refusing a scanner none. This is the likelihood ratio of the
    /// two for the missing responses, by the normal distribution.
    fn against_scanner(&self) -> f64 {
        let Some(newest) = self.windows.back().and_then(|window| window.displacement) else {
            return f64::INFINITY;
        };
        let sum = |term: fn(Displacement) -> f64| self.sum(|window| window.displacement.map_or(0.0, term));

        let refusals = sum(|calls| calls.further_refusals).max(0.0);
        let expected = sum(|calls| calls.expected);
        let missing = expected - sum(|calls| calls.given);
        let variance = expected + expected * expected / newest.earlier.max(1.0);
        (refusals * (missing - refusals / 2.0) / variance.max(1.0)).exp()
    }

    /// The rate of the worst window that no burst explains.
    fn lasting_rate(&self) -> f64 {
        let mut rates: Vec<_> = self.windows.iter().map(|window| window.cohort.weighted.rate()).collect();
        rates.sort_by(|left, right| right.total_cmp(left));
        rates.get(BURST_WINDOWS).copied().unwrap_or(0.0)
    }

    /// A binomial test of the windows from the index `first` on.
    fn against_past(&self, first: usize, rate_cap: f64) -> f64 {
        mean_ratio(BROKEN_SHARES.map(|broken| {
            let log_ratios = self.windows.range(first..).map(|window| {
                let harmless = window.harmless.min(HARMLESS_RATE_MAX);
                let harmful = harmless + broken * (1.0 - harmless);
                let bad = window.bad_calls(rate_cap);
                bad * (harmful / harmless).ln() + (window.cohort.weighted.total - bad) * (1.0 - broken).ln()
            });
            log_ratios.sum()
        }))
    }

    /// It asks only from which side each bad call has come, so an outage of both sides is no evidence.
    fn against_control(&self, rate_cap: f64) -> f64 {
        mean_ratio(RATE_FACTORS.map(|factor| {
            self.sum(|window| {
                let (cohort, control) = (window.cohort.weighted, window.control.weighted);
                let odds = cohort.total / control.total;
                let from_control = (1.0 + LIMIT_FACTOR * odds) / (1.0 + factor * odds);
                let from_cohort = from_control * factor / LIMIT_FACTOR;
                window.bad_calls(rate_cap) * from_cohort.ln() + control.bad * from_control.ln()
            })
        }))
    }

    fn sum(&self, term: impl Fn(&CallWindow) -> f64) -> f64 {
        self.windows.iter().map(term).sum()
    }
}

impl CallWindow {
    fn bad_calls(&self, rate_cap: f64) -> f64 {
        self.cohort.weighted.bad.min(rate_cap * self.cohort.weighted.total)
    }
}

pub(super) fn sum_of(counts: impl Iterator<Item = EventCounts>) -> EventCounts {
    counts.fold(EventCounts::default(), |sum, calls| EventCounts {
        total: sum.total.saturating_add(calls.total),
        bad: sum.bad.saturating_add(calls.bad),
    })
}

fn mean_ratio<const N: usize>(logarithms: [f64; N]) -> f64 {
    logarithms.into_iter().map(f64::exp).sum::<f64>() / N as f64
}
