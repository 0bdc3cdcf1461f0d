//! How far a rollout has come, and who is in its cohort.

use super::plan::{MetricValue, RolloutPlan};
use crate::{Actor, CheckName, EnvironmentName, InstanceName, Labels, Revision, SchemaName, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Rollout {
    /// The revision of the start. Candidates have it, and it seeds the ranks.
    pub revision: Revision,
    pub started_at: Timestamp,
    pub started_by: Actor,
    /// The revision of the last step. The next step of the leader names it.
    pub stepped: Revision,
    /// The schemas that the candidates were checked against.
    pub schemas: BTreeSet<SchemaName>,
    /// The stages that have begun; none until the leader has placed the first cohort.
    pub stages: Vec<StageStart>,
    pub is_paused: bool,
    /// Whether somebody has released the present, manual stage.
    pub is_released: bool,
    /// What the last stage showed when the rollout was aborted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub findings: Option<StageFindings>,
}

/// The cohort of a stage.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct StageStart {
    /// A selected instance is in the cohort if its [rank](Rollout::rank) is below this.
    pub threshold: u64,
    /// The live instances in the cohort at that time.
    pub expected: u32,
    pub at: Timestamp,
}

/// What the instances and the metrics say about a stage.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct StageFindings {
    pub counts: CohortCounts,
    pub members: Vec<CohortMember>,
    pub checks: Vec<MetricResult>,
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
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct CohortMember {
    pub name: InstanceName,
    pub environment: EnvironmentName,
    pub standing: CohortStanding,
    /// The words of the instance. They may quote a document.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// In the order in which instances are listed.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum CohortStanding {
    Rejected,
    Restarted,
    Lost,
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

impl CohortCounts {
    pub fn failed(self) -> u32 {
        self.rejected + self.lost + self.restarted
    }
}

impl CohortStanding {
    /// The name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Rejected => "rejected",
            Self::Restarted => "restarted",
            Self::Lost => "lost",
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
        let members = self.members.iter().map(|one| 256 + one.reason.as_ref().map_or(0, String::len));
        members.chain(self.checks.iter().map(|one| 256 + one.query.len())).sum()
    }
}

impl Rollout {
    /// The place of an instance in the order in which a rollout that started at this revision reaches them. Always below
    /// `u64::MAX`. Members of all releases must agree on it, so it never changes.
    pub fn rank(start: Revision, name: &InstanceName) -> u64 {
        let mix = |value: u64| {
            let value = (value ^ (value >> 32)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
            (value ^ (value >> 29)).wrapping_mul(0xbf58_476d_1ce4_e5b9)
        };
        mix(name.as_str().bytes().fold(mix(start.0), |hash, byte| mix(hash ^ u64::from(byte)))) >> 1
    }

    /// The index of the first stage that has the instance in its cohort; `None` if it is outside.
    pub fn stage_of(
        &self,
        plan: &RolloutPlan,
        name: &InstanceName,
        labels: &Labels,
        is_enrolled: bool,
    ) -> Option<usize> {
        if plan.enrolled_only && !is_enrolled {
            return None;
        }
        let rank = Self::rank(self.revision, name);
        self.stages
            .iter()
            .zip(&plan.stages)
            .position(|(begun, stage)| rank < begun.threshold && stage.selects(labels))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranks_spread_evenly_and_differ_between_rollouts() {
        let first_tenth = |start| -> BTreeSet<u32> {
            let rank = |number: &u32| {
                Rollout::rank(
                    Revision(start),
                    &InstanceName::parse(&format!("web-{number}")).expect("a name"),
                )
            };
            (0..10_000).filter(|number| rank(number) < u64::MAX / 20).collect()
        };
        let (one, other) = (first_tenth(41), first_tenth(42));
        assert!((900..1100).contains(&one.len()), "{}", one.len());
        assert!((60..140).contains(&one.intersection(&other).count()));
    }
}
