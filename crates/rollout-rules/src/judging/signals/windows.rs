//! One signal of one service group, judged over its last windows of time.

use super::rates::{EventSum, InstanceEvents, ReferenceRates};
use super::simultaneous::FailureOnsets;
use crate::judging::recent_values::push_recent;
use crate::observations::RolloutMoment;
use crate::survey::{ClassifiedInstance, count};
use crate::thresholds::signals::{
    ABORT_LIKELIHOOD_RATIO, BAD_WINDOWS_MIN, BURST_FACTOR, EMPTY_WINDOW_LENGTH_MAX, OUTAGE_TIME,
    SUSPICION_LIKELIHOOD_RATIO, WINDOW_EVENTS_MIN, WINDOW_LENGTH_MIN, WINDOWS_KEPT,
};
use crate::time::SteadyTime;
use domain::{CohortTag, EventCounts, LabelName, MetricValue, SignalResult, SignalVerdict, TimedValue};
use std::collections::{BTreeMap, VecDeque};

/// Rates are shown with five decimal places.
const SHOWN_RATE_STEPS: f64 = 1e5;

#[derive(Debug)]
pub(super) struct SignalWindows {
    open: OpenWindow,
    /// The oldest first. They outlast a stage.
    closed: VecDeque<WindowSums>,
    /// The events of the cohort in this stage, less those of the open window.
    stage: EventSum,
    /// How many of the closed windows were above the limit when the last one closed.
    bad_windows: usize,
    has_failed: bool,
    /// Whether the newest two windows are suspicious by themselves.
    still_fails: bool,
    onsets: FailureOnsets,
    result: SignalResult,
}

#[derive(Debug, Default)]
struct OpenWindow {
    began: SteadyTime,
    cohort: BTreeMap<CohortTag, InstanceEvents>,
    stable: BTreeMap<CohortTag, InstanceEvents>,
}

/// The events in one window, or in several.
#[derive(Clone, Copy, Debug, Default)]
struct WindowSums {
    cohort: EventSum,
    stable: EventSum,
}

impl SignalWindows {
    pub(super) fn new(name: LabelName, now: SteadyTime) -> Self {
        Self {
            open: OpenWindow { began: now, ..OpenWindow::default() },
            closed: VecDeque::new(),
            stage: EventSum::default(),
            bad_windows: 0,
            has_failed: false,
            still_fails: false,
            onsets: FailureOnsets::default(),
            result: SignalResult {
                name,
                verdict: SignalVerdict::Pending,
                events: 0,
                rate: None,
                earlier_rate: None,
                stable_rate: None,
                limit: None,
                history: Vec::new(),
            },
        }
    }

    pub(super) fn result(&self) -> &SignalResult {
        &self.result
    }

    /// Failures that began at one moment must also outlast the time of an outage.
    pub(super) fn has_failed(&self, moment: &RolloutMoment<'_>) -> bool {
        self.has_failed && self.outage_ends(moment).is_none_or(|end| end <= moment.now && self.still_fails)
    }

    pub(super) fn is_simultaneous(&self) -> bool {
        self.onsets.is_outage()
    }

    fn outage_ends(&self, moment: &RolloutMoment<'_>) -> Option<SteadyTime> {
        self.last_outage_end(moment).filter(|_| self.is_simultaneous())
    }

    /// Also after the failures have ended.
    pub(super) fn last_outage_end(&self, moment: &RolloutMoment<'_>) -> Option<SteadyTime> {
        Some(self.onsets.outage_began()? + OUTAGE_TIME.min(moment.timeout()))
    }

    /// When enough bad windows can have closed, if the signal is suspicious.
    pub(super) fn earliest_abort(&self, moment: &RolloutMoment<'_>) -> Option<SteadyTime> {
        let missing_windows = count(BAD_WINDOWS_MIN.saturating_sub(self.bad_windows).max(1));
        (self.result.verdict == SignalVerdict::Failing).then(|| {
            self.outage_ends(moment).unwrap_or(self.open.began + WINDOW_LENGTH_MIN * missing_windows)
        })
    }

