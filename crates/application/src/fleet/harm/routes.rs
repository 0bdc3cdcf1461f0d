//! The routes of a service group after a change, and after an alert.

use super::requests::candidates_of;
use super::runs::{RouteSuspicion, RouteWitness, gravest_route};
use domain::{FailedRoute, RouteId, RunKind, StopCode};
use rollout_rules::{InstanceHistory, InstanceReport, OVERDUE, RouteReport, SteadyTime};
use std::sync::Arc;

/// A route without a call for this long shows neither harm nor recovery. Nobody may get a bad variant any more.
const IDLE_AFTER_MS: u64 = 60_000;

/// The latest reports of the instances that run the stable configs, with their times.
#[derive(Default)]
pub(super) struct GroupRoutes(Vec<(Arc<InstanceReport>, SteadyTime)>);

impl GroupRoutes {
    pub(super) fn of<'a>(instances: impl Iterator<Item = &'a InstanceHistory>) -> Self {
        let counted = instances.filter(|instance| {
            let report = instance.report();
            report.vitals.routes.is_some()
                && instance.latest.silent < OVERDUE
                && candidates_of(report).next().is_none()
        });
        let timed = counted.filter_map(|instance| {
            Some((instance.latest.report.clone(), instance.processes.last()?.last_report))
        });
        Self(timed.collect())
    }

    pub(super) fn suspicious_since(
        &self,
        changed_at: SteadyTime,
        is_judged: impl Fn(&RouteId, RunKind) -> bool,
    ) -> Option<RouteSuspicion> {
        let witnesses = self.0.iter().filter_map(|(report, reported_at)| {
            let routes = report.vitals.routes.as_deref()?;
            Some(RouteWitness { routes, reported_at: *reported_at, changed_at })
        });
        gravest_route(&witnesses.collect::<Vec<_>>(), is_judged)
    }

    /// Whether a route has an unlikely run of the results that make up harm with this code.
    pub(super) fn explain(&self, code: StopCode) -> bool {
        let kind = match code {
            StopCode::ErrorRate => RunKind::Failure,
            StopCode::ClientErrors => RunKind::ClientError,
            _ => return false,
        };
        self.items().any(|item| item.run_of(kind).is_some() && item.is_worth_asking())
    }

    /// Whether the route still has its run; `None` if no instance lists recent calls. The nodes go on asking about a route for a
    /// while, so that a recovery shows as an answer without a run.
    pub(super) fn has_run(&self, failed: &FailedRoute) -> Option<bool> {
        let answers =
            self.items().filter(|item| item.route == failed.route && item.last_call_ms < IDLE_AFTER_MS);
        answers.map(|item| item.run_of(failed.kind).is_some_and(|run| run.results > 1)).max()
    }

    fn items(&self) -> impl Iterator<Item = &RouteReport> {
        self.0
            .iter()
            .filter_map(|(report, _)| report.vitals.routes.as_deref())
            .flat_map(|routes| &routes.items)
    }
}
