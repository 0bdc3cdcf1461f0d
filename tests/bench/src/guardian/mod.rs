//! Guardian through its HTTP/1.1 API: one keep-alive connection for each client.
//!
//! The constant parts of requests (paths, headers, the body except for its changing digits) are built once. This module
//! depends only on `openapi.yaml`.

mod client;
mod load_client;
#[cfg(test)]
mod tests;

use std::fs;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use guardian_api::NewSchema;
use http::header::{AUTHORIZATION, CONTENT_TYPE, HOST, HeaderMap, HeaderValue, IF_MATCH, IF_NONE_MATCH};
use http::{Method, StatusCode, Uri};
use hyper::client::conn::http1::handshake;
use hyper_util::rt::TokioIo;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::cluster::{Cluster, authority, dial};
use crate::document::{SCHEMA, schema};
pub use client::GuardianClient;
pub use load_client::GuardianLoadClient;

/// The number of API keys that the clients of a comparison share.
pub const API_KEYS: usize = 8;
const STARTED_WITHIN: Duration = Duration::from_mins(1);

/// The file `dev.json` that `guardian dev` writes.
#[derive(Debug, Deserialize)]
struct Dev {
    nodes: Vec<DevNode>,
    api_key: String,
    project: String,
    environment: String,
}

#[derive(Debug, Deserialize)]
struct DevNode {
    url: String,
    pid: u32,
}

/// Three Guardian nodes.
#[derive(Debug)]
pub struct Guardian {
    dev: Dev,
    pids: Vec<u32>,
    /// Load clients and watchers take these in turn.
    client_keys: Vec<String>,
    keys_taken: AtomicUsize,
}

impl Guardian {
    /// The cluster that `dev.json` describes.
    pub fn open(dev_json: &Path) -> Result<Self> {
        let text = fs::read_to_string(dev_json).with_context(|| dev_json.display().to_string())?;
        Self::new(serde_json::from_str(&text).with_context(|| dev_json.display().to_string())?)
    }

    fn new(dev: Dev) -> Result<Self> {
        ensure!(!dev.nodes.is_empty(), "dev.json names no nodes");
        let pids = dev.nodes.iter().map(|node| node.pid).collect();
        Ok(Self { client_keys: vec![dev.api_key.clone()], keys_taken: AtomicUsize::new(0), dev, pids })
    }

    /// Waits for a cluster of `guardian init`, and creates a project in it.
    pub async fn with_project(urls: &[String], pids: &[u32], api_key: &str) -> Result<Self> {
        let nodes = urls.iter().zip(pids).map(|(url, &pid)| DevNode { url: url.clone(), pid }).collect();
        let project = "demo".to_owned();
        let environment = "default".to_owned();
        let guardian = Self::new(Dev { nodes, api_key: api_key.to_owned(), project, environment })?;
        guardian.wait_ready().await?;
        guardian
            .call(0, Method::POST, "/api/v1/projects", Some(json!({"name": guardian.dev.project})))
            .await?;
        Ok(guardian)
    }

    /// Adds a node that is starting, and waits until it is ready. `member` is the body of that request.
    pub async fn add_member(&mut self, url: String, pid: u32, member: Value) -> Result<()> {
        self.dev.nodes.push(DevNode { url, pid });
        self.pids.push(pid);
        let check = || async {
            let (status, _) =
                self.connect(self.nodes() - 1).await?.get(Uri::from_static("/startupz")).await?;
            ensure!(status == StatusCode::OK, "/startupz: {status}");
            Ok(())
        };
        testkit::until_ok(STARTED_WITHIN, Duration::from_millis(100), check).await?;
        self.call(0, Method::POST, "/api/v1/cluster/members", Some(member)).await?;
        self.wait_ready().await
    }

    /// Creates API keys with these permissions, and waits until every node knows them.
    pub async fn create_api_keys(&self, count: usize, permissions: &[&str]) -> Result<Vec<String>> {
        let path = format!("{}/api-keys", self.project_path());
        let mut keys = Vec::new();
        for number in 0..count {
            let body = json!({"name": format!("bench {number}"), "permissions": permissions});
            let created = self.call(0, Method::POST, &path, Some(body)).await?;
            keys.push(created["key"].as_str().context("an API key without a secret")?.to_owned());
        }
        for node in 0..self.nodes() {
            self.call(node, Method::GET, &format!("{}/configs", self.environment_path()), None).await?;
        }
        Ok(keys)
    }

    /// Gives the load clients and the watchers keys of their own, in place of the administrator's.
    pub async fn use_client_keys(&mut self) -> Result<()> {
        let permissions = ["config:document:read", "config:document:write", "config:schema:read"];
        self.client_keys = self.create_api_keys(API_KEYS, &permissions).await?;
        Ok(())
    }

    /// One request of the administrator, which must succeed.
    pub async fn call(&self, node: usize, method: Method, path: &str, body: Option<Value>) -> Result<Value> {
        let mut client = self.connect(node).await?;
        let (headers, body) = match body {
            Some(body) => (client.headers.body.clone(), body.to_string().into()),
            None => (client.headers.read.clone(), Bytes::new()),
        };
        let (status, answer) = client.send(method, path.parse()?, headers, body).await?;
        ensure!(status.is_success(), "{path}: {status} {}", text(&answer));
        Ok(serde_json::from_slice(&answer)?)
    }

