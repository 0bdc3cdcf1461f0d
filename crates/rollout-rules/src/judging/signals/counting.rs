//! Turns the counters in the reports of a service group into events of its cohort and of its stable instances.

use super::rates::{InstanceEvents, error_rate};
use super::shared::SharedOnset;
use super::windows::SignalWindows;
use crate::judging::group_facts::GroupFacts;
use crate::judging::group_verdict::RuleFinding;
use crate::observations::{InstanceReport, RolloutMoment};
use crate::survey::{ClassifiedInstance, ServiceGroup};
use crate::thresholds::instances::OVERDUE;
use crate::time::SteadyTime;
use crate::verdict::{AbortReason, Obstacle};
use domain::{CohortTag, EventCounts, LabelName, Measure, SignalCounts, SignalResult, SignalVerdict};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum number of signals of one service group.
pub(super) const SIGNALS_MAX: usize = 16;

/// What the leader remembers about the signals of one service group.
#[derive(Debug, Default)]
pub(crate) struct SignalMemory {
    readings: BTreeMap<CohortTag, CounterReading>,
    last_counted: Option<SteadyTime>,
    signals: BTreeMap<LabelName, SignalWindows>,
    onset: SharedOnset,
}

/// The last report of an instance that was counted.
#[derive(Debug)]
struct CounterReading {
    report: Arc<InstanceReport>,
    runs_change: bool,
}

impl SignalMemory {
    pub(crate) fn is_empty(&self) -> bool {
        self.signals.is_empty()
    }

    pub(crate) fn results(&self) -> impl Iterator<Item = &SignalResult> {
        self.signals.values().map(SignalWindows::result)
    }

    /// Until when failures that began at one moment may be an outage.
    pub(crate) fn outage_end(&self, moment: &RolloutMoment<'_>) -> Option<SteadyTime> {
        self.judged(moment).filter_map(|signal| signal.last_outage_end(moment)).max()
    }

    pub(crate) fn continue_from(&mut self, pool: &Self) {
        self.onset = pool.onset;
    }

    pub(crate) fn begin_stage(&mut self) {
        self.signals.values_mut().for_each(SignalWindows::begin_stage);
    }

    /// `earlier` are the events from before the change.
    pub(crate) fn judge(&mut self, facts: &GroupFacts<'_>, earlier: &SignalCounts) -> RuleFinding {
        let GroupFacts { group, moment, .. } = *facts;
        if moment.plan.judges_signals() && moment.rules.counts_signals() {
            self.update(group, earlier, moment);
        }

        RuleFinding::of_harm(
            self.failure(group, moment),
            self.suspicion(group, moment),
            self.earliest_abort(moment),
        )
    }

    /// Adds the events since the last decision, and judges each signal.
    fn update(&mut self, group: &ServiceGroup, earlier: &SignalCounts, moment: &RolloutMoment<'_>) {
        let mut has_news = false;
        for instance in &group.instances {
            has_news |= self.count(instance, moment);
        }
        self.last_counted = Some(moment.now);

        for (name, signal) in &mut self.signals {
            if has_news || signal.may_close(moment.now) {
                signal.judge(
                    earlier.get(name).copied().unwrap_or_default(),
                    group.has_several_services,
                    moment,
                );
            }
        }

        if moment.rules.aborts_on_shared_failure() {
            let has_errors = self.suspicious(moment).is_some();
            self.onset.observe(has_errors, group, moment);
        }
    }

    fn failure(&self, group: &ServiceGroup, moment: &RolloutMoment<'_>) -> Option<AbortReason> {
        if let Some(failed) = self.judged(moment).find(|signal| signal.has_failed(moment)) {
            let group = group.name.clone();
            let signal = Box::new(failed.result().clone());
            return Some(if failed.is_simultaneous() {
                AbortReason::SimultaneousFailure { group, signal }
            } else {
                AbortReason::ErrorRate { group, signal }
            });
        }

        let signal = self.suspicious(moment)?;
        (self.shared_abort_time(moment)? <= moment.now).then(|| AbortReason::SharedFailure {
            group: group.name.clone(),
            signal: Box::new(signal.clone()),
        })
    }

