//! What a policy demands of the changes to one config: the demands of an exception, or its own.

use super::PolicyRules;
use crate::entities::rollout::minimum::PlanPlace;
use crate::upgrade::era::RequestEra;
use crate::{ConfigKey, EnvironmentName, RolloutPlan, SchemaName};

/// The part of a policy that applies to a config.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct PolicyClause<'a> {
    /// The number of the exception, from 1; `None` for the policy's own demands.
    pub exception: Option<usize>,
    pub approvals: u32,
    pub min_plan: Option<&'a RolloutPlan>,
}

impl PolicyClause<'_> {
    /// Whether it lets a change pass that `other` refuses.
    pub fn demands_less_than(self, other: PolicyClause<'_>, environment: &EnvironmentName) -> bool {
        self.approvals < other.approvals || self.lacks_plan_of(other, environment)
    }

    pub(super) fn lacks_plan_of(self, other: PolicyClause<'_>, environment: &EnvironmentName) -> bool {
        let place = PlanPlace { environment, is_alone: false, era: RequestEra::CURRENT };
        let falls_short = |min: &RolloutPlan| {
            self.min_plan.is_none_or(|own| own != min && own.shortfall(min, place).is_some())
        };
        other.min_plan.is_some_and(falls_short)
    }
}

impl PolicyRules {
    /// The clause for a config with this key and this schema.
    pub fn clause_for(&self, key: &ConfigKey, schema: Option<&SchemaName>) -> PolicyClause<'_> {
        match self.exceptions().iter().position(|exception| exception.covers(key, schema)) {
            Some(index) => self.exception_clause(index),
            None => {
                PolicyClause { exception: None, approvals: self.approvals, min_plan: self.min_plan.as_ref() }
            }
        }
    }

    pub(super) fn exception_clause(&self, index: usize) -> PolicyClause<'_> {
        let exception = &self.exceptions()[index];
        PolicyClause {
            exception: Some(index + 1),
            approvals: exception.approvals.unwrap_or(self.approvals),
            min_plan: exception.plan_under(self),
        }
    }
}
