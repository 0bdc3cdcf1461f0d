//! One kind of bad calls of one subject over time, and what it shows.
//!
//! The series keeps its windows from the last moment at which the cohort looked harmless. Harm may have begun in any of
//! them, so the one counts from which on the evidence is greatest. Thus a calm bake excuses no later harm.

use super::evidence::{Reference, SideCalls, against_control};
use super::shown::SeriesChart;
use crate::observations::{CallKind, CallSubject, RolloutMoment};
use crate::thresholds::calls::{
    BURST_TIME, CALM_TIME, CLEAR_EVIDENCE, CONTROL_EVIDENCE, OUTAGE_TIME, SUSPECT_EVIDENCE, WEAK_EVIDENCE,
    WINDOW_LENGTH,
};
use crate::time::SteadyTime;
use domain::CohortTag;
use std::collections::BTreeMap;
use std::time::Duration;

/// The oldest window is forgotten beyond this number, which is that of 20 minutes.
const WINDOWS_MAX: usize = 240;

#[derive(Debug)]
pub(super) struct CallSeries {
    pub(super) kind: CallKind,
    /// `None` while nothing is known to compare with.
    pub(super) reference: Option<Reference>,
    /// The rate of trouble that has turned out not to be the change's.
    pub(super) accepted_rate: f64,
    /// For each instance of the cohort, its bad calls beyond a harmless rate.
    pub(super) excess: BTreeMap<CohortTag, f64>,
    /// The oldest first. The last one is open if `has_open`.
    windows: Vec<CallWindow>,
    has_open: bool,
    /// While the calls are suspect: their rate when the evidence was greatest, and that evidence.
    peak: Option<(f64, f64)>,
    pub(super) trouble: Option<Trouble>,
    pub(super) chart: SeriesChart,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct CallWindow {
    /// Its end.
    pub(super) at: SteadyTime,
    pub(super) cohort: SideCalls,
    pub(super) control: SideCalls,
    /// Whether any instance was on that side, even without calls.
    pub(super) has_control: bool,
}

/// Calls that are worse than before.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the tests are independent")]
pub(super) struct Trouble {
    pub(super) onset: SteadyTime,
    pub(super) last_bad_call: SteadyTime,
    /// Both sides since the onset. If there was a control, only in its time.
    pub(super) compared: CallWindow,
    /// The bad calls of the cohort beyond its earlier rate.
    pub(super) excess: f64,
    /// Otherwise the evidence is only weak.
    pub(super) is_suspect: bool,
    /// Whether it is suspect, and no burst explains it.
    pub(super) is_confirmed: bool,
    /// Whether no outage of two minutes explains it either.
    pub(super) is_lasting: bool,
    /// Whether the control has risen at least half as much.
    pub(super) may_be_shared: bool,
    /// Whether that is no chance.
    pub(super) is_shared: bool,
    pub(super) is_worse_than_control: bool,
}

impl CallSeries {
    pub(super) fn new(kind: CallKind) -> Self {
        Self {
            kind,
            reference: None,
            accepted_rate: 0.0,
            excess: BTreeMap::new(),
            windows: Vec::new(),
            has_open: false,
            peak: None,
            trouble: None,
            chart: SeriesChart::default(),
        }
    }

    /// Replaces the open window.
    pub(super) fn update(&mut self, window: CallWindow, closes: bool, moment: &RolloutMoment<'_>) {
        if std::mem::replace(&mut self.has_open, !closes) {
            self.windows.pop();
        }
        if self.windows.len() == WINDOWS_MAX {
            self.windows.remove(0);
        }
        self.windows.push(window);
        self.chart.update(window, closes, self.trouble.is_some(), moment);
    }

    /// Takes the present trouble for usual from now on.
    pub(super) fn accept(&mut self) {
        if let Some(Trouble { compared, .. }) = self.trouble {
            let rates =
                [compared.cohort.rate(), compared.control.rate(), self.peak.map_or(0.0, |(rate, _)| rate)];
            self.accepted_rate = rates.into_iter().fold(self.accepted_rate, f64::max);
            self.reference = self.reference.map(|usual| Reference { rate: self.accepted_rate, ..usual });
        }
        self.forget();
    }

