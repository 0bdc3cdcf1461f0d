//! The progress of a rollout and of its guard as text for users.

mod block;
mod line;
mod outcome;
#[cfg(test)]
mod tests;
mod view;

pub use view::{RolloutView, guard_state, is_in_progress, stage_text};
