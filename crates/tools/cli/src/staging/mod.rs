//! The options of staged rollouts. `guardian rollout` is something else: it updates the members of a cluster.

mod options;
mod stages;

pub use options::{RolloutTerms, StagingArgs, WaitLimitArg};
pub use stages::{PlanParts, StageList, plan_file};
