//! The `ConfigMap`s of a namespace, written by server-side apply.

use crate::account::{ServiceAccount, answer, stored_object};
use crate::{Error, Result};
use reqwest::header::CONTENT_TYPE;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

const KIND: &str = "ConfigMap";
/// The name under which Kubernetes records the fields that Guardian owns.
pub(crate) const FIELD_MANAGER: &str = "guardian";

/// A `ConfigMap` that exists.
#[derive(Clone, Debug, Default)]
pub struct StoredConfigMap {
    pub data: BTreeMap<String, String>,
    pub annotations: BTreeMap<String, String>,
    /// The keys that other managers own through server-side apply. An edit or a patch does not count.
    pub applied_by_others: BTreeSet<String>,
    /// The `resourceVersion` at the time of the read.
    pub version: String,
}

/// All fields of a `ConfigMap` that Guardian owns. Kubernetes removes those that an earlier apply had in addition.
#[derive(Debug)]
pub struct ConfigMapApply<'a> {
    pub name: &'a str,
    pub data: &'a BTreeMap<String, String>,
    pub annotations: BTreeMap<&'a str, String>,
    /// The `resourceVersion` that the `ConfigMap` must still have.
    pub version: Option<&'a str>,
    /// Whether fields are taken from other managers.
    pub force: bool,
}

impl ServiceAccount {
    /// A `ConfigMap`; `None` if it does not exist.
    pub async fn config_map(&self, name: &str) -> Result<Option<StoredConfigMap>> {
        let response = self.request(Method::GET, "api/v1", &format!("configmaps/{name}")).send().await?;
        if response.status() == StatusCode::NOT_FOUND {
            return Ok(None);
        }
        let body = stored_object(answer(response, KIND, name).await?, KIND, name)?;
        let metadata = &body["metadata"];
        let managers = metadata["managedFields"].as_array().into_iter().flatten();
        let appliers =
            managers.filter(|manager| manager["operation"] == "Apply" && manager["manager"] != FIELD_MANAGER);
        let fields = appliers.filter_map(|manager| manager["fieldsV1"]["f:data"].as_object()).flatten();
        Ok(Some(StoredConfigMap {
            data: texts(&body["data"]),
            annotations: texts(&metadata["annotations"]),
            applied_by_others: fields
                .filter_map(|(field, _)| field.strip_prefix("f:"))
                .map(str::to_owned)
                .collect(),
            version: metadata["resourceVersion"].as_str().unwrap_or_default().to_owned(),
        }))
    }

    /// Creates or changes a `ConfigMap`. Fails with the status 409 if it has another version, or if another manager
    /// owns a field with another value.
    pub async fn apply_config_map(&self, apply: &ConfigMapApply<'_>) -> Result<()> {
        let ConfigMapApply { name, data, annotations, version, force } = apply;
        let metadata = json!({ "name": name, "annotations": annotations });
        let mut body = json!({ "apiVersion": "v1", "kind": KIND, "metadata": metadata });
        if !data.is_empty() {
            body["data"] = json!(data);
        }
        if let Some(version) = version {
            body["metadata"]["resourceVersion"] = json!(version);
        }
        let path = format!("configmaps/{name}?fieldManager={FIELD_MANAGER}&force={force}");
        let request = self.request(Method::PATCH, "api/v1", &path);
        let request = request.header(CONTENT_TYPE, "application/apply-patch+yaml").body(as_yaml(&body));
        stored_object(answer(request.send().await?, KIND, name).await?, KIND, name).map(drop)
    }
}

impl Error {
    /// Whether an apply was refused because other managers own its fields.
    pub fn is_field_conflict(&self) -> bool {
        matches!(self, Self::Refused { causes, .. } if causes.iter().any(|cause| cause == "FieldManagerConflict"))
    }
}

fn texts(object: &Value) -> BTreeMap<String, String> {
    let members = object.as_object().into_iter().flatten();
    members.filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned()))).collect()
}

/// JSON that a YAML parser reads as the same value. The server parses an apply as YAML, which refuses some characters
/// of JSON strings, and takes others for line breaks.
fn as_yaml(body: &Value) -> String {
    let mut text = String::new();
    for c in body.to_string().chars() {
        if matches!(c, '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}') {
            // Writing to a string cannot fail.
            let _ = write!(text, "\\u{:04x}", u32::from(c));
        } else {
            text.push(c);
        }
    }
    text
}
