//! Protection by name: the policy that a production environment has from its creation, until somebody sets another.
//!
//! It demands stages of changes to documents, and nothing else. It lets a direct change pass that no instance reads. Only
//! the proposer knows the instances, so the gate leaves every direct change to it.

use super::PolicyRules;
use crate::{EnvironmentId, EnvironmentName, Labels, PlanStage, RolloutPlan, State, UntestedRule};
use std::collections::BTreeSet;

const FIRST_STAGE_PERCENT: u8 = 5;
const BAKE_SECONDS: u32 = 60;
const GUARD_SECONDS: u32 = 300;

impl EnvironmentName {
    /// Whether the name says that the environment is production, as `prod-eu` does and `pre-prod` does not.
    pub fn is_production(&self) -> bool {
        let words = || self.as_str().split('-');
        words().any(|word| matches!(word, "prod" | "production" | "prd" | "live"))
            && !words().rev().skip(1).any(|word| matches!(word, "pre" | "non"))
    }
}

impl PolicyRules {
    /// The rules of a new production environment. The command carries them, so a later release may choose others.
    pub fn for_production() -> Self {
        let stage = |percent| PlanStage {
            bake_seconds: BAKE_SECONDS,
            environments: BTreeSet::new(),
            manual: false,
            percent,
            selector: Labels::new(),
        };
        let plan = RolloutPlan {
            guard_seconds: Some(GUARD_SECONDS),
            untested: Some(UntestedRule::Allow),
            ..RolloutPlan::new(vec![stage(FIRST_STAGE_PERCENT), stage(100)])
        };
        Self { automatic: Some(true), exceptions: Some(Vec::new()), min_plan: Some(plan), ..Self::default() }
    }
}

impl State {
    /// Whether the environment still has the policy with which it was created.
    pub fn is_protected_by_name(&self, id: &EnvironmentId) -> bool {
        self.policy(id).is_some_and(|policy| policy.is_by_name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_of_the_name_marks_production() {
        let is_production = |name: &&str| EnvironmentName::parse(name).expect("a name").is_production();
        assert!(
            ["prod", "prod-eu", "eu-production", "prd", "a-live-b", "prod-pre"].iter().all(is_production)
        );
        assert!(
            !["dev", "product", "preprod", "pre-prod", "eu-non-prod", "delivery"].iter().any(is_production)
        );
    }
}
