//! Guardian through its HTTP/1.1 API: one keep-alive connection for each client.
//!
//! The constant parts of requests (paths, headers, the body except for its changing digits) are built once. This module
//! depends only on the contract in `openapi.yaml`.

mod client;
mod load_client;
#[cfg(test)]
mod tests;

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use guardian_api::NewSchema;
use http::header::{AUTHORIZATION, CONTENT_TYPE, HOST, HeaderMap, HeaderValue, IF_MATCH, IF_NONE_MATCH};
use http::{Method, StatusCode, Uri};
use hyper::client::conn::http1::handshake;
use hyper_util::rt::TokioIo;
use serde::Deserialize;
use serde_json::Value;

use crate::cluster::{Cluster, authority, dial};
use crate::document::{SCHEMA, schema};
pub use client::GuardianClient;
pub use load_client::GuardianLoadClient;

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
        Ok(Self { dev, pids })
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

    pub fn api_key(&self) -> &str {
        &self.dev.api_key
    }

    /// The servers, the project and the environment, as in the settings of an agent.
    pub fn context(&self) -> String {
        let Dev { nodes, project, environment, .. } = &self.dev;
        let urls: Vec<&str> = nodes.iter().map(|node| node.url.as_str()).collect();
        format!("servers = {urls:?}\nproject = {project:?}\nenvironment = {environment:?}\n")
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
        let (change, create) = (client.headers.write.clone(), client.headers.create.clone());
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

    /// The address of a node, and the HTTP request that watches a key prefix on that node.
    pub fn watch_request(&self, node: usize, prefix: &str) -> Result<(&str, String)> {
        let Dev { api_key, nodes, .. } = &self.dev;
        let authority = authority(&nodes[node].url)?;
        let path = format!("{}/watch?prefix={prefix}", self.environment_path());
        let request =
            format!("GET {path} HTTP/1.1\r\nHost: {authority}\r\nAuthorization: Bearer {api_key}\r\n\r\n");
        Ok((authority, request))
    }

    async fn get(&self, node: usize, path: &'static str) -> Result<Bytes> {
        let mut client = self.connect(node).await?;
        let headers = client.headers.read.clone();
        let (status, answer) =
            client.send(Method::GET, Uri::from_static(path), headers, Bytes::new()).await?;
        ensure!(status == StatusCode::OK, "GET {path}: {status} {}", text(&answer));
        Ok(answer)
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
        GuardianLoadClient::open(self.authority(node)?, &self.environment_path(), self.api_key()).await
    }

    async fn check_ready(&self, node: usize) -> Result<()> {
        self.get(node, "/readyz").await.map(|_| ())
    }

    async fn leads(&self, node: usize) -> Result<bool> {
        let cluster: Value = serde_json::from_slice(&self.get(node, "/api/v1/cluster").await?)?;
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
        let (mut write, mut create) = (body.clone(), body.clone());
        write.insert(IF_MATCH, any.clone());
        create.insert(IF_NONE_MATCH, any);
        Ok(Self { read, body, write, create })
    }
}

/// The start of a response, for an error message.
pub fn text(answer: &[u8]) -> String {
    String::from_utf8_lossy(&answer[..answer.len().min(500)]).into_owned()
}
