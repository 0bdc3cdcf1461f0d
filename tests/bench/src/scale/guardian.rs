//! One Guardian node: creates configs in transactions, puts one at a time, lists and exports them.

use std::fmt::Write as _;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use http::{Method, StatusCode, Uri};
use serde_json::{Value, json};

use super::document::{BYTES, SCHEMA, key_name, schema, write};
use super::system::{Creator, Node, until};
use crate::cluster::{Client, Cluster as _, Operation, System};
use crate::guardian::{Guardian, GuardianClient, text};
use crate::server::{End, Server};

/// Time limit for `guardian dev` to form the cluster.
const FORMED_WITHIN: Duration = Duration::from_mins(1);
/// Maximum number of configs on a page.
const PAGE: usize = 1000;

/// A node started by the benchmark.
#[derive(Debug)]
pub struct GuardianNode {
    server: Server,
    folder: PathBuf,
    guardian: Guardian,
}

/// The result of a read.
#[derive(Debug, Clone, Copy, Default)]
pub struct Read {
    pub configs: usize,
    pub bytes: u64,
}

impl GuardianNode {
    /// Creates a single-node cluster with `guardian dev` in `folder`, and starts that node.
    pub async fn start(program: &Path, folder: PathBuf, port: u16) -> Result<Self> {
        let log = folder.with_extension("log");
        let arguments = ["dev", "--nodes", "1", "--port", &port.to_string(), "--data-dir"];
        let arguments = arguments.iter().map(Into::into).chain([folder.clone().into()]).collect();
        let mut dev = Server::start(program, arguments, log.clone())?;
        let record = folder.join("dev.json");
        let formed = async || record.exists().then_some(());
        testkit::try_until("`guardian dev` writes dev.json", FORMED_WITHIN, formed).await?;
        let guardian = Guardian::open(&record)?;
        dev.end(End::Stop).await?;
        let settings = folder.join("node1/guardian.toml");
        let at_once = "shutdown.lame_duck_ms=0".into();
        let arguments = vec!["server".into(), "--config".into(), settings.into(), "--set".into(), at_once];
        let server = Server::start(program, arguments, log)?;
        let node = Self { server, folder, guardian };
        until(|| node.ready()).await?;
        node.guardian.register(SCHEMA, &schema()).await?;
        Ok(node)
    }

    /// Reads `count` configs with their content, page by page.
    pub async fn list(&self, count: usize) -> Result<Read> {
        let mut client = self.guardian.connect(0).await?;
        let base = self.guardian.environment_path();
        let mut read = Read::default();
        let mut token = String::new();
        while read.configs < count {
            let size = PAGE.min(count - read.configs);
            let uri = format!("{base}/configs?include=content&page_size={size}{token}").parse()?;
            let (status, body) = client.get(uri).await?;
            ensure!(status == StatusCode::OK, "{status} {}", text(&body));
            let page: Value = serde_json::from_slice(&body)?;
            let items = page["items"].as_array().context("a page without items")?;
            ensure!(
                items.iter().all(|item| item["content"]["key"] == item["key"]),
                "not the written documents"
            );
            read.configs += items.len();
            read.bytes += body.len() as u64;
            let next = page["next_page_token"].as_str().unwrap_or_default();
            ensure!(!next.is_empty() || read.configs >= count, "the list ended after {}", read.configs);
            token = format!("&page_token={next}");
        }
        Ok(read)
    }

    /// Reads the export of the project as it arrives, and counts its configs.
    pub async fn export(&self) -> Result<Read> {
        let mut client = self.guardian.connect(0).await?;
        let uri = format!("{}/export", self.guardian.project_path()).parse()?;
        let mut read = Read::default();
        let mut start = true;
        let status = client
            .stream(uri, |bytes| {
                read.bytes += bytes.len() as u64;
                // Counts all lines: one for each config, and a few others such as the header and the schema.
                for byte in bytes {
                    read.configs += usize::from(start && *byte == b'{');
                    start = *byte == b'\n';
                }
            })
            .await?;
        ensure!(status == StatusCode::OK, "{status}");
        Ok(read)
    }
}

impl Node for GuardianNode {
    type Client = GuardianPutter;

    const SYSTEM: System = System::Guardian;

    fn server(&self) -> &Server {
        &self.server
    }

    fn server_mut(&mut self) -> &mut Server {
        &mut self.server
    }

    fn folder(&self) -> &Path {
        &self.folder
    }

    async fn connect(&self) -> Result<GuardianPutter> {
        let client = self.guardian.connect(0).await?;
        let transactions = format!("{}/transactions", self.guardian.project_path()).parse()?;
        let configs = format!("{}/configs/", self.guardian.environment_path());
        let environment = self.guardian.environment().to_owned();
        Ok(GuardianPutter { client, transactions, configs, environment })
    }

    async fn ready(&self) -> Result<()> {
        self.guardian.check_ready(0).await
    }

    async fn read(&self, key: usize) -> Result<()> {
        let base = self.guardian.environment_path();
        let uri = format!("{base}/configs/{}/content", key_name(key)).parse()?;
        let (status, body) = self.guardian.connect(0).await?.get(uri).await?;
        ensure!(status == StatusCode::OK && body.len() == BYTES, "{status} {}", text(&body));
        Ok(())
    }
}

/// One connection.
pub struct GuardianPutter {
    client: GuardianClient,
    transactions: Uri,
    configs: String,
    environment: String,
}

impl Creator for GuardianPutter {
    async fn create(&mut self, keys: Range<usize>) -> Result<()> {
        let mut body = String::with_capacity(keys.len() * (BYTES + 256));
        body.push_str(r#"{"operations":["#);
        for key in keys {
            // Writing to a `String` cannot fail.
            let _ = write!(
                body,
                r#"{}{{"op":"put","environment":"{}","key":"{}","expected_version":0,"schema":{},"content":"#,
                if body.ends_with('[') { "" } else { "," },
                self.environment,
                key_name(key),
                json!({ "name": SCHEMA })
            );
            write(&mut body, key, 0);
            body.push('}');
        }
        body.push_str("]}");
        let uri = self.transactions.clone();
        let headers = self.client.headers.body.clone();
        let (status, answer) = self.client.send(Method::POST, uri, headers, Bytes::from(body)).await?;
        ensure!(status == StatusCode::OK, "{status} {}", text(&answer));
        Ok(())
    }
}

impl Client for GuardianPutter {
    async fn call(&mut self, _: Operation, key: usize, sequence: u64) -> Result<()> {
        let mut body = String::with_capacity(BYTES + 16);
        body.push_str(r#"{"content":"#);
        write(&mut body, key, sequence);
        body.push('}');
        let uri = format!("{}{}", self.configs, key_name(key)).parse()?;
        let headers = self.client.headers.write.clone();
        let (status, answer) = self.client.send(Method::PUT, uri, headers, Bytes::from(body)).await?;
        ensure!(status == StatusCode::OK, "{status} {}", text(&answer));
        Ok(())
    }
}
