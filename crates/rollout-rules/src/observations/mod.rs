//! The input of a decision: the rollout, what the instances have reported, and how complete that knowledge is.

mod history;
mod input;
mod moment;
mod recalled;
mod report;

pub use history::{CandidateTrial, EndKind, InstanceHistory, ProcessEnd, ProcessSpan};
pub use input::{CheckAnswer, CheckQuery, EnvironmentReports, LeaderKnowledge, Observations, RefusedStep};
pub use moment::RolloutMoment;
pub(crate) use moment::elapsed;
pub use recalled::{PacedChanges, RecalledChange};
pub(crate) use report::ServiceKey;
pub use report::{
    CandidateVerdict, InstanceHealth, InstanceIdentity, InstanceReport, InstanceVitals, KnownInstance,
    LOST_AFTER, OVERDUE,
};
