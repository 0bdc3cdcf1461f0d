//! Chooses the next step of a rollout that has not failed. Most steps are *waves*, which admit instances to the cohort.
//! The replicated state checks the order of the steps and the minimum bake again, so it refuses a deposed leader's step.

mod group_wave;
mod step;
mod wave;

pub use step::NextStep;
pub(crate) use step::StepMemory;