    pub(super) fn may_close(&self, now: SteadyTime) -> bool {
        now.since(self.open.began) >= WINDOW_LENGTH_MIN
    }

    pub(super) fn begin_stage(&mut self) {
        // What the open window has so far belongs to the stage before.
        self.stage = EventSum::weighted(self.open.cohort.values().copied(), false).negated();
        self.result.events = 0;
    }

    pub(super) fn add(
        &mut self,
        instance: &ClassifiedInstance,
        runs_change: bool,
        new: InstanceEvents,
        moment: &RolloutMoment<'_>,
    ) {
        if runs_change {
            self.onsets.add(instance, new.counts, self.result.limit.map_or(1.0, MetricValue::get), moment);
        }

        let side = if runs_change { &mut self.open.cohort } else { &mut self.open.stable };
        let known =
            side.entry(instance.tag()).or_insert(InstanceEvents { counts: EventCounts::default(), ..new });

        known.counts.total = known.counts.total.saturating_add(new.counts.total);
        known.counts.bad = known.counts.bad.saturating_add(new.counts.bad);
    }

    /// `earlier` are the events of the service group before the change.
    pub(super) fn judge(
        &mut self,
        earlier: EventCounts,
        has_several_services: bool,
        moment: &RolloutMoment<'_>,
    ) {
        let open = WindowSums {
            cohort: EventSum::weighted(self.open.cohort.values().copied(), has_several_services),
            stable: EventSum::weighted(self.open.stable.values().copied(), has_several_services),
        };
        let recent = self.closed.iter().copied().fold(WindowSums::default(), WindowSums::plus).plus(open);
        let newest_two = self.closed.back().map_or(open, |last| last.plus(open));
        let references = ReferenceRates::new(earlier, recent.stable);

        let stage = self.stage.plus(open.cohort);
        let limit = recent.cohort.limit(references.highest);
        self.result.verdict = suspicious_signal(recent, newest_two, &references);
        self.result.events = stage.total as u64;
        self.result.rate = shown(recent.cohort.rate()).filter(|_| recent.cohort.total > 0.0);
        self.result.earlier_rate = references.earlier.and_then(|sum| shown(sum.rate()));
        self.result.stable_rate = references.stable.and_then(|sum| shown(sum.rate()));
        self.result.limit = shown(limit);

        // Rule `stage_rate`: a signal that is above its limit, over the stage or lately, is not shown as passing.
        let highest_rate = recent.cohort.rate().max(stage.rate());
        if self.result.verdict == SignalVerdict::Passing
            && highest_rate > limit
            && moment.rules.shows_stage_rate()
        {
            self.result.verdict = SignalVerdict::Warning;
            self.result.rate = shown(highest_rate);
        }

        // Rule `signal_windows`: a window closes once it has lasted five seconds and has ten events from the cohort.
        let closes = self.may_close(moment.now) && open.cohort.total >= WINDOW_EVENTS_MIN;
        if closes {
            self.close(open, &references, moment);
            self.has_failed = self.is_failure(recent, &references);
        }

        let is_suspicious = matches!(self.result.verdict, SignalVerdict::Failing | SignalVerdict::Shared);
        let is_certain =
            [recent, newest_two].iter().any(|span| span.exceeds(&references, ABORT_LIKELIHOOD_RATIO));
        self.onsets.observe(is_suspicious || self.has_failed, is_certain, moment);
        self.still_fails = newest_two.exceeds(&references, SUSPICION_LIKELIHOOD_RATIO);

        let is_dropped =
            self.open.cohort.is_empty() && moment.now.since(self.open.began) > EMPTY_WINDOW_LENGTH_MAX;
        if closes || is_dropped {
            self.open = OpenWindow { began: moment.now, ..OpenWindow::default() };
        }
    }

