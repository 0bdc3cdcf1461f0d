//! What the troubles of one service group mean for its stage or its guard.

use super::evidence::Reference;
use super::memory::CallMemory;
use super::series::{CallSeries, Trouble};
use super::switch_back::{self, SwitchPlan};
use crate::judging::group_facts::GroupFacts;
use crate::judging::group_verdict::RuleFinding;
use crate::judging::measures::confirmation_time;
use crate::observations::{CallKind, CallSubject, LOGS_SIGNAL, NewerGuards};
use crate::thresholds::calls::{
    BURST_TIME, CALM_TIME, CLEAR_EVIDENCE, CLEAR_HARM_SHARE, HOLD_TIME_MAX, MAJORITY_MARGIN, ONSET_TIME,
    OUTAGE_TIME, SETTLING_TIME, WINDOW_LENGTH,
};
use crate::thresholds::guards::NEWER_GUARD_WAIT;
use crate::time::SteadyTime;
use crate::verdict::{AbortReason, ComparedCalls, Obstacle, SharedCause};
use domain::{Measure, MeasurePoint, MeasureVerdict, SignalCounts, SwitchStep};
use std::collections::BTreeMap;

/// What the verdicts remember.
#[derive(Debug, Default)]
pub(super) struct CallSuspicion {
    /// Since when any calls have been suspect without a break.
    since: Option<SteadyTime>,
    /// Whether a change without stages came before that. Its repair hides when it was made.
    follows_unstaged_change: bool,
    /// The first verdict of this leader.
    watched_since: Option<SteadyTime>,
    /// In the present stage.
    first_trouble: Option<SteadyTime>,
    /// Whether the cohort has ever done clearly better than the stable instances, or than before.
    is_repair: bool,
    /// The step that the leader proposes until it is committed.
    ending: Option<SwitchStep>,
    verdicts: BTreeMap<Measure, MeasureVerdict>,
    shown: Option<ComparedCalls>,
}

/// One series with trouble.
#[derive(Clone, Copy)]
pub(super) struct Finding<'a> {
    pub(super) subject: &'a CallSubject,
    pub(super) series: &'a CallSeries,
    pub(super) trouble: Trouble,
}

/// The troubles that can hold or abort the stage, with what is known of the stage.
struct Case<'a> {
    findings: Vec<Finding<'a>>,
    facts: &'a GroupFacts<'a>,
    /// The end of the bake or the guard.
    end: Option<SteadyTime>,
    may_switch_back: bool,
}

/// Why a stage is stopped or held, and whether its troubles turn out not to be the change's.
enum CallOutcome {
    Found(RuleFinding),
    /// Those that began before this time.
    Accepted(SteadyTime),
}

impl CallMemory {
    /// Trouble that the control shared at the end of a stage is usual from now on. The last stage could no longer tell.
    pub(crate) fn begin_stage(&mut self) {
        self.suspicion.first_trouble = None;
        for series in self.all_series() {
            series.chart.begin_stage();
            if series.trouble.is_some_and(|trouble| trouble.is_shared && trouble.is_suspect) {
                series.accept();
            }
        }
    }

    /// `None` unless calls of this measure are worse than before.
    pub(crate) fn verdict_of(&self, measure: Measure) -> Option<MeasureVerdict> {
        self.suspicion.verdicts.get(&measure).copied()
    }

    /// The gravest trouble, with its history.
    pub(crate) fn comparison(&self) -> Option<(&ComparedCalls, &[MeasurePoint])> {
        let calls = self.suspicion.shown.as_ref()?;
        let series =
            self.subjects.get(&calls.subject)?.series.iter().find(|series| series.kind == calls.kind)?;
        Some((calls, series.chart.history.points()))
    }

