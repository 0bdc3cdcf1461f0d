//! All that the leader collects for one decision.

use super::history::InstanceHistory;
use super::moment::RolloutMoment;
use super::recalled::PacedChanges;
use super::stopped::StoppedChange;
use crate::time::SteadyTime;
use crate::verdict::Blocker;
use domain::{CohortTag, ConfigKey, EnvironmentId, MetricValue, MetricVerdict, Revision, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

#[derive(Debug)]
pub struct Observations<'a> {
    pub moment: RolloutMoment<'a>,
    /// The environments whose effective documents change, sorted by name.
    pub environments: Vec<EnvironmentReports<'a>>,
    pub leader: LeaderKnowledge,
    /// The answers that have arrived since the last decision.
    pub check_answers: Vec<CheckAnswer>,
    /// Why the replicated state would refuse a step now.
    pub blocker: Option<Blocker>,
    /// The step of the last decision, if the cluster has refused it.
    pub refused_step: Option<RefusedStep>,
}

#[derive(Debug)]
pub struct EnvironmentReports<'a> {
    pub id: EnvironmentId,
    /// The keys whose effective documents change here.
    pub changed_keys: &'a BTreeSet<ConfigKey>,
    /// All its instances, sorted by id, with those that left in the last hour.
    pub instances: Vec<InstanceHistory>,
    /// For each instance that is behind, the last change before the rollout that it has not applied.
    pub missing_changes: BTreeMap<CohortTag, Revision>,
    pub paced: PacedChanges<'a>,
    /// The changes that were stopped here since the rollout began.
    pub stopped: Vec<StoppedChange<'a>>,
    /// Whether a policy demands rollouts here, or it has readers that do not report.
    pub is_in_use: bool,
}

/// How far the leader can trust its table of instances. Instances report to any node, which passes the reports on.
#[derive(Clone, Copy, Debug)]
pub struct LeaderKnowledge {
    pub has_led_for: Duration,
    /// Whether it has the tables of the other nodes, or has waited long enough for them.
    pub has_read_peers: bool,
    /// Whether the nodes started so recently that a running instance may not have reported yet.
    pub may_lack_instances: bool,
    pub hears_all_nodes: bool,
    /// The time since instances of the project last had to find another node or leader.
    pub is_settled_for: Duration,
}

/// A query of a metric check that a decision asks for. Its answer is an observation of a later decision.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct CheckQuery {
    /// An index into the checks of the plan.
    pub check: usize,
    pub(crate) stage_number: usize,
    pub(crate) began: SteadyTime,
    pub(crate) wall_time: Timestamp,
}

#[derive(Clone, Debug)]
pub struct CheckAnswer {
    pub query: CheckQuery,
    /// The query as it was sent.
    pub text: String,
    pub verdict: MetricVerdict,
    pub value: Option<MetricValue>,
}

#[derive(Clone, Copy, Debug)]
pub struct RefusedStep {
    pub at: SteadyTime,
    pub cause: Blocker,
}
