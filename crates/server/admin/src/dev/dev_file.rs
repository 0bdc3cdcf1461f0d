//! `dev.json`: the addresses of the running cluster, for programs. It exists only while the cluster is ready.

use super::demo::{ENVIRONMENT, PROJECT};
use super::folder::DevFolder;
use super::nodes::Pids;
use crate::private_file;
use anyhow::Context as _;
use serde::Serialize;
use std::io;
use std::path::Path;

const FILE: &str = "dev.json";

#[derive(Serialize)]
struct DevFile<'a> {
    nodes: Vec<NodeEntry<'a>>,
    api_key: &'a str,
    project: &'a str,
    environment: &'a str,
    /// The CA certificate of the nodes, if they use TLS.
    #[serde(skip_serializing_if = "Option::is_none")]
    ca_file: Option<&'a Path>,
    #[serde(skip_serializing_if = "Option::is_none")]
    admin: Option<AdminEntry<'a>>,
    /// The link to the web console, as printed.
    #[serde(skip_serializing_if = "Option::is_none")]
    console: Option<&'a str>,
}

#[derive(Serialize)]
struct AdminEntry<'a> {
    email: &'a str,
    password: &'a str,
}

#[derive(Serialize)]
struct NodeEntry<'a> {
    /// A string, because the id is too large for a JavaScript number.
    id: String,
    name: &'a str,
    url: &'a str,
    pid: Option<u32>,
}

/// Writes `dev.json` atomically.
pub(super) fn write(folder: &DevFolder, pids: &Pids, console: Option<&str>) -> anyhow::Result<()> {
    let content = DevFile {
        nodes: folder
            .nodes
            .iter()
            .map(|node| NodeEntry {
                id: node.id.to_string(),
                name: &node.name,
                url: &node.url,
                pid: pids.of(node.id),
            })
            .collect(),
        api_key: &folder.admin_key,
        console,
        project: PROJECT,
        environment: ENVIRONMENT,
        ca_file: folder.ca_file.as_deref(),
        admin: folder
            .admin
            .as_ref()
            .map(|admin| AdminEntry { email: &admin.email, password: &admin.password }),
    };
    let text = serde_json::to_vec_pretty(&content)?;
    private_file::replace(&folder.dir.join(FILE), &text).context("dev.json cannot be written")
}

/// Removes `dev.json`, if it exists.
pub(super) fn remove(dir: &Path) -> io::Result<()> {
    match std::fs::remove_file(dir.join(FILE)) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}
