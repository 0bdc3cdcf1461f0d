//! The error rates that the instances of one group count. Those of the members are compared with their earlier rate, and
//! with that of the stable instances at the same time. `docs/rollouts.md` says what this can detect.

#![expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "rates are estimates"
)]

use crate::cohorts::{KeyReader, ReaderGroup, RolloutMoment};
use crate::fleet::{InstanceReport, Micros, SECOND, counted_since};
use domain::{
    ChangeRequestId, CohortTag, Ending, EventCounts, LabelName, MetricValue, SignalCounts, SignalResult,
    SignalVerdict, State, TimedValue,
};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// A window lasts until it has this length and [`WINDOW_EVENTS_MIN`] events of members.
const WINDOW: Micros = 5 * SECOND;
const WINDOW_EVENTS_MIN: f64 = 10.0;
/// A rollout aborts if so many of the last windows are above the limit. A burst of ten seconds touches fewer.
const BAD_WINDOWS: usize = 4;
const WINDOWS: usize = 6;
/// The likelihood ratios against an unchanged rate at which a rollout aborts, and at which it waits.
const CERTAIN: f64 = 1000.0;
const SUSPICIOUS: f64 = 20.0;
/// Fewer events are no reference.
const REFERENCE_EVENTS_MIN: f64 = 20.0;
/// With so many events, the stable instances show the group's rate better than the past does.
const SOLID_EVENTS: f64 = 500.0;
/// The reference of a group that has none, such as a service that could not start before. It gives a limit of 5 %.
const ASSUMED: EventSum = EventSum { total: 1.0, bad: 0.02, own: 0.0 };
/// Maximum number of signals of one group.
const SIGNALS_MAX: usize = 16;
/// Maximum number of values that a signal or a check is shown with.
pub(super) const HISTORY_MAX: usize = 30;

/// The events of several instances, weighted.
#[derive(Clone, Copy, Debug, Default)]
struct EventSum {
    total: f64,
    bad: f64,
    /// The bad events that the instances' own earlier rates explain.
    own: f64,
}

fn rate_of(counts: EventCounts) -> f64 {
    counts.bad as f64 / counts.total.max(1) as f64
}

impl EventSum {
    /// Takes the events and the own earlier rate of each instance. No instance decides by its numbers alone: it weighs
    /// at most four times the median, and the worst of three or more counts like the second worst. The latter does
    /// not hold in a pool of different services, where each instance speaks for its own.
    fn of(instances: impl Iterator<Item = (EventCounts, f64)>, is_mixed: bool) -> Self {
        let mut all: Vec<_> = instances.filter(|(counts, _)| counts.total > 0).collect();
        all.sort_by_key(|(counts, _)| counts.total);
        let Some((median, _)) = all.get(all.len().saturating_sub(1) / 2) else { return Self::default() };
        let weight_max = median.total.saturating_mul(4).max(100);
        all.sort_by(|(one, _), (other, _)| rate_of(*other).total_cmp(&rate_of(*one)));
        let rate_max = if all.len() < 3 || is_mixed { 1.0 } else { rate_of(all[1].0) };

        let weighted = all.into_iter().map(|(counts, own)| {
            let total = counts.total.min(weight_max) as f64;
            Self { total, bad: total * rate_of(counts).min(rate_max), own: total * own.min(rate_max) }
        });
        weighted.fold(Self::default(), Self::plus)
    }

    fn plus(self, other: Self) -> Self {
        Self { total: self.total + other.total, bad: self.bad + other.bad, own: self.own + other.own }
    }

    fn rate(self) -> f64 {
        self.bad / self.total.max(1.0)
    }

    fn as_reference(self) -> Option<Self> {
        (self.total >= REFERENCE_EVENTS_MIN).then_some(self)
    }

    /// The highest rate that passes.
    fn limit(self, reference: Self) -> f64 {
        2.0 * reference.rate().max(self.own / self.total.max(1.0)) + 0.01
    }

    /// Whether the rate is above the limit, and is `odds` times as likely as one that is only a little higher than the
    /// reference.
    fn exceeds(self, reference: Self, odds: f64) -> bool {
        let uncertain =
            reference.as_reference().map_or(0.0, |one| (one.bad + 2.0 * (one.bad + 1.0).sqrt()) / one.total);
        let harmless = (0.75 * self.limit(reference) - 0.0025).max(uncertain);
        let rate = self.rate().min(0.999_999);
        let evidence = rate * (rate / harmless).ln() + (1.0 - rate) * ((1.0 - rate) / (1.0 - harmless)).ln();
        rate > self.limit(reference).max(harmless) && self.total * evidence >= odds.ln()
    }

    fn higher(self, other: Option<Self>) -> Self {
        other.filter(|other| other.rate() > self.rate()).unwrap_or(self)
    }
}

#[derive(Clone, Copy, Debug, Default)]
struct SignalWindow {
    members: EventSum,
    stable: EventSum,
}

/// The events of each instance in the open window, with its own earlier rate.
type OpenCounts = BTreeMap<CohortTag, (EventCounts, f64)>;

