//! The interface of a system in `scale`: one node, and a client that creates many configs at once and updates
//! single ones.

use std::future::Future;
use std::ops::Range;
use std::time::Duration;

use anyhow::{Context, Result};
use tokio::time::Instant;

use crate::cluster::{Client, System};
use crate::server::{End, Server, disk_bytes};

/// Time limit until a node responds.
const ANSWERS_WITHIN: Duration = Duration::from_mins(5);
/// The pause between two attempts.
const PAUSE: Duration = Duration::from_millis(5);

/// A client that can also create configs.
pub trait Creator: Client {
    /// Creates the configs of `keys` with one write.
    fn create(&mut self, keys: Range<usize>) -> impl Future<Output = Result<()>> + Send;
}

/// One node with its data.
pub trait Node {
    type Client: Creator;

    const SYSTEM: System;

    /// The node's process.
    fn server(&self) -> &Server;
    fn server_mut(&mut self) -> &mut Server;
    /// The data folder of the node.
    fn folder(&self) -> &std::path::Path;
    /// Opens a connection.
    fn connect(&self) -> impl Future<Output = Result<Self::Client>>;
    /// Whether the node reports that it is ready.
    fn ready(&self) -> impl Future<Output = Result<()>>;
    /// Reads the config of `key`, linearizably.
    fn read(&self, key: usize) -> impl Future<Output = Result<()>>;

    /// Ends the process and starts it again. Measures the time from its start until it is ready and has served a read
    /// of `key`.
    async fn restart(&mut self, end: End, key: usize) -> Result<Restart> {
        self.server_mut().end(end).await?;
        let began = Instant::now();
        self.server_mut().start_again()?;
        until(|| self.ready()).await.context("the node is not ready")?;
        let ready = began.elapsed();
        until(|| self.read(key)).await.context("the node does not serve a read")?;
        Ok(Restart { ready, read: began.elapsed() })
    }

    /// Bytes of everything that the node stores on disk.
    fn disk_bytes(&self) -> Result<u64> {
        disk_bytes(self.folder())
    }
}

/// The duration of a restart.
#[derive(Debug, Clone, Copy, Default)]
pub struct Restart {
    pub ready: Duration,
    pub read: Duration,
}

/// Repeats `attempt` until it succeeds.
pub async fn until<F: Future<Output = Result<()>>>(attempt: impl FnMut() -> F) -> Result<()> {
    testkit::until_ok(ANSWERS_WITHIN, PAUSE, attempt).await
}
