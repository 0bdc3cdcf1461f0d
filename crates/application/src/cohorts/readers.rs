//! Collects what is known about the instances that a change reaches, for dry runs and for rollouts.

use crate::candidates::{AffectedKeys, Candidates};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::exchange::MemberExchange;
use crate::fleet::{FleetTable, InstanceJudge};
use crate::ports::{Clock, View};
use crate::request::RequestContext;
use domain::{
    ChangeRequest, ConfigId, ConfigKey, EnvironmentId, EnvironmentName, Measure, MetricValue, Permission,
    PlanDetection, ProjectName, Readers, Resource, Revision, State,
};
use rollout_rules::{EnvironmentReports, GroupDetection, PacedChanges, RolloutForecast, StoppedChange};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// The controller notices its leadership a little late, and a new cluster gets its first project at once.
const LEADERSHIP_LAG: Duration = Duration::from_secs(2);

/// Joins the candidates with the reports of the instances.
#[derive(Clone)]
pub(crate) struct Cohorts {
    pub(crate) candidates: Arc<Candidates>,
    pub(crate) fleet: Arc<FleetTable>,
    pub(crate) exchange: Arc<MemberExchange>,
    pub(crate) clock: Arc<dyn Clock>,
}

debug_by_name!(Cohorts);

impl Cohorts {
    /// Whether instances of the project may have run before this node started, and not have reported since.
    pub(crate) fn has_partial_fleet(&self, state: &State, project: &ProjectName) -> bool {
        let uptime = self.fleet.uptime();
        let started =
            self.clock.now().0.saturating_sub(i64::try_from(uptime.as_millis()).unwrap_or(i64::MAX));
        !self.fleet.has_everyone()
            && state.project(project).is_some_and(|project| project.created_at.0 < started)
    }

    /// The time since instances of the project last had to find another node or leader.
    pub(crate) fn is_settled_for(
        &self,
        state: &State,
        project: &ProjectName,
        has_led_for: Duration,
    ) -> Duration {
        let age_ms =
            state.project(project).map(|project| self.clock.now().0.saturating_sub(project.created_at.0));
        let age = age_ms.and_then(|age_ms| u64::try_from(age_ms).ok()).map(Duration::from_millis);

        // A project that is younger than the leadership has no instance that reported before it.
        let is_young = age.is_some_and(|age| age <= (has_led_for + LEADERSHIP_LAG).min(self.fleet.uptime()));
        let since_election = if is_young { Duration::MAX } else { has_led_for };
        since_election.min(self.fleet.since_loss_of_peer().unwrap_or(Duration::MAX))
    }

    /// The keys whose effective documents a rollout changes, or has changed if its guard watches.
    pub(crate) async fn affected(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &ChangeRequest,
    ) -> Result<Arc<AffectedKeys>, Error> {
        if request.is_rolling() {
            return Ok(self.candidates.candidate(ctx, view, request).await?.differing.clone());
        }

        let cohort = request.rollout.as_ref().and_then(|rollout| rollout.cohort.as_ref());
        let keys_in = |name: &EnvironmentName| {
            let chain =
                view.state.chain(&EnvironmentId { project: request.id.project.clone(), name: name.clone() });
            let below =
                request.changed_layers().filter(|layer| chain.iter().any(|id| id.name == layer.environment));
            (name.clone(), below.map(|layer| layer.key.clone()).collect())
        };
        Ok(Arc::new(cohort.iter().flat_map(|cohort| &cohort.environments).map(keys_in).collect()))
    }

    /// `began` is the revision at which the rollout began.
    pub(crate) fn reports<'a>(
        &self,
        state: &'a State,
        project: &ProjectName,
        affected: &'a AffectedKeys,
        began: Revision,
    ) -> Vec<EnvironmentReports<'a>> {
        let reports = affected.iter().map(|(name, keys)| {
            self.reports_of(
                state,
                EnvironmentId { project: project.clone(), name: name.clone() },
                keys,
                began,
            )
        });
        reports.collect()
    }

    /// Who reads the keys that a change would write, without the contracts.
    pub(crate) fn readers(
        &self,
        ctx: &RequestContext,
        view: &View,
        project: &ProjectName,
        affected: &AffectedKeys,
        request: Option<&ChangeRequest>,
    ) -> Readers {
        let now = self.clock.now();
        let environments = self.reports(&view.state, project, affected, view.state.revision());
        let plan = request.and_then(|request| request.plan.as_deref());
        let RolloutForecast { readers, cohort_sizes, mut untested, mut at_start, mut detection } =
            RolloutForecast::new(&environments, plan);

        let may_read =
            |id: &ConfigId| ctx.require(view, Permission::DocumentRead, Resource::Config(id), now).is_ok();
        untested.retain(may_read);
        at_start.configs.retain(may_read);
        for EnvironmentReports { id, changed_keys, .. } in &environments {
            if !detection.is_empty() && !changed_keys.iter().all(|key| may_read(&id.config(key))) {
                detection.retain(|group| group.environment != id.name);
            }
        }

        let mut result =
            Readers { instances: readers, stages: cohort_sizes, untested, at_start, ..Readers::default() };
        if let Some(request) = request {
            result.detection =
                detection.into_iter().filter_map(|group| detection_for(request, group)).collect();
        }
        for EnvironmentReports { id, .. } in &environments {
            result.silent_watchers += self.fleet.silent_watchers(id);
            result.dialects.extend(
                self.fleet.silent_readers(&view.state, id, now).into_iter().map(|reader| reader.dialect),
            );
        }
        result
    }

    fn reports_of<'a>(
        &self,
        state: &'a State,
        id: EnvironmentId,
        changed_keys: &'a BTreeSet<ConfigKey>,
        began: Revision,
    ) -> EnvironmentReports<'a> {
        let now = self.clock.now();
        let instances = self.fleet.histories(state, &id);

        let mut judge = InstanceJudge::new(state, &id).through(began);
        let missing_changes = instances
            .iter()
            .filter(|instance| instance.is_present() && instance.reads_any(changed_keys))
            .filter_map(|instance| Some((instance.tag, judge.missing(instance.report())?)))
            .collect();

        let is_concrete = state.environment(&id).is_some_and(|environment| !environment.is_abstract());
        let demands_rollouts = state.policy(&id).is_some_and(|policy| policy.rules.min_plan.is_some());
        let is_in_use =
            is_concrete && (demands_rollouts || !self.fleet.silent_readers(state, &id, now).is_empty());

        let paced = PacedChanges::of(state, &id, now);
        let stopped = StoppedChange::after(state, &id, began);
        EnvironmentReports { id, changed_keys, instances, missing_changes, paced, stopped, is_in_use }
    }
}

/// The forecast without the measures that do not judge this request.
fn detection_for(request: &ChangeRequest, mut group: GroupDetection) -> Option<PlanDetection> {
    if request.is_way_back() {
        for measures in [&mut group.detects, &mut group.warns, &mut group.untested] {
            measures.retain(|measure| matches!(measure, Measure::Errors | Measure::Hang));
        }
    }

    Some(PlanDetection {
        group: group.group,
        environment: group.environment,
        instances: group.instances,
        events_per_second: MetricValue::new(group.events_per_second)?,
        detects: group.detects,
        warns: group.warns,
        untested: group.untested,
        error_rate: group.error_rate.and_then(MetricValue::new),
        enough_bake_seconds: group.enough_bake_seconds,
    })
}