#[derive(Debug)]
pub(super) struct SignalWatch {
    opened: Micros,
    members: OpenCounts,
    stable: OpenCounts,
    windows: VecDeque<SignalWindow>,
    /// The events of the members in the closed windows of this stage.
    counted: f64,
    pub(super) result: SignalResult,
    /// Whether the members are worse beyond doubt.
    pub(super) has_failed: bool,
}

impl SignalWatch {
    fn new(name: LabelName, opened: Micros) -> Self {
        let result = SignalResult {
            name,
            verdict: SignalVerdict::Pending,
            events: 0,
            rate: None,
            earlier_rate: None,
            stable_rate: None,
            limit: None,
            history: Vec::new(),
        };
        let windows = VecDeque::new();
        Self {
            opened,
            members: OpenCounts::new(),
            stable: OpenCounts::new(),
            windows,
            counted: 0.0,
            result,
            has_failed: false,
        }
    }

    fn judge(&mut self, earlier: EventCounts, is_mixed: bool, moment: &RolloutMoment<'_>) {
        let open = SignalWindow {
            members: EventSum::of(self.members.values().copied(), is_mixed),
            stable: EventSum::of(self.stable.values().copied(), is_mixed),
        };
        let all = || self.windows.iter().chain([&open]);
        let members = all().map(|one| one.members).fold(EventSum::default(), EventSum::plus);
        let stable = all().map(|one| one.stable).fold(EventSum::default(), EventSum::plus).as_reference();
        let latest = self.windows.back().map_or(open, |last| SignalWindow {
            members: last.members.plus(open.members),
            stable: last.stable.plus(open.stable),
        });
        let earlier =
            EventSum { total: earlier.total as f64, bad: earlier.bad as f64, own: 0.0 }.as_reference();
        // An outage before the rollout excuses nothing once the stable instances have recovered.
        let recovered = stable.filter(|now| {
            now.total >= SOLID_EVENTS && earlier.is_some_and(|then| 2.0 * now.rate() + 0.04 < then.rate())
        });
        let usual = recovered.or(earlier).or(stable).unwrap_or(ASSUMED);
        let reference = usual.higher(stable);
        let reference_of = |one: &SignalWindow| reference.higher(one.stable.as_reference());
        let is_bad = |one: &SignalWindow| one.members.rate() > one.members.limit(reference_of(one));

        let shown = |rate: f64| MetricValue::new((rate.min(1.0) * 1e5).round() / 1e5);
        let result = &mut self.result;
        result.verdict = if members.exceeds(reference, SUSPICIOUS)
            || latest.members.exceeds(reference_of(&latest), SUSPICIOUS)
        {
            SignalVerdict::Failing
        } else if members.exceeds(usual, SUSPICIOUS) || latest.members.exceeds(usual, SUSPICIOUS) {
            SignalVerdict::Shared
        } else if members.total > 0.0 {
            SignalVerdict::Passing
        } else {
            SignalVerdict::Pending
        };
        result.events = (self.counted + open.members.total) as u64;
        result.rate = shown(members.rate()).filter(|_| members.total > 0.0);
        result.earlier_rate = earlier.and_then(|one| shown(one.rate()));
        result.stable_rate = stable.and_then(|one| shown(one.rate()));
        result.limit = shown(members.limit(reference));

        let is_full = open.members.total >= WINDOW_EVENTS_MIN;
        if moment.now - self.opened < WINDOW
            || !(is_full || self.members.is_empty() && moment.now - self.opened > 3 * WINDOW)
        {
            return;
        }
        if is_full {
            result.history.drain(..result.history.len().saturating_sub(HISTORY_MAX - 1));
            let is_failing = open.members.exceeds(reference_of(&open), SUSPICIOUS);
            result.history.push(TimedValue {
                at: moment.time,
                value: shown(open.members.rate()),
                is_failing,
            });
            self.counted += open.members.total;
            self.windows.drain(..self.windows.len().saturating_sub(WINDOWS - 1));
            self.windows.push_back(open);
            // Without its three worst windows, a burst leaves nothing.
            let mut rest: Vec<_> = self.windows.iter().map(|one| one.members).collect();
            rest.sort_by(|one, other| other.rate().total_cmp(&one.rate()));
            let is_lasting =
                rest.get(BAD_WINDOWS - 1).is_some_and(|fourth| 4.0 * fourth.rate() >= rest[0].rate());
            self.has_failed = self.windows.iter().filter(|one| is_bad(one)).count() >= BAD_WINDOWS
                && is_lasting
                && members.exceeds(reference, CERTAIN);
        }
        self.opened = moment.now;
        self.members.clear();
        self.stable.clear();
    }
}

#[derive(Debug, Default)]
pub(super) struct GroupSignals {
    /// The last report of each instance that counts events, and whether it ran the change then.
    reports: BTreeMap<CohortTag, (Arc<InstanceReport>, bool)>,
    looked: Option<Micros>,
    pub(super) watches: BTreeMap<LabelName, SignalWatch>,
}