    /// Ends a suspicion that has found no verdict by its deadline. If only the calls have ended, nothing shows that the change
    /// is innocent, so the same trouble is suspect again when calls return.
    pub(super) fn settle(&mut self, deadline: SteadyTime, has_cohort: bool) {
        if self.trouble.is_some_and(|trouble| trouble.may_be_shared)
            || self.goes_on_after(deadline, has_cohort)
        {
            self.accept();
        } else {
            self.forget();
        }
    }

    fn forget(&mut self) {
        self.windows.clear();
        self.has_open = false;
        self.peak = None;
        self.trouble = None;
    }

    /// Rule `worse_than_before`: calls above their limit are suspect from an evidence of 200, times the number of routes
    /// for one of them. They stay so until a calm minute. Weaker evidence is trouble too.
    ///
    /// `sides` are those that must be calm, and `switched_at` is the start of an open switch back.
    pub(super) fn assess(
        &mut self,
        subject: &CallSubject,
        routes: usize,
        switched_at: Option<SteadyTime>,
        has_cohort: bool,
        moment: &RolloutMoment<'_>,
    ) {
        let Some(reference) = self.reference else { return };
        let (first, evidence) = self.likeliest_onset(reference);
        let has_calmed =
            self.peak.is_some_and(|(rate, _)| self.is_calm(reference, rate, switched_at, has_cohort));
        if has_calmed || (evidence <= 1.0 && self.peak.is_none()) {
            return self.forget();
        }

        let span = &self.windows[first..];
        let all = sum(span);
        let is_part = subject.part().is_some();
        let (weak, suspect) = if is_part {
            (CLEAR_EVIDENCE, SUSPECT_EVIDENCE * routes as f64)
        } else {
            (WEAK_EVIDENCE, SUSPECT_EVIDENCE)
        };

        // Rule `scanner`: calls that were turned away count only if other responses are missing. Under `*`, the paths
        // that do not exist are left out already.
        let displacement = if self.kind.turns_away() && moment.rules.tells_scanners_from_users() {
            reference.against_scanner(all.cohort, all.control)
        } else {
            f64::INFINITY
        };
        let is_all_routes = matches!(subject, CallSubject::Route(_)) && !is_part;
        let is_displaced = displacement >= if is_all_routes { CLEAR_EVIDENCE } else { SUSPECT_EVIDENCE };

        let is_above_limit = all.cohort.rate() > reference.limit(all.cohort);
        let is_clear = is_above_limit && is_displaced;
        if is_clear && evidence >= self.peak.map_or(suspect, |(_, greatest)| greatest) {
            self.peak = Some((all.cohort.rate(), evidence));
        }
        let is_weak = is_above_limit && evidence >= weak && displacement >= CLEAR_EVIDENCE.recip();
        self.trouble = (is_weak || self.peak.is_some()).then(|| {
            let mut trouble = self.compare(span, reference, switched_at, moment);
            trouble.is_confirmed &= is_clear;
            trouble.is_lasting &= trouble.is_confirmed && displacement >= SUSPECT_EVIDENCE;
            trouble
        });
    }

    /// Whether one side is clearly worse than before in the windows after this time.
    pub(super) fn goes_on_after(&self, time: SteadyTime, has_cohort: bool) -> bool {
        let later = sum(&self.windows[self.windows.partition_point(|window| window.at <= time)..]);
        let side = if has_cohort { later.cohort } else { later.control };
        self.reference.is_some_and(|reference| reference.against_past(side) >= CLEAR_EVIDENCE)
    }

