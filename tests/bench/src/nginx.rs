//! nginx, which answers every request from memory with a body of a document's size. It stores nothing, and shows the
//! limit of HTTP and of the generator on this machine.

use anyhow::{Result, ensure};

use crate::cluster::{Client, Cluster, Operation, authorities};
use crate::document::BYTES;
use crate::wire::{HttpConnection, RequestTemplate};

/// Three independent processes. The first stands for the leader.
pub struct Nginx {
    authorities: Vec<String>,
    pids: Vec<u32>,
}

impl Nginx {
    pub fn new(urls: &[String], pids: Vec<u32>) -> Result<Self> {
        Ok(Self { authorities: authorities(urls)?, pids })
    }

    pub async fn version(&self) -> Result<String> {
        let mut client = self.load_client(0).await?;
        client.call(Operation::StaleRead, 0, 0).await?;
        Ok(client.connection.header().trim_start_matches("nginx/").to_owned())
    }
}

impl Cluster for Nginx {
    type Client = NginxClient;

    fn pids(&self) -> &[u32] {
        &self.pids
    }

    fn nodes(&self) -> usize {
        self.authorities.len()
    }

    async fn load_client(&self, node: usize) -> Result<NginxClient> {
        let authority = &self.authorities[node];
        Ok(NginxClient {
            connection: HttpConnection::open(authority, Some("server:")).await?,
            read: RequestTemplate::new("GET /", "", &format!("host: {authority}\r\n"), 0),
        })
    }

    async fn check_ready(&self, node: usize) -> Result<()> {
        self.load_client(node).await?.call(Operation::StaleRead, 0, 0).await
    }

    fn leads(&self, node: usize) -> impl Future<Output = Result<bool>> {
        std::future::ready(Ok(node == 0))
    }
}

pub struct NginxClient {
    connection: HttpConnection,
    read: RequestTemplate,
}

impl Client for NginxClient {
    async fn call(&mut self, operation: Operation, key: usize, _: u64) -> Result<()> {
        ensure!(operation.is_read(), "nginx takes no writes");
        let body = self.connection.exchange(self.read.fill(key, &[]), 200).await?;
        ensure!(body.len() == BYTES, "a body of {} bytes", body.len());
        Ok(())
    }
}
