//! The metric server of the simulation. A query is the label of a change, and its result says whether that change has
//! caused errors.

use application::ports::{DetachedTask, MetricSource};
use async_trait::async_trait;
use domain::ProjectName;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

pub const SERVER: &str = "main";
const LATENCY: Duration = Duration::from_millis(20);
/// One in this many queries fails.
const FAILS_EVERY: u64 = 11;

#[derive(Debug, Default)]
pub struct SimMetrics {
    erring: Mutex<BTreeSet<String>>,
    queries: AtomicU64,
}

impl SimMetrics {
    pub fn raise(&self, label: &str) {
        self.erring.lock().insert(label.to_owned());
    }
}

#[async_trait]
impl MetricSource for SimMetrics {
    fn serves(&self, server: &str, _: &ProjectName) -> bool {
        server == SERVER
    }

    async fn query(&self, _: &str, query: &str, _: Duration) -> Result<Vec<f64>, String> {
        tokio::time::sleep(LATENCY).await;
        if (self.queries.fetch_add(1, Ordering::Relaxed) + 1).is_multiple_of(FAILS_EVERY) {
            return Err("the server is away".to_owned());
        }
        let is_erring = self.erring.lock().contains(query);
        Ok(vec![f64::from(u8::from(is_erring))])
    }

    fn detach(&self, task: DetachedTask) {
        tokio::spawn(task);
    }
}
