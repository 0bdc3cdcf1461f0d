//! What the instances, their signals and the metrics say about a stage. A request retains it at its end.

use super::measure::{MeasurePoint, MeasureResult};
use super::plan::MetricValue;
use super::route::RouteName;
use super::stop_code::StopCode;
use crate::{CheckName, ConfigId, ConfigKey, EnvironmentName, InstanceName, LabelName, Timestamp};
use serde::{Deserialize, Serialize};

/// What the instances and the metrics say about a stage.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct StageFindings {
    pub counts: CohortCounts,
    pub members: Vec<CohortMember>,
    pub checks: Vec<MetricResult>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<GroupFindings>,
    /// `None` unless Guardian itself has stopped the change, and before format version 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stop_code: Option<StopCode>,
    /// The changed configs that no instance has used.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub untested: Vec<ConfigId>,
    /// Whether no instance reads the change, so that it is applied without stages.
    #[serde(default, skip_serializing_if = "is_default")]
    pub skipped_bakes: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub untested_guard: Option<UntestedGuard>,
    /// Whether it has skipped its bakes, but gets a guard for the clients that read it without reports. This and the next
    /// member are from format version 7.
    #[serde(default, skip_serializing_if = "is_default")]
    pub has_other_readers: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    pub at_start: StartReaders,
}

/// The instances that read a change only at their start.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct StartReaders {
    pub configs: Vec<ConfigId>,
    pub services: std::collections::BTreeSet<crate::AwaitedService>,
    /// Whether the change has no other readers, so that no bake can test it.
    pub are_all: bool,
}

/// A guard has ended without an instance, without work, or without a start.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct UntestedGuard {
    /// Whether instances were running, so that only their work was missing.
    pub has_instances: bool,
    /// Whether the readers had so much work before the change that its end opens an alert.
    pub was_busy: bool,
    /// Whether it still waited for a process to start with the change. From format version 7.
    #[serde(default, skip_serializing_if = "is_default")]
    pub lacks_start: bool,
}

impl UntestedGuard {
    pub const WITHOUT_START: Self = Self { has_instances: false, was_busy: false, lacks_start: true };

    pub fn reason(self) -> &'static str {
        if self.lacks_start {
            "a service that reads the change at its start has not restarted"
        } else if self.has_instances {
            "its instances had no work"
        } else {
            "no instance was running at its end"
        }
    }
}

/// The instances that read a key of a rollout, by standing.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct CohortCounts {
    pub applied: u32,
    pub pending: u32,
    pub rejected: u32,
    pub lost: u32,
    pub restarted: u32,
    pub stable: u32,
    #[serde(default, skip_serializing_if = "is_default")]
    pub sick: u32,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct CohortMember {
    pub name: InstanceName,
    pub environment: EnvironmentName,
    pub standing: CohortStatus,
    /// The words of the instance. They may quote a document.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The name of its group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
}

/// In the order in which instances are listed.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum CohortStatus {
    Rejected,
    Restarted,
    Lost,
    /// Unwell before it got the candidate.
    Sick,
    Pending,
    Applied,
    /// Outside the cohort.
    Stable,
}

/// The last result of a metric check.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct MetricResult {
    pub name: CheckName,
    /// As it was sent, cut to the length of a query in a plan.
    pub query: String,
    pub verdict: MetricVerdict,
    pub value: Option<MetricValue>,
    /// The failures in a row.
    pub failures: u32,
    /// The last results of the stage, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub history: Vec<TimedValue>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum MetricVerdict {
    Pending,
    Passing,
    Failing,
    /// With the cause.
    NoData(String),
}

/// The instances of one service in one environment that read the same changed keys.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct GroupFindings {
    pub tag: super::cohort::CohortTag,
    pub name: String,
    pub environment: EnvironmentName,
    /// The first few.
    pub keys: Vec<ConfigKey>,
    /// How many of them the stage takes.
    pub share: u32,
    pub counts: CohortCounts,
    /// Whether all of them are sick, and none has taken the candidate.
    pub is_untested: bool,
    pub signals: Vec<SignalResult>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub measures: Vec<MeasureResult>,
    /// The route for which the change was stopped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed_route: Option<RouteName>,
    /// Whether its cohort counts work, but no instance of it reports routes.
    #[serde(default, skip_serializing_if = "is_default")]
    pub has_untested_routes: bool,
    /// The calls in which its cohort is most clearly worse than before. From format version 7.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub comparison: Option<CallComparison>,
}

/// The bad calls of one route, one signal or a whole service, with the change and without it.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct CallComparison {
    pub sentence: String,
    /// The shares of bad calls, the oldest first.
    pub history: Vec<MeasurePoint>,
}

/// The rate of bad events of one kind in a group.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SignalResult {
    pub name: LabelName,
    pub verdict: SignalVerdict,
    /// The events of the members in this stage.
    pub events: u64,
    pub rate: Option<MetricValue>,
    pub earlier_rate: Option<MetricValue>,
    pub stable_rate: Option<MetricValue>,
    pub limit: Option<MetricValue>,
    pub history: Vec<TimedValue>,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SignalVerdict {
    Pending,
    Passing,
    Failing,
    /// The stable instances are above their earlier rate too.
    Shared,
    /// It is above its limit, but that may be chance. Only requests from format version 6 have this verdict.
    Warning,
}

/// One measurement of a signal or a check.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct TimedValue {
    pub at: Timestamp,
    pub value: Option<MetricValue>,
    pub is_failing: bool,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl CohortCounts {
    pub fn add(&mut self, standing: CohortStatus) {
        *match standing {
            CohortStatus::Rejected => &mut self.rejected,
            CohortStatus::Restarted => &mut self.restarted,
            CohortStatus::Lost => &mut self.lost,
            CohortStatus::Sick => &mut self.sick,
            CohortStatus::Pending => &mut self.pending,
            CohortStatus::Applied => &mut self.applied,
            CohortStatus::Stable => &mut self.stable,
        } += 1;
    }

    pub fn failed(self) -> u32 {
        self.rejected + self.lost + self.restarted
    }
}

impl CohortStatus {
    /// The name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Rejected => "rejected",
            Self::Restarted => "restarted",
            Self::Lost => "lost",
            Self::Sick => "sick",
            Self::Pending => "pending",
            Self::Applied => "applied",
            Self::Stable => "stable",
        }
    }

    pub fn is_failure(self) -> bool {
        self <= Self::Lost
    }
}

impl StageFindings {
    /// Roughly its size, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        let members = self.members.iter().map(|member| 256 + member.reason.as_ref().map_or(0, String::len));
        let checks = self.checks.iter().map(|check| 256 + check.query.len() + 64 * check.history.len());
        let signals = self.groups.iter().flat_map(|group| &group.signals);
        let signals = signals.map(|signal| 256 + 64 * signal.history.len());
        let measures = self
            .groups
            .iter()
            .flat_map(|group| &group.measures)
            .map(|measure| 128 + 64 * measure.history.len());
        let comparisons = self.groups.iter().filter_map(|group| group.comparison.as_ref());
        let comparisons = comparisons.map(|calls| calls.sentence.len() + 64 * calls.history.len());
        members.chain(checks).chain(signals).chain(measures).chain(comparisons).sum::<usize>()
            + 512 * (self.groups.len() + self.untested.len() + self.at_start.configs.len())
            + 256 * self.at_start.services.len()
    }
}
