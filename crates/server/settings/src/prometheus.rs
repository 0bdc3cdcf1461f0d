//! The settings of a Prometheus server, declared as in [`super::sections`].

use super::fault::{Faults, secret};
use super::formats::{HTTP_URL, NAME, PATH, PROJECT, is_http_url};
use adapter_egress::PrometheusServer;
use domain::{ClusterId, ProjectName};
use schemars::JsonSchema;
use secrecy::ExposeSecret as _;
use serde::{Deserialize, Serialize};
use std::path::Path;

const ALL_PROJECTS: &str = "*";

/// A server with the query API of Prometheus. It needs no entry in `egress.allow`.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct PrometheusEntry {
    /// The name that a check gives as its `server`.
    #[schemars(length(min = 1), extend("format" = NAME))]
    pub name: String,
    /// The URL before `/api/v1/query`. With https, the node trusts the CAs of its system, or those in `SSL_CERT_FILE`.
    #[schemars(length(min = 1), extend("format" = HTTP_URL, "writeOnly" = true))]
    pub url: String,
    /// The projects that may query it; `*` stands for all. Whoever may propose a change in one of them can read the
    /// value of any metric of the server. In a flag, separate the names with commas.
    #[schemars(length(min = 1), extend("items" = { "type": "string", "format": PROJECT }))]
    pub projects: Vec<String>,
    /// The file with a bearer token for the server. It is read when the node starts.
    #[schemars(extend("format" = PATH))]
    pub bearer_token_file: String,
}

impl PrometheusEntry {
    /// Reads `NAME=URL` as a server for all projects.
    pub fn of_flag(text: &str) -> Result<Self, String> {
        let (name, url) =
            text.split_once('=').ok_or("expected NAME=URL, such as main=http://127.0.0.1:9090")?;
        if ClusterId::parse(name).is_err() {
            return Err("the name must be 1 to 63 characters a-z, 0-9 and -".to_owned());
        }
        if !is_http_url(url) {
            return Err("the URL must be an http or https URL without a user, query or fragment".to_owned());
        }
        let projects = vec![ALL_PROJECTS.to_owned()];
        Ok(Self { name: name.to_owned(), url: url.to_owned(), projects, ..Self::default() })
    }

    /// The overrides that put a server without a token at this index of the list.
    pub fn overrides(&self, at: usize) -> [(String, String); 3] {
        [("name", self.name.clone()), ("url", self.url.clone()), ("projects", self.projects.join(","))]
            .map(|(name, value)| (key(at, name), value))
    }
}

fn key(at: usize, name: &str) -> String {
    format!("egress.prometheus[{at}].{name}")
}

/// Checks that the names differ, and reads the tokens.
pub(crate) fn servers(
    faults: &mut Faults,
    entries: &[PrometheusEntry],
    folder: &Path,
) -> Vec<PrometheusServer> {
    let mut servers: Vec<PrometheusServer> = Vec::new();
    for (at, entry) in entries.iter().enumerate() {
        if servers.iter().any(|server| server.name == entry.name) {
            faults.add(key(at, "name"), format!("another server has the name {}", entry.name));
        }
        let file_key = key(at, "bearer_token_file");
        let file = Some(&entry.bearer_token_file).filter(|file| !file.is_empty());
        let bearer_token = file.and_then(|file| secret(faults, &file_key, file, folder));
        let is_word = |text: &str| text.bytes().all(|byte| byte.is_ascii_graphic());
        if bearer_token.as_ref().is_some_and(|token| !is_word(token.expose_secret())) {
            faults.add(file_key, "must contain one token of ASCII characters, without spaces");
        }
        let is_for_all = entry.projects.iter().any(|name| name == ALL_PROJECTS);
        let projects = entry.projects.iter().filter_map(|name| ProjectName::parse(name).ok());
        servers.push(PrometheusServer {
            name: entry.name.clone(),
            url: entry.url.clone(),
            projects: (!is_for_all).then(|| projects.collect()),
            bearer_token,
        });
    }
    servers
}
