//! The statistics of error rates: how the events of several instances add up, and when a rate is too high.

use crate::thresholds::signals::{
    ASSUMED_ERROR_RATE, INCIDENT_FACTOR, INCIDENT_MARGIN, LIMIT_FACTOR, LIMIT_MARGIN, OUTLIER_INSTANCES_MIN,
    REFERENCE_DEVIATIONS, REFERENCE_EVENTS_MIN, RELIABLE_EVENTS, WEIGHT_CAP_MEDIANS, WEIGHT_CAP_MIN,
};
use domain::EventCounts;

/// The reference of a service group that has none.
const ASSUMED_REFERENCE: EventSum = EventSum { total: 1.0, bad: ASSUMED_ERROR_RATE, bad_at_own_rates: 0.0 };
/// Keeps the logarithm of the share of good events finite.
const RATE_MAX: f64 = 0.999_999;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct InstanceEvents {
    pub(super) counts: EventCounts,
    /// Its error rate before its admission, if it was noisier than its service group; otherwise 0.
    pub(super) own_earlier_rate: f64,
}

/// The weighted events of several instances.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct EventSum {
    pub(crate) total: f64,
    pub(crate) bad: f64,
    /// The bad events that the instances' own earlier rates explain.
    bad_at_own_rates: f64,
}

/// What the cohort is compared with.
#[derive(Clone, Copy, Debug)]
pub(super) struct ReferenceRates {
    /// The service group before the change; `None` with too few events.
    pub(super) earlier: Option<EventSum>,
    /// Its stable instances now; `None` with too few events.
    pub(super) stable: Option<EventSum>,
    /// `earlier`; if that is unknown or was an incident, `stable`; without either, an assumed rate.
    pub(super) usual: EventSum,
    /// The higher of `usual` and `stable`.
    pub(super) highest: EventSum,
}

impl ReferenceRates {
    /// Rule `reference_rate`: it is the higher of the service group's earlier rate and that of its stable instances.
    /// But an incident before the rollout excuses nothing once the stable instances have recovered.
    pub(super) fn new(earlier: EventCounts, stable: EventSum) -> Self {
        let earlier = EventSum::of(earlier).as_reference();
        let was_incident = stable.total >= RELIABLE_EVENTS
            && earlier
                .is_some_and(|earlier| earlier.rate() > INCIDENT_FACTOR * stable.rate() + INCIDENT_MARGIN);

        let usual = earlier.filter(|_| !was_incident).or(stable.as_reference()).unwrap_or(ASSUMED_REFERENCE);
        Self { earlier, stable: stable.as_reference(), usual, highest: usual.raised_to(stable) }
    }
}

impl InstanceEvents {
    /// Of an instance that was not noisier than its service group.
    pub(crate) fn of(counts: EventCounts) -> Self {
        Self { counts, own_earlier_rate: 0.0 }
    }
}

impl EventSum {
    pub(crate) fn of(counts: EventCounts) -> Self {
        Self { total: counts.total as f64, bad: counts.bad as f64, bad_at_own_rates: 0.0 }
    }

    /// Rule `signal_weights`: no instance decides by its numbers alone. Its events weigh at most four times those of the
    /// median instance, and the worst of three or more counts with the rate of the second worst. The latter does not
    /// hold among several services, where each instance speaks for its own.
    pub(crate) fn weighted(
        instances: impl Iterator<Item = InstanceEvents>,
        has_several_services: bool,
    ) -> Self {
        let mut instances: Vec<_> = instances.filter(|instance| instance.counts.total > 0).collect();
        if instances.is_empty() {
            return Self::default();
        }

        instances.sort_by_key(|instance| instance.counts.total);
        let median_events = instances[(instances.len() - 1) / 2].counts.total;
        let weight_cap = median_events.saturating_mul(WEIGHT_CAP_MEDIANS).max(WEIGHT_CAP_MIN);

        instances.sort_by(|left, right| error_rate(right.counts).total_cmp(&error_rate(left.counts)));
        let may_have_outlier = instances.len() >= OUTLIER_INSTANCES_MIN && !has_several_services;
        let rate_cap = if may_have_outlier { error_rate(instances[1].counts) } else { 1.0 };

        let weighted = instances.into_iter().map(|instance| {
            let total = instance.counts.total.min(weight_cap) as f64;
            Self {
                total,
                bad: total * error_rate(instance.counts).min(rate_cap),
                bad_at_own_rates: total * instance.own_earlier_rate.min(rate_cap),
            }
        });
        weighted.fold(Self::default(), Self::plus)
    }

    pub(super) fn plus(self, other: Self) -> Self {
        Self {
            total: self.total + other.total,
            bad: self.bad + other.bad,
            bad_at_own_rates: self.bad_at_own_rates + other.bad_at_own_rates,
        }
    }

    pub(super) fn negated(self) -> Self {
        Self { total: -self.total, bad: -self.bad, bad_at_own_rates: -self.bad_at_own_rates }
    }

    pub(crate) fn rate(self) -> f64 {
        self.bad / self.total.max(1.0)
    }

    /// The other sum if it has enough events and a higher rate, and otherwise this one.
    pub(super) fn raised_to(self, other: Self) -> Self {
        other.as_reference().filter(|other| other.rate() > self.rate()).unwrap_or(self)
    }

    /// The highest rate of these events that passes. Where most events fail already, the good ones must not halve.
    pub(super) fn limit(self, reference: Self) -> f64 {
        let expected = self.expected_rate(reference);
        (LIMIT_FACTOR * expected + LIMIT_MARGIN).min(expected.midpoint(1.0))
    }

    /// Rule `signal_evidence`: the rate is above the limit, and explains the events at least `likelihood_ratio` times as
    /// well as a harmless rate does, by the binomial distribution. The harmless rate is halfway between the reference and
    /// the limit, so that a slight real rise does not add up to evidence.
    pub(super) fn exceeds(self, reference: Self, likelihood_ratio: f64) -> bool {
        let limit = self.limit(reference);
        let harmless = self.expected_rate(reference).midpoint(limit).max(reference.highest_plausible_rate());
        let rate = self.rate().min(RATE_MAX);
        if rate <= limit.max(harmless) {
            return false;
        }

        let log_ratio_per_event =
            rate * (rate / harmless).ln() + (1.0 - rate) * ((1.0 - rate) / (1.0 - harmless)).ln();
        self.total * log_ratio_per_event >= likelihood_ratio.ln()
    }

    /// The reference rate, or the earlier rate of these instances if they were noisier.
    fn expected_rate(self, reference: Self) -> f64 {
        reference.rate().max(self.bad_at_own_rates / self.total.max(1.0))
    }

    /// A reference with few events may have been lucky. An assumed one has no such uncertainty.
    pub(crate) fn highest_plausible_rate(self) -> f64 {
        self.as_reference().map_or(0.0, |sum| {
            let rarer = sum.bad.min(sum.total - sum.bad);
            (sum.bad + REFERENCE_DEVIATIONS * (rarer + 1.0).sqrt()) / sum.total
        })
    }

    fn as_reference(self) -> Option<Self> {
        (self.total >= REFERENCE_EVENTS_MIN).then_some(self)
    }
}

pub(super) fn error_rate(counts: EventCounts) -> f64 {
    counts.bad as f64 / counts.total.max(1) as f64
}
