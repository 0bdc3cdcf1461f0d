//! Runs background jobs, each in a task of its own, so that a slow job delays no other.

use application::jobs::{
    Job, JobBoard, JobHandle, JobPhase, JobPlan, JobRun, JobTime, Leadership, with_causes,
};
use application::ports::Clock;
use domain::Timestamp;
use futures::FutureExt as _;
use std::fmt;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

/// Minimum time between two log lines about the same failure of a job.
const WARNING_INTERVAL: Duration = Duration::from_mins(10);
/// The usual intervals of jobs are multiples of this time.
const TICK: Duration = Duration::from_millis(250);
/// Maximum length of the message of a run, in bytes. The log has all of it.
const MESSAGE_BYTES_MAX: usize = 1024;

/// The running jobs of a node. Dropping it stops them.
pub struct JobRunner {
    _tasks: JoinSet<()>,
}

impl fmt::Debug for JobRunner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JobRunner")
    }
}

impl JobRunner {
    /// Each job is first considered after its interval.
    pub fn start(
        jobs: Vec<Box<dyn Job>>,
        board: &JobBoard,
        leadership: &Arc<dyn Leadership>,
        clock: &Arc<dyn Clock>,
    ) -> Self {
        let mut tasks = JoinSet::new();
        let began = Instant::now();
        for job in jobs {
            let plan = job.plan();
            let leadership = leadership.clone();
            let clock = clock.clone();
            let task = JobTask {
                handle: board.add(plan.name),
                job,
                plan,
                leadership,
                clock,
                began,
                ended: began,
                warned: None,
            };
            tasks.spawn(task.follow());
        }
        Self { _tasks: tasks }
    }
}

struct JobTask {
    job: Box<dyn Job>,
    plan: JobPlan,
    handle: JobHandle,
    leadership: Arc<dyn Leadership>,
    clock: Arc<dyn Clock>,
    began: Instant,
    /// When the last run ended.
    ended: Instant,
    /// The last logged failure, and when it was logged.
    warned: Option<(String, Instant)>,
}

impl JobTask {
    async fn follow(mut self) {
        let mut may_run = false;
        loop {
            let mut due = self.due().await;
            if may_run && due == Some(Duration::ZERO) {
                self.run().await;
                due = self.due().await;
            }
            let time = self.time();
            self.handle.update(|status| {
                status.phase = if self.is_standby(time) { JobPhase::Standby } else { JobPhase::Waiting };
                status.next_run_at = due.map(|due| after(time.now, due.max(self.plan.interval)));
            });
            // The interval is as good a reason to go on as a wake-up.
            let _ = timeout_at(self.end_of_interval(), self.handle.woken()).await;
            may_run = true;
        }
    }

    /// Jobs that end soon after a tick count their interval from it. So they stay in step, and wake an idle node once.
    fn end_of_interval(&self) -> Instant {
        let now = Instant::now();
        let late = Duration::from_nanos_u128((now - self.began).as_nanos() % TICK.as_nanos());
        now + self.plan.interval.saturating_sub(late.min(self.plan.interval / 10))
    }

    fn time(&self) -> JobTime {
        JobTime {
            now: self.clock.now(),
            uptime: self.began.elapsed(),
            rested: self.ended.elapsed(),
            term: self.leadership.term(),
        }
    }

    fn is_standby(&self, time: JobTime) -> bool {
        self.plan.is_of_leader && time.term.is_none()
    }

    async fn due(&self) -> Option<Duration> {
        let time = self.time();
        if self.is_standby(time) { None } else { self.job.due(time).await }
    }

