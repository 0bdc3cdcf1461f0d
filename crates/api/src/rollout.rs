//! Bodies of rollouts: their plans and their progress.

use crate::{CohortGroupBody, UntestedKeyBody};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// How a change reaches the instances, stage by stage.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"stages": [{"percent": 5, "bake_seconds": 300}, {"percent": 100, "bake_seconds": 300}]})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct RolloutPlanBody {
    /// The stages in order. Unless the last one is everyone, such a stage is added, with the same bake time. A
    /// client may give at most 11. Guardian repeats them for environments that it takes in order.
    #[cfg_attr(feature = "openapi", schema(min_items = 1))]
    pub stages: Vec<StageBody>,
    /// Prometheus queries that must stay within their bounds.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 5))]
    pub checks: Vec<MetricCheckBody>,
    /// The rollout aborts when this many instances of the cohort reject it, are lost or restart. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 10_000))]
    pub abort_after_failures: Option<u32>,
    /// The rollout aborts when a stage has waited this long for instances or for metrics. Default: 600.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 86_400))]
    pub timeout_seconds: Option<u32>,
    /// Whether only enrolled instances take part. Default: false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enrolled_only: Option<bool>,
    /// The share of a service's healthy instances that may be taking a change at one time, at least one. Default: 25.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 100))]
    pub max_unavailable_percent: Option<u8>,
    /// For how long a failure after the last stage undoes the change. Default: 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 604_800))]
    pub guard_seconds: Option<u32>,
    /// What happens to keys that no instance reads. Default: the rollout waits if that is true of all its keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub untested: Option<UntestedBody>,
    /// Whether the error rates and measures that instances report are judged. Default: true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signals: Option<bool>,
    /// How many events the members of each group with signals must count before a stage ends. Default: 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000))]
    pub min_events: Option<u32>,
    /// The measures that decide nothing: `errors`, `hang`, `4xx`, `duration`, `traffic` or `cpu`. Without this member, a
    /// minimum plan keeps those that it has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "measure"))]
    pub ignore: Option<Vec<String>>,
    /// The routes that may fail or refuse their callers, such as `GET /old`. Without this member, a minimum plan keeps
    /// those that it has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(max_items = 50, min_length = 1, max_length = 160, pattern = "line")
    )]
    pub ignore_routes: Option<Vec<String>>,
}

/// One stage of a plan. Its cohort includes those of the earlier stages.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct StageBody {
    /// The share of the selected instances in each group, rounded up. Default: 100.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 100))]
    pub percent: Option<u8>,
    /// The labels that an instance must have.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub selector: BTreeMap<String, String>,
    /// How long the whole cohort must run the change before the stage ends.
    #[cfg_attr(feature = "openapi", schema(maximum = 604_800))]
    pub bake_seconds: u32,
    /// Whether the stage ends only after `advance`. Default: false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub manual: Option<bool>,
    /// The environments whose instances it selects. Default: all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 100, pattern = "name"))]
    pub environments: Vec<String>,
}

/// A Prometheus query whose every result must stay within bounds. Three failures in a row abort the rollout.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct MetricCheckBody {
    /// The name in the progress and in the reason of an abort.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 63, pattern = "name"))]
    pub name: String,
    /// A Prometheus server from the settings of the nodes.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 63, pattern = "name"))]
    pub server: String,
    /// An instant query. `${project}` and `${change}` are replaced; `${environments}` and `${instances}`, the cohort,
    /// by regular expressions for use within double quotes.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 2000))]
    pub query: String,
    /// The highest value that passes. A check needs `max` or `min`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max: Option<f64>,
    /// The lowest value that passes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min: Option<f64>,
    /// The time between two queries. Default: 10.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 3600))]
    pub interval_seconds: Option<u32>,
}

/// The progress of a rollout.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct RolloutBody {
    /// When it started.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub started_at: String,
    /// The actor that started it.
    pub started_by: String,
    /// The revision of the start. Its candidates have this revision.
    pub revision: u64,
    /// The present or last stage, from 1.
    pub stage: u32,
    /// `waiting` for instances or metrics, `baking`, `manual`, `paused`, `blocked` by a policy or the cluster, or
    /// `ended`. Later releases may add phases.
    pub phase: String,
    /// What it waits for or why it stopped, and what to do next.
    pub detail: String,
    /// A stable code for what it waits for, or for why Guardian stopped it, such as `baking` or `error_rate`. Absent
    /// just after a step, without a leader, after any other end, and if no code was stored with the end. Later
    /// releases may add codes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason_code: Option<String>,
    /// When the bake of the stage ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub bake_ends_at: Option<String>,
    /// When its present wait times out. A failure can abort it sooner.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub deadline_at: Option<String>,
    /// While a signal, a measure, a metric check or an overdue instance looks like a failure: the earliest time at which
    /// that can stop the change, if it is before the deadline. It may be in the past.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub earliest_abort_at: Option<String>,
    /// All stages of the plan.
    pub stages: Vec<StageProgressBody>,
    /// The instances that read a changed key. After the end, as the last stage left them.
    pub counts: CohortCountsBody,
    /// At most 200 of them: failed ones first, then the rest of the cohort. After the end, the failed ones.
    pub instances: Vec<CohortInstanceBody>,
    /// The last result of each check.
    pub checks: Vec<MetricResultBody>,
    /// The groups of instances, as far as the caller may read their configs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<CohortGroupBody>,
    /// The first 100 changed configs that no instance reads or has used.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub untested: Vec<UntestedKeyBody>,
    /// The first 100 changed configs that some instances read only at their start. They test them only after a restart.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub at_start: Vec<UntestedKeyBody>,
    /// After an abort or an undo: the first 200 instances that still run the change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub still_running: Vec<CohortInstanceBody>,
    /// After an abort or an undo: the first 200 instances that are back on the stable configs, but still fail or hang.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_recovered: Vec<CohortInstanceBody>,
    /// Whether no instance read the change, so that it was applied without bakes. Nothing has tested it, and it has a guard
    /// only if clients without reports read it. That happens only under automatic policies.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub skipped_bakes: bool,
}