impl GroupSignals {
    pub(super) fn begin_stage(&mut self) {
        for watch in self.watches.values_mut() {
            watch.counted = -EventSum::of(watch.members.values().copied(), false).total;
            watch.result.events = 0;
        }
    }

    /// Adds the events since the last look, and judges them.
    pub(super) fn follow(&mut self, group: &ReaderGroup, moment: &RolloutMoment<'_>, earlier: &SignalCounts) {
        let looked = self.looked.replace(moment.now);
        let mut has_news = false;
        for one in &group.readers {
            let report = &one.history.seen.report;
            let tag = one.history.tag;
            if one.is_gone() && one.history.seen.silent > crate::fleet::OVERDUE {
                self.reports.remove(&tag);
                continue;
            }
            if self.reports.get(&tag).is_some_and(|(known, _)| Arc::ptr_eq(known, report)) {
                continue;
            }
            let runs = one.is_member() && one.has_applied(moment);
            let before = self
                .reports
                .insert(tag, (report.clone(), runs))
                .filter(|(old, _)| old.boot_id == report.boot_id);
            let is_new = looked.is_some_and(|looked| one.history.process().began >= looked);
            // Events from both sides of a switch belong to neither.
            let counted = match &before {
                Some((old, ran)) if *ran == runs => {
                    counted_since(&old.vitals.signals, &report.vitals.signals)
                }
                None if is_new => report.vitals.signals.clone(),
                _ => counted_since(&report.vitals.signals, &report.vitals.signals),
            };
            let counts =
                if one.is_member() { runs && group.testifies(one, moment) } else { one.sickness.is_none() };
            let seat = moment.cohort().and_then(|cohort| cohort.members.get(&tag));
            for (name, new) in counted.into_iter().filter(|_| counts) {
                if self.watches.len() >= SIGNALS_MAX && !self.watches.contains_key(&name) {
                    continue;
                }
                let own =
                    seat.and_then(|seat| seat.signals.get(&name)).map_or(0.0, |counts| rate_of(*counts));
                let watch = self
                    .watches
                    .entry(name)
                    .or_insert_with_key(|name| SignalWatch::new(name.clone(), moment.now));
                let open = if runs { &mut watch.members } else { &mut watch.stable };
                let (sum, _) = open.entry(tag).or_insert((EventCounts::default(), own));
                *sum = EventCounts {
                    total: sum.total.saturating_add(new.total),
                    bad: sum.bad.saturating_add(new.bad),
                };
                has_news = true;
            }
        }
        for (name, watch) in
            self.watches.iter_mut().filter(|(_, watch)| has_news || moment.now - watch.opened >= WINDOW)
        {
            watch.judge(earlier.get(name).copied().unwrap_or_default(), group.is_mixed, moment);
        }
    }
}

/// The events of an instance in the last minutes.
fn recent(one: &KeyReader, state: &State, moment: &RolloutMoment<'_>) -> SignalCounts {
    let was_aborted = |number| {
        let request = state.change(&ChangeRequestId { number, ..moment.request.id.clone() });
        request.is_none_or(|request| request.ending_at(moment.time) != Some(Ending::Applied))
    };
    let marks = one.history.marks.as_ref();
    marks.map_or_else(|| one.report().vitals.signals.clone(), |marks| marks.recent(one.report(), was_aborted))
}

/// Fills in the earlier rates of a group from its stable instances, where they are missing or rest on few events.
pub(super) fn add_earlier_rates(
    earlier: &mut SignalCounts,
    group: &ReaderGroup,
    state: &State,
    moment: &RolloutMoment<'_>,
) {
    let mut samples: BTreeMap<LabelName, Vec<_>> = BTreeMap::new();
    let is_stable = |one: &&KeyReader| !one.is_member() && (one.sickness.is_none() || group.is_only_sick);
    let is_recent = |one: &&KeyReader| {
        let has_ended_on_candidate = one.is_gone() && !one.report().changes.is_empty();
        one.history.seen.silent.as_secs() < 240 && one.trial(moment).is_none() && !has_ended_on_candidate
    };
    for (name, counts) in
        group.readers.iter().filter(is_stable).filter(is_recent).flat_map(|one| recent(one, state, moment))
    {
        samples.entry(name).or_default().push((counts, 0.0));
    }
    for (name, all) in samples {
        let sum = EventSum::of(all.into_iter(), group.is_mixed);
        let is_better = earlier
            .get(&name)
            .map_or(earlier.len() < SIGNALS_MAX, |known| (known.total as f64) < sum.total.min(SOLID_EVENTS));
        if is_better {
            earlier.insert(name, EventCounts { total: sum.total as u64, bad: sum.bad.round() as u64 });
        }
    }
}

/// The signals in which an instance was worse than its group before its admission.
pub(super) fn own_rates(
    one: &KeyReader,
    earlier: &SignalCounts,
    state: &State,
    moment: &RolloutMoment<'_>,
) -> SignalCounts {
    let mut own = recent(one, state, moment);
    own.retain(|name, counts| {
        counts.bad >= 5
            && rate_of(*counts) > 1.25 * earlier.get(name).map_or(0.0, |group| rate_of(*group)) + 0.005
    });
    own
}
