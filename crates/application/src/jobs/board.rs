//! The status of the jobs of one node, and the signals that wake them.

use domain::Timestamp;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::task::{Poll, Waker};

/// The status of a job. Members send it to each other, so fields are only added, each with a default.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct JobStatus {
    pub name: String,
    pub phase: JobPhase,
    /// The last run that ended.
    pub last_run: Option<JobRun>,
    /// When the last successful run ended.
    pub succeeded_at: Option<Timestamp>,
    /// `None` while the job runs, and if no run is foreseen.
    pub next_run_at: Option<Timestamp>,
    /// What the current run has reported.
    pub progress: Option<JobProgress>,
    /// The runs since the node started, including the failed ones.
    pub runs: u64,
    pub failures: u64,
    /// What the job tells the other members, in a form of its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum JobPhase {
    #[default]
    Waiting,
    Running,
    /// The job is the leader's, and this node does not lead.
    Standby,
}

/// A run that has ended.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct JobRun {
    pub started_at: Timestamp,
    pub duration_ms: u64,
    pub has_failed: bool,
    /// What the run did, or why it failed; `None` if there was nothing to do.
    pub message: Option<String>,
}

/// How far a run has come.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct JobProgress {
    pub done: u64,
    /// `None` if it is not known.
    pub total: Option<u64>,
    /// What is counted, such as `bytes`.
    pub unit: String,
}

#[derive(Debug, Default)]
struct BoardEntry {
    status: JobStatus,
    is_woken: bool,
    waker: Option<Waker>,
}

/// The jobs of one node. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct JobBoard(Arc<Mutex<BTreeMap<&'static str, BoardEntry>>>);

/// One job on the board.
#[derive(Clone, Debug)]
pub struct JobHandle {
    pub board: JobBoard,
    name: &'static str,
}

impl JobBoard {
    pub fn add(&self, name: &'static str) -> JobHandle {
        let handle = JobHandle { board: self.clone(), name };
        handle.update(|status| name.clone_into(&mut status.name));
        handle
    }

    /// All jobs, sorted by name.
    pub fn statuses(&self) -> Vec<JobStatus> {
        self.entries().values().map(|entry| entry.status.clone()).collect()
    }

    /// Has the job asked whether it is due, without waiting for its interval; if it is running, after that run. Does
    /// nothing if this node lacks the job.
    pub fn wake(&self, name: &str) {
        let waker = self.entries().get_mut(name).and_then(|entry| {
            entry.is_woken = true;
            entry.waker.take()
        });
        waker.into_iter().for_each(Waker::wake);
    }

    fn entries(&self) -> MutexGuard<'_, BTreeMap<&'static str, BoardEntry>> {
        self.0.lock()
    }
}

impl JobHandle {
    /// Shows how far the current run has come.
    pub fn report(&self, done: u64, total: Option<u64>, unit: &str) {
        self.update(|status| status.progress = Some(JobProgress { done, total, unit: unit.to_owned() }));
    }

    /// For the runner.
    pub fn update(&self, change: impl FnOnce(&mut JobStatus)) {
        change(&mut self.board.entries().entry(self.name).or_default().status);
    }

    /// For the runner: waits until the job is woken.
    pub async fn woken(&self) {
        std::future::poll_fn(|context| {
            let mut entries = self.board.entries();
            let entry = entries.entry(self.name).or_default();
            entry.waker = Some(context.waker().clone());
            if std::mem::take(&mut entry.is_woken) { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;
    }
}
