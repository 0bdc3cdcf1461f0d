//! Bodies of the fleet: the reports of instances, and what a node knows about them.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The header with which an instance takes part in rollouts: `"web-1";zone="a"`.
pub const INSTANCE_HEADER: &str = "guardian-instance";
/// The response header that lists the change requests whose candidates a read includes: `7, 9`.
pub const CHANGE_REQUESTS_HEADER: &str = "guardian-change-requests";
/// The response header that says after how many milliseconds an instance should report again. A server that sends it
/// accepts the members that [`InstanceReportBody`] lists for it, and a goodbye with `boot_id`.
pub const REPORT_AFTER_HEADER: &str = "guardian-report-after-ms";
/// The response header of reports and of the state stream with the newest form of a report that the node accepts. In the
/// request of a report, it has the newest form that the client knows.
pub const REPORT_VERSION_HEADER: &str = "guardian-report-version";
/// The form of a report that has measures. [`InstanceReportBody`] lists the members that need it.
pub const REPORT_VERSION: u32 = 2;
/// The newest form of a report, which has `at_start`.
pub const NEWEST_REPORT_VERSION: u32 = 4;
/// The signals of the job timer and of flag providers. Version 2 of a report may have them beside 8 others.
pub const BUILT_IN_SIGNALS: [&str; 2] = ["job", "flags"];
/// The response header that answers `restart_for` with `now` or `wait`.
pub const RESTART_HEADER: &str = "guardian-restart";

/// The whole state of an instance. It replaces the previous report.
///
/// Send `health`, `pending`, `reloads_by_restart`, `restart_for`, `sdk`, `signals`, `stopping` and a change's
/// `proven_ms` only to a server that has responded with `Guardian-Report-After-Ms`. `crash`, `held_back`,
/// `held_back_since`, `measures`, `needs_restart` and `unused` need `Guardian-Report-Version: 2`. `routes`, `used` and `uses_more`
/// need 3, and `at_start` needs 4.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"labels": {"zone": "a"}, "boot_id": "7f3a9c", "applied_revision": 1042})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct InstanceReportBody {
    /// The same labels as in `Guardian-Instance`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// Differs at each start of the process.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 64))]
    pub boot_id: String,
    /// The instance has processed all changes up to this revision, and runs those that it does not list as rejected.
    #[cfg_attr(feature = "openapi", schema(maximum = 9_223_372_036_854_775_807_i64))]
    pub applied_revision: u64,
    /// The stable configs that it refuses at present.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 16))]
    pub rejected: Vec<RejectedKeyBody>,
    /// What it did with the candidates that it has.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 16))]
    pub changes: Vec<CandidateReportBody>,
    /// The keys that it reads. Without `keys` and `prefixes`: all that its credential may read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 100, max_length = 255, pattern = "config key"))]
    pub keys: Vec<String>,
    /// The prefixes of the keys that it reads.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 100, max_length = 255, pattern = "key prefix"))]
    pub prefixes: Vec<String>,
    /// The consumers whose contracts it relies on. Default: all contracts of its keys.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 16, pattern = "consumer"))]
    pub consumers: Vec<String>,
    /// The result of its health check, on stable configs too. Default: `ok`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub health: Option<InstanceHealthBody>,
    /// Whether the process was asked to stop. Its end then counts as a goodbye.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stopping: bool,
    /// The change requests whose candidates it takes, or has taken without being ready yet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 16))]
    pub pending: Vec<u64>,
    /// At most 8 kinds of events beside `job` and `flags`, counted since the start of the process. A name has the form
    /// of a label's name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub signals: BTreeMap<String, SignalCountsBody>,
    /// The client and its version, such as `rust/0.6.0`, in at most 64 bytes. A client that sends it must send
    /// `pending` too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 64, pattern = "line"))]
    pub sdk: Option<String>,
    /// Whether its application must restart to take a change.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reloads_by_restart: bool,
    /// Asks whether the application may restart now for the configs of this revision. `Guardian-Restart` answers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 9_223_372_036_854_775_807_i64))]
    pub restart_for: Option<u64>,
    /// What the process has done. A client that sends it must send `held_back` too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub measures: Option<crate::MeasuresBody>,
    /// The first 16 keys whose newest stable version the application lacks because it refuses another key.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 16, max_length = 255, pattern = "config key"))]
    pub held_back: Vec<String>,
    /// If it holds back more keys: the revision of the stable configs that it runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 9_223_372_036_854_775_807_i64))]
    pub held_back_since: Option<u64>,
    /// The first 100 keys of its candidates that the application has never bound, read or evaluated.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 100, max_length = 255, pattern = "config key"))]
    pub unused: Vec<String>,
    /// The first 100 keys that the application reads only at its start, so that it cannot test a change to them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 100, max_length = 255, pattern = "config key"))]
    pub at_start: Vec<String>,
    /// The first 16 keys that the application read at its start, and that have changed since.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 16, max_length = 255, pattern = "config key"))]
    pub needs_restart: Vec<String>,
    /// The uncaught error that is ending the process, or why its start has failed, in at most 500 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_length = 500))]
    pub crash: Option<String>,
    /// Its routes that may be broken. Without this member, its routes are untested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub routes: Option<crate::RoutesBody>,
    /// The keys that it uses, and has not yet named today in UTC. Unless the request has the header
    /// `Guardian-Report-Version: 3`, the use of the other keys that it reads is unknown.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 200, max_length = 255, pattern = "config key"))]
    pub used: Vec<String>,
    /// Whether it uses keys that it cannot name.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub uses_more: bool,
}

