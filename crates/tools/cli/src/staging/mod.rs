//! The options of staged rollouts, and the warnings before one starts.

mod min_plan;
mod options;
mod stages;
mod warnings;

pub use min_plan::MinPlanArgs;
pub use options::{IgnoreArgs, RolloutTerms, StagingArgs, WaitLimitArg, require_plan};
pub use warnings::{readers_of, warn_of_cohorts, warn_of_gaps};
