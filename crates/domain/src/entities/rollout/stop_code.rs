//! Why Guardian aborted a rollout, or undid a change during its guard. The crate `rollout-rules` has the rules.

use serde::{Deserialize, Serialize};

/// It is stored, so a code that is added after format version 5 needs a newer version.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum StopCode {
    Rejected,
    Crashed,
    Lost,
    DuplicateId,
    ErrorRate,
    RestartLoop,
    RepeatedBakes,
    TooManyReplacements,
    FailedCheck,
    UntestedKeys,
    Timeout,
    /// Every stage had passed, but the change was then refused like any other write.
    ApplyRefused,
    Hang,
    ClientErrors,
    Slowdown,
    LostTraffic,
    CpuUsage,
    RepeatedExits,
    SharedFailure,
    /// From format version 6.
    FailedRoute,
    /// From format version 7.
    Alarm,
}

impl StopCode {
    /// The name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Rejected => "rejected",
            Self::Crashed => "crashed",
            Self::Lost => "lost",
            Self::DuplicateId => "duplicate_id",
            Self::ErrorRate => "error_rate",
            Self::RestartLoop => "restart_loop",
            Self::RepeatedBakes => "repeated_bakes",
            Self::TooManyReplacements => "too_many_replacements",
            Self::FailedCheck => "failed_check",
            Self::UntestedKeys => "untested_keys",
            Self::Timeout => "timeout",
            Self::ApplyRefused => "apply_refused",
            Self::Hang => "hang",
            Self::ClientErrors => "client_errors",
            Self::Slowdown => "slowdown",
            Self::LostTraffic => "lost_traffic",
            Self::CpuUsage => "cpu_usage",
            Self::RepeatedExits => "repeated_exits",
            Self::SharedFailure => "shared_failure",
            Self::FailedRoute => "failed_route",
            Self::Alarm => "alarm",
        }
    }
}
