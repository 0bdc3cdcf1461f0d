//! The timer for work that is no request.

use super::evaluations::CallEvaluations;
use super::routes::{CallTarget, FAILED};
use super::signals::{InstanceSignals, WorkTimer};
use super::work::WorkOutcome;
use std::future::poll_fn;
use std::pin::pin;
use std::time::Duration;

const SIGNAL: &str = "job";

/// Counts a job under its route when it is dropped. A panic is a failure.
struct OpenJob<'a> {
    signals: &'a InstanceSignals,
    name: &'a str,
    evaluations: CallEvaluations,
    /// `None` until it ends.
    status: Option<u16>,
    /// `None` unless it has succeeded.
    took: Option<Duration>,
}

impl InstanceSignals {
    /// Runs a job, and counts it as work, in the signal `job` and under the route `job`. An error or a panic is a
    /// failure. A job that is cancelled is neither good nor bad.
    pub async fn job<T, E>(&self, job: impl Future<Output = Result<T, E>>) -> Result<T, E> {
        self.named_job("", job).await
    }

    /// As [`Self::job`], under the route `job NAME`, so that a rollout notices if only this kind of job fails. The name
    /// is sent to the cluster, and must not have ids: an instance counts at most 200 routes.
    pub async fn named_job<T, E>(&self, name: &str, job: impl Future<Output = Result<T, E>>) -> Result<T, E> {
        let timer = WorkTimer::begin(self, SIGNAL, None);
        let mut open = OpenJob {
            signals: self,
            name,
            evaluations: CallEvaluations::new(self.routes()),
            status: None,
            took: None,
        };
        let mut job = pin!(job);
        let result = poll_fn(|context| open.evaluations.within(|| job.as_mut().poll(context))).await;

        if result.is_ok() {
            open.status = Some(200);
            self.observe(SIGNAL, true);
            open.took = timer.end(WorkOutcome::Good);
        } else {
            open.status = Some(FAILED);
            timer.end(WorkOutcome::Failed);
        }
        result
    }
}

impl Drop for OpenJob<'_> {
    fn drop(&mut self) {
        if let Some(status) = self.status.or_else(|| std::thread::panicking().then_some(FAILED)) {
            self.evaluations.record(
                self.signals.routes(),
                CallTarget::Job { name: self.name },
                status,
                self.took,
            );
        }
    }
}
