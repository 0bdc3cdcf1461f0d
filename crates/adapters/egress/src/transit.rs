//! The port `KeyService`: the transit engine of `OpenBao` or Vault.
//!
//! The operator names the server, so it may have any address. The token and the CA are read for each request, because
//! other programs renew them. No error quotes a response.

use crate::dialer::{Dialer, SystemDialer};
use crate::endpoint::ParsedEndpoint;
use crate::exchange::EndpointReply;
use crate::operator_files::{token, trusting};
use crate::{GuardedEgress, IpRange, exchange};
use application::ports::{KeyService, RootKeyFault};
use async_trait::async_trait;
use hyper::Method;
use hyper::header::CONTENT_TYPE;
use secrecy::zeroize::Zeroizing;
use secrecy::{ExposeSecret as _, SecretString};
use serde_json::{Value, json};
use std::fmt::{self, Display};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

/// Maximum size of a response, in bytes.
const RESPONSE_BYTES_MAX: usize = 16 * 1024;
const NOT_A_RESULT: &str = "the response is not a result of this engine";

/// A key in a transit engine.
#[derive(Clone, Debug)]
pub struct TransitKey {
    /// The URL before `/v1`.
    pub url: String,
    pub namespace: Option<String>,
    pub mount: String,
    pub key: String,
    pub token_file: PathBuf,
    /// The CAs of the server; `None` for those of the system.
    pub ca_file: Option<PathBuf>,
    /// Time limit of one request.
    pub timeout: Duration,
}

impl TransitKey {
    /// Why the token or the CA cannot be used now. Blocks on disk I/O.
    pub fn file_fault(&self) -> Option<String> {
        self.read_files().err()
    }

    fn read_files(&self) -> Result<(SecretString, Option<TlsConnector>), String> {
        let unusable = |path: &Path, why: &dyn Display| format!("{} cannot be used: {why}", path.display());
        let token = token(&self.token_file).map_err(|error| unusable(&self.token_file, &error))?;
        let tls = self.ca_file.as_deref().map(|path| trusting(path).map_err(|error| unusable(path, &error)));
        Ok((token, tls.transpose()?))
    }
}

/// Calls a transit engine. Follows no redirect.
pub struct TransitEngine {
    key: Arc<TransitKey>,
    name: String,
    /// Trusts the CAs of the system.
    egress: GuardedEgress,
}

impl fmt::Debug for TransitEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TransitEngine").field("name", &self.name).finish_non_exhaustive()
    }
}

impl TransitEngine {
    pub fn new(key: TransitKey) -> Self {
        Self::on(Arc::new(SystemDialer::default()), key)
    }

    /// As [`Self::new`], on another network.
    pub(crate) fn on(dialer: Arc<dyn Dialer>, key: TransitKey) -> Self {
        let egress = GuardedEgress::on(dialer, IpRange::ALL.into(), None);
        Self { name: format!("transit:{}", key.key), key: Arc::new(key), egress }
    }

    async fn send(&self, operation: &str, body: Value) -> Result<EndpointReply, RootKeyFault> {
        let key = &self.key;
        let own = self.key.clone();
        let files = timeout(key.timeout, tokio::task::spawn_blocking(move || own.read_files())).await;
        let Ok(Ok(files)) = files else { return Err(outage("the token was not read in time")) };
        let (token, tls) = files.map_err(outage)?;
        let url = format!("{}/v1/{}/{operation}/{}", key.url.trim_end_matches('/'), key.mount, key.key);
        let endpoint = ParsedEndpoint::parse(&url).map_err(outage)?;
        let mut request = exchange::head(Method::POST, &endpoint)
            .header(CONTENT_TYPE, "application/json")
            .header("x-vault-request", "true")
            .header("x-vault-token", token.expose_secret());
        if let Some(namespace) = &key.namespace {
            request = request.header("x-vault-namespace", namespace);
        }
        let request = request.body(body.to_string()).map_err(exchange::malformed_header).map_err(outage)?;
        let with_ca = tls.map(|tls| self.egress.trusting(tls));
        let egress = with_ca.as_ref().unwrap_or(&self.egress);
        egress.send(&endpoint, request, Some(RESPONSE_BYTES_MAX), key.timeout).await.map_err(outage)
    }

    /// Whether the engine itself answers. A port with TLS, or a proxy, may respond with 400 to everything. The engine refuses
    /// to encrypt with a deleted key, with 403.
    async fn is_reached(&self) -> Result<bool, RootKeyFault> {
        Ok(matches!(self.send("encrypt", json!({ "plaintext": "AA==" })).await?.status, 200 | 403))
    }

    /// Runs an operation, and returns one field of its result.
    async fn call(&self, operation: &str, body: Value, field: &str) -> Result<String, RootKeyFault> {
        let reply = self.send(operation, body).await?;
        let why = match reply.status {
            200 => {
                let mut body: Value = serde_json::from_slice(&Zeroizing::new(reply.body)).unwrap_or_default();
                return match body.pointer_mut(&format!("/data/{field}")).map(Value::take) {
                    Some(Value::String(text)) => Ok(text),
                    _ => Err(outage(NOT_A_RESULT)),
                };
            }
            400 if operation == "decrypt" && self.is_reached().await? => {
                let why = "it is missing, is another key, or no longer has this version (status 400)";
                return Err(RootKeyFault::Mismatch(format!(
                    "the root key {} does not decrypt: {why}",
                    self.name
                )));
            }
            300..=399 => "the server redirects, and redirects are not followed",
            400 => "the key cannot encrypt without a context, or the server expects https",
            401 | 403 => "the token is not valid, its policy forbids this, or the key does not exist",
            404 | 405 => "the mount or the namespace does not exist",
            503 => "the server is sealed or not ready",
            _ => "the server failed",
        };
        Err(outage(format_args!("{why} ({operation}, status {})", reply.status)))
    }
}

fn outage(why: impl Display) -> RootKeyFault {
    RootKeyFault::Outage(format!("the transit engine: {why}"))
}

#[async_trait]
impl KeyService for TransitEngine {
    fn name(&self) -> &str {
        &self.name
    }

    async fn encrypt(&self, plaintext: &SecretString) -> Result<(u64, String), RootKeyFault> {
        let text =
            self.call("encrypt", json!({ "plaintext": plaintext.expose_secret() }), "ciphertext").await?;
        // Such as `vault:v2:…`.
        let version = text.split(':').nth(1).and_then(|part| part.strip_prefix('v')?.parse().ok());
        Ok((version.ok_or_else(|| outage(NOT_A_RESULT))?, text))
    }

    async fn decrypt(&self, ciphertext: &str) -> Result<SecretString, RootKeyFault> {
        Ok(self.call("decrypt", json!({ "ciphertext": ciphertext }), "plaintext").await?.into())
    }
}