    /// `earlier` are the events of the signals from before the change.
    pub(crate) fn judge(
        &mut self,
        facts: &GroupFacts<'_>,
        earlier: &SignalCounts,
        bake_end: Option<SteadyTime>,
        is_repair: bool,
    ) -> RuleFinding {
        let moment = facts.moment;
        if !moment.plan.judges_signals() {
            return RuleFinding::NOTHING;
        }
        self.count(facts, earlier);

        let mut suspicion = std::mem::take(&mut self.suspicion);
        suspicion.is_repair |= (is_repair || self.has_ended_failures()) && moment.rules.excuses_repairs();
        let mut case = Case {
            findings: self.findings(),
            facts,
            end: if moment.is_guard() { Some(moment.guard_end()) } else { bake_end },
            may_switch_back: switch_back::is_possible(facts) && !suspicion.is_repair,
        };
        suspicion.note_verdicts(&mut case);
        let outcome = suspicion.judge(&case, self.has_cohort);
        self.suspicion = suspicion;

        match outcome {
            CallOutcome::Found(finding) => finding,
            CallOutcome::Accepted(deadline) => {
                let is_old = |series: &&mut CallSeries| {
                    series.trouble.is_some_and(|trouble| trouble.is_suspect && trouble.onset < deadline)
                };
                self.all_series().filter(is_old).for_each(CallSeries::accept);
                self.suspicion.since = None;
                switch_back::watch(facts, self.suspicion.ending.clone())
            }
        }
    }

    fn findings(&self) -> Vec<Finding<'_>> {
        let all = self.subjects.iter().flat_map(|(subject, tally)| {
            tally
                .series
                .iter()
                .filter_map(move |series| Some(Finding { subject, series, trouble: series.trouble? }))
        });
        all.filter(|finding| self.is_own_trouble(finding)).collect()
    }

    /// Rule `variant`: a variant counts only if the other calls of its route are well, and the route as a whole has more bad
    /// calls than before. Otherwise its users have always had them.
    fn is_own_trouble(&self, finding: &Finding<'_>) -> bool {
        let Some(route) = finding.subject.whole_route() else {
            return !self.may_be_purpose_of_variant(finding);
        };
        let excess = |series: &CallSeries| {
            let calls = Some(series.chart.cohort()).filter(|calls| calls.has_calls())?;
            Some(calls.bad - series.reference?.usual(calls) * calls.total)
        };

        // The failures and durations of `*` are in the work.
        let whole = if route.part().is_some() { route } else { CallSubject::Work(None) };
        let mut of_route = self.subjects.get(&whole).into_iter().flat_map(|tally| &tally.series);
        let of_route = of_route.find(|series| series.kind == finding.series.kind).and_then(excess);
        !finding.trouble.may_be_shared && of_route.is_none_or(|all| Some(2.0 * all) >= excess(finding.series))
    }

    /// A flag may be meant to turn some users of a route away, but hardly most of them.
    fn may_be_purpose_of_variant(&self, finding: &Finding<'_>) -> bool {
        let mut variants = self
            .subjects
            .iter()
            .filter(|(subject, _)| subject.whole_route().as_ref() == Some(finding.subject));
        finding.series.kind == CallKind::Refusal
            && finding.subject.part().is_some()
            && finding.series.chart.cohort().rate() < MAJORITY_MARGIN
            && variants.any(|(_, tally)| tally.series.iter().any(|series| series.chart.cohort().has_calls()))
    }
}

impl CallSuspicion {
    /// Records what users see, and drops the troubles that hold nothing.
    fn note_verdicts(&mut self, case: &mut Case<'_>) {
        let is_switching = case.facts.open_switch_back().is_some();
        let is_excused = |finding: &Finding<'_>| {
            let Trouble { is_shared, compared, .. } = finding.trouble;
            // Rule `shared_trouble`: only failures hold a stage if the control has them too.
            let is_shared = is_shared && finding.series.kind != CallKind::Failure && !is_switching;
            // Durations change with the time of day, so the past alone is no reason to abort.
            let lacks_control = !(compared.has_control || case.may_switch_back || is_switching);
            is_shared || (finding.series.kind == CallKind::Slow && (self.is_repair || lacks_control))
        };

        let mut verdicts = BTreeMap::new();
        for finding in &case.findings {
            let verdict = verdicts.entry(finding.measure()).or_insert(MeasureVerdict::Warning);
            if !is_excused(finding) {
                *verdict = MeasureVerdict::Worse;
            }
        }