    fn close(&mut self, window: WindowSums, references: &ReferenceRates, moment: &RolloutMoment<'_>) {
        let value = TimedValue {
            at: moment.wall_time,
            value: shown(window.cohort.rate()),
            is_failing: window.exceeds(references, SUSPICION_LIKELIHOOD_RATIO),
        };
        push_recent(&mut self.result.history, value);
        self.stage = self.stage.plus(window.cohort);

        if self.closed.len() == WINDOWS_KEPT {
            self.closed.pop_front();
        }
        self.closed.push_back(window);
        self.bad_windows = self.closed.iter().filter(|closed| closed.is_above_limit(references)).count();
    }

    /// Rule `failed_signal`: the rollout aborts if four of the last six windows are above the limit, the errors are no
    /// burst, and the recent windows together exceed the limit with a likelihood ratio of 1,000.
    fn is_failure(&self, recent: WindowSums, references: &ReferenceRates) -> bool {
        if self.bad_windows < BAD_WINDOWS_MIN {
            return false;
        }

        let mut worst_first: Vec<_> = self.closed.iter().map(|window| window.cohort.rate()).collect();
        worst_first.sort_by(|left, right| right.total_cmp(left));
        let is_burst = worst_first[0] > BURST_FACTOR * worst_first[BAD_WINDOWS_MIN - 1];

        !is_burst && recent.exceeds(references, ABORT_LIKELIHOOD_RATIO)
    }
}

impl WindowSums {
    fn plus(self, other: Self) -> Self {
        Self { cohort: self.cohort.plus(other.cohort), stable: self.stable.plus(other.stable) }
    }

    fn is_above_limit(self, references: &ReferenceRates) -> bool {
        self.cohort.rate() > self.cohort.limit(self.reference(references))
    }

    fn exceeds(self, references: &ReferenceRates, likelihood_ratio: f64) -> bool {
        self.cohort.exceeds(self.reference(references), likelihood_ratio)
    }

    /// Errors that the stable instances had in the same time are not the change's.
    fn reference(self, references: &ReferenceRates) -> EventSum {
        references.highest.raised_to(self.stable)
    }
}

/// Rule `suspicious_signal`: the stage waits if the recent windows, or the newest two, exceed the limit with a likelihood
/// ratio of 20.
///
/// It also waits if the cohort is that much worse than before, but the stable instances are too. With 0.5 % before, 11 %
/// on stable instances and 12 % in the cohort, the limit is 23 %, but the past gives 2 %. Such shared errors could hide
/// harm, or come from what the cohort does to a shared database. If they last, even a harmless change times out.
///
/// The stored verdict `Failing` means suspicious. Only the rule `failed_signal` aborts before the timeout.
fn suspicious_signal(
    recent: WindowSums,
    newest_two: WindowSums,
    references: &ReferenceRates,
) -> SignalVerdict {
    let spans = [recent, newest_two];
    if spans.iter().any(|span| span.exceeds(references, SUSPICION_LIKELIHOOD_RATIO)) {
        SignalVerdict::Failing
    } else if spans.iter().any(|span| span.cohort.exceeds(references.usual, SUSPICION_LIKELIHOOD_RATIO)) {
        SignalVerdict::Shared
    } else if recent.cohort.total > 0.0 {
        SignalVerdict::Passing
    } else {
        SignalVerdict::Pending
    }
}

/// Whether the error rate has risen by so much that it would abort a rollout. False with too few earlier events.
pub fn fails_more_than(counts: EventCounts, earlier: EventCounts) -> bool {
    let reference = ReferenceRates::new(earlier, EventSum::default()).earlier;
    let events = EventSum::weighted([InstanceEvents::of(counts)].into_iter(), false);
    reference.is_some_and(|reference| events.exceeds(reference, ABORT_LIKELIHOOD_RATIO))
}

fn shown(rate: f64) -> Option<MetricValue> {
    MetricValue::new((rate.min(1.0) * SHOWN_RATE_STEPS).round() / SHOWN_RATE_STEPS)
}
