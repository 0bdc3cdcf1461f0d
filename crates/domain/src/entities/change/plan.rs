//! The plan that a new request gets.

use super::Submission;
use super::target::ChangeTarget;
use crate::entities::rollout::minimum::PlanPlace;
use crate::entities::rules::Decision;
use crate::limits::MONITORED_GUARD_SECONDS;
use crate::state::demands::ChangeCase;
use crate::{ChangeDirection, EnvironmentOrder, PolicyDemand, ProjectName, ReviewRefusal, RolloutPlan};
use std::collections::BTreeSet;

/// The plan of a request, and how it came about.
pub(super) struct SettledPlan {
    pub(super) plan: RolloutPlan,
    /// The one that was asked for or that a policy demands, if the request's plan differs from it.
    pub(super) given: Option<Box<RolloutPlan>>,
    pub(super) order: EnvironmentOrder,
}

impl Decision<'_> {
    /// The plan that was asked for, or a minimum plan that meets all policies. It gets the stages of the minimum plans that
    /// it lacks, the order of its environments, and a guard that is long enough for their monitors.
    pub(super) fn plan_of(
        &self,
        submission: &Submission,
        project: &ProjectName,
        targets: &[ChangeTarget],
    ) -> Result<Option<SettledPlan>, ReviewRefusal> {
        let asked = submission.plan.as_deref();
        if !submission.command.writes_documents() {
            return asked.map_or(Ok(None), |_| Err(ReviewRefusal::NotOfDocuments));
        }
        asked.map_or(Ok(()), |plan| self.state.check_plan(project, plan))?;

        let demands = |plan: Option<&RolloutPlan>| self.demands_on(submission, targets, plan);
        let unmet = |plan: &RolloutPlan| {
            demands(Some(plan)).into_iter().find_map(|demand| Some((demand.environment, demand.shortfall?)))
        };
        // If no minimum plan meets all policies, the first one is taken, and the refusal below says what it lacks.
        let strictest = || {
            let mut minima: Vec<_> = demands(None).into_iter().filter_map(|demand| demand.min_plan).collect();
            minima.dedup();
            minima.iter().find(|min| unmet(min).is_none()).or(minima.first()).cloned()
        };
        let Some(given) = asked.cloned().or_else(strictest) else { return Ok(None) };

        let mut plan = given.clone();
        let staged: Vec<_> =
            demands(Some(&given)).into_iter().filter(|demand| demand.min_plan.is_some()).collect();
        if self.state.era().completes_plans() {
            for demand in staged.iter().filter(|demand| demand.shortfall.is_some()) {
                let place = PlanPlace {
                    environment: &demand.environment.name,
                    is_alone: false,
                    era: submission.era(),
                };
                demand.min_plan.iter().for_each(|min| plan.add_missing_stages(min, place));
            }
        }
        if plan != given {
            self.state.check_plan(project, &plan)?;
        }
        match unmet(&plan) {
            None => {}
            Some((environment, shortfall)) if submission.era().explains_shortfall() => {
                return Err(ReviewRefusal::PlanFallsShort { environment, shortfall });
            }
            Some((environment, _)) => return Err(ReviewRefusal::PlanTooLoose(environment)),
        }

        // What ends harm must not wait for other environments, and no alarm stops it.
        let mut order = EnvironmentOrder::new();
        let is_forward = submission.direction == Some(ChangeDirection::Forward);
        if let Some(terms) = submission.edit.as_ref().filter(|terms| is_forward && terms.stop.is_none()) {
            let protected = staged.into_iter().map(|demand| demand.environment.name);
            order = self.state.order_of(project, &plan, &terms.read_in, protected);
            plan = plan.in_order(&order);

            let reached = self.state.reach_of_targets(targets);
            if reached.iter().any(|id| self.state.is_monitored(id, self.proposal.at)) {
                plan.guard_seconds = plan
                    .guard_seconds
                    .map(|seconds| if seconds == 0 { 0 } else { seconds.max(MONITORED_GUARD_SECONDS) });
            }
        }
        Ok(Some(SettledPlan { given: (given != plan).then(|| Box::new(given)), plan, order }))
    }

    fn demands_on(
        &self,
        submission: &Submission,
        targets: &[ChangeTarget],
        plan: Option<&RolloutPlan>,
    ) -> Vec<PolicyDemand> {
        let guarded: BTreeSet<_> =
            targets.iter().filter(|target| target.is_guarded).map(|target| &target.subject).collect();
        let case = ChangeCase {
            subjects: guarded.into_iter().collect(),
            plain: targets.iter().filter(|target| target.is_plain).filter_map(ChangeTarget::layer).collect(),
            plan,
            request: None,
            is_exempt: submission.exemption.is_some(),
            is_outline: false,
            era: submission.era(),
        };
        self.state.impact_on(&case, self.proposal.at).demands
    }
}