/// The progress of one stage.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct StageProgressBody {
    /// `pending`, `running`, `passed`, `stopped` if the rollout ended in it, or `skipped` with `skipped_bakes`.
    pub state: String,
    /// The instances in its cohort when it began; for a pending stage, an estimate.
    pub expected: u32,
    /// When it began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub started_at: Option<String>,
}

/// Numbers of the instances that read a key of a rollout.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct CohortCountsBody {
    /// They run the candidate.
    pub applied: u32,
    /// They are in the cohort, and have not answered.
    pub pending: u32,
    /// They have refused the candidate.
    pub rejected: u32,
    /// They went silent in the cohort.
    pub lost: u32,
    /// They restarted in the cohort without a goodbye.
    pub restarted: u32,
    /// They are outside the cohort.
    pub stable: u32,
    /// They were unwell before the change, and decide nothing.
    #[serde(default)]
    pub sick: u32,
}

/// One instance in a rollout.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct CohortInstanceBody {
    /// The id of the instance.
    pub id: String,
    /// The environment that it reads.
    pub environment: String,
    /// `applied`, `pending`, `rejected`, `lost`, `restarted`, `stable`, or `sick` if it was unwell before the change.
    pub state: String,
    /// What it said about its rejection or its crash, or why it is sick.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The name of its group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
}

/// The last result of a metric check.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct MetricResultBody {
    /// The name of the check.
    pub name: String,
    /// The query as it was sent, cut after 2000 bytes.
    pub query: String,
    /// `passing`, `failing`, `no_data`, or `pending` before the first result.
    pub state: String,
    /// The result that is worst for the bounds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<f64>,
    /// The failures in a row.
    pub failures: u32,
    /// Why there is no data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
    /// The last 30 results of the stage, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub history: Vec<crate::MeasurementBody>,
}

/// The readers that a change reaches.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ReadersBody {
    /// The live instances that read a changed key.
    pub instances: u32,
    /// The watchers in these environments that cannot take part in a rollout.
    pub silent_watchers: u64,
    /// With a plan: the instances in the cohort of each stage.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stages: Vec<u32>,
    /// The contracts of the changed configs, as far as the caller may read them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub contracts: Vec<crate::ContractVerdictBody>,
    /// The first 100 changed configs that no instance reads.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub untested: Vec<UntestedKeyBody>,
    /// The first 100 changed configs that some instances read only at their start. The guard waits for their restart.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub at_start: Vec<UntestedKeyBody>,
    /// Whether all readers read the change only at their start. Automatic policies then skip the bakes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub only_at_start: bool,
    /// The drop-in endpoints through which these environments are read. Their clients get a change all at once.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub dialects: Vec<String>,
    /// The first 100 instances, as `ENVIRONMENT/ID`, that read a changed config with secret values and lack
    /// `config:secret:read`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without_secret_permission: Vec<String>,
    /// With a plan: what it can detect in each group, as far as the caller may read the group's configs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub detection: Vec<crate::DetectionBody>,
    /// Absent if all environments get the change together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub order: Option<OrderBody>,
}

/// The order in which a rollout takes its environments, as far as the caller may read them.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct OrderBody {
    /// The environments of each item get the change together, after those of the item before. Empty if skipping has left
    /// no order.
    pub environments: Vec<Vec<String>>,
    /// The time of all bakes together. The rollout takes at least this long, and its guard follows.
    pub bake_seconds: u64,
    /// The environments that would come before production, but have no instance that reads the change.
    pub skipped: Vec<String>,
}

/// The data of a watch's `reset` as an instance reads it.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct ResetCandidates {
    /// The change requests whose candidates are in the snapshot. A candidate may also be the absence of a config.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub change_requests: Vec<u64>,
}

/// A config that may be a candidate.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct Staged<T> {
    /// The config.
    #[serde(flatten)]
    pub item: T,
    /// For a candidate: its change request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change_request: Option<u64>,
}

/// What a rollout does about keys that no instance reads: `allow` lets them pass, and `refuse` aborts at once.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(rename_all = "snake_case")]
pub enum UntestedBody {
    /// They pass after the bakes and the metric checks.
    Allow,
    /// The rollout aborts at once.
    Refuse,
}
