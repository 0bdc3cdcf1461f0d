//! Bodies of measures: what an instance counts, how a cohort compares, and what a plan can detect.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The names of the measures.
pub const MEASURES: &[&str] = &["errors", "hang", "4xx", "cpu", "duration", "traffic"];
/// The inclusive upper bounds of the buckets of [`WorkBody::durations`]. One more bucket has the rest.
pub const DURATION_BOUNDS_MS: [u64; 29] = [
    5, 10, 15, 20, 30, 50, 70, 100, 150, 200, 300, 500, 700, 1000, 1500, 2000, 3000, 5000, 7000, 10_000,
    15_000, 20_000, 30_000, 60_000, 120_000, 300_000, 600_000, 1_800_000, 3_600_000,
];

/// Counters since the start of the process. Malformed or falling ones are dropped, and the rest of the report counts.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct MeasuresBody {
    /// The time since the start, by a steady clock.
    pub uptime_ms: u64,
    /// The user and system time of the process.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cpu_ms: Option<u64>,
    /// Absent without a middleware or a job timer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub work: Option<WorkBody>,
}

/// Numbers of requests and jobs, without those of probes.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct WorkBody {
    /// Those that began.
    pub started: u64,
    /// Those whose response started, or whose handler or job ended.
    pub finished: u64,
    /// Responses with a status from 500, exceptions and failed jobs.
    pub failed: u64,
    /// Responses with a status from 400 to 499, except 429.
    pub client_errors: u64,
    /// Responses with the status 429.
    pub throttled: u64,
    /// The age of the oldest open work; 0 without any.
    pub oldest_open_ms: u64,
    /// 30 counts of good work by its duration: up to 5, 10, 15, 20, 30, 50, 70, 100, 150, 200, 300, 500 and 700 ms; up
    /// to 1, 1.5, 2, 3, 5, 7, 10, 15, 20, 30, 60, 120, 300, 600, 1800 and 3600 s; and longer. They are not cumulative.
    pub durations: Vec<u64>,
}

/// One measure of a group. `errors` and `4xx` are shares from 0 to 1. `hang` is finished work and `traffic` is started
/// work, per second and instance. `duration` is the median in milliseconds, and `cpu` is cores per instance.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct MeasureResultBody {
    /// `errors`, `hang`, `4xx`, `duration`, `traffic` or `cpu`. Later releases may add measures.
    pub name: String,
    /// `pending`, `passing`, `worse`, `warning` if it is worse but cannot hold or abort, `untested` with too little work
    /// or no reference, or `ignored`. Later releases may add states.
    pub state: String,
    /// The events of the cohort that the state rests on.
    pub events: u64,
    /// The recent value of the cohort.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cohort: Option<f64>,
    /// The recent value of the instances outside the cohort.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stable: Option<f64>,
    /// The value of the cohort before the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub earlier: Option<f64>,
    /// The last values, the oldest first.
    pub history: Vec<MeasurePointBody>,
}

/// The values of a measure at one time.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct MeasurePointBody {
    /// When they were measured.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub at: String,
    /// The value of the cohort.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cohort: Option<f64>,
    /// The value of the instances outside the cohort.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stable: Option<f64>,
    /// Whether the cohort was worse.
    pub worse: bool,
}

/// What a plan can detect in the first cohort of one group, at the present traffic.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct DetectionBody {
    /// The name of the group.
    pub group: String,
    /// The environment that it reads.
    pub environment: String,
    /// The size of the cohort.
    pub instances: u32,
    /// The requests and jobs of the cohort.
    pub events_per_second: f64,
    /// The measures that can stop the change.
    pub detects: Vec<String>,
    /// The measures that can only warn.
    pub warns: Vec<String>,
    /// The measures that would remain untested.
    pub untested: Vec<String>,
    /// The lowest share of failed work that the bake would very likely notice, from 0 to 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error_rate: Option<f64>,
    /// The bake that sees 100 events, which is enough for all measures. Absent without work.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enough_bake_seconds: Option<u32>,
}