        let is_baked =
            case.facts.moment.is_guard() || case.end.is_some_and(|end| end <= case.facts.moment.now);
        let holds = |finding: &Finding<'_>| {
            !is_excused(finding) && (is_baked || finding.series.kind != CallKind::Slow)
        };
        case.findings = case.findings.iter().copied().filter(holds).collect();
        self.verdicts = verdicts;

        // The last comparison stays on show during a switch back and after it, with a history that goes on.
        if let Some(gravest) = case.gravest() {
            self.show(case, gravest);
        } else if case.facts.switch_backs().next().is_none() {
            self.shown = None;
        }
    }

    fn show(&mut self, case: &Case<'_>, finding: Finding<'_>) -> Box<ComparedCalls> {
        let calls = case.most_telling(finding).compared(case.facts);
        self.shown = Some(calls.clone());
        Box::new(calls)
    }

    fn judge(&mut self, case: &Case<'_>, has_cohort: bool) -> CallOutcome {
        let Case { facts, .. } = case;
        let moment = facts.moment;
        let open = facts.open_switch_back();
        let watched_since = *self.watched_since.get_or_insert(moment.now);
        self.ending = self.ending.take().filter(|_| open.is_some());
        if self.ending.is_some() {
            return CallOutcome::Found(switch_back::watch(facts, self.ending.clone()));
        }

        let Some(gravest) = case.gravest().filter(|finding| finding.trouble.is_suspect) else {
            // A new leader must first see calls itself, and cannot say that a trouble has ended which it never saw.
            let has_recovered = self.since.take().is_some();
            let is_over = has_recovered || moment.now.since(watched_since) >= CALM_TIME;
            self.ending =
                open.filter(|_| is_over).map(|switch| SwitchStep::End { group: switch.group, has_recovered });
            return CallOutcome::Found(
                switch_back::watch(facts, self.ending.clone()).followed_by(self.weak_hold(case)),
            );
        };

        // A newer guard settles its own suspicion first, so the time of this one does not run.
        let since = *self
            .since
            .insert(self.since.filter(|_| moment.newer_guards != NewerGuards::Failing).unwrap_or(moment.now));
        let deadline = open.map_or(since, |switch| moment.steady(switch.began_at).max(since))
            + SETTLING_TIME.min(moment.timeout());
        self.follows_unstaged_change =
            (self.follows_unstaged_change && since < moment.now) || facts.follows_unstaged_change(since);
        if let Some((finding, shared)) = case.failure(self.follows_unstaged_change, deadline, has_cohort) {
            let calls = self.show(case, finding);
            let reason = match shared {
                Some(shared) => AbortReason::SharedFailure { calls, cause: shared },
                None => AbortReason::WorseCalls(calls),
            };
            return CallOutcome::Found(RuleFinding::of_harm(Some(reason), None, None));
        }
        if moment.now >= deadline + CALM_TIME {
            self.ending = open.map(|switch| SwitchStep::End { group: switch.group, has_recovered: false });
            return CallOutcome::Accepted(deadline);
        }

        let calls = self.show(case, gravest);
        let earliest_abort = Some(case.earliest_abort(gravest));
        if let Some(switch) = open {
            let obstacle = Obstacle::SwitchedBack { calls, instances: switch.instances.len() };
            return CallOutcome::Found(RuleFinding::of_harm(None, Some(obstacle), earliest_abort));
        }

        let has_turn =
            moment.newer_guards == NewerGuards::Absent || moment.now.since(since) >= NEWER_GUARD_WAIT;
        let switch = case.switch_plan().filter(|_| has_turn).and_then(|plan| switch_back::begin(plan, facts));
        let Trouble { is_shared, is_confirmed, compared, .. } = gravest.trouble;
        let obstacle = if is_shared && case.began_with_change(gravest) {
            Obstacle::SharedFailure(calls)
        } else if is_shared {
            Obstacle::SharedErrors(calls)
        } else if is_confirmed && !compared.has_control {
            Obstacle::UnexplainedCalls(calls)
        } else {
            Obstacle::WorseCalls(calls)
        };
        CallOutcome::Found(RuleFinding {
            switch,
            ..RuleFinding::of_harm(None, Some(obstacle), earliest_abort)
        })
    }

    /// Rule `weak_evidence`: it holds the stage in which its last bad call came, for at most three minutes beyond the bake.
    fn weak_hold(&mut self, case: &Case<'_>) -> RuleFinding {
        let moment = case.facts.moment;
        let is_recent = |finding: &&Finding<'_>| finding.trouble.last_bad_call > moment.stage_began;
        let Some(finding) = case.findings.iter().find(is_recent) else { return RuleFinding::NOTHING };

        let first_trouble = *self.first_trouble.get_or_insert(moment.now);
        let hold_end = case.end.unwrap_or(first_trouble) + HOLD_TIME_MAX.min(moment.timeout());
        let is_held = moment.now < hold_end && moment.rules.holds_on_weak_evidence();
        RuleFinding::of_harm(None, is_held.then(|| Obstacle::WorseCalls(self.show(case, *finding))), None)
    }
}

