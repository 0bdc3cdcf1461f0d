//! Access to the Kubernetes API for a process that outlives its token and the certificate of the server.

use crate::account::ServiceAccount;
use crate::{Error, Result};
use reqwest::redirect::Policy;
use reqwest::{Certificate, Client, Url};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The address of the Kubernetes API, and the files with the token and the CA certificates.
#[derive(Clone, Debug)]
pub struct ApiServerAccess {
    /// Without it, requests have no credential, as for `kubectl proxy`.
    pub token_file: Option<PathBuf>,
    /// Without it, the certificates of the machine are trusted.
    pub ca_file: Option<PathBuf>,
    /// The URL of the API, without a final `/`.
    server: String,
    /// Timeout of one request.
    timeout: Duration,
    /// The client, and the text of the CA file with which it was built.
    http: Option<(Option<String>, Client)>,
}

impl ApiServerAccess {
    /// The API and the service account of the pod in which this process runs.
    pub fn of_pod(timeout: Duration) -> Result<Self> {
        let token_file = Some(ServiceAccount::pod_file("token"));
        let ca_file = Some(ServiceAccount::pod_file("ca.crt"));
        Ok(Self { token_file, ca_file, ..Self::at(&ServiceAccount::pod_server()?, timeout)? })
    }

    /// The API at a URL. Plain HTTP is accepted only for this machine, because requests carry the token.
    pub fn at(server: &str, timeout: Duration) -> Result<Self> {
        let url = Url::parse(server).map_err(|error| Error::Failed(format!("not a URL: {error}")))?;
        let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
        let is_local = host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback());
        if url.scheme() != "https" && !(url.scheme() == "http" && is_local) {
            return Err(Error::Failed(
                "the URL needs https://, or http:// with a loopback address".to_owned(),
            ));
        }
        let has_user = !url.username().is_empty() || url.password().is_some();
        if has_user || url.query().is_some() || url.fragment().is_some() {
            return Err(Error::Failed("the URL must not have a user, a query or a fragment".to_owned()));
        }
        let server = url.as_str().trim_end_matches('/').to_owned();
        Ok(Self { token_file: None, ca_file: None, server, timeout, http: None })
    }

    /// The namespace of the pod in which this process runs.
    pub fn pod_namespace() -> Result<String> {
        read(&ServiceAccount::pod_file("namespace"))
    }

    /// An account with the present content of the files. Connections are reused while the CA file stays the same.
    pub fn account(&mut self, namespace: &str) -> Result<ServiceAccount> {
        let token = self.token_file.as_deref().map(read).transpose()?.unwrap_or_default();
        if !token.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(Error::Failed("the token file must contain one token and nothing else".to_owned()));
        }
        let authorities = self.ca_file.as_deref().map(read).transpose()?;
        let http = match &self.http {
            Some((known, http)) if *known == authorities => http.clone(),
            _ => self.client(authorities.as_deref())?,
        };
        self.http = Some((authorities, http.clone()));
        Ok(ServiceAccount::new(http, self.server.clone(), namespace.to_owned(), token))
    }

    fn client(&self, authorities: Option<&str>) -> Result<Client> {
        // With HTTP/1, a timeout closes the connection. With HTTP/2, later requests would use the dead connection too.
        let builder =
            Client::builder().no_proxy().http1_only().redirect(Policy::none()).timeout(self.timeout);
        let builder = match authorities.map(|text| Certificate::from_pem_bundle(text.as_bytes())) {
            Some(Ok(certificates)) if !certificates.is_empty() => builder.tls_certs_only(certificates),
            Some(_) => return Err(Error::Failed("the CA file contains no certificate in PEM".to_owned())),
            None if self.server.starts_with("http:") => builder.tls_certs_only(Vec::new()),
            None => builder,
        };
        Ok(builder.build()?)
    }
}

/// The text of a file, without the white space around it.
fn read(path: &Path) -> Result<String> {
    match std::fs::read_to_string(path) {
        Ok(text) if text.trim().is_empty() => Err(Error::Failed(format!("{} is empty", path.display()))),
        Ok(text) => Ok(text.trim().to_owned()),
        Err(error) => Err(Error::Failed(format!("{} cannot be read: {error}", path.display()))),
    }
}
