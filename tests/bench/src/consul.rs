//! Consul's key-value store through the HTTP API of its servers. Reads ask for the raw value, as those of Guardian do.

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use crate::cluster::{Client, Cluster, Operation, authorities};
use crate::document::{BYTES, Document};
use crate::wire::{HttpConnection, RequestTemplate};

/// Three Consul servers.
pub struct Consul {
    authorities: Vec<String>,
    pids: Vec<u32>,
}

impl Consul {
    pub fn new(urls: &[String], pids: Vec<u32>) -> Result<Self> {
        Ok(Self { authorities: authorities(urls)?, pids })
    }

    /// The version of the first server.
    pub async fn version(&self) -> Result<String> {
        Ok(self.agent(0).await?["Config"]["Version"].as_str().context("no version")?.to_owned())
    }

    async fn agent(&self, node: usize) -> Result<Value> {
        Ok(serde_json::from_slice(&self.get(node, "/v1/agent/self", 200).await?)?)
    }

    async fn get(&self, node: usize, path: &str, status: u16) -> Result<Vec<u8>> {
        let authority = &self.authorities[node];
        let request = format!("GET {path} HTTP/1.1\r\nhost: {authority}\r\n\r\n");
        Ok(HttpConnection::open(authority, None).await?.exchange(request.as_bytes(), status).await?.to_vec())
    }
}

impl Cluster for Consul {
    type Client = ConsulClient;

    fn pids(&self) -> &[u32] {
        &self.pids
    }

    fn nodes(&self) -> usize {
        self.authorities.len()
    }

    async fn load_client(&self, node: usize) -> Result<ConsulClient> {
        let authority = &self.authorities[node];
        let host = format!("host: {authority}\r\n");
        Ok(ConsulClient {
            connection: HttpConnection::open(authority, None).await?,
            write: RequestTemplate::new("PUT /v1/kv/bench/", "", &host, BYTES),
            consistent: RequestTemplate::new("GET /v1/kv/bench/", "?raw&consistent", &host, 0),
            stale: RequestTemplate::new("GET /v1/kv/bench/", "?raw&stale", &host, 0),
            document: Document::new("", ""),
        })
    }

    async fn check_ready(&self, node: usize) -> Result<()> {
        self.get(node, "/v1/kv/absent?consistent", 404).await.map(|_| ())
    }

    async fn leads(&self, node: usize) -> Result<bool> {
        Ok(self.agent(node).await?["Stats"]["consul"]["leader"] == "true")
    }
}

pub struct ConsulClient {
    connection: HttpConnection,
    write: RequestTemplate,
    consistent: RequestTemplate,
    stale: RequestTemplate,
    document: Document,
}

impl Client for ConsulClient {
    async fn call(&mut self, operation: Operation, key: usize, sequence: u64) -> Result<()> {
        let request = match operation {
            Operation::Create | Operation::Write => self.write.fill(key, self.document.fill(key, sequence)),
            Operation::LinearizableRead => self.consistent.fill(key, &[]),
            Operation::StaleRead => self.stale.fill(key, &[]),
        };
        let body = self.connection.exchange(request, 200).await?;
        if operation.is_read() {
            return self.document.check(key, body);
        }
        ensure!(body.trim_ascii() == b"true", "the write was refused: {}", body.escape_ascii());
        Ok(())
    }
}
