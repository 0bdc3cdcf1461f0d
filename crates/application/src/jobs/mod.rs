//! Background jobs: what a job is, and the board that shows them. A job is a use case. It neither sleeps nor asks who
//! leads: a runner calls it, on real or on virtual time.

mod board;

pub use board::{JobBoard, JobHandle, JobPhase, JobProgress, JobRun, JobStatus};

use async_trait::async_trait;
use domain::Timestamp;
use std::pin::Pin;
use std::time::Duration;

/// Why a run failed. The runner logs it with its causes, and runs the job again when it is due.
pub type JobError = Box<dyn std::error::Error + Send + Sync>;

/// What a run did, for operators; `None` if there was nothing to do.
pub type JobResult = Result<Option<String>, JobError>;

/// One run of a job.
pub type JobFuture<'a> = Pin<Box<dyn Future<Output = JobResult> + Send + 'a>>;

/// Work that a node does by itself.
#[async_trait]
pub trait Job: Send + Sync {
    fn plan(&self) -> JobPlan;

    /// How long until the job should run: zero for now, `None` if no run is foreseen. Asked at each interval, and when
    /// the job is woken. Must not wait for another machine.
    async fn due(&self, _: JobTime) -> Option<Duration> {
        Some(Duration::ZERO)
    }

    /// Runs once. The node may stop, or lose the leadership, at any point of a run.
    ///
    /// Not an `async fn`: under the lifetime bounds that `async_trait` adds, the compiler does not cache its proof that a
    /// future is `Send`, and repeats it for every use case that a job calls. That took a third of this crate's build.
    fn run<'a>(&'a mut self, time: JobTime, handle: &'a JobHandle) -> JobFuture<'a>;
}

/// Where and how often a job is considered.
#[derive(Clone, Copy, Debug)]
pub struct JobPlan {
    /// The stable name in the API and the metrics.
    pub name: &'static str,
    /// The start of the log line for a failure, such as `history not pruned`.
    pub failure: &'static str,
    /// Whether only the leader runs the job; otherwise every node does.
    pub is_of_leader: bool,
    pub interval: Duration,
}

/// The moment at which a job is asked or run.
#[derive(Clone, Copy, Debug)]
pub struct JobTime {
    /// The wall clock, which may jump.
    pub now: Timestamp,
    /// The time since the runner started. It never jumps, so pauses are measured with it.
    pub uptime: Duration,
    /// The time since the last run of this job ended.
    pub rested: Duration,
    /// The election term in which this node leads; `None` if it does not. What a job remembers from another term may
    /// be outdated, because another node has led since.
    pub term: Option<u64>,
}

impl JobTime {
    /// What is left of a pause that began at the uptime `since`.
    pub fn left(&self, since: Duration, pause: Duration) -> Duration {
        (since + pause).saturating_sub(self.uptime)
    }
}

/// Whether this node leads, as far as it knows.
pub trait Leadership: Send + Sync {
    /// The election term in which this node leads; `None` if it does not.
    fn term(&self) -> Option<u64>;
}

/// An error with all its causes, as one line.
pub fn with_causes(error: &(dyn std::error::Error + 'static)) -> String {
    let causes =
        std::iter::successors(Some(error), |error: &&(dyn std::error::Error + 'static)| (*error).source());
    causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}
