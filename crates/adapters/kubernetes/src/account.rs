//! Requests to the Kubernetes API with the service account of the pod.

use crate::{Error, Result};
use reqwest::{Certificate, Client, Method, RequestBuilder, Response};
use serde_json::Value;
use std::path::Path;
use std::time::Duration;

/// The files of the service account.
const FILES: &str = "/var/run/secrets/kubernetes.io/serviceaccount";
/// Timeout of one request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// A service account and the address of the Kubernetes API.
pub struct ServiceAccount {
    http: Client,
    /// The URL of the API, without a path.
    server: String,
    namespace: String,
    token: String,
}

impl std::fmt::Debug for ServiceAccount {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ServiceAccount").field("namespace", &self.namespace).finish_non_exhaustive()
    }
}

impl ServiceAccount {
    /// `server` is the URL of the API, without a path.
    pub fn new(http: Client, server: String, namespace: String, token: String) -> Self {
        Self { http, server, namespace, token }
    }

    /// The account and the namespace of the pod in which this process runs.
    pub fn of_pod() -> Result<Self> {
        let read = |name: &str| {
            std::fs::read_to_string(Path::new(FILES).join(name)).map_err(|error| {
                Error::Failed(format!(
                    "{FILES}/{name} cannot be read: the command runs only in a pod: {error}"
                ))
            })
        };
        let variable =
            |name: &str| std::env::var(name).map_err(|_| Error::Failed(format!("{name} is not set")));
        let (host, port) = (variable("KUBERNETES_SERVICE_HOST")?, variable("KUBERNETES_SERVICE_PORT")?);
        let host = if host.contains(':') { format!("[{host}]") } else { host };
        let http = Client::builder()
            .no_proxy()
            .timeout(REQUEST_TIMEOUT)
            .tls_certs_only(Certificate::from_pem_bundle(read("ca.crt")?.as_bytes())?)
            .build()?;
        let (namespace, token) = (read("namespace")?.trim().to_owned(), read("token")?.trim().to_owned());
        Ok(Self::new(http, format!("https://{host}:{port}"), namespace, token))
    }

    /// A request for resources of the namespace. `group` is `api/v1` or `apis/GROUP/VERSION`.
    pub(crate) fn request(&self, method: Method, group: &str, path: &str) -> RequestBuilder {
        let url = format!("{}/{group}/namespaces/{}/{path}", self.server, self.namespace);
        self.http.request(method, url).bearer_auth(&self.token)
    }
}

/// The body of a successful response. The error contains the kind and the name of the object, and the reason from
/// Kubernetes.
pub(crate) async fn answer(response: Response, kind: &str, name: &str) -> Result<Value> {
    let status = response.status();
    let body: Value = response.json().await.unwrap_or_default();
    if !status.is_success() {
        return Err(Error::Failed(format!(
            "{kind} {name}: {status}: {}",
            body["message"].as_str().unwrap_or("no reason given")
        )));
    }
    Ok(body)
}
