//! What the troubles of one service group mean for its stage or its guard.

use super::case::{Case, Finding};
use super::memory::CallMemory;
use super::series::{CallSeries, Trouble};
use super::switch_back;
use crate::judging::group_facts::GroupFacts;
use crate::judging::group_verdict::RuleFinding;
use crate::observations::{CallKind, CallSubject, NewerGuards};
use crate::thresholds::calls::{CALM_TIME, HOLD_TIME_MAX, MAJORITY_MARGIN, SETTLING_TIME};
use crate::thresholds::guards::NEWER_GUARD_WAIT;
use crate::time::SteadyTime;
use crate::verdict::{AbortReason, ComparedCalls, Obstacle};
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

/// Why a stage is stopped or held, or that its troubles have found no verdict in time.
enum CallOutcome {
    Found(RuleFinding),
    /// Those that began before this time.
    Unsettled(SteadyTime),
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
            CallOutcome::Unsettled(deadline) => {
                let is_old = |series: &&mut CallSeries| {
                    series.trouble.is_some_and(|trouble| trouble.is_suspect && trouble.onset < deadline)
                };
                let has_cohort = self.has_cohort;
                self.all_series().filter(is_old).for_each(|series| series.settle(deadline, has_cohort));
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
        self.ending = self.ending.take().or_else(|| switch_back::abandoned(facts)).filter(|_| open.is_some());
        if self.ending.is_some() {
            return CallOutcome::Found(switch_back::watch(facts, self.ending.clone()));
        }

        // A cohort that has left can settle nothing. Others take its places, and their calls add to the evidence.
        if !has_cohort && open.is_none() && !moment.is_guard() {
            self.since = None;
            return CallOutcome::Found(switch_back::watch(facts, None));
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
            return CallOutcome::Unsettled(deadline);
        }

        let calls = self.show(case, gravest);
        let is_outage = open.is_some() && gravest.trouble.may_be_shared;
        let earliest_abort = Some(if is_outage { deadline } else { case.earliest_abort(gravest) });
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
