//! The API client of `guardian dev`.

use super::folder::Admin;
use anyhow::{Context as _, bail};
use reqwest::{Certificate, Method, RequestBuilder, StatusCode};
use serde_json::{Value, json};
use std::fmt::Display;
use std::path::Path;
use std::time::Duration;

/// Timeout of one request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// Pause before a retry.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// A request to the API.
#[derive(Debug)]
pub(super) struct ApiCall {
    method: &'static str,
    /// The path below `/api/v1`.
    path: String,
    /// JSON text; `null` for no body.
    body: String,
}

impl ApiCall {
    pub(super) fn new(method: &'static str, path: impl Into<String>, body: impl Display) -> Self {
        Self { method, path: path.into(), body: body.to_string() }
    }
}

/// A client with the administrator key.
#[derive(Debug)]
pub(super) struct AdminClient {
    http: reqwest::Client,
    key: String,
}

impl AdminClient {
    /// `ca_file` is the CA certificate of the nodes, if they use TLS.
    pub(super) fn new(key: &str, ca_file: Option<&Path>) -> anyhow::Result<Self> {
        let mut http = reqwest::Client::builder().no_proxy().timeout(REQUEST_TIMEOUT);
        if let Some(file) = ca_file {
            http = http.tls_certs_only(Certificate::from_pem_bundle(&user_files::fs::read_pem(file)?)?);
        }
        Ok(Self { http: http.build()?, key: key.to_owned() })
    }

    /// Waits until the node is ready. The caller sets the timeout.
    pub(super) async fn wait_until_ready(&self, url: &str) {
        let probe = format!("{url}/readyz");
        while !self.http.get(&probe).send().await.is_ok_and(|response| response.status().is_success()) {
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    /// Creates the project unless it exists.
    pub(super) async fn ensure_project(&self, url: &str, name: &str) -> anyhow::Result<()> {
        loop {
            let response =
                self.request(Method::POST, url, "/projects").json(&json!({ "name": name })).send().await?;
            match response.status() {
                StatusCode::CREATED | StatusCode::CONFLICT => return Ok(()),
                // The leader may change during the start. The request is idempotent.
                StatusCode::SERVICE_UNAVAILABLE | StatusCode::GATEWAY_TIMEOUT => {
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
                status => bail!("cannot create the project {name}: {status}: {}", response.text().await?),
            }
        }
    }

    /// Creates the first administrator unless there are users.
    pub(super) async fn ensure_admin(&self, url: &str, admin: &Admin) -> anyhow::Result<()> {
        let body = json!({ "token": admin.token, "email": admin.email, "name": "Administrator",
            "password": admin.password });
        let path = format!("{url}/api/v1/auth/bootstrap");
        loop {
            let response = self.http.post(&path).json(&body).send().await?;
            match response.status() {
                // Forbidden: there are users already.
                StatusCode::CREATED | StatusCode::FORBIDDEN => return Ok(()),
                StatusCode::SERVICE_UNAVAILABLE => tokio::time::sleep(RETRY_PAUSE).await,
                status => bail!("cannot create the administrator: {status}: {}", response.text().await?),
            }
        }
    }

    /// The id of the leader; waits until there is one. `None` if `http.admin_networks` excludes this machine.
    pub(super) async fn leader_id(&self, url: &str) -> anyhow::Result<Option<String>> {
        loop {
            let response = self.request(Method::GET, url, "/cluster").send().await?;
            if response.status() == StatusCode::FORBIDDEN {
                return Ok(None);
            }
            let cluster: Value = response.error_for_status()?.json().await?;
            match cluster.get("leader_id").context("the response has no leader_id")? {
                Value::Null => tokio::time::sleep(RETRY_PAUSE).await,
                Value::String(id) => return Ok(Some(id.clone())),
                id => return Ok(Some(id.to_string())),
            }
        }
    }

    /// Sends a request with this API key or access token, or without a credential, and returns its JSON. It is
    /// repeated after a 503, which changes nothing.
    pub(super) async fn call(
        &self,
        url: &str,
        credential: Option<&str>,
        call: &ApiCall,
    ) -> anyhow::Result<Value> {
        let ApiCall { method, path, body } = call;
        loop {
            let mut request = self.http.request(method.parse()?, format!("{url}/api/v1{path}"));
            if let Some(credential) = credential {
                request = request.bearer_auth(credential);
            }
            if body != "null" {
                request = request.header("content-type", "application/json").body(body.clone());
            }
            let response = request.send().await?;
            match response.status() {
                StatusCode::SERVICE_UNAVAILABLE => tokio::time::sleep(RETRY_PAUSE).await,
                StatusCode::NO_CONTENT => return Ok(Value::Null),
                status if status.is_success() => return Ok(response.json().await?),
                status => bail!("{method} {path}: {status}: {}", response.text().await?),
            }
        }
    }

    /// Signs a user in, and returns the access token. Fails if the user has a second factor.
    pub(super) async fn sign_in(&self, url: &str, email: &str, password: &str) -> anyhow::Result<String> {
        let body = json!({ "email": email, "password": password, "device": "guardian dev" });
        let signed = self.call(url, None, &ApiCall::new("POST", "/auth/login", body)).await?;
        signed["access_token"].as_str().map(str::to_owned).context("the user has a second factor")
    }

    /// A code that signs the administrator in once.
    pub(super) async fn sign_in_code(&self, url: &str, admin: &Admin) -> anyhow::Result<String> {
        let token = self.sign_in(url, &admin.email, &admin.password).await?;
        let made = self.call(url, Some(&token), &ApiCall::new("POST", "/auth/codes", Value::Null)).await?;
        made["code"].as_str().map(str::to_owned).context("the response has no code")
    }

    /// Whether the project exists.
    pub(super) async fn has_project(&self, url: &str, name: &str) -> anyhow::Result<bool> {
        let status = self.request(Method::GET, url, &format!("/projects/{name}")).send().await?.status();
        Ok(status != StatusCode::NOT_FOUND)
    }

    pub(super) fn key(&self) -> &str {
        &self.key
    }

    fn request(&self, method: Method, url: &str, path: &str) -> RequestBuilder {
        self.http.request(method, format!("{url}/api/v1{path}")).bearer_auth(&self.key)
    }
}
