//! The statistics of the comparison.
//!
//! The *evidence* of a test is a likelihood ratio, averaged over several sizes of harm. For a harmless change, it reaches a
//! value A with a chance of at most 1 / A. That holds for independent calls. Retries and outages are not independent, so
//! `series` also asks what is left of the evidence without its worst stretch of time.

use crate::observations::CallKind;
use crate::thresholds::calls::{
    FAILURE_MARGIN, LIMIT_FACTOR, MAJORITY_MARGIN, NOISY_CALLS_MIN, NOISY_FACTOR, PAST_CALLS_MIN,
    REFUSAL_MARGIN, SUSPECT_EVIDENCE, WEIGHT_CAP_MEDIANS, WEIGHT_CAP_MIN,
};
use domain::EventCounts;
use std::ops::{Add, Sub};

/// The sizes of harm, as the share of the good calls that it breaks.
const BROKEN_SHARES: [f64; 5] = [0.01, 0.03, 0.1, 0.3, 0.9];
/// The sizes of harm, as multiples of the odds of the control.
const ODDS_FACTORS: [f64; 3] = [8.0, 64.0, 512.0];
/// Keeps the logarithms finite.
const RATE_MAX: f64 = 0.999;
/// Larger tables are scaled down to so many of their rarer result, which bounds the terms of their exact test.
const TABLE_TERMS_MAX: f64 = 100.0;

/// The calls of one side in a span of time.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SideCalls {
    /// With the weights of the instances. The tests of rates use these.
    pub(super) total: f64,
    pub(super) bad: f64,
    /// The bad calls that noisy instances would have had beyond the rate of their service group.
    pub(super) own_excess: f64,
    /// As they were counted.
    pub(super) counted_total: f64,
    pub(super) counted_bad: f64,
    /// The calls that would have come at the earlier pace; 0 if that is unknown.
    pub(super) expected: f64,
}

/// What is usual for one kind of bad calls.
#[derive(Clone, Copy, Debug)]
pub(super) struct Reference {
    pub(super) kind: CallKind,
    pub(super) rate: f64,
    /// The calls on which the rate rests; infinite for an assumed one.
    pub(super) calls: f64,
}

impl SideCalls {
    pub(super) fn rate(self) -> f64 {
        if self.total > 0.0 { (self.bad / self.total).clamp(0.0, 1.0) } else { 0.0 }
    }

    pub(super) fn counts(self) -> EventCounts {
        EventCounts { total: self.counted_total.round() as u64, bad: self.counted_bad.round() as u64 }
    }

    pub(super) fn has_calls(self) -> bool {
        self.counted_total >= 0.5
    }

    fn combined(self, other: Self, sign: f64) -> Self {
        Self {
            total: self.total + sign * other.total,
            bad: self.bad + sign * other.bad,
            own_excess: self.own_excess + sign * other.own_excess,
            counted_total: self.counted_total + sign * other.counted_total,
            counted_bad: self.counted_bad + sign * other.counted_bad,
            expected: self.expected + sign * other.expected,
        }
    }
}

impl Add for SideCalls {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        self.combined(other, 1.0)
    }
}

impl Sub for SideCalls {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        self.combined(other, -1.0)
    }
}

impl Reference {
    pub(super) fn of(kind: CallKind, earlier: EventCounts) -> Self {
        Self { kind, rate: rate_of(earlier), calls: earlier.total as f64 }
    }

    /// `None` if it is assumed.
    pub(super) fn counts(self) -> Option<EventCounts> {
        let counts = EventCounts { total: self.calls as u64, bad: (self.rate * self.calls).round() as u64 };
        self.calls.is_finite().then_some(counts)
    }

    /// The rate that these instances had before.
    pub(super) fn usual(self, side: SideCalls) -> f64 {
        (self.rate + side.own_excess.max(0.0) / side.total.max(1.0)).min(1.0)
    }

    /// Rule `limit`: a rate may double and rise by the margin of its kind, but the good calls must not halve.
    pub(super) fn limit(self, side: SideCalls) -> f64 {
        let margin = match self.kind {
            CallKind::Failure => FAILURE_MARGIN,
            CallKind::Refusal => REFUSAL_MARGIN,
            CallKind::Throttling | CallKind::Redirect | CallKind::Slow => MAJORITY_MARGIN,
        };
        let usual = self.usual(side);
        (LIMIT_FACTOR * usual + margin).min(usual.midpoint(1.0))
    }

    /// Halfway to the limit, so that a slight real rise does not add up. A past with few calls may also have been lucky.
    pub(super) fn harmless(self, side: SideCalls) -> f64 {
        let variance = (self.rate.min(1.0 - self.rate) + 1.0 / self.calls) / self.calls;
        let highest_plausible = self.rate + 2.0 * variance.sqrt();
        self.usual(side).midpoint(self.limit(side)).max(highest_plausible).min(RATE_MAX)
    }

    /// The evidence of a binomial test that the rate is higher than a harmless one.
    pub(super) fn against_past(self, side: SideCalls) -> f64 {
        let harmless = self.harmless(side);
        let ratios = BROKEN_SHARES.map(|broken| ratio(side, harmless + broken * (1.0 - harmless), harmless));
        ratios.iter().sum::<f64>() / ratios.len() as f64
    }

    /// The evidence that trouble with this rate goes on. The rate is an estimate, so somewhat less counts too.
    pub(super) fn goes_on(self, side: SideCalls, trouble_rate: f64) -> f64 {
        let harmless = self.harmless(side);
        ratio(side, harmless + 0.7 * (trouble_rate - harmless).max(0.0), harmless)
    }

