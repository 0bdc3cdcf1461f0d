//! The instances that a change reaches, and the progress of its rollout as users see it. Any node computes this from its
//! own table and the leader's note. The crate `rollout-rules` has the rules.

mod findings;
mod note;
mod progress;
mod readers;
mod returning;
pub(crate) mod sentences;

pub(crate) use findings::{findings_of, retained};
pub use note::RolloutPhase;
pub(crate) use note::{Comparisons, StageNote};
pub use progress::RolloutProgress;
pub(crate) use readers::Cohorts;
