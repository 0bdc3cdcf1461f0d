//! Weighs the runs that the instances of one service group report against the past of their routes.

#![expect(clippy::cast_precision_loss, reason = "rates are estimates")]

use crate::observations::{RouteReport, RouteReports, RouteRun, chance_of_run};
use crate::rule_set::RuleSet;
use crate::thresholds::routes::{
    ABORT_CHANCE, ABORT_RESULTS_MIN, ABORT_RUN_TIME, MISSING_RESPONSES_MIN, PAST_RESULTS_MIN,
    SUSPICION_CHANCE,
};
use crate::time::SteadyTime;
use domain::{EventCounts, FailedRoute, RouteId, RunKind};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// An instance that reports its routes.
#[derive(Clone, Copy, Debug)]
pub struct RouteWitness<'a> {
    pub routes: &'a RouteReports,
    pub reported_at: SteadyTime,
    /// When it got the change; `None` for a stable instance.
    pub changed_at: Option<SteadyTime>,
}

#[derive(Clone, Debug)]
pub struct RouteSuspicion {
    pub failed: FailedRoute,
    /// When the first of its runs began.
    pub began: SteadyTime,
    /// Whether it is enough for an abort.
    pub is_certain: bool,
}

/// What one instance says about one route.
#[derive(Clone, Copy)]
struct RouteAnswer<'a> {
    witness: &'a RouteWitness<'a>,
    report: &'a RouteReport,
}

/// The route that the change has most clearly broken, if any is suspicious. For an abort, only the time after
/// `judged_since` counts.
pub fn gravest_route(
    witnesses: &[RouteWitness<'_>],
    judged_since: Option<SteadyTime>,
    is_judged: impl Fn(&RouteId, RunKind) -> bool,
) -> Option<RouteSuspicion> {
    let mut listed = BTreeMap::<_, Vec<_>>::new();
    let mut unknown = BTreeMap::<u32, usize>::new();
    for witness in witnesses {
        for report in &witness.routes.items {
            listed.entry(&report.route).or_default().push(RouteAnswer { witness, report });
        }
        for number in witness.routes.unknown.iter().filter(|_| witness.changed_at.is_some()) {
            *unknown.entry(*number).or_default() += 1;
        }
    }
    let cohort_size = witnesses.iter().filter(|witness| witness.changed_at.is_some()).count();

    let mut suspicions = Vec::new();
    for (route, answers) in &listed {
        let may_have_calls = cohort_size.saturating_sub(unknown.get(&route.number()).copied().unwrap_or(0));
        let kinds: BTreeSet<_> = answers.iter().filter_map(|answer| Some(answer.report.run?.kind)).collect();
        for kind in kinds.into_iter().filter(|kind| is_judged(route, *kind)) {
            let answers = one_for_each_instance(answers, kind);
            suspicions.extend(weigh(route, kind, &answers, may_have_calls, judged_since));
        }
    }

    suspicions.retain(|suspicion| !is_variant_in_outage(suspicion, &listed));

    // A variant says more than its route. If many routes are broken, `*` has the most results, and says that.
    suspicions.into_iter().max_by_key(|RouteSuspicion { failed, is_certain, .. }| {
        (*is_certain, failed.route.variant.is_some(), failed.results, !failed.route.name.is_all_requests())
    })
}

/// Stable instances do not count the variants of a candidate, so they show an outage only by the route itself.
fn is_variant_in_outage(
    suspicion: &RouteSuspicion,
    listed: &BTreeMap<&RouteId, Vec<RouteAnswer<'_>>>,
) -> bool {
    let FailedRoute { route: own, kind, .. } = &suspicion.failed;
    let is_its_route =
        |route: &RouteId| route.variant.is_none() && (route.name == own.name || own.name.is_all_requests());
    own.variant.is_some()
        && listed.iter().any(|(route, answers)| {
            is_its_route(route) && is_shared(&one_for_each_instance(answers, *kind), *kind, suspicion.began)
        })
}

/// A route with two runs is listed twice.
fn one_for_each_instance<'a>(answers: &[RouteAnswer<'a>], kind: RunKind) -> Vec<RouteAnswer<'a>> {
    let by_instance = answers.chunk_by(|left, right| std::ptr::eq(left.witness, right.witness));
    let chosen =
        by_instance.filter_map(|own| own.iter().max_by_key(|answer| answer.report.run_of(kind).is_some()));
    chosen.copied().collect()
}