    /// Turning a user away takes one other response away, and turning a scanner away none. This is the likelihood ratio of
    /// the two for the number of other responses, by the Poisson distribution.
    pub(super) fn against_scanner(self, cohort: SideCalls, control: SideCalls) -> f64 {
        // If the traffic ends and a scanner stays, the share of its calls rises, but not their number.
        let usual = self.usual(cohort);
        if cohort.counted_bad < cohort.expected * (LIMIT_FACTOR * usual).min(self.harmless(cohort)) {
            return 0.0;
        }

        // Fewer calls are expected if the control clearly has less traffic than before, and if the past was short.
        let highest_plausible = control.counted_total + 2.0 * (control.counted_total + 1.0).sqrt();
        let trend = (highest_plausible / control.expected.max(1.0)).min(1.0);
        let expected = cohort.expected * trend * (1.0 - self.calls.sqrt().recip());

        let others = expected * (1.0 - usual);
        let lost = (cohort.counted_bad - expected * usual).clamp(0.0, 0.95 * others.max(0.0));
        if lost <= 0.0 {
            return 1.0;
        }
        (lost + (cohort.counted_total - cohort.counted_bad) * (1.0 - lost / others).ln()).exp()
    }
}

/// The evidence that the cohort has more than twice the odds of the control. The test takes the number of bad calls as
/// given, and asks only how they are divided between the sides. So an outage of both is no evidence.
pub(super) fn against_control(cohort: SideCalls, control: SideCalls) -> f64 {
    let bad = cohort.bad + control.bad;
    let scale = (TABLE_TERMS_MAX / bad.min(cohort.total + control.total - bad).max(1.0)).min(1.0);
    let [own_bad, own_good, other_bad, other_good] =
        [cohort.bad, cohort.total - cohort.bad, control.bad, control.total - control.bad]
            .map(|calls| (calls * scale).round().max(0.0));

    // The chance of the table is 1 over the sum of the weights of all tables with its margins, relative to its own.
    let chance = |odds: f64| {
        let moved = |factor: f64, shrinking: [f64; 2], growing: [f64; 2]| {
            let steps = (0..shrinking[0].min(shrinking[1]) as u32).map(f64::from);
            let weights = steps.scan(1.0, |weight, step| {
                *weight *= factor * (shrinking[0] - step) * (shrinking[1] - step);
                *weight /= (growing[0] + step + 1.0) * (growing[1] + step + 1.0);
                Some(*weight)
            });
            weights.sum::<f64>()
        };
        let to_cohort = moved(odds, [own_good, other_bad], [own_bad, other_good]);
        let to_control = moved(odds.recip(), [own_bad, other_good], [own_good, other_bad]);
        (1.0 + to_cohort + to_control).recip()
    };
    let harmful = ODDS_FACTORS.map(chance).iter().sum::<f64>() / ODDS_FACTORS.len() as f64;
    harmful / chance(LIMIT_FACTOR).max(f64::MIN_POSITIVE)
}

/// Whether the rate of failures has risen by so much that a rollout would suspect it. False with too few earlier events.
pub fn fails_more_than(counts: EventCounts, earlier: EventCounts) -> bool {
    let reference = Reference::of(CallKind::Failure, earlier);
    let side = SideCalls { total: counts.total as f64, bad: counts.bad as f64, ..SideCalls::default() };
    earlier.total >= PAST_CALLS_MIN
        && side.rate() > reference.limit(side)
        && reference.against_past(side) >= SUSPECT_EVIDENCE
}

/// Rule `noisy_instance`: an instance that had more bad calls than its service group is compared with its own past.
pub(super) fn is_noisy(own: EventCounts, group_rate: f64) -> bool {
    own.bad >= NOISY_CALLS_MIN && rate_of(own) > NOISY_FACTOR * group_rate + FAILURE_MARGIN / 2.0
}

/// The most calls with which one of these instances counts.
pub(super) fn weight_cap(totals: impl Iterator<Item = u64>) -> u64 {
    let mut totals: Vec<_> = totals.filter(|total| *total > 0).collect();
    let Some(last) = totals.len().checked_sub(1) else { return WEIGHT_CAP_MIN };
    totals.select_nth_unstable(last / 2).1.saturating_mul(WEIGHT_CAP_MEDIANS).max(WEIGHT_CAP_MIN)
}

pub(super) fn rate_of(counts: EventCounts) -> f64 {
    counts.bad as f64 / counts.total.max(1) as f64
}

/// How much better the first rate explains the calls than the second.
fn ratio(side: SideCalls, harmful: f64, harmless: f64) -> f64 {
    let good = side.total - side.bad;
    (side.bad * (harmful / harmless).ln() + good * ((1.0 - harmful) / (1.0 - harmless)).ln()).min(700.0).exp()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn side(bad: u32, total: u32) -> SideCalls {
        SideCalls { total: total.into(), bad: bad.into(), ..SideCalls::default() }
    }

    #[test]
    fn the_test_against_the_control_is_that_of_a_two_by_two_table() {
        // With one call on each side, the cohort's is the bad one with the chance of odds / (1 + odds).
        let expected = (8.0 / 9.0 + 64.0 / 65.0 + 512.0 / 513.0) / 3.0 / (2.0 / 3.0);
        assert!((against_control(side(1, 1), side(0, 1)) - expected).abs() < 1e-9);

        assert!((against_control(side(900, 900), side(50, 50)) - 1.0).abs() < 1e-9, "all calls fail");
        assert!(against_control(side(5000, 10_000), side(50_000, 100_000)) < 1e-3, "half fail on each side");
        assert!(against_control(side(5000, 100_000), side(0, 900_000)) > 1e9, "only the cohort fails");
    }
}
