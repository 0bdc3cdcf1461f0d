//! The input of a decision: the rollout, what the instances have reported, and how complete that knowledge is.

mod calls;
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

pub(crate) use calls::REQUESTS_SIGNAL;
pub use calls::{CallCounts, CallKind, CallSubject, LOGS_SIGNAL};
pub use history::{CandidateAttempt, EndKind, InstanceHistory, ProcessEnd, ProcessSpan};
pub use ignored_routes::IgnoredRoutes;
pub(crate) use ignored_routes::is_variant_of_any_route;
pub use input::{CheckAnswer, CheckQuery, EnvironmentReports, LeaderKnowledge, Observations, RefusedStep};
pub use measures::{DURATION_BOUNDS_MS, DURATION_BUCKETS, MeasureCounters, WorkCounters};
pub use moment::RolloutMoment;
pub(crate) use moment::elapsed;
pub use recalled::{PacedChanges, RecalledChange};
pub(crate) use report::ServiceKey;
pub use report::{
    CandidateVerdict, InstanceHealth, InstanceIdentity, InstanceReport, InstanceVitals, KnownInstance,
};
pub use routes::{RoutePast, RouteReport, RouteReports, RouteRun, chance_of_run};
pub use stopped::{NewerGuards, StoppedChange, UnstagedChange};
pub use work_history::WorkHistory;
pub use work_sample::WorkSample;