    pub async fn connect(&self, node: usize) -> Result<GuardianClient> {
        let authority = authority(&self.dev.nodes[node].url)?;
        let (send, connection) = handshake(TokioIo::new(dial(authority).await?)).await?;
        tokio::spawn(connection);
        let headers = Headers::new(authority, &self.dev.api_key)?;
        Ok(GuardianClient::new(send, headers))
    }

    /// Registers the schema that every document is bound to.
    pub async fn register_schema(&self) -> Result<()> {
        self.register(SCHEMA, &schema()).await
    }

    pub async fn register(&self, name: &str, schema: &Value) -> Result<()> {
        let path = format!("{}/schemas", self.project_path()).parse()?;
        let schema = guardian_api::Document::new(schema.to_string())?;
        let body = serde_json::to_vec(&NewSchema { name: name.to_owned(), schema, mode: None })?;
        let mut client = self.connect(0).await?;
        let headers = client.headers.write.clone();
        let (status, answer) = client.send(Method::POST, path, headers, body.into()).await?;
        ensure!(status == StatusCode::CREATED, "register the schema: {status} {}", text(&answer));
        Ok(())
    }

    pub fn environment(&self) -> &str {
        &self.dev.environment
    }

    pub fn project_path(&self) -> String {
        format!("/api/v1/projects/{}", self.dev.project)
    }

    pub fn environment_path(&self) -> String {
        format!("{}/environments/{}", self.project_path(), self.dev.environment)
    }

    /// Creates or updates a document without a schema.
    pub async fn put_unbound(&self, client: &mut GuardianClient, key: &str, document: &str) -> Result<()> {
        let path = format!("{}/configs/{key}", self.environment_path());
        let change = client.headers.write.clone();
        let create = client.headers.create.clone();
        for headers in [change, create] {
            let body = format!("{{\"content\":{document}}}").into();
            let (status, answer) = client.send(Method::PUT, path.parse()?, headers, body).await?;
            if status.is_success() {
                return Ok(());
            }
            ensure!(status == StatusCode::PRECONDITION_FAILED, "{status} {}", text(&answer));
        }
        anyhow::bail!("neither a creation nor an update succeeds")
    }

    /// The `host:port` of a node.
    pub fn authority(&self, node: usize) -> Result<&str> {
        authority(&self.dev.nodes[node].url)
    }

    /// For each client key, the HTTP request that watches a key prefix.
    pub fn watch_requests(&self, prefix: &str) -> Vec<String> {
        let start = format!("GET {}/watch?prefix={prefix} HTTP/1.1", self.environment_path());
        let request = |key| format!("{start}\r\nHost: localhost\r\nAuthorization: Bearer {key}\r\n\r\n");
        self.client_keys.iter().map(request).collect()
    }
}

impl Cluster for Guardian {
    type Client = GuardianLoadClient;

    fn pids(&self) -> &[u32] {
        &self.pids
    }

    fn nodes(&self) -> usize {
        self.dev.nodes.len()
    }

    async fn load_client(&self, node: usize) -> Result<GuardianLoadClient> {
        let key = &self.client_keys[self.keys_taken.fetch_add(1, Ordering::Relaxed) % self.client_keys.len()];
        GuardianLoadClient::open(self.authority(node)?, &self.environment_path(), key).await
    }

    async fn check_ready(&self, node: usize) -> Result<()> {
        let (status, answer) = self.connect(node).await?.get(Uri::from_static("/readyz")).await?;
        ensure!(status == StatusCode::OK, "/readyz: {status} {}", text(&answer));
        Ok(())
    }

    async fn leads(&self, node: usize) -> Result<bool> {
        let cluster = self.call(node, Method::GET, "/api/v1/cluster", None).await?;
        Ok(!cluster["leader_id"].is_null() && cluster["leader_id"] == cluster["node_id"])
    }
}

/// The headers of each kind of request on one connection.
#[derive(Debug)]
pub struct Headers {
    pub read: HeaderMap,
    /// For requests with a body and without a precondition.
    pub body: HeaderMap,
    pub write: HeaderMap,
    pub create: HeaderMap,
}

impl Headers {
    fn new(authority: &str, api_key: &str) -> Result<Self> {
        let mut read = HeaderMap::new();
        read.insert(HOST, authority.parse()?);
        read.insert(AUTHORIZATION, format!("Bearer {api_key}").parse()?);
        let mut body = read.clone();
        body.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        let any = HeaderValue::from_static("*");
        let mut write = body.clone();
        let mut create = body.clone();
        write.insert(IF_MATCH, any.clone());
        create.insert(IF_NONE_MATCH, any);
        Ok(Self { read, body, write, create })
    }
}

/// The start of a response, for an error message.
pub fn text(answer: &[u8]) -> String {
    String::from_utf8_lossy(&answer[..answer.len().min(500)]).into_owned()
}
