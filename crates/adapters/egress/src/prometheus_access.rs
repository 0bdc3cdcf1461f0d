//! How a node signs in to a Prometheus server, and which CAs it trusts there.

use crate::operator_files::{password, token, trusting};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hyper::header::{AUTHORIZATION, HeaderMap, HeaderName, HeaderValue};
use secrecy::ExposeSecret as _;
use std::path::PathBuf;
use tokio_rustls::TlsConnector;

/// The headers that the node sets itself.
const OWN_HEADERS: [&str; 8] = [
    "accept",
    "authorization",
    "connection",
    "content-length",
    "content-type",
    "host",
    "transfer-encoding",
    "user-agent",
];

#[derive(Clone, Debug)]
pub enum PrometheusCredential {
    Bearer { token_file: PathBuf },
    Basic { user: String, password_file: PathBuf },
}

/// The errors are shown to users, so they name settings and no paths.
#[derive(Clone, Debug, Default)]
pub struct PrometheusAccess {
    credential: Option<PrometheusCredential>,
    /// `None` for the CAs of the system.
    ca_file: Option<PathBuf>,
    headers: HeaderMap,
}

impl PrometheusAccess {
    pub fn new(credential: Option<PrometheusCredential>, ca_file: Option<PathBuf>) -> Self {
        Self { credential, ca_file, headers: HeaderMap::new() }
    }

    /// Adds a header in the form `Name: value` to every query.
    pub fn add_header(&mut self, line: &str) -> Result<(), String> {
        let malformed = "each must have the form `Name: value`";
        let (name, value) = line.split_once(':').ok_or(malformed)?;
        let name = HeaderName::try_from(name).map_err(|_| malformed)?;
        if OWN_HEADERS.contains(&name.as_str()) {
            return Err(format!("the node sets the header {name} itself"));
        }
        let mut value = HeaderValue::try_from(value.trim()).map_err(|_| malformed)?;
        value.set_sensitive(true);
        self.headers.append(name, value);
        Ok(())
    }

    /// Why the CAs cannot be used now. Blocks on disk I/O.
    pub fn ca_fault(&self) -> Option<String> {
        self.tls().err()
    }

    /// Blocks on disk I/O.
    pub(crate) fn tls(&self) -> Result<Option<TlsConnector>, String> {
        self.ca_file.as_deref().map(trusting).transpose().map_err(|error| unusable("ca_file", error))
    }

    /// The headers with the present credential. Blocks on disk I/O.
    pub(crate) fn headers(&self) -> Result<HeaderMap, String> {
        let mut headers = self.headers.clone();
        let value = match &self.credential {
            None => return Ok(headers),
            Some(PrometheusCredential::Bearer { token_file }) => {
                let token = token(token_file).map_err(|error| unusable("bearer_token_file", error))?;
                format!("Bearer {}", token.expose_secret())
            }
            Some(PrometheusCredential::Basic { user, password_file }) => {
                let password =
                    password(password_file).map_err(|error| unusable("basic_password_file", error))?;
                format!("Basic {}", STANDARD.encode(format!("{user}:{}", password.expose_secret())))
            }
        };
        headers.insert(
            AUTHORIZATION,
            HeaderValue::try_from(value).map_err(|error| unusable("credential", error))?,
        );
        Ok(headers)
    }
}

fn unusable(setting: &str, error: impl std::fmt::Display) -> String {
    format!("the node cannot use the {setting} of the server: {error}")
}
