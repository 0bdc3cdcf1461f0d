//! What the measures of one service group mean for the stage.

use super::comparison::WorkComparison;
use super::course::MeasureCourse;
use super::windows::{WorkWindows, has_work};
use crate::judging::calls::CallMemory;
use crate::judging::group_facts::GroupFacts;
use crate::judging::group_verdict::RuleFinding;
use crate::observations::RolloutMoment;
use crate::survey::{ServiceGroup, names_of};
use crate::thresholds::measures::{
    ABORT_EVENTS, COMPARISON_INTERVAL, DEMANDED_EVENTS, HANG_MEMORY, SHORT_WINDOW, WINDOW,
};
use crate::time::SteadyTime;
use crate::verdict::{AbortReason, Obstacle};
use domain::{Measure, MeasureResult, MeasureVerdict, UntestedRule};
use std::time::Duration;

#[derive(Debug, Default)]
pub(crate) struct MeasureMemory {
    windows: WorkWindows,
    /// In the order of the measures; empty where the rules do not apply.
    courses: Vec<MeasureCourse>,
    comparisons: Vec<WorkComparison>,
    compared_at: Option<SteadyTime>,
    /// The end of the bake or the guard.
    bake_end: Option<SteadyTime>,
    last_hang: Option<(SteadyTime, AbortReason)>,
}

impl MeasureMemory {
    pub(crate) fn results(&self) -> impl Iterator<Item = MeasureResult> {
        self.courses.iter().map(|course| course.result.clone())
    }

    /// Whether the cohort does clearly more good work than the stable instances, among enough events to remember that.
    pub(crate) fn is_repair(&self) -> bool {
        self.comparisons
            .iter()
            .any(|comparison| comparison.is_repair() && comparison.stable.work.started as f64 >= ABORT_EVENTS)
    }

    pub(crate) fn begin_stage(&mut self) {
        self.courses.iter_mut().for_each(MeasureCourse::begin_stage);
        self.compared_at = None;
    }

    pub(crate) fn judge(
        &mut self,
        facts: &GroupFacts<'_>,
        bake_end: Option<SteadyTime>,
        calls: &CallMemory,
    ) -> RuleFinding {
        let GroupFacts { group, moment, .. } = *facts;
        if moment.plan.judges_signals() {
            self.update(facts, bake_end, calls);
        }

        RuleFinding::of_harm(self.failure(facts), self.suspicion(group, moment), self.earliest_abort(moment))
    }

    /// Adds the work since the last decision, and judges each measure.
    fn update(&mut self, facts: &GroupFacts<'_>, bake_end: Option<SteadyTime>, calls: &CallMemory) {
        let GroupFacts { group, moment, .. } = *facts;
        if self.courses.is_empty() {
            self.courses = Measure::ALL.map(MeasureCourse::new).into();
        }
        self.bake_end = if moment.is_guard() { Some(moment.guard_end()) } else { bake_end };

        let has_news = self.windows.count(group, moment);
        if !has_news && self.compared_at.is_some_and(|at| moment.now.since(at) < COMPARISON_INTERVAL) {
            return;
        }
        self.compared_at = Some(moment.now);
        self.comparisons = self.windows.compare(group, WINDOW, moment.now);
        self.judge_each(&self.windows.compare(group, SHORT_WINDOW, moment.now), calls, facts);

        let hang = self.courses.iter().find(|course| course.result.measure == Measure::Hang);
        if let Some(hang) = hang.filter(|course| course.worse_since().is_some()) {
            self.last_hang = Some((moment.now, reason(hang, facts)));
        }
    }

    /// Of several measures that are worse, the first one is the reason.
    fn failure(&self, facts: &GroupFacts<'_>) -> Option<AbortReason> {
        let mut certain = self
            .courses
            .iter()
            .filter(|course| course.worse_since().is_some() && course.has_events_for_abort());
        let mut times = certain.clone().filter_map(|course| self.abort_time(course, facts.moment));

        let is_confirmed = times.any(|at| at <= self.windows.last_cohort_report);
        certain.next().filter(|_| is_confirmed).map(|course| reason(course, facts))
    }

    fn suspicion(&self, group: &ServiceGroup, moment: &RolloutMoment<'_>) -> Option<Obstacle> {
        // Measures that take turns must not hold a stage for ever.
        let last_start = self
            .bake_end
            .filter(|_| !moment.stage().manual)
            .map_or(SteadyTime::NEVER, |end| end + moment.timeout());
        let holding = self.courses.iter().find(|course| {
            self.abort_time(course, moment).is_some() && course.worse_since() < Some(last_start)
        })?;
        Some(Obstacle::WorseMeasure { group: group.name.clone(), measure: holding.result.measure })
    }

