//! The health of one workload with one content, from a series of looks at it. It does no I/O.
//!
//! A workload that has not rolled out is not always failing: it may restart, scale, be deployed, or replace an evicted
//! pod. So it gets time, unless its pods keep crashing or its controller has given up.

use adapter_kubernetes::{UnreadyPod, WorkloadProgress, WorkloadStatus};
use std::time::Duration;
use tokio::time::Instant;

/// The default time to roll out. It is below the default timeout of a stage, ten minutes, so that the reason of an abort
/// names the workload.
pub const ROLLOUT_LIMIT: Duration = Duration::from_mins(8);
/// The shortest time to replace a lost pod. The whole time to roll out would outlast a guard.
const RECOVERY_LIMIT_MIN: Duration = Duration::from_mins(1);
/// A container that fails after so many restarts is in a crash loop. Kubernetes gets there in about 30 seconds.
const RESTARTS_MAX: u64 = 3;
/// How long a crash keeps the workload from being healthy, so that no stage passes between two crashes.
const CALM_TIME: Duration = Duration::from_mins(1);

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum WorkloadHealth {
    /// So many pods run the content.
    Healthy {
        pods: u64,
    },
    /// Neither healthy nor failed yet, for this reason.
    Waiting(String),
    Failed(String),
}

/// What is known of a workload since it should have the present content.
#[derive(Clone, Debug)]
pub struct WorkloadRecord {
    rollout_limit: Duration,
    /// The time to replace a lost pod. It grows with the time that rollouts have taken.
    recovery_limit: Duration,
    /// Since when it has not been healthy.
    waiting_since: Option<Instant>,
    /// The generation in which it was healthy last.
    healthy_generation: Option<u64>,
    /// Since when it has lacked pods in that generation.
    lost_at: Option<Instant>,
    crashed_at: Option<Instant>,
    /// Until the controller shows progress, its verdict may be about earlier content, even in a new generation.
    has_progressed: bool,
}

impl WorkloadRecord {
    /// The time to roll out begins now.
    pub fn new(rollout_limit: Duration) -> Self {
        Self {
            rollout_limit,
            recovery_limit: RECOVERY_LIMIT_MIN,
            waiting_since: Some(Instant::now()),
            healthy_generation: None,
            lost_at: None,
            crashed_at: None,
            has_progressed: false,
        }
    }

    pub fn judge(&mut self, status: &WorkloadStatus, unready: &[UnreadyPod]) -> WorkloadHealth {
        let (state, is_stalled) = match &status.progress {
            WorkloadProgress::Unobserved(state) => return self.wait(state.clone()),
            WorkloadProgress::RolledOut { pods } => return self.rolled_out(status.generation, *pods),
            WorkloadProgress::Rolling(state) => (state, false),
            WorkloadProgress::Stalled(state) => (state, true),
        };
        self.has_progressed |= !is_stalled;

        let worst = unready.iter().max_by_key(|pod| (pod.is_updated, pod.restarts));
        let reason = worst.map_or_else(|| state.clone(), |pod| format!("{state}; {}", describe(pod)));
        let restarts = worst.filter(|pod| pod.is_updated).and_then(|pod| pod.restarts);
        if restarts.is_some() {
            self.crashed_at = Some(Instant::now());
        }
        if restarts >= Some(RESTARTS_MAX) || (is_stalled && self.has_progressed) {
            return WorkloadHealth::Failed(reason);
        }

        if self.healthy_generation == Some(status.generation) {
            let lost_for = self.lost_at.get_or_insert_with(Instant::now).elapsed();
            if lost_for >= self.recovery_limit {
                let seconds = self.recovery_limit.as_secs();
                return WorkloadHealth::Failed(format!("not recovered within {seconds} s: {reason}"));
            }
        }
        self.wait(reason)
    }

    /// Records that the workload is not known to be healthy.
    pub fn wait(&mut self, reason: String) -> WorkloadHealth {
        if self.waiting_since.get_or_insert_with(Instant::now).elapsed() < self.rollout_limit {
            return WorkloadHealth::Waiting(reason);
        }
        WorkloadHealth::Failed(format!("not rolled out within {} s: {reason}", self.rollout_limit.as_secs()))
    }

    fn rolled_out(&mut self, generation: u64, pods: u64) -> WorkloadHealth {
        self.has_progressed = true;
        self.lost_at = None;
        if self.crashed_at.is_some_and(|at| at.elapsed() < CALM_TIME) {
            return self.wait(format!("a pod has crashed in the last {} s", CALM_TIME.as_secs()));
        }

        let waited = self.waiting_since.take().map_or_default(|since| since.elapsed());
        if self.healthy_generation.replace(generation) != Some(generation) {
            self.recovery_limit = self.recovery_limit.max(waited * 2);
        }
        WorkloadHealth::Healthy { pods }
    }
}

