//! The calls of one signal, one route or the work of a service group: those of the open window by instance, and what is
//! usual for them.

use super::evidence::{Reference, SideCalls, is_noisy, rate_of, weight_cap};
use super::readings::Side;
use super::series::{CallSeries, CallWindow};
use crate::judging::group_facts::GroupFacts;
use crate::observations::{CallCounts, CallKind, CallSubject};
use crate::thresholds::calls::{
    ASSUMED_ERROR_RATE, FAILURE_MARGIN, INCIDENT_MARGIN, LIMIT_FACTOR, OUTLIER_INSTANCES_MIN, PAST_CALLS_MIN,
    RELIABLE_EVENTS, ROUTE_PAST_CALLS_MIN,
};
use crate::thresholds::measures::MEASURED_INSTANCES_MAX;
use domain::{CohortTag, EventCounts};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Debug)]
pub(super) struct SubjectTally {
    /// Of all instances before the change.
    pub(super) earlier: CallCounts,
    /// All calls of the control during the rollout. They stand in for a past that is unknown.
    control_total: CallCounts,
    /// It is fixed as soon as enough calls without the change are known.
    first_slow: Option<usize>,
    open: BTreeMap<Side, BTreeMap<CohortTag, InstanceCalls>>,
    /// The first few instances of the cohort that have such calls.
    servers: BTreeSet<CohortTag>,
    pub(super) has_news: bool,
    pub(super) series: Vec<CallSeries>,
}

#[derive(Debug, Default)]
struct InstanceCalls {
    now: CallCounts,
    earlier: Option<Arc<CallCounts>>,
}

impl SubjectTally {
    pub(super) fn new(subject: &CallSubject) -> Self {
        Self {
            earlier: CallCounts::default(),
            control_total: CallCounts::default(),
            first_slow: None,
            open: BTreeMap::new(),
            servers: BTreeSet::new(),
            has_news: true,
            series: subject.kinds().iter().copied().map(CallSeries::new).collect(),
        }
    }

    pub(super) fn add(
        &mut self,
        subject: &CallSubject,
        (side, tag): (Side, CohortTag),
        calls: &CallCounts,
        earlier: Option<&Arc<CallCounts>>,
    ) {
        // Signals are small, and must notice harm to any part of a large fleet.
        let instances = self.open.entry(side).or_default();
        let has_room = instances.len() < MEASURED_INSTANCES_MAX || matches!(subject, CallSubject::Signal(_));
        if !has_room && !instances.contains_key(&tag) {
            return;
        }

        let known = instances.entry(tag).or_default();
        known.now.add(calls);
        known.earlier = earlier.cloned();
        self.has_news = true;

        let is_server = calls.total > 0 || earlier.is_some_and(|earlier| earlier.total > 0);
        if side == Side::Control {
            self.control_total.add(calls);
        } else if is_server && self.servers.len() <= OUTLIER_INSTANCES_MIN {
            self.servers.insert(tag);
        }
    }

    /// Gives each series the open window, and closes it if `closes`. `cohort_size` counts those that run the change now.
    pub(super) fn update(
        &mut self,
        subject: &CallSubject,
        (cohort_size, has_control): (usize, bool),
        closes: bool,
        facts: &GroupFacts<'_>,
    ) {
        let calls_min =
            if matches!(subject, CallSubject::Route(_)) { ROUTE_PAST_CALLS_MIN } else { PAST_CALLS_MIN };
        self.first_slow = self.first_slow.or_else(|| {
            let is_known = |calls: &&CallCounts| calls.of_kind(CallKind::Slow, 0).total >= calls_min;
            [&self.earlier, &self.control_total].into_iter().find(is_known)?.first_slow_bucket()
        });

        // Without a control, one of three instances is a third of the evidence, and a switch back tells more about it.
        let has_outlier = self.servers.len().min(cohort_size)
            >= OUTLIER_INSTANCES_MIN + usize::from(!has_control)
            && !facts.group.has_several_services;
        let mut all_series = std::mem::take(&mut self.series);
        for series in &mut all_series {
            let reference = self.reference(series.kind, calls_min).or_else(|| assumed_reference(subject));
            series.reference =
                reference.map(|usual| Reference { rate: usual.rate.max(series.accepted_rate), ..usual });
            let Some(reference) = series.reference else { continue };

            let outlier = self.rank_instances(series, reference, closes).filter(|_| has_outlier);
            let window = CallWindow {
                at: facts.moment.now,
                cohort: self.sum(Side::Cohort, reference, outlier),
                control: self.sum(Side::Control, reference, None),
                has_control,
            };
            series.update(window, closes, facts.moment);
        }

        self.series = all_series;
        self.has_news = false;
        if closes {
            self.open.clear();
        }
    }

