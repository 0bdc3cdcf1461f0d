//! The options of staged rollouts, and the warnings before one starts.

mod min_plan;
mod options;
mod stages;
mod warnings;

pub use min_plan::MinPlanArgs;
pub use options::{RolloutTerms, StagingArgs, WaitLimitArg};
pub use warnings::warn_of_gaps;
