//! Restarts a workload by changing an annotation of its pod template. Its controller then replaces the pods.

use crate::account::{ServiceAccount, answer, stored_object};
use crate::config_maps::FIELD_MANAGER;
use crate::{Error, Result};
use reqwest::Method;
use reqwest::header::CONTENT_TYPE;
use serde_json::json;
use std::fmt;

const GROUP: &str = "apis/apps/v1";
const KINDS: [&str; 3] = ["deployment", "statefulset", "daemonset"];
/// Maximum length of the name of an object.
const NAME_BYTES_MAX: usize = 253;

/// A `Deployment`, `StatefulSet` or `DaemonSet`.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct KubernetesWorkload {
    kind: &'static str,
    name: String,
}

impl KubernetesWorkload {
    /// Reads `KIND/NAME`, with the kind in any letter case.
    pub fn parse(text: &str) -> Result<Self> {
        let known = text.split_once('/').filter(|(_, name)| is_object_name(name)).and_then(|(kind, name)| {
            let kind = KINDS.into_iter().find(|known| known.eq_ignore_ascii_case(kind))?;
            Some(Self { kind, name: name.to_owned() })
        });
        known.ok_or_else(|| {
            Error::Failed(format!("{text:?} is not deployment/NAME, statefulset/NAME or daemonset/NAME"))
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
        let KubernetesWorkload { kind, name } = workload;
        let path = format!("{kind}s/{name}");
        let found = answer(self.request(Method::GET, GROUP, &path).send().await?, kind, name).await?;
        if stored_object(found, kind, name)?["spec"]["template"]["metadata"]["annotations"][key] == value {
            return Ok(false);
        }
        let body = json!({ "spec": { "template": { "metadata": { "annotations": { key: value } } } } });
        let request = self.request(Method::PATCH, GROUP, &format!("{path}?fieldManager={FIELD_MANAGER}"));
        let request = request.header(CONTENT_TYPE, "application/merge-patch+json").body(body.to_string());
        stored_object(answer(request.send().await?, kind, name).await?, kind, name).map(|_| true)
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
