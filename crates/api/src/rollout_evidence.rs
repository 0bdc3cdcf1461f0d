//! Bodies of what a rollout is judged by: its groups, their signals, and the guard after its last stage.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The instances of one service in one environment that read the same changed keys.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct CohortGroupBody {
    /// The `service` label, or else the credential; `others` for single instances and small groups.
    pub name: String,
    /// The environment that they read.
    pub environment: String,
    /// The first 5 changed keys that they read.
    pub keys: Vec<String>,
    /// How many of them the present stage takes.
    pub share: u32,
    /// Its instances, by standing.
    pub counts: crate::CohortCountsBody,
    /// Whether all of them are sick, and none has taken the change.
    pub untested: bool,
    /// Its error rates.
    pub signals: Vec<SignalBody>,
    /// The cohort beside the stable instances. Empty with `signals: false`, and if no measures were stored with the request.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub measures: Vec<crate::MeasureResultBody>,
    /// The route for which the change was stopped, as `ignore_routes` takes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed_route: Option<String>,
    /// Whether its cohort counts work, but has only minimal clients, which report no routes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub routes_untested: bool,
    /// The calls in which the cohort is most clearly worse than before. Absent while there are none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub comparison: Option<ComparisonBody>,
    /// The times at which some of its instances were given the earlier documents, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub switch_backs: Vec<SwitchBackBody>,
}

/// The bad calls of one route, one signal or the whole service, with the change and without it.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ComparisonBody {
    /// Such as `POST /checkout failed 31 of 64 calls with the change, and 1 of 70 without it`. The words may change.
    pub sentence: String,
    /// The share of bad calls on each side, from 0 to 1, the oldest first.
    pub history: Vec<crate::MeasurePointBody>,
}

/// Instances that were given the earlier documents, to see whether the change is the cause of some trouble.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct SwitchBackBody {
    /// Their number.
    pub instances: u32,
    /// When they were switched back.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub began_at: String,
    /// When they got the change again. Absent while it lasts, and if the change was stopped meanwhile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub ended_at: Option<String>,
    /// Whether the trouble had ended for all instances by then.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub recovered: bool,
}

/// The rate of bad events of one kind in a group. Rates are from 0 to 1.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct SignalBody {
    /// The name under which the instances count.
    pub name: String,
    /// `passing`, `failing`, `shared` if the stable instances fail too, `warning` if it is above its limit but that
    /// may be chance, or `pending` without events.
    pub state: String,
    /// The events of the cohort in this stage.
    pub events: u64,
    /// The recent rate of the cohort.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rate: Option<f64>,
    /// The rate before the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub earlier_rate: Option<f64>,
    /// The recent rate of the instances outside the cohort.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stable_rate: Option<f64>,
    /// The highest rate that passes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<f64>,
    /// The rate of the cohort in the last 30 windows, the oldest first.
    pub history: Vec<MeasurementBody>,
}

/// One value of a signal or of a metric check.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct MeasurementBody {
    /// When it was measured.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub at: String,
    /// Absent without data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<f64>,
    /// Whether it was out of bounds.
    pub failing: bool,
}

/// A changed config that no instance reads, so that a rollout cannot test it.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct UntestedKeyBody {
    /// Its environment.
    pub environment: String,
    /// The config key.
    pub key: String,
}

/// The time after the last stage in which a failure undoes the change.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct GuardBody {
    /// `watching`, `waiting` for a process to start with the change, `passed`, `undone`, `failed` if the undo was refused,
    /// or, under automatic policies, `untested`. Later releases may add states.
    pub state: String,
    /// Why it undid the change, failed, ended early, or is untested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The earliest time at which it passes; while it waits, the end of that wait; after its end, the time of the end.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub ends_at: String,
    /// The revision that undid the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undone_revision: Option<u64>,
    /// True if the state is `passed` only because something, such as a later change, ended the guard before its time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_early: Option<bool>,
    /// Whether it has ended without an instance, without work or without a restart. Unless the policies are automatic, its state is still
    /// `passed`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub untested: bool,
    /// The services that read the change at their start, and have not tested it yet, as far as the caller may read
    /// their environments.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub awaited: Vec<AwaitedServiceBody>,
}

/// A service that tests a change only when one of its processes starts.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct AwaitedServiceBody {
    /// The environment that it reads.
    pub environment: String,
    /// Its label `service`. Absent for the instances without one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<String>,
}
