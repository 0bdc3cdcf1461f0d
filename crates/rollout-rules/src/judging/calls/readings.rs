//! Turns the successive reports of one instance into the calls of one side.

use super::earlier::{events_between, own_earlier_rates};
use crate::observations::{
    CallCounts, CallSubject, InstanceReport, RolloutMoment, RouteReport, RouteReports, WorkSample,
};
use crate::survey::{ClassifiedInstance, ServiceGroup, StartRole};
use crate::time::SteadyTime;
use domain::{RouteId, SignalCounts};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// Maximum number of routes and variants of one service group.
pub(super) const ROUTES_MAX: usize = 400;

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum Side {
    Cohort,
    Control,
}

/// What the leader has last counted of one instance.
#[derive(Debug)]
pub(super) struct InstanceReading {
    report: Arc<InstanceReport>,
    reported_at: SteadyTime,
    /// `None` while its calls belong to neither.
    pub(super) side: Option<Side>,
    /// The last side that it had, and since when. A restart interrupts neither, because the counts of routes go on.
    last_side: Option<Side>,
    side_since: SteadyTime,
    /// Its calls before the change. Those of a signal are known only if it was noisier than its service group.
    pub(super) earlier: BTreeMap<CallSubject, Arc<CallCounts>>,
    routes: BTreeMap<RouteId, RouteReading>,
    /// The routes that it first listed for a run, before it was asked for their counts.
    without_durations: BTreeSet<RouteId>,
}

#[derive(Debug)]
struct RouteReading {
    calls: CallCounts,
    is_exact: bool,
    at: SteadyTime,
}

/// What one report adds.
#[derive(Debug, Default)]
pub(super) struct NewCalls<'a> {
    pub(super) calls: BTreeMap<CallSubject, CallCounts>,
    /// The subjects whose past has become known.
    pub(super) pasts: Vec<CallSubject>,
    /// The earlier durations of routes whose past was known without them.
    pub(super) earlier_durations: Vec<(CallSubject, CallCounts)>,
    /// The routes that the instance lists for the first time.
    pub(super) first_items: Vec<&'a RouteReport>,
}

impl Side {
    pub(super) fn of(instance: &ClassifiedInstance, moment: &RolloutMoment<'_>) -> Option<Self> {
        let holds_candidate = instance.report().candidates().any(|number| number == moment.candidate());
        if instance.is_switched_back {
            return instance.runs_earlier_documents(moment).then_some(Self::Control);
        }
        if !instance.is_in_cohort() {
            return (instance.is_healthy_by_itself() && !holds_candidate).then_some(Self::Control);
        }

        let holds_inverse = holds_candidate && moment.has_given_inverse_to(instance.tag());
        (instance.is_judged && instance.is_ready_with_change() && !holds_inverse).then_some(Self::Cohort)
    }
}

impl InstanceReading {
    /// `of_group` are the earlier events of its service group.
    pub(super) fn new(
        instance: &ClassifiedInstance,
        of_group: &SignalCounts,
        moment: &RolloutMoment<'_>,
    ) -> Self {
        let noisy = match moment.place_of(instance.tag()) {
            Some(place) => place.signals.clone(),
            None if instance.is_in_cohort() => SignalCounts::new(),
            None => own_earlier_rates(instance, of_group),
        };
        let earlier = noisy
            .into_iter()
            .map(|(name, events)| (CallSubject::Signal(name), Arc::new(CallCounts::of_signal(events))));

        // The admission was recorded on the wall clock of a leader, so the first report of the candidate corrects it.
        let took = instance.history.attempts_of(moment.candidate()).map(|attempt| attempt.took);
        let changed_at = instance.membership.admitted.map(|admitted| took.fold(admitted, SteadyTime::min));
        Self {
            report: instance.history.latest.report.clone(),
            reported_at: instance.process().last_report,
            side: Side::of(instance, moment),
            last_side: Side::of(instance, moment),
            side_since: changed_at.filter(|_| !instance.is_switched_back).unwrap_or(moment.now),
            earlier: earlier.collect(),
            routes: BTreeMap::new(),
            without_durations: BTreeSet::new(),
        }
    }

    pub(super) fn is_current(&self, instance: &ClassifiedInstance) -> bool {
        Arc::ptr_eq(&self.report, &instance.history.latest.report)
    }