    async fn run(&mut self) {
        let time = self.time();
        let began = Instant::now();
        self.handle.update(|status| {
            status.phase = JobPhase::Running;
            status.next_run_at = None;
        });
        let ended = AssertUnwindSafe(self.job.run(time, &self.handle)).catch_unwind().await;
        let result =
            ended.unwrap_or_else(|_| Err("the job panicked".into())).map_err(|error| with_causes(&*error));
        match &result {
            Ok(_) => self.warned = None,
            Err(error)
                if self
                    .warned
                    .as_ref()
                    .is_some_and(|(last, at)| last == error && at.elapsed() < WARNING_INTERVAL) => {}
            Err(error) => {
                tracing::warn!(job = self.plan.name, error, "{}: retrying", self.plan.failure);
                self.warned = Some((error.clone(), Instant::now()));
            }
        }
        let has_failed = result.is_err();
        let mut message = result.unwrap_or_else(Some);
        if let Some(text) = message.as_mut().filter(|text| text.len() > MESSAGE_BYTES_MAX) {
            text.replace_range(text.floor_char_boundary(MESSAGE_BYTES_MAX).., "…");
        }
        self.ended = Instant::now();
        let duration_ms = u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.handle.update(|status| {
            status.last_run = Some(JobRun { started_at: time.now, duration_ms, has_failed, message });
            status.progress = None;
            status.runs += 1;
            if has_failed {
                status.failures += 1;
            } else {
                status.succeeded_at = Some(self.clock.now());
            }
        });
    }
}

fn after(now: Timestamp, time: Duration) -> Timestamp {
    Timestamp(now.0.saturating_add(i64::try_from(time.as_millis()).unwrap_or(i64::MAX)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use application::jobs::JobFuture;
    use std::sync::atomic::{AtomicU64, Ordering};
    use tokio::time::sleep;

    const SECOND: Duration = Duration::from_secs(1);

    struct Term(AtomicU64);

    impl Leadership for Term {
        fn term(&self) -> Option<u64> {
            Some(self.0.load(Ordering::Relaxed)).filter(|term| *term > 0)
        }
    }

    struct Stopped;

    impl Clock for Stopped {
        fn now(&self) -> Timestamp {
            Timestamp(0)
        }
    }

    /// Takes two seconds. Succeeds, fails, panics, and is then not due for an hour.
    struct Scripted(u64);

    #[async_trait::async_trait]
    impl Job for Scripted {
        fn plan(&self) -> JobPlan {
            JobPlan { name: "scripted", failure: "not done", is_of_leader: true, interval: 10 * SECOND }
        }

        async fn due(&self, _: JobTime) -> Option<Duration> {
            Some(if self.0 < 3 { Duration::ZERO } else { 3600 * SECOND })
        }

        fn run<'a>(&'a mut self, _: JobTime, handle: &'a JobHandle) -> JobFuture<'a> {
            Box::pin(async move {
                self.0 += 1;
                handle.report(1, Some(2), "steps");
                sleep(2 * SECOND).await;
                assert!(self.0 < 3, "the third run panics");
                if self.0 == 1 { Ok(Some("done".to_owned())) } else { Err("broken".into()) }
            })
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_job_runs_on_the_leader_when_it_is_woken_or_due_and_survives_failures() {
        let board = JobBoard::default();
        let term = Arc::new(Term(AtomicU64::new(0)));
        let _runner = JobRunner::start(
            vec![Box::new(Scripted(0))],
            &board,
            &(term.clone() as _),
            &(Arc::new(Stopped) as _),
        );
        let status = async |seconds: f64| {
            sleep(SECOND.mul_f64(seconds)).await;
            board.statuses().remove(0)
        };
        let standby = status(25.0).await;
        assert_eq!((standby.phase, standby.runs, standby.next_run_at), (JobPhase::Standby, 0, None));

        term.0.store(1, Ordering::Relaxed);
        board.wake("scripted");
        let running = status(1.0).await;
        assert_eq!(
            (running.phase, running.progress.map(|progress| progress.done)),
            (JobPhase::Running, Some(1))
        );
        for (seconds, message, failures, next_ms) in
            [(1.5, "done", 0, 10_000), (12.0, "broken", 1, 10_000), (99.0, "the job panicked", 2, 3_600_000)]
        {
            let ended = status(seconds).await;
            let run = ended.last_run.expect("a run");
            assert_eq!(
                (run.message.as_deref(), run.has_failed, run.duration_ms),
                (Some(message), failures > 0, 2000)
            );
            assert_eq!((ended.runs, ended.failures, ended.progress), (failures + 1, failures, None));
            assert_eq!((ended.phase, ended.next_run_at), (JobPhase::Waiting, Some(Timestamp(next_ms))));
        }
    }
}
