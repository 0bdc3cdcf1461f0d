//! The settings in `[secrets]`, declared as in [`super::sections`]. A key or a token that cannot be read is only a
//! warning, because a node serves everything else without it.

use super::fault::{Fault, Faults};
use super::formats::{HTTP_URL, PATH, SEGMENT, SEGMENTS};
use adapter_egress::{TransitEngine, TransitKey};
use adapter_security::{RootKeyFiles, RootKeySources};
use reqwest::Url;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// The [root keys](credentials.md#root-keys) that protect secret values. Every member needs the same keys.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct SecretsSection {
    /// The folder with the root keys, `root-N.key`; if not set, `identity.secrets_dir`. The highest number is the newest
    /// key. Changed files are used within seconds. A file holds at least 32 random bytes in base64 or hex, and must not
    /// be world-readable.
    #[schemars(extend("format" = PATH))]
    pub key_dir: String,
    /// Makes the newest file the current root key although there is a transit engine, to rotate away from the engine.
    pub prefer_files: bool,
    pub transit: TransitSection,
}

/// A root key in the transit engine of Vault or of a compatible server. It counts as newer than the files.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize, SmartDefault)]
#[serde(deny_unknown_fields, default)]
pub struct TransitSection {
    /// The URL of the server, before `/v1`. It needs no entry in `egress.allow`. Use the same engine on every member,
    /// because members compare only the key's name. Namespaces and `OpenBao` are untested with real servers.
    #[schemars(extend("format" = HTTP_URL, "writeOnly" = true))]
    pub url: String,
    /// The file with the token. It is read for each request. The node does not renew the token.
    #[schemars(extend("format" = PATH))]
    pub token_file: String,
    /// The CAs of the server, PEM. If not set, the node trusts those of its system, or those in `SSL_CERT_FILE`.
    #[schemars(extend("format" = PATH))]
    pub ca_file: String,
    /// The namespace of the engine.
    #[schemars(extend("format" = SEGMENTS))]
    pub namespace: String,
    /// The path at which the engine is mounted.
    #[default = "transit"]
    #[schemars(length(min = 1), extend("format" = SEGMENTS))]
    pub mount: String,
    /// The name of the key.
    #[default = "guardian"]
    #[schemars(length(min = 1), extend("format" = SEGMENT))]
    pub key: String,
    /// Time limit of a request to the server.
    #[default = 3_000]
    #[schemars(range(min = 100, max = 30_000))]
    pub timeout_ms: u64,
}

/// The validated settings of `[secrets]`.
#[derive(Clone, Debug)]
pub struct RootKeySettings {
    pub folder: PathBuf,
    pub transit: Option<TransitKey>,
    prefers_files: bool,
}

impl SecretsSection {
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// Relative paths are relative to `folder`. `secrets_dir` is the default of `key_dir`.
    pub(crate) fn validate(&self, faults: &mut Faults, folder: &Path, secrets_dir: &str) -> RootKeySettings {
        let transit = &self.transit;
        let given = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
        if transit.url.is_empty() {
            if *transit != TransitSection::default() {
                faults.add("secrets.transit.url", "is required with the other settings of secrets.transit");
            }
        } else if transit.token_file.is_empty() {
            faults.add("secrets.transit.token_file", "is required with secrets.transit.url");
        }
        RootKeySettings {
            folder: folder.join(given(&self.key_dir).as_deref().unwrap_or(secrets_dir)),
            transit: given(&transit.url).map(|url| TransitKey {
                url,
                namespace: given(&transit.namespace),
                mount: transit.mount.clone(),
                key: transit.key.clone(),
                token_file: folder.join(&transit.token_file),
                ca_file: given(&transit.ca_file).map(|file| folder.join(file)),
                timeout: Duration::from_millis(transit.timeout_ms),
            }),
            prefers_files: self.prefer_files,
        }
    }

    /// Reads the files, but calls no server.
    pub(crate) fn warnings(&self, keys: &RootKeySettings) -> Vec<Fault> {
        let files = RootKeyFiles::read(&keys.folder);
        let mut warnings = Faults::default();
        if files.names().next().is_none() && (self.prefer_files || !self.key_dir.is_empty()) {
            warnings
                .add("secrets.key_dir", format!("{} has no usable file root-N.key", keys.folder.display()));
        }
        for fault in files.faults {
            warnings.add("secrets.key_dir", fault);
        }
        if let Some(fault) = keys.transit.as_ref().and_then(TransitKey::file_fault) {
            warnings.add("secrets.transit", fault);
        }
        if Url::parse(&self.transit.url).is_ok_and(|url| url.scheme() == "http" && !is_loopback(&url)) {
            warnings.add(
                "secrets.transit.url",
                "has no TLS, so the token and the seeds can be read on the network",
            );
        }
        warnings.0
    }
}

impl RootKeySettings {
    pub fn sources(&self) -> RootKeySources {
        RootKeySources {
            folder: self.folder.clone(),
            service: self.transit.clone().map(|key| Arc::new(TransitEngine::new(key)) as _),
            prefers_files: self.prefers_files,
        }
    }
}

fn is_loopback(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}