    /// Rule `counted_calls`: calls count only if they belong to one config. Those between the reports before and after an
    /// instance's switch are left out.
    ///
    /// `has_just_started` says that all the calls of a new process are new too.
    pub(super) fn follow<'a>(
        &mut self,
        instance: &'a ClassifiedInstance,
        group: &ServiceGroup,
        has_just_started: bool,
        is_representative: impl FnMut(&RouteId) -> bool,
        moment: &RolloutMoment<'_>,
    ) -> NewCalls<'a> {
        let report = instance.report();
        let is_first = self.is_current(instance);
        let previous = std::mem::replace(&mut self.report, instance.history.latest.report.clone());
        self.reported_at = instance.process().last_report;

        let side = Side::of(instance, moment);
        let has_switched = std::mem::replace(&mut self.side, side) != side;
        if side.is_some() && std::mem::replace(&mut self.last_side, side) != side {
            self.side_since = self.reported_at;
            self.routes.clear();
        }

        let counters = &report.vitals.signals;
        let (events, work) = if previous.boot_id == report.boot_id && !is_first && !has_switched {
            (events_between(&previous.vitals.signals, counters), WorkSample::between(&previous, report))
        } else if has_just_started && (is_first || previous.boot_id != report.boot_id) {
            (counters.clone(), WorkSample::since_start(report))
        } else {
            // No event counts, but the signals are known from now on.
            (events_between(counters, counters), None)
        };

        let mut new = NewCalls::default();
        let signals = events.into_iter();
        new.calls
            .extend(signals.map(|(name, events)| (CallSubject::Signal(name), CallCounts::of_signal(events))));

        let whole = CallSubject::Work(group.has_several_services.then(|| instance.tag()));
        if is_first && let Some(past) = earlier_work(instance, moment) {
            self.note_past(whole.clone(), past.calls(), &mut new);
        }
        let counted = work.filter(|work| work.work_elapsed_ms > 0);
        new.calls.extend(counted.map(|work| (whole, work.calls())));

        if let Some(routes) = &report.vitals.routes {
            let first = instance.history.work.as_ref().and_then(|work| work.first_routes(moment.candidate()));
            self.follow_routes(routes, first, is_representative, &mut new);
        }
        new
    }

    /// `first` are the routes as the instance listed them when it took the candidate, which a new leader has not seen.
    fn follow_routes<'a>(
        &mut self,
        routes: &'a RouteReports,
        first: Option<&RouteReports>,
        mut is_representative: impl FnMut(&RouteId) -> bool,
        new: &mut NewCalls<'a>,
    ) {
        for item in routes.fullest_items() {
            let is_exact = item.counts.is_some();
            let has_room = self.earlier.len() < ROUTES_MAX || self.routes.contains_key(&item.route);
            if !has_room || !(is_exact || is_representative(&item.route)) {
                continue;
            }

            let subject = CallSubject::Route(item.route.clone());
            if !self.earlier.contains_key(&subject) {
                let oldest = first.and_then(|first| first.items.iter().find(|old| old.route == item.route));
                let oldest = oldest.unwrap_or(item);
                self.note_past(subject.clone(), oldest.earlier_calls(), new);
                self.without_durations.extend(oldest.counts.is_none().then(|| item.route.clone()));
                new.first_items.push(item);
            }
            if let Some(counts) = item.counts.as_ref().filter(|_| self.without_durations.remove(&item.route))
            {
                let durations = CallCounts { durations: counts.durations.clone(), ..CallCounts::default() };
                new.earlier_durations.push((subject.clone(), durations));
            }

            let reading = RouteReading { calls: item.calls(), is_exact, at: self.reported_at };
            let calls = match self.routes.get(&item.route) {
                None => self.latest_results(item),
                // The sliding past of a report without counts shrinks now and then, and a crash loses all counts.
                Some(old) if old.is_exact != is_exact || reading.calls.runs_backwards_from(&old.calls) => {
                    CallCounts::default()
                }
                Some(old) => CallCounts {
                    elapsed_ms: reading.at.since(old.at).as_millis() as u64,
                    ..reading.calls.clone().without(&old.calls)
                },
            };
            self.routes.insert(item.route.clone(), reading);
            new.calls.insert(subject, calls);
        }
    }

    /// What an item without an earlier reading shows to have happened on the present side.
    fn latest_results(&self, item: &RouteReport) -> CallCounts {
        let is_new = |age_ms| self.reported_at - Duration::from_millis(age_ms) > self.side_since;
        match item.run {
            Some(run) if is_new(run.began_ms) => {
                CallCounts { elapsed_ms: run.began_ms, ..CallCounts::of_run(run.kind, run.results) }
            }
            Some(_) => CallCounts::default(),
            None => CallCounts { total: is_new(item.last_call_ms).into(), ..CallCounts::default() },
        }
    }

    fn note_past(&mut self, subject: CallSubject, calls: CallCounts, new: &mut NewCalls<'_>) {
        self.earlier.insert(subject.clone(), Arc::new(calls));
        new.pasts.push(subject);
    }
}

/// An instance that has started during the guard has never run without the change.
fn earlier_work(instance: &ClassifiedInstance, moment: &RolloutMoment<'_>) -> Option<Arc<WorkSample>> {
    if let Some(role) = instance.start_role() {
        return instance.history.work.as_ref().filter(|_| role == StartRole::Earlier)?.recent();
    }
    let has_past = !moment.is_guard() || instance.history.has_tried(moment.candidate());
    instance.history.work.as_ref().filter(|_| has_past)?.without(moment.candidate())
}
