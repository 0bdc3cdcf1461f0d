//! What the leader remembers about the calls of one service group, and how new reports get there.

use super::earlier::SIGNALS_MAX;
use super::evidence::rate_of;
use super::excluded::ExcludedRoutes;
use super::readings::{InstanceReading, NewCalls, ROUTES_MAX, Side};
use super::series::CallSeries;
use super::shown::signal_result;
use super::tally::SubjectTally;
use super::verdict::CallSuspicion;
use crate::judging::group_facts::GroupFacts;
use crate::observations::{CallCounts, CallKind, CallSubject, LOGS_SIGNAL};
use crate::survey::ClassifiedInstance;
use crate::thresholds::calls::{PAST_CALLS_MIN, WINDOW_LENGTH};
use crate::thresholds::instances::OVERDUE;
use crate::thresholds::measures::{MEASURED_INSTANCES_MAX, REPAIR_MARGIN};
use crate::time::SteadyTime;
use domain::{CohortTag, RouteId, SignalCounts, SignalResult};
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(crate) struct CallMemory {
    readings: BTreeMap<CohortTag, InstanceReading>,
    pub(super) subjects: BTreeMap<CallSubject, SubjectTally>,
    excluded: ExcludedRoutes,
    last_counted: Option<SteadyTime>,
    window_began: SteadyTime,
    /// Whether a switch back was open at the last decision.
    was_switching: bool,
    /// Whether any instance that reports is on that side.
    pub(super) has_cohort: bool,
    pub(super) has_control: bool,
    pub(super) suspicion: CallSuspicion,
}

impl CallMemory {
    pub(crate) fn signal_results(&self) -> impl Iterator<Item = SignalResult> {
        self.subjects.iter().map_while(|(subject, tally)| {
            let CallSubject::Signal(name) = subject else { return None };
            Some(signal_result(name, &tally.series[0], &tally.earlier))
        })
    }

    /// The events of the cohort in this stage; `None` without signals. One request can be in several signals, so the
    /// largest counts.
    pub(crate) fn signal_events(&self) -> Option<u64> {
        let signals = self.signal_results().filter(|signal| signal.name.as_str() != LOGS_SIGNAL);
        signals.map(|signal| signal.events).max()
    }

    /// Whether the cohort fails far less work than its service group did. A new leader knows that too.
    pub(super) fn has_ended_failures(&self) -> bool {
        let Some(work) = self.subjects.get(&CallSubject::Work(None)) else { return false };
        let earlier = work.earlier.of_kind(CallKind::Failure, 0);
        let cohort = work.series[0].chart.cohort();
        earlier.total.min(cohort.counts().total) >= PAST_CALLS_MIN
            && rate_of(earlier) >= cohort.rate() + REPAIR_MARGIN
    }

    pub(super) fn all_series(&mut self) -> impl Iterator<Item = &mut CallSeries> {
        self.subjects.values_mut().flat_map(|tally| &mut tally.series)
    }

    /// Adds the calls since the last decision, and assesses what has changed. `earlier` are the events of the signals from
    /// before the change.
    pub(super) fn count(&mut self, facts: &GroupFacts<'_>, earlier: &SignalCounts) {
        let moment = facts.moment;
        if self.last_counted.is_none() {
            self.window_began = moment.now;
        }

        let mut answers = RouteAnswers::default();
        (self.has_cohort, self.has_control) = (false, false);
        let mut cohort_size = 0;
        for instance in &facts.group.instances {
            let side = self.count_instance(instance, earlier, &mut answers, facts);
            let is_heard = instance.silent_for() < OVERDUE;
            let is_stable = !instance.is_in_cohort() && instance.is_healthy_by_itself();
            let is_member = is_heard && instance.is_in_cohort() && instance.is_judged;
            cohort_size += usize::from(is_member);
            self.has_cohort |= is_member;
            self.has_control |= is_heard && (side == Some(Side::Control) || (is_stable && !instance.is_gone));
        }
        self.last_counted = Some(moment.now);

        let closes = moment.now.since(self.window_began) >= WINDOW_LENGTH;
        if closes {
            self.window_began = moment.now;
        }

        let is_route = |subject: &&CallSubject| subject.part().is_some_and(|route| route.variant.is_none());
        let routes = self.subjects.keys().filter(is_route).count().max(1);
        let switched_at = facts.open_switch_back().map(|switch| moment.steady(switch.began_at));
        let has_switched =
            std::mem::replace(&mut self.was_switching, switched_at.is_some()) != switched_at.is_some();
        // Only a stage switches its whole cohort back. The cohort of a guard is merely not judged beside a newer candidate.
        let may_have_cohort = self.has_cohort || moment.is_guard();
        for (subject, tally) in
            self.subjects.iter_mut().filter(|(_, tally)| tally.has_news || closes || has_switched)
        {
            if let CallSubject::Signal(name) = subject {
                tally.earlier = CallCounts::of_signal(earlier.get(name).copied().unwrap_or_default());
            }

            // The other calls of its route are the control of a variant.
            let has_control = match subject {
                CallSubject::Work(pooled) => self.has_control && pooled.is_none(),
                CallSubject::Signal(_) | CallSubject::Route(_) => {
                    self.has_control || subject.whole_route().is_some()
                }
            };
            tally.update(subject, (cohort_size, has_control), closes, facts);
            for series in tally.series.iter_mut().filter(|series| moment.compares(subject, series.kind)) {
                series.assess(subject, routes, switched_at, may_have_cohort, moment);
            }
        }
    }