    /// Rule `worse_than_control`: the cohort is worse if the control has not risen half as much, and the evidence against
    /// it reaches 50 without the worst 17 seconds.
    fn compare(
        &self,
        span: &[CallWindow],
        reference: Reference,
        switched_at: Option<SteadyTime>,
        moment: &RolloutMoment<'_>,
    ) -> Trouble {
        let all = sum(span);
        let has_control = span.last().is_some_and(|window| window.has_control);
        let is_comparable = |window: &&CallWindow| match switched_at {
            Some(began) => window.at > began,
            None => window.has_control || !has_control,
        };
        let comparable: Vec<_> = span.iter().filter(is_comparable).copied().collect();
        let compared = CallWindow { has_control, ..sum(&comparable) };

        let rise = |side: SideCalls| side.rate() - reference.usual(side);
        let own_rise = rise(if compared.cohort.has_calls() { compared.cohort } else { all.cohort });
        let may_be_shared = compared.control.bad > 0.0
            && 2.0 * rise(compared.control) >= own_rise
            && moment.rules.compares_with_control();

        // Rule `burst`: retries and short outages are no evidence, so it must last beyond its worst 17 seconds.
        let burst = if moment.rules.ignores_bursts() { BURST_TIME } else { Duration::ZERO };
        let outage = if moment.rules.waits_out_outages() { OUTAGE_TIME.min(moment.timeout()) } else { burst };
        let against_past = |rest: CallWindow| reference.against_past(rest.cohort);
        let is_confirmed = self.peak.is_some() && least(span, burst, against_past) >= CLEAR_EVIDENCE;
        Trouble {
            onset: span.first().map_or(moment.now, |window| window.at - WINDOW_LENGTH),
            last_bad_call: span
                .iter()
                .rfind(|window| window.cohort.bad > 0.0)
                .map_or_default(|window| window.at),
            compared: if compared.cohort.has_calls() {
                compared
            } else {
                CallWindow { cohort: all.cohort, ..compared }
            },
            excess: all.cohort.counted_total * rise(all.cohort),
            is_suspect: self.peak.is_some(),
            is_confirmed,
            is_lasting: is_confirmed && least(&comparable, outage, against_past) >= CLEAR_EVIDENCE,
            may_be_shared,
            is_shared: may_be_shared && reference.against_past(compared.control) >= CLEAR_EVIDENCE,
            is_worse_than_control: is_confirmed
                && !may_be_shared
                && moment.rules.aborts_beside_control()
                && least(&comparable, burst, |rest| against_control(rest.cohort, rest.control))
                    >= CONTROL_EVIDENCE,
        }
    }

    /// The index of the first window of the harm, and the evidence from there on.
    fn likeliest_onset(&self, reference: Reference) -> (usize, f64) {
        let mut later = SideCalls::default();
        let mut best = (self.windows.len(), 0.0);
        for (index, window) in self.windows.iter().enumerate().rev() {
            later = later + window.cohort;
            if window.cohort.bad > 0.0 {
                let evidence = reference.against_past(later);
                if evidence >= best.1 {
                    best = (index, evidence);
                }
            }
        }
        best
    }

    /// Whether the last minute, or a longer time, has enough calls to show that the trouble is over. During a switch back,
    /// it must be over on both sides.
    fn is_calm(
        &self,
        reference: Reference,
        rate: f64,
        switched_at: Option<SteadyTime>,
        has_cohort: bool,
    ) -> bool {
        let Some(now) = self.windows.last().map(|window| window.at) else { return false };
        let is_over = |side: SideCalls| {
            reference.goes_on(side, rate) <= CONTROL_EVIDENCE.recip() && side.rate() <= reference.limit(side)
        };

        let mut later = CallWindow::default();
        self.windows.iter().rev().take_while(|window| Some(window.at) > switched_at).any(|window| {
            later = later.plus(window);
            now.since(window.at) + WINDOW_LENGTH >= CALM_TIME
                && (is_over(later.cohort) || (!has_cohort && switched_at.is_some()))
                && (is_over(later.control) || switched_at.is_none())
        })
    }
}

impl CallWindow {
    pub(super) fn plus(self, other: &Self) -> Self {
        Self { cohort: self.cohort + other.cohort, control: self.control + other.control, ..self }
    }

    fn minus(self, other: &Self) -> Self {
        Self { cohort: self.cohort - other.cohort, control: self.control - other.control, ..self }
    }
}

fn sum(windows: &[CallWindow]) -> CallWindow {
    windows.iter().fold(CallWindow::default(), CallWindow::plus)
}

/// The evidence that is left without the stretch of this length that contributes most.
fn least(windows: &[CallWindow], stretch: Duration, evidence: impl Fn(CallWindow) -> f64) -> f64 {
    let mut rest = sum(windows);
    let mut lowest = evidence(rest);
    let mut end = 0;
    for first in windows.iter().filter(|_| !stretch.is_zero()) {
        while let Some(next) = windows.get(end).filter(|next| next.at.since(first.at) <= stretch) {
            rest = rest.minus(next);
            end += 1;
        }
        lowest = lowest.min(evidence(rest));
        rest = rest.plus(first);
    }
    lowest
}