impl<'a> Case<'a> {
    fn gravest(&self) -> Option<Finding<'a>> {
        let gravity = |finding: &Finding<'_>| (self.is_confirmed(finding), finding.trouble.is_suspect);
        self.findings.iter().rev().copied().max_by_key(gravity)
    }

    /// Rule `cold_cache`: slow calls count only once they have lasted, and in a stage two minutes after its bake.
    fn is_confirmed(&self, finding: &Finding<'_>) -> bool {
        let moment = self.facts.moment;
        if finding.series.kind != CallKind::Slow || self.facts.open_switch_back().is_some() {
            return finding.trouble.is_confirmed;
        }
        let is_warm = self.end.is_some_and(|end| end + confirmation_time(moment) <= moment.now);
        (finding.trouble.is_lasting || !moment.rules.allows_warm_up()) && (is_warm || moment.is_guard())
    }

    /// The trouble that takes the change back now. It has a cause if the control does not simply do better.
    fn failure(
        &self,
        follows_unstaged_change: bool,
        deadline: SteadyTime,
        has_cohort: bool,
    ) -> Option<(Finding<'a>, Option<SharedCause>)> {
        let mut confirmed = self.findings.iter().copied().filter(|finding| self.is_confirmed(finding));
        if let Some(finding) = confirmed.clone().find(|finding| finding.trouble.is_worse_than_control) {
            return Some((finding, None));
        }

        // Rule `unstaged_change`: after a newer change without stages, a guard undoes only if its control does better.
        if follows_unstaged_change {
            return None;
        }
        confirmed.find_map(|finding| {
            let cause = if switch_back::has_returned(finding.trouble.onset, self.facts) {
                Some(SharedCause::Returned)
            } else if self.has_lasted_alone(finding)
                || (self.facts.moment.now >= deadline && finding.spares_control(deadline))
            {
                None
            } else if self.has_broken_all(finding) {
                Some(SharedCause::BeganWithChange)
            } else if finding.goes_on_after(deadline, has_cohort) {
                Some(SharedCause::Lasting)
            } else {
                return None;
            };
            Some((finding, cause))
        })
    }

    /// Rule `lasting_harm`: where the control has too few calls to decide, or none can be made, trouble aborts once it has
    /// outlasted an outage of two minutes. Clear harm to a signal that began with the change does not wait.
    fn has_lasted_alone(&self, finding: Finding<'_>) -> bool {
        let Trouble { compared, is_lasting, may_be_shared, .. } = finding.trouble;
        let awaits_control = if compared.has_control {
            !compared.control.has_calls() && compared.control.expected >= 1.0
        } else {
            // Slow calls are no reason to abort without a control.
            let can_begin = || switch_back::begin(SwitchPlan::Worst(finding.series), self.facts).is_some();
            self.may_switch_back
                && self.facts.open_switch_back().is_none()
                && (finding.series.kind == CallKind::Slow || can_begin())
        };
        let is_clear = matches!(finding.subject, CallSubject::Signal(_))
            && !compared.control.has_calls()
            && compared.cohort.rate() >= CLEAR_HARM_SHARE
            && self.facts.open_switch_back().is_none()
            && self.began_with_change(finding);

        !may_be_shared && !awaits_control && (is_lasting || is_clear)
    }

    /// Rule `shared_failure`: failures of both sides that began with the change, and that no switch back tests, abort once
    /// they have outlasted an outage.
    fn has_broken_all(&self, finding: Finding<'_>) -> bool {
        finding.trouble.is_shared
            && finding.trouble.is_lasting
            && self.facts.moment.rules.aborts_on_shared_failure()
            && self.facts.open_switch_back().is_none()
            && self.began_with_change(finding)
            && self.switch_plan().and_then(|plan| switch_back::begin(plan, self.facts)).is_none()
    }

    fn began_with_change(&self, finding: Finding<'_>) -> bool {
        let moment = self.facts.moment;
        let attempts = self
            .facts
            .group
            .in_cohort()
            .flat_map(|instance| instance.history.attempts_of(moment.candidate()));
        attempts
            .filter_map(|attempt| attempt.applied)
            .min()
            .is_some_and(|at| finding.trouble.onset.since(at) <= ONSET_TIME)
    }

    fn switch_plan(&self) -> Option<SwitchPlan<'a>> {
        let mut confirmed =
            self.findings.iter().filter(|finding| self.may_switch_back && self.is_confirmed(finding));
        confirmed.find_map(|finding| {
            if finding.trouble.is_shared {
                self.facts.moment.rules.aborts_on_shared_failure().then_some(SwitchPlan::WholeCohort)
            } else {
                (!finding.trouble.compared.has_control)
                    .then(|| SwitchPlan::Worst(self.most_telling(*finding).series))
            }
        })
    }

    /// Rule `named_route`: a verdict names the smallest part of the service that has half of its further bad calls.
    fn most_telling(&self, finding: Finding<'a>) -> Finding<'a> {
        let alike = self.findings.iter().copied().filter(|other| {
            other.measure() == finding.measure() && (other.series.kind == finding.series.kind)
        });
        let suspects = alike.clone().filter(|other| other.trouble.is_suspect && !other.is_logged());
        let most = suspects.map(|other| other.trouble.excess).fold(finding.trouble.excess, f64::max);

        let rank = |other: &Finding<'_>| match other.subject {
            _ if other.is_logged() => 0,
            CallSubject::Work(_) => 1,
            CallSubject::Route(_) if other.subject.part().is_none() => 2,
            CallSubject::Signal(_) => 3,
            CallSubject::Route(_) if !self.facts.moment.rules.names_route() => -1,
            CallSubject::Route(route) => {
                4 + i32::from(!route.name.is_all_requests()) + 2 * i32::from(route.variant.is_some())
            }
        };
        let large = alike.filter(|other| 2.0 * other.trouble.excess >= most);
        large
            .max_by(|left, right| {
                rank(left).cmp(&rank(right)).then(left.trouble.excess.total_cmp(&right.trouble.excess))
            })
            .unwrap_or(finding)
    }

    fn earliest_abort(&self, finding: Finding<'_>) -> SteadyTime {
        let moment = self.facts.moment;
        let Trouble { onset, compared, is_shared, .. } = finding.trouble;
        let is_alone = !compared.has_control && !self.may_switch_back && !self.began_with_change(finding);
        if finding.series.kind == CallKind::Slow && !moment.is_guard() {
            self.end.unwrap_or(moment.now) + confirmation_time(moment)
        } else if is_shared || is_alone || finding.series.kind == CallKind::Slow {
            onset + OUTAGE_TIME.min(moment.timeout())
        } else {
            onset + BURST_TIME + WINDOW_LENGTH
        }
    }
}