    /// Returns the side of the instance.
    fn count_instance(
        &mut self,
        instance: &ClassifiedInstance,
        earlier: &SignalCounts,
        answers: &mut RouteAnswers,
        facts: &GroupFacts<'_>,
    ) -> Option<Side> {
        let moment = facts.moment;
        let tag = instance.tag();
        if instance.is_gone && instance.silent_for() > OVERDUE {
            self.readings.remove(&tag);
            return None;
        }
        if let Some(known) = self.readings.get(&tag).filter(|known| known.is_current(instance)) {
            return known.side.filter(|_| known.side == Side::of(instance, moment));
        }

        let reading =
            self.readings.entry(tag).or_insert_with(|| InstanceReading::new(instance, earlier, moment));
        let has_just_started = self.last_counted.is_some_and(|at| instance.process().began >= at);
        let is_representative = |route: &RouteId| answers.are_enough(route, instance.is_in_cohort(), facts);
        let NewCalls { mut calls, pasts, earlier_durations, first_items } =
            reading.follow(instance, facts.group, has_just_started, is_representative, moment);

        // An instance that was already unhealthy does not show what is usual.
        let is_usual = instance.is_healthy_by_itself() || facts.group.is_all_unhealthy;
        for subject in pasts.into_iter().filter(|_| is_usual) {
            // A variant is compared with its whole route.
            let whole = subject.whole_route().and_then(|route| reading.earlier.get(&route).cloned());
            let past = whole.unwrap_or_else(|| reading.earlier[&subject].clone());
            if let Some(tally) = tally_of(&mut self.subjects, &subject) {
                tally.earlier.add(&past);
            }
            reading.earlier.insert(subject, past);
        }
        for (subject, durations) in earlier_durations {
            let is_own_past = is_usual && subject.whole_route().is_none();
            if let Some(tally) = self.subjects.get_mut(&subject).filter(|_| is_own_past) {
                tally.earlier.add(&durations);
            }
        }

        for item in first_items {
            if self.subjects.contains_key(&CallSubject::Route(item.route.clone())) {
                self.excluded.note(item, instance.process().last_report, facts);
            }
        }
        for item in instance.report().vitals.routes.iter().flat_map(|routes| &routes.items) {
            self.excluded.note_recovery(item, instance.process().last_report, facts);
        }

        let side = reading.side?;
        self.excluded.remove_from(&mut calls, facts);
        calls.retain(|subject, _| side == Side::Cohort || subject.whole_route().is_none());
        for (subject, own) in &calls {
            if let Some(tally) = tally_of(&mut self.subjects, subject) {
                tally.add(subject, (side, tag), own, reading.earlier.get(subject));
            }
        }

        if calls.keys().any(|subject| matches!(subject, CallSubject::Route(_))) {
            for (variant, tally) in &mut self.subjects {
                if let Some(route) = variant.whole_route().and_then(|route| calls.get(&route)) {
                    let others = route.clone().without(calls.get(variant).unwrap_or(&CallCounts::default()));
                    tally.add(variant, (Side::Control, tag), &others, None);
                }
            }
        }
        Some(side)
    }
}

/// `None` if the service group has too many of its sort.
fn tally_of<'a>(
    subjects: &'a mut BTreeMap<CallSubject, SubjectTally>,
    subject: &CallSubject,
) -> Option<&'a mut SubjectTally> {
    if !subjects.contains_key(subject) {
        let most = match subject {
            CallSubject::Signal(_) => SIGNALS_MAX,
            CallSubject::Route(_) => ROUTES_MAX,
            CallSubject::Work(_) => MEASURED_INSTANCES_MAX,
        };
        let is_alike =
            |other: &&CallSubject| std::mem::discriminant(*other) == std::mem::discriminant(subject);
        if subjects.keys().filter(is_alike).count() < most {
            subjects.insert(subject.clone(), SubjectTally::new(subject));
        }
    }
    subjects.get_mut(subject)
}

/// For the cohort and for the rest, by the number of a route: whether most instances have answered about it.
#[derive(Default)]
struct RouteAnswers(BTreeMap<(bool, u32), bool>);

impl RouteAnswers {
    /// Rule `route_answers`: an item without counts may be listed only because its run is unlikely, and some instance of a
    /// large fleet always has one. So such items count once half of their side has answered about the route.
    fn are_enough(&mut self, route: &RouteId, is_in_cohort: bool, facts: &GroupFacts<'_>) -> bool {
        let number = route.number();
        *self.0.entry((is_in_cohort, number)).or_insert_with(|| {
            let peers = facts.group.instances.iter().filter(|instance| {
                instance.is_in_cohort() == is_in_cohort && instance.silent_for() < OVERDUE
            });
            let reports = peers.filter_map(|instance| instance.report().vitals.routes.as_deref());
            let answered = reports.clone().filter(|routes| {
                routes.unknown.contains(&number) || routes.items.iter().any(|item| item.route == *route)
            });
            2 * answered.count() >= reports.count()
        })
    }
}
