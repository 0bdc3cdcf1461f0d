//! The input of a decision: the rollout, what the instances have reported, and how complete that knowledge is.

mod history;
mod ignored_routes;
mod input;
mod measures;
mod moment;
mod recalled;
mod report;
mod routes;
mod stopped;
mod work_history;
mod work_sample;

pub use history::{CandidateAttempt, EndKind, InstanceHistory, ProcessEnd, ProcessSpan};
pub use ignored_routes::IgnoredRoutes;
pub(crate) use ignored_routes::is_variant_of_any_route;
pub use input::{
    CheckAnswer, CheckQuery, EnvironmentReports, LeaderKnowledge, NewerGuards, Observations, RefusedStep,
};
pub use measures::{DURATION_BOUNDS_MS, DURATION_BUCKETS, MeasureCounters, WorkCounters};
pub use moment::RolloutMoment;
pub(crate) use moment::elapsed;
pub use recalled::{PacedChanges, RecalledChange};
pub(crate) use report::ServiceKey;
pub use report::{
    CandidateVerdict, InstanceHealth, InstanceIdentity, InstanceReport, InstanceVitals, KnownInstance,
};
pub(crate) use routes::chance_of_run;
pub use routes::{RoutePast, RouteReport, RouteReports, RouteRun};
pub use stopped::StoppedChange;
pub use work_history::WorkHistory;
pub use work_sample::WorkSample;
