//! Bodies of background jobs.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The background jobs of all members.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"items": [{
    "name": "backup", "member": "node1", "state": "waiting", "runs": 12, "failures": 0, "progress": null,
    "next_run_at": "2026-08-24T00:00:00.000Z", "last_success_at": "2026-08-23T00:00:02.125Z",
    "last_run": {"started_at": "2026-08-23T00:00:00.125Z", "duration_ms": 2000, "result": "ok",
        "message": "wrote /backups/prod-1042.backup"}}], "unreported": []})))]
pub struct JobListBody {
    /// Sorted by job, then by member.
    pub items: Vec<JobBody>,
    /// The names of the members that did not respond.
    pub unreported: Vec<String>,
}

/// One job on one member.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct JobBody {
    /// The name of the job, such as `backup`.
    pub name: String,
    /// The name of the member.
    pub member: String,
    /// `waiting`, `running`, or `standby` if the job is the leader's and the member does not lead.
    pub state: String,
    /// The last run that ended; `null` without one.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub last_run: Option<JobRunBody>,
    /// When the last successful run ended; `null` without one.
    #[cfg_attr(feature = "openapi", schema(required = true, format = DateTime))]
    pub last_success_at: Option<String>,
    /// `null` while the job runs, and if no run is foreseen.
    #[cfg_attr(feature = "openapi", schema(required = true, format = DateTime))]
    pub next_run_at: Option<String>,
    /// How far the current run has come; `null` if it has not said.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub progress: Option<JobProgressBody>,
    /// The number of runs since the member started.
    pub runs: u64,
    /// How many of them failed.
    pub failures: u64,
}

/// A run that has ended.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct JobRunBody {
    /// When the run began.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub started_at: String,
    /// How long it took, in milliseconds.
    pub duration_ms: u64,
    /// `ok` or `failed`.
    pub result: String,
    /// What the run did, or why it failed; `null` if there is nothing to tell.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub message: Option<String>,
}

/// The progress of a run.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct JobProgressBody {
    /// How much is done.
    pub done: u64,
    /// How much there is to do; `null` if that is not known.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub total: Option<u64>,
    /// What is counted, such as `bytes`.
    pub unit: String,
}
