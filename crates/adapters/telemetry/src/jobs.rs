//! Metrics of background jobs and of limiters. The label is `name`, because Prometheus uses `job` itself.

use crate::register::{MetricsResult, Registry, counters, gauges, set};
use parking_lot::Mutex;
use prometheus::{IntCounterVec, IntGaugeVec};

/// The status of one job.
#[derive(Clone, Copy, Debug)]
pub struct JobGauges<'a> {
    pub name: &'a str,
    pub is_running: bool,
    pub has_failed: bool,
    pub successes: u64,
    pub failures: u64,
    /// In seconds since 1970; 0 for none, as in the next two fields.
    pub last_run_at: i64,
    pub last_success_at: i64,
    pub next_run_at: i64,
    pub progress: u64,
}

#[derive(Debug)]
pub(crate) struct JobMetrics {
    /// Locked during a report, so that two concurrent scrapes do not count the same runs twice.
    runs: Mutex<IntCounterVec>,
    gauges: [IntGaugeVec; 6],
    limits: [IntGaugeVec; 3],
}

impl JobMetrics {
    pub(crate) fn new(registry: &Registry) -> MetricsResult<Self> {
        let job = |name, help| gauges(registry, name, help, &[("name", &[])]);
        let limit = |name, help| gauges(registry, name, help, &[("limit", &[])]);
        let help = "Runs of a background job on this node, by result: ok or failed.";
        Ok(Self {
            runs: counters(
                registry,
                "guardian_job_runs_total",
                help,
                &[("name", &[]), ("result", &["ok", "failed"])],
            )?
            .into(),
            gauges: [
                job("guardian_job_running", "1 while a background job runs.")?,
                job(
                    "guardian_job_failing",
                    "1 if the last run of a job failed, unless this node no longer runs the job.",
                )?,
                job(
                    "guardian_job_last_run_timestamp_seconds",
                    "Start of the last ended run of a job, in seconds since 1970; 0 without one.",
                )?,
                job(
                    "guardian_job_last_success_timestamp_seconds",
                    "End of the last successful run of a job, in seconds since 1970; 0 without one.",
                )?,
                job(
                    "guardian_job_next_run_timestamp_seconds",
                    "Time of the next run of a job, in seconds since 1970; 0 if none is foreseen.",
                )?,
                job(
                    "guardian_job_progress",
                    "What the current run of a job has done, in its own unit; 0 between runs.",
                )?,
            ],
            limits: [
                limit(
                    "guardian_limit_used",
                    "What all tenants use of a limit of this node: slots, or bytes.",
                )?,
                limit("guardian_limit_max", "A limit of this node, in the unit of `guardian_limit_used`.")?,
                limit("guardian_limit_waiting", "Requests that wait at a limit of this node.")?,
            ],
        })
    }

    pub(crate) fn job(&self, job: JobGauges<'_>) {
        let runs = self.runs.lock();
        for (result, total) in [("ok", job.successes), ("failed", job.failures)] {
            let counter = runs.with_label_values(&[job.name, result]);
            counter.inc_by(total.saturating_sub(counter.get()));
        }
        let progress = i64::try_from(job.progress).unwrap_or(i64::MAX);
        let values = [
            job.is_running.into(),
            job.has_failed.into(),
            job.last_run_at,
            job.last_success_at,
            job.next_run_at,
            progress,
        ];
        for (gauge, value) in self.gauges.iter().zip(values) {
            gauge.with_label_values(&[job.name]).set(value);
        }
    }

    pub(crate) fn limit(&self, name: &str, used: usize, max: Option<usize>, waiting: usize) {
        for (gauge, value) in self.limits.iter().zip([Some(used), max, Some(waiting)]) {
            if let Some(value) = value {
                set(&gauge.with_label_values(&[name]), value as u64);
            }
        }
    }
}
