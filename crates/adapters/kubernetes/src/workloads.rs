//! Restarts a workload by changing an annotation of its pod template. Its controller then replaces the pods.

use crate::account::{ServiceAccount, answer, stored_object};
use crate::config_maps::FIELD_MANAGER;
use crate::{Error, Result};
use reqwest::Method;
use reqwest::header::CONTENT_TYPE;
use serde_json::{Value, json};
use std::fmt;

const APPS: &str = "apis/apps/v1";
/// The kinds, with their API groups.
const KINDS: [(&str, &str); 4] = [
    ("deployment", APPS),
    ("statefulset", APPS),
    ("daemonset", APPS),
    ("rollout", "apis/argoproj.io/v1alpha1"),
];
/// Maximum length of the name of an object.
const NAME_BYTES_MAX: usize = 253;

/// A `Deployment`, `StatefulSet` or `DaemonSet`, or a `Rollout` of Argo.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct KubernetesWorkload {
    pub(crate) kind: &'static str,
    group: &'static str,
    name: String,
}

impl KubernetesWorkload {
    /// Reads `KIND/NAME`, with the kind in any letter case.
    pub fn parse(text: &str) -> Result<Self> {
        let known = text.split_once('/').filter(|(_, name)| is_object_name(name)).and_then(|(kind, name)| {
            let (kind, group) = KINDS.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(kind))?;
            Some(Self { kind, group, name: name.to_owned() })
        });
        known.ok_or_else(|| {
            Error::Failed(format!(
                "{text:?} is not deployment/NAME, statefulset/NAME, daemonset/NAME or rollout/NAME"
            ))
        })
    }
}

impl fmt::Display for KubernetesWorkload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.kind, self.name)
    }
}

impl ServiceAccount {
    /// Gives the pod template of a workload an annotation. Returns whether that was a change. Never creates a workload.
    pub async fn annotate_pods(&self, workload: &KubernetesWorkload, key: &str, value: &str) -> Result<bool> {
        let KubernetesWorkload { kind, group, name } = workload;
        let path = format!("{kind}s/{name}");
        let spec = &self.workload(workload).await?["spec"];
        // Argo takes a rollout that has both a reference and a template for invalid.
        if spec["workloadRef"].is_object() {
            return Err(Error::Failed(format!(
                "{workload} has a workloadRef: name that deployment in `restart` instead"
            )));
        }
        if spec["template"]["metadata"]["annotations"][key] == value {
            return Ok(false);
        }
        let body = json!({ "spec": { "template": { "metadata": { "annotations": { key: value } } } } });
        let request = self.request(Method::PATCH, group, &format!("{path}?fieldManager={FIELD_MANAGER}"));
        let request = request.header(CONTENT_TYPE, "application/merge-patch+json").body(body.to_string());
        stored_object(answer(request.send().await?, kind, name).await?, kind, name).map(|_| true)
    }

    pub(crate) async fn workload(&self, workload: &KubernetesWorkload) -> Result<Value> {
        let KubernetesWorkload { kind, group, name } = workload;
        let response = self.request(Method::GET, group, &format!("{kind}s/{name}")).send().await?;
        stored_object(answer(response, kind, name).await?, kind, name)
    }
}

/// Whether the text is a DNS subdomain (RFC 1123), as the names of most objects must be.
pub fn is_object_name(text: &str) -> bool {
    let is_label = |label: &str| {
        !label.is_empty()
            && !label.starts_with('-')
            && !label.ends_with('-')
            && label.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
    };
    text.len() <= NAME_BYTES_MAX && text.split('.').all(is_label)
}
