//! All instances of one turn: starts their processes, gives them orders, and collects the answers.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use serde::de::DeserializeOwned;

use super::figures::Figures;
use super::instance::{Order, Plan};
use super::nodes::Site;
use crate::report::count;
use crate::watch::Watchable;
use crate::worker::Worker;

/// An instance of Guardian has a second connection for its reports, so a process needs twice as many open files.
const PER_PROCESS: usize = 5000;

pub struct Crowd(Vec<Worker>);

impl Crowd {
    /// Starts the processes. Their instances wait for [`Self::start`].
    pub async fn prepare(site: &Site<impl Watchable>, instances: usize) -> Result<Self> {
        let addresses = (0..site.servers.len()).map(|node| site.cluster.address(node));
        let addresses = addresses.collect::<Result<Vec<_>>>()?;
        let mut workers = Vec::new();
        for first in (0..instances).step_by(PER_PROCESS) {
            let numbers = first..instances.min(first + PER_PROCESS);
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
        for (name, times) in self.ask::<BTreeMap<String, u64>>(Order::TakeCounts).await?.into_iter().flatten()
        {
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
