//! The instances that a change reaches: which cohort each one is in, and how it stands. Any node computes this from its
//! own table. What follows from it is decided in the module `rollouts`.

mod placement;
mod progress;
mod readers;

pub(crate) use placement::{CohortStatus, KeyReader, StatusBasis, cohort_status, place_cohorts};
pub use progress::{RolloutPhase, RolloutProgress};
pub(crate) use progress::{StageNote, pending_result};
pub(crate) use readers::{Cohorts, PresentStage, ages, findings};
