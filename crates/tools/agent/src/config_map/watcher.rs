//! Looks at the workloads of a `ConfigMap` every second, while the agent is an instance. It changes nothing.

use super::keeper::ConfigMapDelivery;
use super::record::{WorkloadHealth, WorkloadRecord};
use super::target::ConfigMapTarget;
use adapter_kubernetes::{ApiServerAccess, KubernetesWorkload, UnreadyPod, WorkloadProgress, WorkloadStatus};
use guardian_toolkit::output::note;
use std::mem;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

const LOOK_PAUSE: Duration = Duration::from_secs(1);

/// The health of all workloads of a `ConfigMap`.
#[derive(Clone, Debug)]
pub struct WorkloadFinding {
    /// What the workloads were compared with.
    pub delivery: ConfigMapDelivery,
    pub began: Instant,
    pub health: WorkloadHealth,
}

pub struct WorkloadWatcher {
    target: Arc<ConfigMapTarget>,
    access: ApiServerAccess,
    /// The time to roll out.
    limit: Duration,
    /// Whether the log already says that pods cannot be listed.
    has_warned: bool,
}

impl WorkloadWatcher {
    pub fn new(target: Arc<ConfigMapTarget>, limit: Duration) -> Self {
        Self { access: target.access.clone(), target, limit, has_warned: false }
    }

    /// Publishes findings until the channel of the deliveries closes.
    pub async fn run(
        mut self,
        mut deliveries: watch::Receiver<ConfigMapDelivery>,
        findings: watch::Sender<Option<WorkloadFinding>>,
    ) {
        let mut digest = None;
        let mut write = WorkloadRecord::new(self.limit);
        let mut records = Vec::new();
        loop {
            let delivery = deliveries.borrow_and_update().clone();
            let began = Instant::now();
            if delivery.digest != digest {
                digest.clone_from(&delivery.digest);
                write = WorkloadRecord::new(self.limit);
                records = vec![write.clone(); self.target.restart.len()];
            }

            let health = match (&delivery.delay, &digest) {
                (Some(reason), _) => write.wait(reason.clone()),
                (None, Some(digest)) => self.judge_all(&mut records, digest).await,
                (None, None) => WorkloadHealth::Healthy { pods: 0 },
            };
            if delivery.delay.is_none() {
                // The next delay gets the whole time.
                write = WorkloadRecord::new(self.limit);
            }
            findings.send_replace(Some(WorkloadFinding { delivery, began, health }));

            tokio::select! {
                changed = deliveries.changed() => if changed.is_err() { return },
                () = sleep(LOOK_PAUSE) => {}
            }
        }
    }

    /// The health of the first failed workload, or else of the first one that is waited for.
    async fn judge_all(&mut self, records: &mut [WorkloadRecord], digest: &str) -> WorkloadHealth {
        let target = self.target.clone();
        let mut all_pods = 0_u64;
        let mut waiting = None;
        for (workload, record) in target.restart.iter().zip(records) {
            let health = match self.look(workload, digest).await {
                Ok((status, unready)) => record.judge(&status, &unready),
                Err(error) => record.wait(format!("Kubernetes: {}", error.with_causes())),
            };
            match health {
                WorkloadHealth::Healthy { pods } => all_pods = all_pods.saturating_add(pods),
                WorkloadHealth::Waiting(reason) => {
                    waiting = waiting.or(Some(format!("{workload}: {reason}")));
                }
                WorkloadHealth::Failed(reason) => {
                    return WorkloadHealth::Failed(format!("{workload}: {reason}"));
                }
            }
        }
        waiting.map_or(WorkloadHealth::Healthy { pods: all_pods }, WorkloadHealth::Waiting)
    }

    async fn look(
        &mut self,
        workload: &KubernetesWorkload,
        digest: &str,
    ) -> adapter_kubernetes::Result<(WorkloadStatus, Vec<UnreadyPod>)> {
        let api = self.access.account(&self.target.namespace)?;
        let annotation = self.target.pod_annotation();
        let status = api.workload_status(workload, &annotation, digest).await?;

        // A list of pods is expensive, and says nothing new about a workload that has rolled out.
        if matches!(status.progress, WorkloadProgress::RolledOut { .. } | WorkloadProgress::Unobserved(_)) {
            return Ok((status, Vec::new()));
        }
        let unready = api.unready_pods(&status.pod_selector, &annotation, digest).await;
        let had_warned = mem::replace(&mut self.has_warned, unready.is_err());
        if let (Err(error), false) = (&unready, had_warned) {
            note(&format!(
                "warning: the pods of {workload} cannot be listed, so a crash looks like a slow start: {}",
                error.with_causes()
            ));
        }
        Ok((status, unready.unwrap_or_default()))
    }
}
