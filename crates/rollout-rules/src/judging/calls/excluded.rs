//! The routes whose calls say nothing about the change: those that it is meant to break, and those that were broken before.

use crate::judging::group_facts::GroupFacts;
use crate::observations::{
    CallCounts, CallSubject, LOGS_SIGNAL, REQUESTS_SIGNAL, RouteReport, chance_of_run,
    is_variant_of_any_route,
};
use crate::thresholds::calls::UNUSUAL_RUN_CHANCE;
use crate::time::SteadyTime;
use domain::{RouteId, RouteName};
use std::collections::BTreeMap;
use std::time::Duration;

#[derive(Debug, Default)]
pub(super) struct ExcludedRoutes(BTreeMap<RouteName, FirstResults>);

/// How a route stood on the instances when each first listed it.
#[derive(Debug, Default)]
struct FirstResults {
    /// The unusual runs from before the rollout: their starts, their lengths, and their chances.
    runs: Vec<(SteadyTime, u64, f64)>,
    /// The latest calls of the instances without such a run.
    other_calls: Vec<SteadyTime>,
}

/// Maximum number of instances that show how a route stood.
const WITNESSES_MAX: usize = 100;

impl ExcludedRoutes {
    pub(super) fn note(&mut self, item: &RouteReport, reported_at: SteadyTime, facts: &GroupFacts<'_>) {
        if item.route.variant.is_some() || item.route.name.is_all_requests() {
            return;
        }
        let results = self.0.entry(item.route.name.clone()).or_default();
        if results.runs.len() + results.other_calls.len() >= WITNESSES_MAX {
            return;
        }

        let time_of = |age_ms| reported_at - Duration::from_millis(age_ms);
        match item.unusual_run() {
            Some(run) if time_of(run.began_ms) < facts.moment.rollout_began() => {
                let chance = chance_of_run(item.past.counts_of(run.kind), run.results);
                results.runs.push((time_of(run.began_ms), run.results, chance));
            }
            Some(_) => {}
            None => results.other_calls.push(time_of(item.last_call_ms)),
        }
    }

    /// A route that has worked since the rollout began is judged again. Its run may have been chance.
    pub(super) fn note_recovery(
        &mut self,
        item: &RouteReport,
        reported_at: SteadyTime,
        facts: &GroupFacts<'_>,
    ) {
        let last_call = reported_at - Duration::from_millis(item.last_call_ms);
        if item.run.is_none()
            && last_call > facts.moment.rollout_began()
            && let Some(results) = self.0.get_mut(&item.route.name)
        {
            results.runs.clear();
        }
    }

    /// Takes their calls out of those of one report, and out of the sums that contain them.
    pub(super) fn remove_from(&self, calls: &mut BTreeMap<CallSubject, CallCounts>, facts: &GroupFacts<'_>) {
        let is_excluded = |subject: &CallSubject| match subject {
            CallSubject::Route(route) => is_ignored(route, facts) || self.was_broken(&route.name, facts),
            CallSubject::Signal(_) | CallSubject::Work(_) => false,
        };
        let excluded: Vec<_> = calls.extract_if(.., |subject, _| is_excluded(subject)).collect();

        for (subject, own) in excluded {
            let Some(route) = subject.part().filter(|route| route.variant.is_none()) else { continue };
            for (_, sum) in calls.iter_mut().filter(|(whole, _)| contains(whole, &route.name)) {
                *sum = std::mem::take(sum).without(&own);
            }
        }
    }

    /// Rule `broken_before`: a route is not judged if most of its latest calls before the rollout were an unusual run,
    /// until it works again.
    fn was_broken(&self, name: &RouteName, facts: &GroupFacts<'_>) -> bool {
        let Some(FirstResults { runs, other_calls }) = self.0.get(name) else { return false };
        let Some(began) = runs.iter().map(|(began, ..)| *began).min() else { return false };

        facts.moment.rules.excuses_broken_routes()
            && runs.len() > other_calls.iter().filter(|at| **at >= began).count()
            && runs.iter().fold(0, |sum, (_, results, _)| results.saturating_add(sum)) >= 2
            && runs.iter().map(|(.., chance)| chance).product::<f64>() < UNUSUAL_RUN_CHANCE
    }
}

/// Rule `ignored_route`: a plan can ignore a route with its variants, and then also ignores the variants under `*`. A
/// variant is judged only by the rollout of its flag.
pub(super) fn is_ignored(route: &RouteId, facts: &GroupFacts<'_>) -> bool {
    let moment = facts.moment;
    let is_of_change = route.variant.as_ref().is_none_or(|variant| {
        moment.rules.judges_variants()
            && moment.request.changed_layers().any(|layer| layer.key == variant.flag)
    });
    let is_intended = moment.plan.ignores_route(&route.name)
        || (moment.plan.ignore_routes.is_some() && is_variant_of_any_route(route))
        || facts.routes_ignored_by_others().any(|ignored| ignored.cover(route));

    !is_of_change || (is_intended && moment.rules.ignores_routes_of_plan())
}

/// Whether an SDK counts the calls of the route there too. A failed call usually logs an error.
fn contains(whole: &CallSubject, route: &RouteName) -> bool {
    let is_probe = route.as_str().starts_with("probe ");
    match whole {
        CallSubject::Signal(name) => {
            name.as_str() == LOGS_SIGNAL
                || name.as_str() == if route.is_job() { "job" } else { REQUESTS_SIGNAL }
        }
        CallSubject::Route(_) => whole.part().is_none() && !route.is_job() && !is_probe,
        CallSubject::Work(_) => !is_probe,
    }
}
