//! What a change reaches, and what the policies there demand.

use crate::{ContractId, EnvironmentId, EnvironmentName, Freeze, ReviewRefusal, RolloutPlan, UserId};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Impact {
    pub environments: BTreeSet<EnvironmentName>,
    pub demands: Vec<PolicyDemand>,
    /// The fewest approvals that are missing.
    pub approvals_needed: u32,
    /// Whether a policy demands stages of this change to documents, and every policy that does is automatic.
    pub is_automatic: bool,
    pub readers: Option<Readers>,
}

/// What one policy demands of a change.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PolicyDemand {
    pub environment: EnvironmentId,
    pub required: u32,
    /// The approvals that count.
    pub given: u32,
    pub approvers: Option<BTreeSet<UserId>>,
    /// The freeze that is in force.
    pub freeze: Option<Freeze>,
    /// The minimum plan. If there is one, the change needs a request even if it needs no approval.
    pub min_plan: Option<RolloutPlan>,
    /// Whether the change writes documents without a plan that is as careful as the minimum plan.
    pub lacks_plan: bool,
    /// The first respect in which the plan of the change is less careful, in words.
    pub shortfall: Option<String>,
    /// Whether a refusal may name the shortfall.
    pub(crate) explains_shortfall: bool,
}

impl PolicyDemand {
    /// Whether the policy names the actor as an approver, or names none.
    pub(crate) fn lists(&self, actor: &crate::Actor) -> bool {
        self.approvers
            .as_ref()
            .is_none_or(|listed| matches!(actor, crate::Actor::User(user) if listed.contains(user)))
    }

    pub fn missing(&self) -> u32 {
        self.required.saturating_sub(self.given)
    }
}

impl Impact {
    /// Why the policies refuse the change; `None` if they accept it.
    pub fn refusal(&self, has_request: bool) -> Option<ReviewRefusal> {
        let frozen = self.demands.iter().find_map(|demand| {
            Some(ReviewRefusal::Frozen {
                freeze: demand.freeze.clone()?,
                environment: demand.environment.clone(),
            })
        });

        let unplanned = || {
            let lacks = |demand: &&PolicyDemand| {
                if has_request { demand.lacks_plan } else { demand.min_plan.is_some() }
            };
            let demand = self.demands.iter().find(lacks)?;
            let environment = demand.environment.clone();
            Some(match demand.shortfall.clone().filter(|_| demand.explains_shortfall) {
                _ if !has_request && self.is_automatic => {
                    ReviewRefusal::AutomaticRolloutRequired(environment)
                }
                _ if !has_request => ReviewRefusal::RolloutRequired(environment),
                Some(shortfall) => ReviewRefusal::PlanFallsShort { environment, shortfall },
                None => ReviewRefusal::PlanTooLoose(environment),
            })
        };

        let unapproved = || {
            let demand = self
                .demands
                .iter()
                .filter(|demand| demand.missing() > 0)
                .max_by_key(|demand| demand.missing())?;
            let environment = demand.environment.clone();
            let missing = demand.missing();
            Some(if has_request {
                ReviewRefusal::ApprovalsMissing { environment, missing }
            } else {
                ReviewRefusal::RequestRequired { environment, missing }
            })
        };

        // Only the first reason is reported. No approval and no plan would get the change through a freeze.
        frozen.or_else(unapproved).or_else(unplanned)
    }
}

/// Who reads the documents that a change writes. The state does not know the instances, so use cases fill this in.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Readers {
    /// The live instances that read a changed key.
    pub instances: u32,
    /// The watchers that cannot take part in a rollout.
    pub silent_watchers: u64,
    /// With a plan: the size of the cohort of each stage.
    pub stages: Vec<u32>,
    pub contracts: Vec<ContractResult>,
    /// The changed configs that no instance reads.
    pub untested: Vec<crate::ConfigId>,
    pub at_start: crate::StartReaders,
    /// The drop-in endpoints through which the environments are read.
    pub dialects: std::collections::BTreeSet<String>,
    /// The instances, as `ENVIRONMENT/ID`, that read a changed config with secret values and may not reveal them.
    pub without_secret_permission: Vec<String>,
    /// With a plan: one for each service group.
    pub detection: Vec<PlanDetection>,
    pub order: Option<PlannedOrder>,
}

/// The order in which a change takes its environments.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct PlannedOrder {
    pub order: crate::EnvironmentOrder,
    /// Of all bakes together.
    pub seconds: u64,
    /// The environments that would come before production, but have no instance that reads the change.
    pub skipped: BTreeSet<EnvironmentName>,
}

impl PlannedOrder {
    /// `None` for a request without stages.
    pub fn of(request: &crate::ChangeRequest) -> Option<Self> {
        let seconds = request.plan.as_ref()?.bake_seconds();
        Some(Self { order: request.order().to_vec(), seconds, skipped: BTreeSet::new() })
    }
}

/// What a plan can detect in the first cohort of a service group, at its present traffic.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PlanDetection {
    pub group: String,
    pub environment: crate::EnvironmentName,
    pub instances: u32,
    pub events_per_second: crate::MetricValue,
    pub detects: Vec<crate::Measure>,
    pub warns: Vec<crate::Measure>,
    pub untested: Vec<crate::Measure>,
    /// The lowest share of failed work that the bake would very likely notice.
    pub error_rate: Option<crate::MetricValue>,
    /// `None` without work.
    pub enough_bake_seconds: Option<u32>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ContractResult {
    pub id: ContractId,
    /// If not, the change leaves the contract suspended.
    pub is_satisfied: bool,
}
