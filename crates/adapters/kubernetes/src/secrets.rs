//! The Secrets of a namespace.

use crate::account::{ServiceAccount, answer};
use crate::{Error, Result};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use reqwest::header::CONTENT_TYPE;
use reqwest::{Method, RequestBuilder, StatusCode};
use serde_json::json;
use std::collections::BTreeMap;

/// The Secrets of the namespace of an account.
#[derive(Debug)]
pub struct SecretsApi(pub ServiceAccount);

/// A Secret that exists.
pub struct StoredSecret {
    name: String,
    data: BTreeMap<String, String>,
    /// The `resourceVersion` at the time of the read. It is sent with a change, so that Kubernetes refuses the change
    /// if the Secret was modified meanwhile.
    version: String,
}

impl std::fmt::Debug for StoredSecret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("StoredSecret").field("name", &self.name).finish_non_exhaustive()
    }
}

impl StoredSecret {
    /// The names of the entries.
    pub fn keys(&self) -> impl Iterator<Item = &str> {
        self.data.keys().map(String::as_str)
    }

    /// The text of an entry.
    pub fn text(&self, key: &str) -> Result<&str> {
        let text = self.data.get(key).map(String::as_str);
        text.ok_or_else(|| Error::Failed(format!("the Secret {} has no entry {key}", self.name)))
    }
}

impl SecretsApi {
    /// A Secret; `None` if it does not exist.
    pub async fn get(&self, name: &str) -> Result<Option<StoredSecret>> {
        let response = self.request(Method::GET, &format!("/{name}")).send().await?;
        if response.status() == StatusCode::NOT_FOUND {
            return Ok(None);
        }
        let body = answer(response, "Secret", name).await?;
        let mut data = BTreeMap::new();
        for (key, value) in body["data"].as_object().into_iter().flatten() {
            let bytes = STANDARD.decode(value.as_str().unwrap_or_default()).ok();
            let text = bytes.and_then(|bytes| String::from_utf8(bytes).ok());
            data.insert(
                key.clone(),
                text.ok_or_else(|| {
                    Error::Failed(format!("the entry {key} of the Secret {name} is not text"))
                })?,
            );
        }
        let version = body["metadata"]["resourceVersion"].as_str().unwrap_or_default().to_owned();
        Ok(Some(StoredSecret { name: name.to_owned(), data, version }))
    }

    /// Creates a Secret. Fails if it exists.
    pub async fn create(&self, name: &str, kind: &str, entries: &[(&str, &str)]) -> Result<()> {
        let labels = json!({ "app.kubernetes.io/managed-by": "guardian" });
        let body = json!({ "apiVersion": "v1", "kind": "Secret", "type": kind, "stringData": object(entries),
            "metadata": { "name": name, "labels": labels } });
        answer(self.request(Method::POST, "").json(&body).send().await?, "Secret", name).await?;
        Ok(())
    }

    /// Replaces some entries. Fails if the Secret has changed since it was read.
    pub async fn change(&self, secret: &StoredSecret, entries: &[(&str, &str)]) -> Result<()> {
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
