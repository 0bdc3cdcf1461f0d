//! All watchers of one turn: starts the listener processes, and collects their times.

use std::net::SocketAddr;

use anyhow::{Context, Result};

use super::listener::{Plan, Protocol};
use crate::worker::Worker;

pub struct Audience(Vec<Worker>);

impl Audience {
    /// Opens the watches. They receive every change that is made after this call returns.
    pub async fn open(
        addresses: &[SocketAddr],
        protocol: &Protocol,
        watchers: usize,
        per_process: usize,
    ) -> Result<Self> {
        let mut workers = Vec::new();
        for first in (0..watchers).step_by(per_process) {
            let watchers = first..watchers.min(first + per_process);
            let mut worker = Worker::start("listen")?;
            worker
                .send(&Plan { addresses: addresses.to_vec(), protocol: protocol.clone(), watchers })
                .await?;
            worker.receive::<Vec<u64>>().await.context("open the watches")?;
            workers.push(worker);
        }
        Ok(Self(workers))
    }

    pub fn pids(&self) -> Vec<u32> {
        self.0.iter().filter_map(Worker::pid).collect()
    }

    /// Waits until every watcher has the next change, and returns when each got it.
    pub async fn arrivals_us(&mut self) -> Result<Vec<u64>> {
        let mut times = Vec::new();
        for worker in &mut self.0 {
            times.extend(worker.receive::<Vec<u64>>().await.context("wait for a change")?);
        }
        Ok(times)
    }

    /// Closes the watches. Fails if one has ended before.
    pub async fn close(self) -> Result<()> {
        for worker in self.0 {
            worker.close().await?;
        }
        Ok(())
    }
}
