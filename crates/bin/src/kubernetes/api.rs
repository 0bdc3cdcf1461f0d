//! The Secrets of a namespace.

use super::account::{ServiceAccount, answer};
use anyhow::Context as _;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use reqwest::header::CONTENT_TYPE;
use reqwest::{Method, RequestBuilder, StatusCode};
use serde_json::json;
use std::collections::BTreeMap;

/// The Secrets of the namespace of an account.
pub(super) struct SecretsApi(pub(super) ServiceAccount);

/// A Secret that exists.
pub(super) struct StoredSecret {
    name: String,
    data: BTreeMap<String, String>,
    /// The `resourceVersion` at the time of the read. It is sent with a change, so that Kubernetes refuses the change
    /// if the Secret was modified meanwhile.
    version: String,
}

impl StoredSecret {
    /// The text of an entry.
    pub(super) fn text(&self, key: &str) -> anyhow::Result<&str> {
        let text = self.data.get(key).map(String::as_str);
        text.with_context(|| format!("the Secret {} has no entry {key}", self.name))
    }
}

impl SecretsApi {
    /// A Secret; `None` if it does not exist.
    pub(super) async fn get(&self, name: &str) -> anyhow::Result<Option<StoredSecret>> {
        let response = self.request(Method::GET, &format!("/{name}")).send().await?;
        if response.status() == StatusCode::NOT_FOUND {
            return Ok(None);
        }
        let body = answer(response, "Secret", name).await?;
        let mut data = BTreeMap::new();
        for (key, value) in body["data"].as_object().into_iter().flatten() {
            let bytes = STANDARD.decode(value.as_str().unwrap_or_default())?;
            data.insert(key.clone(), String::from_utf8(bytes)?);
        }
        let version = body["metadata"]["resourceVersion"].as_str().unwrap_or_default().to_owned();
        Ok(Some(StoredSecret { name: name.to_owned(), data, version }))
    }

    /// Creates a Secret. Fails if it exists.
    pub(super) async fn create(
        &self,
        name: &str,
        kind: &str,
        entries: &[(&str, &str)],
    ) -> anyhow::Result<()> {
        let labels = json!({ "app.kubernetes.io/managed-by": "guardian" });
        let body = json!({ "apiVersion": "v1", "kind": "Secret", "type": kind, "stringData": object(entries),
            "metadata": { "name": name, "labels": labels } });
        answer(self.request(Method::POST, "").json(&body).send().await?, "Secret", name).await?;
        Ok(())
    }

    /// Replaces some entries. Fails if the Secret has changed since it was read.
    pub(super) async fn change(&self, secret: &StoredSecret, entries: &[(&str, &str)]) -> anyhow::Result<()> {
        let body =
            json!({ "stringData": object(entries), "metadata": { "resourceVersion": secret.version } });
        let request = self.request(Method::PATCH, &format!("/{}", secret.name));
        let request = request.header(CONTENT_TYPE, "application/merge-patch+json").body(body.to_string());
        answer(request.send().await?, "Secret", &secret.name).await?;
        Ok(())
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.0.request(method, "api/v1", &format!("secrets{path}"))
    }
}

fn object(entries: &[(&str, &str)]) -> BTreeMap<String, String> {
    entries.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
}