/// A config that an instance refuses.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct RejectedKeyBody {
    /// The config key.
    #[cfg_attr(feature = "openapi", schema(max_length = 255, pattern = "config key"))]
    pub key: String,
    /// Why, in at most 500 bytes.
    #[cfg_attr(feature = "openapi", schema(max_length = 500))]
    pub reason: String,
}

/// What an instance did with the candidate of a change request.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct CandidateReportBody {
    /// The id of the change request.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 9_223_372_036_854_775_807_i64))]
    pub id: u64,
    /// An `applied` may later become `rejected`.
    pub state: CandidateStateBody,
    /// Why it was rejected, in at most 500 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_length = 500))]
    pub reason: Option<String>,
    /// Only in a report: the time from taking the candidate to the start of the last successful health check.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 9_223_372_036_854_775_807_i64))]
    pub proven_ms: Option<u64>,
}

/// Whether an instance runs a candidate.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(rename_all = "snake_case")]
pub enum CandidateStateBody {
    /// It runs the candidate.
    Applied,
    /// It has refused the candidate, or returned to stable.
    Rejected,
}

/// A process that reads configs and reports.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"id": "web-1", "credential": "api-key:0198c0de", "labels": {"zone": "a"}, "state": "current", "enrolled": false, "duplicate": false, "boot_id": "7f3a9c", "applied_revision": 1042, "last_contact_at": "2026-11-21T09:30:00.125Z", "silent_ms": 1200, "restarts": 0})))]
pub struct InstanceBody {
    /// The id. It is unique for one credential.
    pub id: String,
    /// The actor that reports it.
    pub credential: String,
    /// Its labels. They are only claims, unless it is enrolled.
    pub labels: BTreeMap<String, String>,
    /// `current`, `behind`, `rejected` or `lost`. Later releases may add states.
    pub state: String,
    /// Whether a join token or a trust rule fixed its id and labels.
    pub enrolled: bool,
    /// Whether two processes report with this id.
    pub duplicate: bool,
    /// The boot id of the last report.
    pub boot_id: String,
    /// The revision that it has processed.
    pub applied_revision: u64,
    /// The stable configs that it refuses or holds back, as far as the caller may read them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rejected: Vec<RejectedKeyBody>,
    /// The keys of `rejected` that it lacks only because it refuses another config.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub held_back: Vec<String>,
    /// What it did with candidates, as far as the caller may read them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<CandidateReportBody>,
    /// The keys that it reads; all, if this and `prefixes` are absent.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub keys: Vec<String>,
    /// The prefixes of the keys that it reads.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub prefixes: Vec<String>,
    /// When it last reported, by the clock of this node.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub last_contact_at: String,
    /// The time since then, in milliseconds.
    pub silent_ms: u64,
    /// How often it had a new boot id without a goodbye.
    pub restarts: u32,
    /// In a list with `key`: what it runs of that config.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub runs: Option<RunningVersionBody>,
    /// The result of its health check. The reason is shown to a caller who may read all configs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub health: Option<InstanceHealthBody>,
    /// Whether the process was asked to stop.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stopping: bool,
    /// Its events since the start of the process.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub signals: BTreeMap<String, SignalCountsBody>,
    /// Its client, with the version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sdk: Option<String>,
    /// What the process has done since its start.
    #[serde(
        default,
        deserialize_with = "crate::known_members::deserialize",
        skip_serializing_if = "Option::is_none"
    )]
    pub measures: Option<crate::MeasuresBody>,
    /// Why a measure, a signal or the routes of its last report were dropped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub measure_fault: Option<String>,
    /// The keys whose changes it takes only at its next start, as far as the caller may read them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub needs_restart: Vec<String>,
    /// The uncaught error that ended the process. It is empty unless the caller may read all configs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub crash: Option<String>,
}

