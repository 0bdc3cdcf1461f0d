//! The work of a program that has no SDK, from its own access log or metrics. An instance reports it as an SDK would.

mod access_log;
mod counter;
mod metrics;
mod reading;
mod silence;
mod source;

pub use counter::{ProgramWork, WorkStatus};
pub(crate) use silence::SilenceWatch;
pub use source::WorkSource;