    /// Rule `earlier_rate`: the reference is the rate of the service group before the change, or else that of the control.
    /// An incident from which the control has recovered excuses nothing.
    fn reference(&self, kind: CallKind, calls_min: u64) -> Option<Reference> {
        let first_slow = if kind == CallKind::Slow { self.first_slow? } else { 0 };
        let known = |calls: &CallCounts, least| {
            Some(calls.of_kind(kind, first_slow)).filter(|sum| sum.total >= least)
        };
        let before = known(&self.earlier, calls_min);
        let control = known(&self.control_total, PAST_CALLS_MIN);

        let was_incident = |before: &EventCounts| {
            // A few calls of the control may have been lucky.
            let highest = |now: EventCounts| rate_of(EventCounts { bad: now.bad + 1, ..now });
            control.is_some_and(|now| rate_of(*before) > LIMIT_FACTOR * highest(now) + INCIDENT_MARGIN)
        };
        let before = before.filter(|before| !was_incident(before));

        // The control adds to a short past, as that of a recycled worker, while it behaves alike.
        let both = before.zip(control).filter(|(before, now)| {
            before.total < RELIABLE_EVENTS && rate_of(*now) <= rate_of(*before) + FAILURE_MARGIN
        });
        let both = both.map(|(before, now)| EventCounts {
            total: before.total.saturating_add(now.total),
            bad: before.bad.saturating_add(now.bad),
        });
        Some(Reference::of(kind, both.or(before).or(control)?))
    }

    /// Returns the instance of the cohort with the most bad calls beyond a harmless rate, so far.
    fn rank_instances(
        &self,
        series: &mut CallSeries,
        reference: Reference,
        closes: bool,
    ) -> Option<CohortTag> {
        let harmless = reference.harmless(SideCalls::default());
        let mut worst = series
            .excess
            .iter()
            .map(|(tag, excess)| (*excess, *tag))
            .max_by(|left, right| left.0.total_cmp(&right.0));

        for (tag, calls) in self.open.get(&Side::Cohort).into_iter().flatten() {
            let counts = self.counts(&calls.now, series.kind);
            let known = series.excess.get(tag).copied().unwrap_or(0.0);
            let excess = known + counts.bad as f64 - harmless * counts.total as f64;
            if excess > worst.map_or(0.0, |(most, _)| most) {
                worst = Some((excess, *tag));
            }

            if closes && excess > 0.0 {
                series.excess.insert(*tag, excess);
            } else if closes {
                series.excess.remove(tag);
            }
        }
        worst.map(|(_, tag)| tag)
    }

    /// Rule `weights`: no instance decides by its numbers alone. Its calls weigh at most four times those of the median
    /// instance, and the worst of a larger cohort is left out.
    fn sum(&self, side: Side, reference: Reference, outlier: Option<CohortTag>) -> SideCalls {
        let instances = self.open.get(&side).into_iter().flatten().filter(|(tag, _)| Some(**tag) != outlier);
        let cap =
            weight_cap(instances.clone().map(|(_, calls)| self.counts(&calls.now, reference.kind).total));

        // The reference may be lower than the past of all, after an incident. Then so is the past of each instance.
        let group_rate = rate_of(self.counts(&self.earlier, reference.kind)).max(reference.rate);
        let one = |calls: &InstanceCalls| {
            let counts = self.counts(&calls.now, reference.kind);
            let total = counts.total.min(cap) as f64;
            let own = calls.earlier.as_deref().map(|earlier| self.counts(earlier, reference.kind));
            let own_rate = own.filter(|own| is_noisy(*own, group_rate)).map_or(group_rate, rate_of);

            let mut pasts = calls.earlier.as_deref().into_iter().chain([&self.earlier, &self.control_total]);
            let pace = pasts
                .find(|past| past.elapsed_ms > 0)
                .map_or(0.0, |past| past.total as f64 / past.elapsed_ms as f64);
            // Calls that have failed are not missing.
            let uncounted = if reference.kind.turns_away() { calls.now.failures as f64 } else { 0.0 };
            SideCalls {
                total,
                bad: total * rate_of(counts),
                own_excess: total * (own_rate - group_rate),
                counted_total: counts.total as f64,
                counted_bad: counts.bad as f64,
                expected: (pace * calls.now.elapsed_ms as f64 - uncounted).max(0.0),
            }
        };
        instances.fold(SideCalls::default(), |sum, (_, calls)| sum + one(calls))
    }

    fn counts(&self, calls: &CallCounts, kind: CallKind) -> EventCounts {
        calls.of_kind(kind, self.first_slow.unwrap_or(usize::MAX))
    }
}

/// A signal is judged even without a past, because its service may not have been able to start before.
fn assumed_reference(subject: &CallSubject) -> Option<Reference> {
    matches!(subject, CallSubject::Signal(_)).then_some(Reference {
        kind: CallKind::Failure,
        rate: ASSUMED_ERROR_RATE,
        calls: f64::INFINITY,
    })
}
