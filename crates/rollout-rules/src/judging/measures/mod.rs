//! Judges the work that instances measure. A process that hangs or loses its traffic has no errors to count, so a stage
//! must see its cohort do work, and about as well as before.
//!
//! - `windows` keeps the recent work of the cohort and of the stable instances.
//! - `comparison` says in which measures the cohort is worse now.
//! - `course` follows one measure over time, until it aborts the rollout.
//! - `memory` joins them for a service group, and says what the stage waits for.
//!
//! Errors, 4xx responses and durations are only shown here. The module `calls` judges them.

#![expect(clippy::cast_precision_loss, reason = "rates are estimates")]

mod comparison;
mod course;
mod memory;
mod windows;

pub(super) use course::confirmation_time;
pub(super) use memory::MeasureMemory;