fn describe(pod: &UnreadyPod) -> String {
    let state = match pod.restarts {
        _ if !pod.is_updated => "has other content, and is not ready".to_owned(),
        Some(0) => "has crashed".to_owned(),
        Some(restarts) => format!("has crashed {} times", restarts.saturating_add(1)),
        None => "is not ready".to_owned(),
    };
    let cause = pod.cause.as_ref().map_or_default(|cause| format!(" ({cause})"));
    format!("the pod {} {state}{cause}", pod.name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use Look::{Away, Crashed, Done, OldCrashed, Rolling, Stalled};
    use tokio::time::advance;

    /// What the agent sees. `Done` and `Rolling` have a generation, and crashes a number of restarts in generation 1.
    #[derive(Clone, Copy, Debug)]
    enum Look {
        Done(u64),
        Rolling(u64),
        Stalled,
        Crashed(u64),
        OldCrashed(u64),
        Away,
    }

    /// Each step has the seconds since the previous one, a look, and a part of the expected health.
    async fn check(steps: &[(u64, Look, &str)]) {
        let mut record = WorkloadRecord::new(ROLLOUT_LIMIT);
        for (seconds, look, expected) in steps {
            advance(Duration::from_secs(*seconds)).await;
            let progress = WorkloadProgress::Rolling("rolling".to_owned());
            let mut status = WorkloadStatus { generation: 1, progress, pod_selector: String::new() };
            let mut pods = Vec::new();
            match *look {
                Done(generation) => {
                    status.generation = generation;
                    status.progress = WorkloadProgress::RolledOut { pods: 2 };
                }
                Rolling(generation) => status.generation = generation,
                Stalled => status.progress = WorkloadProgress::Stalled("stalled".to_owned()),
                Crashed(restarts) | OldCrashed(restarts) => pods.push(UnreadyPod {
                    name: "web-1".to_owned(),
                    is_updated: matches!(look, Crashed(_)),
                    restarts: Some(restarts),
                    cause: None,
                }),
                Away => {}
            }

            let health = match look {
                Away => record.wait("away".to_owned()),
                _ => record.judge(&status, &pods),
            };
            assert!(format!("{health:?}").contains(expected), "{look:?} of {steps:?}: {health:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_workload_must_roll_out_in_time() {
        check(&[(479, Rolling(1), "Waiting"), (0, Done(1), "Healthy")]).await;
        check(&[(480, Rolling(1), "Failed(\"not rolled out within 480 s: rolling"), (9, Done(1), "Healthy")])
            .await;
        check(&[(200, Away, "Waiting"), (200, Rolling(2), "Waiting"), (80, Rolling(3), "Failed")]).await;
    }

    #[tokio::test(start_paused = true)]
    async fn the_verdict_of_the_controller_counts_after_it_has_shown_progress() {
        check(&[(0, Stalled, "Waiting"), (1, Rolling(1), "Waiting"), (1, Stalled, "Failed(\"stalled")]).await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_crash_holds_the_stage_and_a_crash_loop_fails() {
        check(&[
            (0, Crashed(2), "Waiting"),
            (1, Crashed(3), "Failed(\"rolling; the pod web-1 has crashed 4"),
        ])
        .await;
        check(&[
            (0, Done(1), "Healthy"),
            (9, Crashed(0), "Waiting"),
            (59, Done(1), "Waiting"),
            (1, Done(1), "Healthy"),
        ])
        .await;
        check(&[(0, OldCrashed(9), "Waiting(\"rolling; the pod web-1 has other"), (1, Done(1), "Healthy")])
            .await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_lost_pod_gets_less_time_than_a_deploy_or_an_outage_of_the_api() {
        let healthy = (0, Done(1), "Healthy");
        let lost = (0, Rolling(1), "Waiting");
        check(&[healthy, lost, (59, Rolling(1), "Waiting"), (1, Rolling(1), "not recovered within 60 s")])
            .await;
        check(&[healthy, lost, (59, Done(1), "Healthy"), lost, (59, Rolling(1), "Waiting")]).await;
        check(&[(100, Done(1), "Healthy"), lost, (199, Rolling(1), "Waiting"), (1, Rolling(1), "Failed")])
            .await;
        check(&[healthy, (900, Rolling(2), "Waiting"), (479, Rolling(2), "Waiting")]).await;
        check(&[healthy, (0, Away, "Waiting"), (300, Rolling(1), "Waiting"), (180, Away, "Failed")]).await;
    }
}