    fn earliest_abort(&self, moment: &RolloutMoment<'_>) -> Option<SteadyTime> {
        self.courses.iter().filter_map(|course| self.abort_time(course, moment)).min()
    }

    fn abort_time(&self, course: &MeasureCourse, moment: &RolloutMoment<'_>) -> Option<SteadyTime> {
        course.abort_time(self.bake_end, moment)
    }

    pub(crate) fn recent_hang(&self, now: SteadyTime) -> Option<AbortReason> {
        self.last_hang
            .as_ref()
            .filter(|(at, _)| now.since(*at) < HANG_MEMORY)
            .map(|(_, reason)| reason.clone())
    }

    /// The work that the stage still waits for after its bake.
    pub(crate) fn awaited_work(&self, facts: &GroupFacts<'_>) -> Option<Obstacle> {
        let time_left = self.time_left(facts);
        // A restart ends the signs of a hang, but shows no recovery.
        let has_hung = self.recent_hang(facts.moment.now).is_some() && !time_left.is_zero();
        let is_awaited = self.comparisons.iter().any(|comparison| {
            comparison.awaits_work(time_left) || (has_hung && !has_work(&comparison.cohort))
        });
        (is_awaited && !facts.bake_time.is_zero() && facts.moment.rules.waits_for_work())
            .then(|| Obstacle::AwaitingWork { group: facts.group.name.clone() })
    }

    /// Rule `refused_idleness`: with `untested: refuse`, a cohort that counts its work must have done some.
    pub(crate) fn demanded_work(&self, facts: &GroupFacts<'_>) -> Option<Obstacle> {
        let counted = self.windows.events;
        let is_demanded = facts.moment.plan.untested == Some(UntestedRule::Refuse)
            && self.comparisons.iter().any(|comparison| comparison.counts_work);

        (is_demanded && counted < DEMANDED_EVENTS).then(|| Obstacle::TooFewEvents {
            group: facts.group.name.clone(),
            wanted: DEMANDED_EVENTS,
            counted,
        })
    }

    pub(crate) fn is_cohort_idle(&self) -> bool {
        self.comparisons.iter().any(WorkComparison::is_idle)
    }

    fn judge_each(&mut self, newest: &[WorkComparison], calls: &CallMemory, facts: &GroupFacts<'_>) {
        let moment = facts.moment;
        let time_left = self.time_left(facts);
        let is_baking = self.bake_end.is_none_or(|end| moment.now < end);
        let nothing = WorkComparison::default();

        for course in &mut self.courses {
            let measure = course.result.measure;
            let judged = |comparison| {
                (WorkComparison::verdict(comparison, measure, time_left, moment.rules), comparison)
            };
            let sudden = newest.iter().map(judged).filter(|(verdict, _)| *verdict == MeasureVerdict::Worse);
            let gravest = sudden
                .chain(self.comparisons.iter().map(judged))
                .max_by_key(|(verdict, _)| gravity(*verdict));

            let (mut verdict, comparison) = gravest.unwrap_or((MeasureVerdict::Untested, &nothing));
            if !moment.judges(measure) {
                verdict = MeasureVerdict::Ignored;
            } else if let Some(of_calls) = calls.verdict_of(measure) {
                verdict = of_calls;
            } else if verdict == MeasureVerdict::Untested && is_baking {
                verdict = MeasureVerdict::Pending;
            }
            course.result.events = self.windows.events;
            course.record(verdict, comparison, moment);
        }
    }

    /// Until the timeout after the bake.
    fn time_left(&self, facts: &GroupFacts<'_>) -> Duration {
        let moment = facts.moment;
        (self.bake_end.unwrap_or(moment.now + facts.bake_time) + moment.timeout()).since(moment.now)
    }
}

fn reason(course: &MeasureCourse, facts: &GroupFacts<'_>) -> AbortReason {
    AbortReason::WorseMeasure {
        group: facts.group.name.clone(),
        result: Box::new(course.result.clone()),
        cohort: names_of(&facts.group.in_cohort().collect::<Vec<_>>()),
    }
}

fn gravity(verdict: MeasureVerdict) -> u8 {
    match verdict {
        MeasureVerdict::Passing | MeasureVerdict::Ignored => 0,
        MeasureVerdict::Pending | MeasureVerdict::Untested => 1,
        MeasureVerdict::Warning => 2,
        MeasureVerdict::Worse => 3,
    }
}