impl Finding<'_> {
    fn measure(&self) -> Measure {
        self.subject.measure(self.series.kind)
    }

    fn is_logged(&self) -> bool {
        matches!(self.subject, CallSubject::Signal(name) if name.as_str() == LOGS_SIGNAL)
    }

    /// Rule `unsettled_trouble`: failures, or the refusal of nearly all calls, take the change back if they still go on after
    /// five minutes. Other trouble is usual from a minute later.
    fn goes_on_after(&self, deadline: SteadyTime, has_cohort: bool) -> bool {
        let is_whole =
            self.series.kind.turns_away() && self.trouble.compared.cohort.rate() >= 1.0 - CLEAR_HARM_SHARE;
        (self.series.kind == CallKind::Failure || is_whole) && self.series.goes_on_after(deadline, has_cohort)
    }

    /// Whether the cohort has had bad calls until lately, and the control has not, if only among few.
    fn spares_control(&self, deadline: SteadyTime) -> bool {
        let Trouble { compared, may_be_shared, last_bad_call, .. } = self.trouble;
        let is_worse = |reference: Reference| reference.against_past(compared.cohort) >= CLEAR_EVIDENCE;
        compared.control.has_calls()
            && !may_be_shared
            && last_bad_call + OUTAGE_TIME > deadline
            && self.series.reference.is_some_and(is_worse)
    }

    fn compared(&self, facts: &GroupFacts<'_>) -> ComparedCalls {
        let compared = self.trouble.compared;
        ComparedCalls {
            group: facts.group.name.clone(),
            subject: self.subject.clone(),
            kind: self.series.kind,
            cohort: compared.cohort.counts(),
            control: Some(compared.control.counts()).filter(|counts| counts.total > 0),
            earlier: self.series.reference.and_then(Reference::counts),
        }
    }
}
