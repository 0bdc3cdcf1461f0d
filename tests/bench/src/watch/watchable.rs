//! What a benchmark with watchers needs from a system.

use std::net::SocketAddr;

use anyhow::Result;

use crate::cluster::Cluster;
use crate::etcd::Etcd;
use crate::guardian::Guardian;

pub trait Watchable: Cluster {
    fn address(&self, node: usize) -> Result<SocketAddr>;

    /// Connects to a node. The result writes a value to `key`.
    async fn writer(&self, node: usize, key: &str) -> Result<impl AsyncFnMut(String) -> Result<()>>;
}

impl Watchable for Etcd {
    fn address(&self, node: usize) -> Result<SocketAddr> {
        Ok(self.authority(node).parse()?)
    }

    async fn writer(&self, node: usize, key: &str) -> Result<impl AsyncFnMut(String) -> Result<()>> {
        let mut client = self.connect(node).await?;
        Ok(async move |value| client.put_any(key, value).await)
    }
}

impl Watchable for Guardian {
    fn address(&self, node: usize) -> Result<SocketAddr> {
        Ok(self.authority(node)?.parse()?)
    }

    async fn writer(&self, node: usize, key: &str) -> Result<impl AsyncFnMut(String) -> Result<()>> {
        let mut client = self.connect(node).await?;
        Ok(async move |value: String| self.put_unbound(&mut client, key, &value).await)
    }
}
