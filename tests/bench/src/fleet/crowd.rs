//! All instances of one turn: starts their processes, gives them orders, and collects the answers.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use serde::de::DeserializeOwned;

use super::figures::Figures;
use super::instance::{ABANDONED, Order, Plan, REFUSALS};
use super::nodes::Site;
use crate::report::count;
use crate::watch::Watchable;
use crate::worker::Worker;

/// The most connections of a process. A late instance of Guardian has one to each node, beside its stream.
const CONNECTIONS_MAX: usize = 18_000;

pub struct Crowd(Vec<Worker>);

impl Crowd {
    /// Starts the processes. Their instances wait for [`Self::start`].
    pub async fn prepare(site: &Site<impl Watchable>, instances: usize) -> Result<Self> {
        let addresses = (0..site.servers.len()).map(|node| site.cluster.address(node));
        let addresses = addresses.collect::<Result<Vec<_>>>()?;
        let mut workers = Vec::new();
        let per_process = CONNECTIONS_MAX / (addresses.len() + 1);
        for first in (0..instances).step_by(per_process) {
            let numbers = first..instances.min(first + per_process);
            let mut worker = Worker::start("instances")?;
            worker
                .send(&Plan { addresses: addresses.clone(), protocol: site.protocol.clone(), numbers })
                .await?;
            worker.receive::<()>().await?;
            workers.push(worker);
        }
        Ok(Self(workers))
    }

    pub fn pids(&self) -> Vec<u32> {
        self.0.iter().filter_map(Worker::pid).collect()
    }

    pub async fn start(&mut self) -> Result<()> {
        self.ask::<()>(Order::Start).await.map(drop)
    }

    /// Waits until every instance has this change as its stable document, and returns when each got it.
    pub async fn arrivals(&mut self, change: u64) -> Result<Arrivals> {
        self.times(Order::AwaitChange(change)).await
    }

    /// When the instances that have had this change as a candidate got it.
    pub async fn candidates(&mut self, change: u64) -> Result<Arrivals> {
        self.times(Order::ListCandidates(change)).await
    }

    /// Waits until no instance has news to report.
    pub async fn reported(&mut self) -> Result<()> {
        self.ask::<()>(Order::AwaitReports).await.map(drop)
    }

    /// Adds the reports, refusals and retries since the last call.
    pub async fn count(&mut self, phase: &str, figures: &mut Figures) -> Result<()> {
        let totals = [REFUSALS, ABANDONED];
        let counts = self.ask::<BTreeMap<String, u64>>(Order::TakeCounts).await?;
        for (name, times) in counts.into_iter().flatten().chain(totals.map(|name| (name.to_owned(), 0))) {
            let phase = if totals.contains(&name.as_str()) { "all phases" } else { phase };
            figures.count(&format!("{phase}: {name}"), times);
        }
        Ok(())
    }

    /// Ends the instances. Those of Guardian say goodbye.
    pub async fn close(self) -> Result<()> {
        for worker in self.0 {
            worker.close().await?;
        }
        Ok(())
    }

    async fn times(&mut self, order: Order) -> Result<Arrivals> {
        let mut times_us = self.ask::<Vec<u64>>(order).await?.concat();
        times_us.sort_unstable();
        Ok(Arrivals(times_us))
    }

    async fn ask<T: DeserializeOwned>(&mut self, order: Order) -> Result<Vec<T>> {
        for worker in &mut self.0 {
            worker.send(&order).await?;
        }
        let mut answers = Vec::new();
        for worker in &mut self.0 {
            answers.push(worker.receive().await.with_context(|| format!("{order:?}"))?);
        }
        Ok(answers)
    }
}

/// The times at which instances got something, in microseconds of the wall clock, ascending.
pub struct Arrivals(Vec<u64>);

impl Arrivals {
    /// The arrivals before a time.
    pub fn before(&self, time_us: u64) -> Self {
        Self(self.0[..self.0.partition_point(|at| *at < time_us)].to_vec())
    }

    pub fn instances(&self) -> usize {
        self.0.len()
    }

    /// The seconds from `since_us` until this percentage of the instances had it.
    pub fn seconds(&self, since_us: u64, percent: usize) -> Result<f64> {
        let at_us = self.0[..(self.0.len() * percent).div_ceil(100)].last().context("no instance got it")?;
        Ok(count(at_us.checked_sub(since_us).context("it arrived before it was sent")?) / 1e6)
    }
}
