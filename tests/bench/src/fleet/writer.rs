//! One steady writer beside the fleet. Its key is in the fleet's environment, but no instance reads it.

use std::cell::Cell;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use hdrhistogram::Histogram;
use tokio::time::{sleep, sleep_until, timeout};

use super::figures::Figures;
use crate::cluster::{Client as _, Cluster, Operation};
use crate::report::count;

/// The number of the key, as for the load clients.
pub const KEY: usize = 0;
/// Time limit of a write with its retries.
const WRITTEN_WITHIN: Duration = Duration::from_mins(2);
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// Makes every write a change.
static SEQUENCE: AtomicU64 = AtomicU64::new(1);

/// Starts a write at every interval, or right after the previous one if that is late.
pub struct SteadyWriter<'a, C> {
    pub cluster: &'a C,
    pub node: usize,
    pub per_second: u32,
}

impl<C: Cluster> SteadyWriter<'_, C> {
    /// Writes until `work` ends, and adds the figures of the writes. A latency includes the retries of its write.
    pub async fn during<T>(
        &self,
        phase: &str,
        figures: &mut Figures,
        work: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let mut client = Some(self.cluster.load_client(self.node).await?);
        let mut latency_us = Histogram::<u64>::new(3)?;
        let is_done = Cell::new(false);
        let writing = async {
            while !is_done.get() {
                let started = Instant::now();
                let written = async {
                    while let Err(error) = self.write(&mut client).await {
                        figures.count(
                            &format!("{phase}: a write failed: {:.40}", error.root_cause().to_string()),
                            1,
                        );
                        sleep(RETRY_PAUSE).await;
                    }
                };
                timeout(WRITTEN_WITHIN, written).await.context("the steady writer is stuck")?;
                latency_us.record(u64::try_from(started.elapsed().as_micros())?)?;
                sleep_until((started + Duration::from_secs(1) / self.per_second).into()).await;
            }
            anyhow::Ok(())
        };
        let working = async { work.await.inspect(|_| is_done.set(true)) };
        let ((), result) = tokio::try_join!(writing, working)?;
        figures.add(format!("{phase}: writes"), count(latency_us.len()));
        for (name, quantile) in [("p50", 0.5), ("p99", 0.99), ("max", 1.0)] {
            figures.add(
                format!("{phase}: write {name}, ms"),
                count(latency_us.value_at_quantile(quantile)) / 1000.0,
            );
        }
        Ok(result)
    }

    /// After a failure, the next attempt has a new connection.
    async fn write(&self, kept: &mut Option<C::Client>) -> Result<()> {
        let mut client = match kept.take() {
            Some(client) => client,
            None => self.cluster.load_client(self.node).await?,
        };
        client.call(Operation::Write, KEY, SEQUENCE.fetch_add(1, Ordering::Relaxed)).await?;
        *kept = Some(client);
        Ok(())
    }
}
