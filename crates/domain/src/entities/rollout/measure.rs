//! The measures in which a cohort is compared with its own past and with the stable instances, and their results.

use super::plan::MetricValue;
use crate::Timestamp;
use serde::{Deserialize, Serialize};

/// One harm often shows in several measures. They are in the order in which they explain it best.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Measure {
    /// The share of finished work that has failed.
    Errors,
    /// Finished work for each second and instance.
    Hang,
    /// The share of responses with a status from 400 to 499.
    ClientErrors,
    /// Cores for each instance.
    Cpu,
    /// The median duration of good work, in milliseconds.
    Duration,
    /// Started work for each second and instance.
    Traffic,
}

/// One measure of one service group.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct MeasureResult {
    pub measure: Measure,
    pub verdict: MeasureVerdict,
    /// The work that the cohort has finished with the change.
    pub events: u64,
    pub cohort: Option<MetricValue>,
    pub stable: Option<MetricValue>,
    /// The cohort before the change.
    pub earlier: Option<MetricValue>,
    /// The oldest first.
    pub history: Vec<MeasurePoint>,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum MeasureVerdict {
    Pending,
    Passing,
    Worse,
    /// It is worse, but that can neither hold nor abort the rollout.
    Warning,
    /// There was too little work, or nothing to compare it with.
    Untested,
    Ignored,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct MeasurePoint {
    pub at: Timestamp,
    pub cohort: Option<MetricValue>,
    pub stable: Option<MetricValue>,
    pub is_worse: bool,
}

impl Measure {
    pub const ALL: [Self; 6] =
        [Self::Errors, Self::Hang, Self::ClientErrors, Self::Cpu, Self::Duration, Self::Traffic];

    /// The measure with this name in the API.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|measure| measure.name() == name)
    }

    /// The name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Errors => "errors",
            Self::Hang => "hang",
            Self::ClientErrors => "4xx",
            Self::Cpu => "cpu",
            Self::Duration => "duration",
            Self::Traffic => "traffic",
        }
    }

    /// The measure to which a signal belongs. The middleware of the SDKs counts slow responses in `http_slow`.
    pub fn of_signal(name: &crate::LabelName) -> Self {
        if name.as_str().ends_with("_slow") { Self::Duration } else { Self::Errors }
    }
}

impl MeasureVerdict {
    /// The name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Passing => "passing",
            Self::Worse => "worse",
            Self::Warning => "warning",
            Self::Untested => "untested",
            Self::Ignored => "ignored",
        }
    }
}
