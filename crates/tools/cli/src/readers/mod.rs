//! `--wait` for a change without a rollout: waits until the instances that read it have answered.

mod answers;
mod changed;
mod instances;
mod wait;

pub use changed::ChangedConfigs;
pub use instances::{crash_text, key_and_reason, list_instances, revision_of};
