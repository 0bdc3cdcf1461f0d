//! The settings of a Prometheus server, declared as in [`super::sections`].

use super::fault::{Faults, secret};
use super::formats::{HTTP_URL, NAME, PATH, PROJECT, is_http_url};
use adapter_egress::{PrometheusAccess, PrometheusCredential, PrometheusServer};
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
    /// The URL before `/api/v1/query`.
    #[schemars(length(min = 1), extend("format" = HTTP_URL, "writeOnly" = true))]
    pub url: String,
    /// The projects that may query it; `*` stands for all. Whoever may propose a change in one of them can read the
    /// value of any metric of the server. In a flag, separate the names with commas.
    #[schemars(length(min = 1), extend("items" = { "type": "string", "format": PROJECT }))]
    pub projects: Vec<String>,
    /// The file with a bearer token for the server. It is read for each query, so the token may change.
    #[schemars(extend("format" = PATH))]
    pub bearer_token_file: String,
    /// The user for HTTP Basic authentication, in place of a bearer token.
    pub basic_user: String,
    /// The file with the password of `basic_user`. It is read for each query.
    #[schemars(extend("format" = PATH))]
    pub basic_password_file: String,
    /// The file with the CAs of an https server, in PEM. It is read for each query. Without it, the node trusts the CAs of its
    /// system, or those in `SSL_CERT_FILE`.
    #[schemars(extend("format" = PATH))]
    pub ca_file: String,
    /// Further headers of each query, such as `X-Scope-OrgID: shop` for Mimir.
    #[schemars(length(max = 16), extend("writeOnly" = true))]
    pub headers: Vec<String>,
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

/// Checks that the names differ, and that the files can be used.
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
        let is_for_all = entry.projects.iter().any(|name| name == ALL_PROJECTS);
        let projects = entry.projects.iter().filter_map(|name| ProjectName::parse(name).ok());
        servers.push(PrometheusServer {
            name: entry.name.clone(),
            url: entry.url.clone(),
            projects: (!is_for_all).then(|| projects.collect()),
            access: access(faults, at, entry, folder),
        });
    }
    servers
}

fn access(faults: &mut Faults, at: usize, entry: &PrometheusEntry, folder: &Path) -> PrometheusAccess {
    let ca_file = (!entry.ca_file.is_empty()).then(|| folder.join(&entry.ca_file));
    let mut access = PrometheusAccess::new(credential(faults, at, entry, folder), ca_file);
    if !entry.ca_file.is_empty() && !entry.url.starts_with("https:") {
        faults.add(key(at, "ca_file"), "needs a url with https");
    } else if let Some(fault) = access.ca_fault() {
        faults.add(key(at, "ca_file"), fault);
    }
    if let Err(fault) = entry.headers.iter().try_for_each(|line| access.add_header(line)) {
        faults.add(key(at, "headers"), fault);
    }
    access
}

fn credential(
    faults: &mut Faults,
    at: usize,
    entry: &PrometheusEntry,
    folder: &Path,
) -> Option<PrometheusCredential> {
    let PrometheusEntry { bearer_token_file, basic_user, basic_password_file, .. } = entry;
    let is_basic = !basic_user.is_empty() || !basic_password_file.is_empty();
    if !bearer_token_file.is_empty() {
        let key = key(at, "bearer_token_file");
        let token = secret(faults, &key, bearer_token_file, folder)?;
        if is_basic {
            faults.add(key, "cannot be combined with basic_user and basic_password_file");
        } else if !token.expose_secret().bytes().all(|byte| byte.is_ascii_graphic()) {
            faults.add(key, "must contain one token of ASCII characters, without spaces");
        }
        return Some(PrometheusCredential::Bearer { token_file: folder.join(bearer_token_file) });
    }
    if !is_basic {
        return None;
    }
    if basic_user.is_empty() {
        faults.add(key(at, "basic_password_file"), "needs basic_user");
    } else if basic_password_file.is_empty() {
        faults.add(key(at, "basic_user"), "needs basic_password_file");
    } else if basic_user.contains(':') {
        faults.add(key(at, "basic_user"), "must not contain a colon");
    } else {
        secret(faults, &key(at, "basic_password_file"), basic_password_file, folder)?;
    }
    Some(PrometheusCredential::Basic {
        user: basic_user.clone(),
        password_file: folder.join(basic_password_file),
    })
}