/// What an instance runs of one config.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct RunningVersionBody {
    /// The stable version. Absent if the config did not exist, its history is pruned, or the instance rejects it,
    /// holds it back or needs a restart for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u64>,
    /// The revision of that version. Inherited configs differ only in this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<u64>,
    /// The change request whose candidate it runs instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change_request: Option<u64>,
}

/// A page of the instances of an environment.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"items": [], "next_page_token": "", "counts": {"current": 0, "behind": 0, "rejected": 0, "lost": 0}, "silent_watchers": 0, "silent_readers": [], "complete": true})))]
pub struct InstanceListBody {
    /// The instances, sorted by id.
    pub items: Vec<InstanceBody>,
    /// The `page_token` of the next page; empty on the last page.
    pub next_page_token: String,
    /// The instances on all pages, whatever `state` selects.
    pub counts: InstanceCountsBody,
    /// The watchers of the environment that do not report.
    pub silent_watchers: u64,
    /// The API keys that have read through a drop-in endpoint in the last 24 hours. Such readers do not report.
    #[serde(default)]
    pub silent_readers: Vec<SilentReaderBody>,
    /// False while this node has just started or hears nothing from another member.
    pub complete: bool,
    /// With `by_key=true`: the readers of each config.
    #[serde(default, deserialize_with = "crate::members::present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = InstancesByKeyBody, required = false))]
    pub by_key: Option<InstancesByKeyBody>,
}

/// The selected instances that are not lost, counted by what they read, as far as the caller may read it. The readers of
/// a config are the sum of its entry in `keys` and of the `prefixes` that its key has.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct InstancesByKeyBody {
    /// The keys that instances name.
    pub keys: Vec<KeyReadersBody>,
    /// The prefixes that instances read.
    pub prefixes: Vec<PrefixReadersBody>,
    /// The stable configs that instances refuse.
    pub rejections: Vec<KeyRejectionBody>,
    /// Whether a list was cut after the 2,000 entries with the most instances.
    pub truncated: bool,
}

/// The instances that name a key.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct KeyReadersBody {
    /// The config key.
    pub key: String,
    /// Their number.
    pub instances: u64,
}

/// The instances that read all keys with a prefix.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct PrefixReadersBody {
    /// The prefix; empty for all keys.
    pub prefix: String,
    /// Their number.
    pub instances: u64,
}

/// The instances that refuse a stable config.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct KeyRejectionBody {
    /// The config key.
    pub key: String,
    /// Their number.
    pub instances: u64,
    /// The reason that the first of them gives.
    pub reason: String,
}

/// The clients that read with one API key through one drop-in endpoint.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct SilentReaderBody {
    /// The endpoint: `spring`, `consul`, `ofrep` or `eso`.
    pub dialect: String,
    /// The API key, as an actor.
    pub credential: String,
    /// The time of a read at most 10 seconds before the last one.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub last_read_at: String,
}

/// Numbers of instances by state.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct InstanceCountsBody {
    /// They run the newest configs.
    pub current: u64,
    /// They have not applied a change yet.
    pub behind: u64,
    /// They refuse a config or a candidate.
    pub rejected: u64,
    /// They have been silent for 45 seconds, or have reported a crash.
    pub lost: u64,
}

/// The health of an instance.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct InstanceHealthBody {
    /// The result of the last check.
    pub state: HealthStateBody,
    /// Why it fails, in at most 500 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_length = 500))]
    pub reason: Option<String>,
}

/// The result of a health check.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(rename_all = "snake_case")]
pub enum HealthStateBody {
    /// The application is ready.
    Ok,
    /// The application has started or reloaded, and is not ready yet.
    Starting,
    /// The check fails.
    Failing,
}

/// Numbers of events of one kind. They never fall while the process runs.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct SignalCountsBody {
    /// All events.
    #[cfg_attr(feature = "openapi", schema(maximum = 100_000_000_000_000_i64))]
    pub total: u64,
    /// Those that went wrong.
    #[cfg_attr(feature = "openapi", schema(maximum = 100_000_000_000_000_i64))]
    pub bad: u64,
}
