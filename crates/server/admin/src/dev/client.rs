//! The API client of `guardian dev`. Every request may be repeated, because a busy machine can lose its response.

use super::folder::Admin;
use super::retry::{NodeReply, RETRY_PAUSE, send};
use crate::cluster_files::SHARED_MACHINE_REQUEST_TIMEOUT_MS;
use adapter_security::random_text;
use anyhow::Context as _;
use reqwest::{Certificate, StatusCode};
use serde_json::{Value, json};
use std::fmt::Display;
use std::path::Path;
use std::time::Duration;

/// Timeout of one attempt. It is longer than that of a node, which says why it gave up.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(SHARED_MACHINE_REQUEST_TIMEOUT_MS + 10_000);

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

    /// Waits until the node is ready.
    pub(super) async fn wait_until_ready(&self, url: &str) -> anyhow::Result<()> {
        send(self.http.get(format!("{url}/readyz")))
            .await?
            .json()
            .with_context(|| format!("{url} is not ready"))?;
        Ok(())
    }

    /// Creates something unless it exists. The retry of a request for an API key gets a conflict too, because the secret
    /// is shown only once.
    pub(super) async fn ensure(&self, url: &str, creation: &ApiCall) -> anyhow::Result<()> {
        let reply = self.send(url, Some(&self.key), creation).await?;
        if reply.status != StatusCode::CONFLICT {
            reply.json().with_context(|| format!("{} {}", creation.method, creation.path))?;
        }
        Ok(())
    }

    /// Creates the first administrator unless there are users.
    pub(super) async fn ensure_admin(&self, url: &str, admin: &Admin) -> anyhow::Result<()> {
        let body = json!({ "token": admin.token, "email": admin.email, "name": "Administrator",
            "password": admin.password });
        let reply = self.send(url, None, &ApiCall::new("POST", "/auth/bootstrap", body)).await?;
        // Forbidden: there are users already. Conflict: an attempt that timed out has just created this one.
        if !matches!(reply.status, StatusCode::FORBIDDEN | StatusCode::CONFLICT) {
            reply.json().context("cannot create the administrator")?;
        }
        Ok(())
    }

    /// Creates a user unless the address is taken, as it is after an attempt that timed out. Returns the user's id.
    pub(super) async fn ensure_user(&self, url: &str, new: &Value) -> anyhow::Result<String> {
        let reply = self.send(url, Some(&self.key), &ApiCall::new("POST", "/users", new)).await?;
        let user = if reply.status == StatusCode::CONFLICT {
            let users = self.call(url, Some(&self.key), &ApiCall::new("GET", "/users", Value::Null)).await?;
            let mut users = users["items"].as_array().into_iter().flatten();
            let same = users.find(|user| user["email"] == new["email"]);
            same.with_context(|| format!("the address {} is taken", new["email"]))?.clone()
        } else {
            reply.json()?
        };
        user["id"].as_str().map(str::to_owned).context("a user has no id")
    }

    /// The id of the leader; waits until there is one. `None` if `http.admin_networks` excludes this machine.
    pub(super) async fn leader_id(&self, url: &str) -> anyhow::Result<Option<String>> {
        loop {
            let reply =
                self.send(url, Some(&self.key), &ApiCall::new("GET", "/cluster", Value::Null)).await?;
            if reply.status == StatusCode::FORBIDDEN {
                return Ok(None);
            }
            if reply.status == StatusCode::UNAUTHORIZED {
                anyhow::bail!("the administrator key was replaced: write its current secret into admin.key");
            }
            match reply.json()?.get("leader_id").context("the response has no leader_id")? {
                Value::Null => tokio::time::sleep(RETRY_PAUSE).await,
                Value::String(id) => return Ok(Some(id.clone())),
                id => return Ok(Some(id.to_string())),
            }
        }
    }

    /// Sends a request with this API key or access token, or without a credential, and returns its JSON.
    pub(super) async fn call(
        &self,
        url: &str,
        credential: Option<&str>,
        call: &ApiCall,
    ) -> anyhow::Result<Value> {
        let reply = self.send(url, credential, call).await?;
        reply.json().with_context(|| format!("{} {}", call.method, call.path))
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
        let call = ApiCall::new("GET", format!("/projects/{name}"), Value::Null);
        let reply = self.send(url, Some(&self.key), &call).await?;
        if reply.status == StatusCode::NOT_FOUND {
            return Ok(false);
        }
        reply.json().with_context(|| format!("cannot read the project {name}"))?;
        Ok(true)
    }

    pub(super) fn key(&self) -> &str {
        &self.key
    }

    async fn send(&self, url: &str, credential: Option<&str>, call: &ApiCall) -> anyhow::Result<NodeReply> {
        let ApiCall { method, path, body } = call;
        let mut request = self.http.request(method.parse()?, format!("{url}/api/v1{path}"));
        if let Some(credential) = credential {
            request = request.bearer_auth(credential);
        }
        if body != "null" {
            request = request.header("content-type", "application/json").body(body.clone());
        }
        if *method != "GET" {
            request = request.header("idempotency-key", format!("dev-{}", random_text()));
        }
        send(request).await
    }
}