/// `may_have_calls` is the size of the cohort, without the instances that have said that they do not know the route.
fn weigh(
    route: &RouteId,
    kind: RunKind,
    answers: &[RouteAnswer<'_>],
    may_have_calls: usize,
    judged_since: Option<SteadyTime>,
) -> Option<RouteSuspicion> {
    let rules = RuleSet::general();
    let runs: Vec<_> =
        answers.iter().filter_map(|answer| Some((*answer, answer.run_since_change(kind)?))).collect();
    let began = runs.iter().map(|(answer, run)| answer.time_of(run.began_ms)).min()?;
    let last = runs.iter().map(|(answer, run)| answer.time_of(run.last_ms)).max()?;
    let is_usual = |with_run| {
        is_usual_in_cohort(answers, with_run, may_have_calls, began) || !rules.needs_route_majority()
    };
    if !is_usual(runs.len()) || is_shared(answers, kind, began) {
        return None;
    }

    let earlier = earlier_results(answers, kind, rules)?;
    let results = runs.iter().map(|(_, run)| run.results).fold(0, u64::saturating_add);
    let chance = chance_of_run(earlier, results);
    if chance >= SUSPICION_CHANCE {
        return None;
    }

    // Sooner or later, the last result of a healthy instance is a usual error. That must not complete the majority.
    let by_chance = usize::from(runs.iter().any(|(_, run)| run.results == 1));

    // Rule `failed_route`: runs abort the rollout once they are long, very unlikely, and have lasted.
    let lasted = last.since(judged_since.map_or(began, |since| since.max(began)));
    let is_certain = results >= ABORT_RESULTS_MIN
        && is_usual(runs.len() - by_chance)
        && chance < ABORT_CHANCE
        && (lasted >= ABORT_RUN_TIME || !rules.needs_lasting_run())
        && (kind == RunKind::Failure
            || missing_responses(&runs) >= MISSING_RESPONSES_MIN
            || !rules.needs_missing_responses());
    Some(RouteSuspicion {
        failed: FailedRoute { route: route.clone(), kind, results, earlier },
        began,
        is_certain,
    })
}

/// Rule `route_majority`: of the instances of the cohort that have had calls meanwhile, more than half must have the run.
/// Those that have not answered yet must not outnumber them.
fn is_usual_in_cohort(
    answers: &[RouteAnswer<'_>],
    with_run: usize,
    may_have_calls: usize,
    began: SteadyTime,
) -> bool {
    let cohort = answers.iter().filter(|answer| answer.witness.changed_at.is_some());
    let unanswered = may_have_calls.saturating_sub(cohort.clone().count());
    let with_calls = cohort.filter(|answer| answer.has_calls_since(began)).count();
    2 * with_run > with_calls && with_run >= unanswered
}

/// Rule `shared_route`: if half of the stable instances with calls have such a run too, the change is not its cause.
fn is_shared(answers: &[RouteAnswer<'_>], kind: RunKind, began: SteadyTime) -> bool {
    let stable =
        answers.iter().filter(|answer| answer.witness.changed_at.is_none() && answer.has_calls_since(began));
    let lengths = stable.map(|answer| answer.report.run_of(kind).map_or(0, |run| run.results));

    // A single bad result is often chance, and must not let a stage pass. It counts for neither side.
    let with_run = lengths.clone().filter(|results| *results > 1).count();
    with_run > 0 && with_run >= lengths.filter(|results| *results == 0).count()
}

/// Rule `route_past`: the pasts of all instances add up, and must have five results. A run that the change cannot have
/// caused is a part of the past.
fn earlier_results(answers: &[RouteAnswer<'_>], kind: RunKind, rules: RuleSet) -> Option<EventCounts> {
    let mut sum = EventCounts::default();
    for answer in answers {
        let past = answer.report.past.counts_of(kind);
        let other_run = answer.report.run.filter(|_| answer.run_since_change(kind).is_none());
        let results = other_run.map_or(0, |run| run.results);
        let bad = other_run.filter(|run| run.kind == kind).map_or(0, |run| run.results);
        sum.total = sum.total.saturating_add(past.total).saturating_add(results);
        sum.bad = sum.bad.saturating_add(past.bad).saturating_add(bad);
    }

    let is_known = sum.total >= PAST_RESULTS_MIN || !rules.needs_route_past();
    (is_known && sum.bad < sum.total).then_some(sum)
}

/// Rule `refused_route`: refusals and redirects abort only if, at the earlier rate, eight better responses are missing.
fn missing_responses(runs: &[(RouteAnswer<'_>, RouteRun)]) -> f64 {
    let missing = runs.iter().map(|(answer, run)| {
        let past = answer.report.past;
        let redirects = if run.kind == RunKind::ClientError { past.redirects } else { 0 };
        let better = past.successes.saturating_add(redirects);
        better as f64 * run.began_ms.saturating_sub(run.last_ms) as f64 / past.elapsed_ms.max(1) as f64
    });
    missing.sum()
}

impl RouteAnswer<'_> {
    fn time_of(self, age_ms: u64) -> SteadyTime {
        self.witness.reported_at - Duration::from_millis(age_ms)
    }

    fn has_calls_since(self, time: SteadyTime) -> bool {
        self.time_of(self.report.last_call_ms) >= time
    }

    /// Rule `counted_run`: a run counts if it began after the instance got the change.
    fn run_since_change(self, kind: RunKind) -> Option<RouteRun> {
        let changed_at = self.witness.changed_at?;
        self.report.run_of(kind).filter(|run| self.time_of(run.began_ms) >= changed_at)
    }
}
