//! Holds or aborts a rollout for a broken route of one service group.

use super::runs::{RouteWitness, gravest_route};
use crate::judging::group_facts::GroupFacts;
use crate::judging::group_verdict::RuleFinding;
use crate::observations::{IgnoredRoutes, RolloutMoment, is_variant_of_any_route};
use crate::survey::ClassifiedInstance;
use crate::thresholds::instances::OVERDUE;
use crate::thresholds::routes::{ABORT_RUN_TIME, HOLD_TIME_MAX};
use crate::time::SteadyTime;
use crate::verdict::{AbortReason, Obstacle};
use domain::{FailedRoute, RouteId, RunKind};

/// The evidence is in the reports, so a new leader lacks only the start of the hold.
#[derive(Debug, Default)]
pub(crate) struct RouteMemory {
    /// In the present stage.
    first_suspicion: Option<SteadyTime>,
    /// What the last decision has found.
    pub(crate) suspect: Option<FailedRoute>,
}

impl RouteMemory {
    /// A run that may belong to an outage aborts only if it goes on until `outage_end`.
    pub(crate) fn judge(
        &mut self,
        facts: &GroupFacts<'_>,
        bake_end: Option<SteadyTime>,
        outage_end: Option<SteadyTime>,
    ) -> RuleFinding {
        let GroupFacts { group, moment, .. } = *facts;
        self.suspect = None;
        let lists_routes = |instance: &ClassifiedInstance| {
            instance.report().vitals.routes.as_ref().is_some_and(|routes| !routes.items.is_empty())
        };
        if !moment.plan.judges_signals() || !group.in_cohort().any(lists_routes) {
            return RuleFinding::NOTHING;
        }

        let witnesses: Vec<_> =
            group.instances.iter().filter_map(|instance| witness(instance, moment)).collect();
        let stops = group.instances.iter().filter_map(|instance| instance.other_changes.last_stop);
        let outage_end = outage_end.filter(|_| moment.rules.lets_routes_wait_out_outage());
        let judged_since =
            stops.map(|stop| stop.recovered_at).chain(outage_end.map(|end| end - ABORT_RUN_TIME)).max();
        let ignored: Vec<_> = facts.routes_ignored_by_others().collect();
        let Some(suspicion) =
            gravest_route(&witnesses, judged_since, |route, kind| is_judged(route, kind, &ignored, moment))
        else {
            return RuleFinding::NOTHING;
        };

        // Rule `suspicious_route`: unlikely runs hold the stage, for at most three minutes beyond the end of its bake.
        let first_suspicion = *self.first_suspicion.get_or_insert(moment.now);
        let end = if moment.is_guard() { moment.guard_end() } else { bake_end.unwrap_or(first_suspicion) };
        let is_held = moment.now < end + HOLD_TIME_MAX && moment.rules.holds_for_routes();

        let group = &group.name;
        let route = || Box::new(suspicion.failed.clone());
        let finding = RuleFinding::of_harm(
            suspicion.is_certain.then(|| AbortReason::FailedRoute { group: group.clone(), route: route() }),
            is_held.then(|| Obstacle::SuspiciousRoute { group: group.clone(), route: route() }),
            is_held.then(|| {
                judged_since.map_or(suspicion.began, |since| since.max(suspicion.began)) + ABORT_RUN_TIME
            }),
        );
        self.suspect = Some(suspicion.failed);
        finding
    }
}

/// A process that has just ended still counts, because its successor continues its runs.
fn witness<'a>(instance: &'a ClassifiedInstance, moment: &RolloutMoment<'_>) -> Option<RouteWitness<'a>> {
    let routes = instance.report().vitals.routes.as_deref()?;
    let is_counted = if instance.is_in_cohort() {
        instance.is_judged
    } else {
        instance.is_healthy_by_itself() && moment.rules.compares_routes_with_stable()
    };
    if !is_counted || instance.silent_for() >= OVERDUE {
        return None;
    }

    // The admission was recorded on the wall clock of a leader, so the first report of the candidate corrects it.
    let took = instance.history.attempts_of(moment.candidate()).map(|attempt| attempt.took);
    let changed_at = instance.membership.admitted.map(|admitted| took.fold(admitted, SteadyTime::min));
    let changed_at =
        changed_at.map(|at| if moment.rules.needs_run_after_change() { at } else { SteadyTime::START });
    Some(RouteWitness { routes, reported_at: instance.process().last_report, changed_at })
}

/// Rule `ignored_route`: a plan can ignore a route with its variants, and then also ignores refusals and variants under
/// `*`. A variant is judged only by the rollout of its flag.
fn is_judged(
    route: &RouteId,
    kind: RunKind,
    by_others: &[&IgnoredRoutes],
    moment: &RolloutMoment<'_>,
) -> bool {
    let is_of_change = route.variant.as_ref().is_none_or(|variant| {
        moment.rules.judges_variants()
            && moment.request.changed_layers().any(|layer| layer.key == variant.flag)
    });
    let is_intended = moment.plan.ignores_run(&route.name, kind)
        || (moment.plan.ignore_routes.is_some() && is_variant_of_any_route(route))
        || by_others.iter().any(|ignored| ignored.cover(route));

    is_of_change
        && moment.judges(kind.measure())
        && moment.rules.judges_run(kind)
        && !(is_intended && moment.rules.ignores_routes_of_plan())
}