    fn suspicion(&self, group: &ServiceGroup, moment: &RolloutMoment<'_>) -> Option<Obstacle> {
        let result = self.suspicious(moment)?;
        let group = group.name.clone();
        let signal = result.name.clone();

        Some(if self.signals.get(&signal).is_some_and(SignalWindows::is_simultaneous) {
            Obstacle::SimultaneousFailure { group, signal }
        } else if result.verdict == SignalVerdict::Failing {
            Obstacle::SuspiciousSignal { group, signal }
        } else if self.shared_abort_time(moment).is_some() {
            Obstacle::SharedFailure { group, signal }
        } else {
            Obstacle::SharedErrors { group, signal }
        })
    }

    fn earliest_abort(&self, moment: &RolloutMoment<'_>) -> Option<SteadyTime> {
        self.judged(moment)
            .filter_map(|signal| signal.earliest_abort(moment))
            .chain(self.shared_abort_time(moment))
            .min()
    }

    /// An ignored signal is still counted and shown.
    fn judged(&self, moment: &RolloutMoment<'_>) -> impl Iterator<Item = &SignalWindows> {
        self.signals.values().filter(|signal| moment.judges(Measure::of_signal(&signal.result().name)))
    }

    fn suspicious(&self, moment: &RolloutMoment<'_>) -> Option<&SignalResult> {
        let mut results = self.judged(moment).map(SignalWindows::result);
        results.find(|result| matches!(result.verdict, SignalVerdict::Failing | SignalVerdict::Shared))
    }

    fn shared_abort_time(&self, moment: &RolloutMoment<'_>) -> Option<SteadyTime> {
        let is_shared = self.suspicious(moment)?.verdict == SignalVerdict::Shared;
        self.onset.abort_time(moment).filter(|_| is_shared)
    }

    /// Adds the new events of one instance to the open windows. Returns whether it had a new report that counts.
    fn count(&mut self, instance: &ClassifiedInstance, moment: &RolloutMoment<'_>) -> bool {
        let runs_change = instance.is_in_cohort()
            && instance.is_ready_with_change()
            && !instance.other_changes.explain_present;
        let is_counted = if instance.is_in_cohort() {
            runs_change && instance.is_judged
        } else {
            instance.is_healthy_by_itself()
        };
        let Some(events) = self.take_new_events(instance, runs_change).filter(|_| is_counted) else {
            return false;
        };

        let place = moment.place_of(instance.tag());
        let mut has_news = false;
        for (name, counts) in events {
            if self.signals.len() >= SIGNALS_MAX && !self.signals.contains_key(&name) {
                continue;
            }

            let own_earlier_rate =
                place.and_then(|place| place.signals.get(&name)).copied().map_or(0.0, error_rate);
            let signal = self
                .signals
                .entry(name)
                .or_insert_with_key(|name| SignalWindows::new(name.clone(), moment.now));
            signal.add(instance, runs_change, InstanceEvents { counts, own_earlier_rate }, moment);
            has_news = true;
        }
        has_news
    }

    /// Rule `counted_events`: events count only if they belong to one config. Those between the reports before and after
    /// an instance's switch are left out. Returns `None` without a new report.
    fn take_new_events(&mut self, instance: &ClassifiedInstance, runs_change: bool) -> Option<SignalCounts> {
        let report = &instance.history.latest.report;
        if instance.is_gone && instance.silent_for() > OVERDUE {
            self.readings.remove(&instance.tag());
            return None;
        }
        if self.readings.get(&instance.tag()).is_some_and(|known| Arc::ptr_eq(&known.report, report)) {
            return None;
        }

        let previous =
            self.readings.insert(instance.tag(), CounterReading { report: report.clone(), runs_change });
        let has_just_started = self.last_counted.is_some_and(|at| instance.process().began >= at);

        let counters = &report.vitals.signals;
        Some(match previous.filter(|previous| previous.report.boot_id == report.boot_id) {
            Some(previous) if previous.runs_change == runs_change => {
                events_between(&previous.report.vitals.signals, counters)
            }
            None if has_just_started => counters.clone(),
            // No event counts, but the signals are known from now on.
            Some(_) | None => counters.keys().map(|name| (name.clone(), EventCounts::default())).collect(),
        })
    }
}

/// The events between two readings of the counters of one process.
pub(super) fn events_between(earlier: &SignalCounts, later: &SignalCounts) -> SignalCounts {
    let mut events = later.clone();
    for (name, counts) in &mut events {
        let before = earlier.get(name).copied().unwrap_or_default();
        counts.total = counts.total.saturating_sub(before.total);
        counts.bad = counts.bad.saturating_sub(before.bad).min(counts.total);
    }
    events
}
