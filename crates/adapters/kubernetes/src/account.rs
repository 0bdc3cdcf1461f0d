//! Requests to the Kubernetes API with the service account of the pod.

use crate::{Error, Result};
use reqwest::{Certificate, Client, Method, RequestBuilder, Response};
use serde_json::Value;
use std::path::{Path, PathBuf};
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
            std::fs::read_to_string(Self::pod_file(name)).map_err(|error| {
                Error::Failed(format!(
                    "{FILES}/{name} cannot be read: the command runs only in a pod: {error}"
                ))
            })
        };
        let server = Self::pod_server()?;
        let http = Client::builder()
            .no_proxy()
            .timeout(REQUEST_TIMEOUT)
            .tls_certs_only(Certificate::from_pem_bundle(read("ca.crt")?.as_bytes())?)
            .build()?;
        let namespace = read("namespace")?.trim().to_owned();
        let token = read("token")?.trim().to_owned();
        Ok(Self::new(http, server, namespace, token))
    }

    /// The URL of the API in a pod.
    pub(crate) fn pod_server() -> Result<String> {
        let variable =
            |name: &str| std::env::var(name).map_err(|_| Error::Failed(format!("{name} is not set")));
        let host = variable("KUBERNETES_SERVICE_HOST")?;
        let port = variable("KUBERNETES_SERVICE_PORT")?;
        let host = if host.contains(':') { format!("[{host}]") } else { host };
        Ok(format!("https://{host}:{port}"))
    }

    /// A file of the service account in a pod.
    pub(crate) fn pod_file(name: &str) -> PathBuf {
        Path::new(FILES).join(name)
    }

    /// A request for resources of the namespace. `group` is `api/v1` or `apis/GROUP/VERSION`.
    pub(crate) fn request(&self, method: Method, group: &str, path: &str) -> RequestBuilder {
        let url = format!("{}/{group}/namespaces/{}/{path}", self.server, self.namespace);
        let request = self.http.request(method, url);
        if self.token.is_empty() { request } else { request.bearer_auth(&self.token) }
    }
}

/// The body of a successful response. The error contains the kind and the name of the object, and the reason from
/// Kubernetes.
pub(crate) async fn answer(response: Response, kind: &str, name: &str) -> Result<Value> {
    let status = response.status();
    let body: Value = response.json().await.unwrap_or_default();
    if !status.is_success() {
        let text =
            format!("{kind} {name}: {status}: {}", body["message"].as_str().unwrap_or("no reason given"));
        let causes = body["details"]["causes"].as_array().into_iter().flatten();
        let causes = causes.filter_map(|cause| cause["reason"].as_str()).map(str::to_owned).collect();
        return Err(Error::Refused { status: status.as_u16(), causes, text });
    }
    Ok(body)
}

/// Fails unless the body is a stored object. A response that was cut off, or a page of a proxy, must count neither as
/// an empty object nor as a successful write.
pub(crate) fn stored_object(body: Value, kind: &str, name: &str) -> Result<Value> {
    if body["metadata"]["resourceVersion"].is_string() {
        return Ok(body);
    }
    Err(Error::Failed(format!("{kind} {name}: the response is incomplete, or is not from Kubernetes")))
}
