//! Classifies each instance that reads a changed key, and divides these instances into service groups. The rules read
//! this result instead of the reports. Any node can make a survey, to show the progress of a rollout.

mod candidate_run;
mod detection;
mod earlier_crashes;
mod fleet;
mod forecast;
mod grouping;
mod health;
mod instance;
mod jobs;
mod membership;
mod other_changes;
mod own_crashes;
mod pace;
mod places;
mod readership;
mod service_group;
mod starts;
mod status;
mod untested;
mod workload;

pub(crate) use candidate_run::{CandidateRun, is_left_to_newer_rollout};
pub use detection::GroupDetection;
pub(crate) use detection::needs_stable_instances;
pub use fleet::FleetSurvey;
pub use forecast::RolloutForecast;
pub(crate) use health::{has_recovered, serves_earlier_configs};
pub use instance::ClassifiedInstance;
pub(crate) use instance::{CohortRole, awaited, names_of};
pub(crate) use jobs::has_ended_long_life;
pub(crate) use membership::InstanceMemory;
pub use pace::EnvironmentPace;
pub(crate) use pace::PaceRoom;
pub(crate) use places::CohortPlaces;
pub(crate) use readership::Readership;
pub use service_group::{ServiceGroup, count};
pub(crate) use starts::{StartRole, service_of};
pub use status::StatusCause;
pub(crate) use workload::{Workload, Workloads};

/// Maximum number of untested configs that are named.
const UNTESTED_MAX: usize = 100;
