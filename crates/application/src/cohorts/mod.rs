//! The instances that a change reaches: their groups, who is in the cohort, and how each one stands. Any node computes
//! this from its own table. What follows from it is decided in the module `rollouts`.

mod groups;
mod note;
mod participant;
mod progress;
mod readers;

pub(crate) use groups::{FleetSurvey, ReaderGroup, count};
pub use note::RolloutPhase;
pub(crate) use note::{StageNote, pending_result};
pub(crate) use participant::{CandidateRun, KeyReader, MemberMemory, RolloutMoment};
pub use progress::RolloutProgress;
pub(crate) use progress::{command_for, paused_sentence, retained};
pub(crate) use readers::Cohorts;
