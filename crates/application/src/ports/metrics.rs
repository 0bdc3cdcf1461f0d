//! The servers that answer the metric checks of rollouts.

use super::DetachedTask;
use async_trait::async_trait;
use domain::ProjectName;
use std::time::Duration;

/// Queries the servers of metrics that the operator has named.
#[async_trait]
pub trait MetricSource: Send + Sync {
    /// Whether there is such a server, and the project may query it.
    fn serves(&self, server: &str, project: &ProjectName) -> bool;

    /// The present value of every series that the query returns. The error is shown to users.
    async fn query(&self, server: &str, query: &str, timeout: Duration) -> Result<Vec<f64>, String>;

    /// Runs the task beside its caller, so that a slow server delays no other rollout.
    fn detach(&self, task: DetachedTask);
}
