//! Weighs the runs that the instances of one service group report against the past of their routes. Outside rollouts,
//! instances list only their unlikely runs, and there is no control.

#![expect(clippy::cast_precision_loss, reason = "rates are estimates")]

use domain::{EventCounts, FailedRoute, RouteId, RunKind};
use rollout_rules::{RouteReport, RouteReports, RouteRun, SteadyTime, UNUSUAL_RUN_CHANCE, chance_of_run};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// With fewer earlier results, as after a deploy, nobody knows whether the route worked.
const PAST_RESULTS_MIN: u64 = 5;
/// Many routes are judged again and again, so an alert needs a very small chance.
const CERTAIN_CHANCE: f64 = 1e-5;
const CERTAIN_RESULTS_MIN: u64 = 5;
/// Results are not independent while a dependency is out. Such an outage often ends within a minute.
const CERTAIN_RUN_TIME: Duration = Duration::from_secs(90);
/// A caller that is refused and retries makes a run on a quiet route. So others must be missing their responses.
const MISSING_RESPONSES_MIN: f64 = 8.0;

/// An instance that reports its routes.
#[derive(Clone, Copy, Debug)]
pub(super) struct RouteWitness<'a> {
    pub(super) routes: &'a RouteReports,
    pub(super) reported_at: SteadyTime,
    pub(super) changed_at: SteadyTime,
}

#[derive(Clone, Debug)]
pub(super) struct RouteSuspicion {
    pub(super) failed: FailedRoute,
    /// When the first of its runs began.
    pub(super) began: SteadyTime,
    /// Whether it is enough for an alert.
    pub(super) is_certain: bool,
}

/// What one instance says about one route.
#[derive(Clone, Copy)]
struct RouteAnswer<'a> {
    witness: &'a RouteWitness<'a>,
    report: &'a RouteReport,
}

/// The route that the change has most clearly broken, if any is suspicious.
pub(super) fn gravest_route(
    witnesses: &[RouteWitness<'_>],
    is_judged: impl Fn(&RouteId, RunKind) -> bool,
) -> Option<RouteSuspicion> {
    let mut listed = BTreeMap::<_, Vec<_>>::new();
    let mut unknown = BTreeMap::<u32, usize>::new();
    for witness in witnesses {
        for report in &witness.routes.items {
            listed.entry(&report.route).or_default().push(RouteAnswer { witness, report });
        }
        for number in &witness.routes.unknown {
            *unknown.entry(*number).or_default() += 1;
        }
    }

    let mut suspicions = Vec::new();
    for (route, answers) in &listed {
        let may_have_calls =
            witnesses.len().saturating_sub(unknown.get(&route.number()).copied().unwrap_or(0));
        let kinds: BTreeSet<_> = answers.iter().filter_map(|answer| Some(answer.report.run?.kind)).collect();
        for kind in kinds.into_iter().filter(|kind| is_judged(route, *kind)) {
            let answers = one_for_each_instance(answers, kind);
            suspicions.extend(weigh(route, kind, &answers, may_have_calls));
        }
    }

    // A variant says more than its route. If many routes are broken, `*` has the most results, and says that.
    suspicions.into_iter().max_by_key(|RouteSuspicion { failed, is_certain, .. }| {
        (*is_certain, failed.route.variant.is_some(), failed.results, !failed.route.name.is_all_requests())
    })
}

/// A route with two runs is listed twice.
fn one_for_each_instance<'a>(answers: &[RouteAnswer<'a>], kind: RunKind) -> Vec<RouteAnswer<'a>> {
    let by_instance = answers.chunk_by(|left, right| std::ptr::eq(left.witness, right.witness));
    let chosen =
        by_instance.filter_map(|own| own.iter().max_by_key(|answer| answer.report.run_of(kind).is_some()));
    chosen.copied().collect()
}

/// `may_have_calls` is the number of instances, without those that have said that they do not know the route.
fn weigh(
    route: &RouteId,
    kind: RunKind,
    answers: &[RouteAnswer<'_>],
    may_have_calls: usize,
) -> Option<RouteSuspicion> {
    let runs: Vec<_> =
        answers.iter().filter_map(|answer| Some((*answer, answer.run_since_change(kind)?))).collect();
    let began = runs.iter().map(|(answer, run)| answer.time_of(run.began_ms)).min()?;
    let last = runs.iter().map(|(answer, run)| answer.time_of(run.last_ms)).max()?;
    let is_usual = |with_run| is_majority(answers, with_run, may_have_calls, began);
    if !is_usual(runs.len()) {
        return None;
    }

    let earlier = earlier_results(answers, kind)?;
    let results = runs.iter().map(|(_, run)| run.results).fold(0, u64::saturating_add);
    let chance = chance_of_run(earlier, results);
    if chance >= UNUSUAL_RUN_CHANCE {
        return None;
    }

    // Sooner or later, the last result of a healthy instance is a usual error. That must not complete the majority.
    let by_chance = usize::from(runs.iter().any(|(_, run)| run.results == 1));

    let is_certain = results >= CERTAIN_RESULTS_MIN
        && is_usual(runs.len() - by_chance)
        && chance < CERTAIN_CHANCE
        && last.since(began) >= CERTAIN_RUN_TIME
        && (kind == RunKind::Failure || missing_responses(&runs) >= MISSING_RESPONSES_MIN);
    Some(RouteSuspicion {
        failed: FailedRoute { route: route.clone(), kind, results, earlier },
        began,
        is_certain,
    })
}

/// Of the instances that have had calls meanwhile, more than half must have the run.
/// Those that have not answered yet must not outnumber them.
fn is_majority(
    answers: &[RouteAnswer<'_>],
    with_run: usize,
    may_have_calls: usize,
    began: SteadyTime,
) -> bool {
    let unanswered = may_have_calls.saturating_sub(answers.len());
    let with_calls = answers.iter().filter(|answer| answer.has_calls_since(began)).count();
    2 * with_run > with_calls && with_run >= unanswered
}

/// The pasts of all instances add up. A run that the change cannot have
/// caused is a part of the past.
fn earlier_results(answers: &[RouteAnswer<'_>], kind: RunKind) -> Option<EventCounts> {
    let mut sum = EventCounts::default();
    for answer in answers {
        let past = answer.report.past.counts_of(kind);
        let other_run = answer.report.run.filter(|_| answer.run_since_change(kind).is_none());
        let results = other_run.map_or(0, |run| run.results);
        let bad = other_run.filter(|run| run.kind == kind).map_or(0, |run| run.results);
        sum.total = sum.total.saturating_add(past.total).saturating_add(results);
        sum.bad = sum.bad.saturating_add(past.bad).saturating_add(bad);
    }

    (sum.total >= PAST_RESULTS_MIN && sum.bad < sum.total).then_some(sum)
}

/// The better responses that would have come at the earlier rate.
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

    /// A run counts if it began after the instance got the change.
    fn run_since_change(self, kind: RunKind) -> Option<RouteRun> {
        self.report.run_of(kind).filter(|run| self.time_of(run.began_ms) >= self.witness.changed_at)
    }
}
