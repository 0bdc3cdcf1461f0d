//! A project of an archive that has one area of capabilities.

use crate::node::{DEADLINE, UpgradedNode};
use serde_json::{Value, json};
use testkit::{Answer, Project, TestClient, until};

/// Paths are below the project.
#[derive(Debug)]
pub struct ArchivedArea<'a> {
    pub node: &'a UpgradedNode,
    pub project: Project,
    /// The ids and credentials that the released program gave out.
    pub handles: &'a Value,
}

impl<'a> ArchivedArea<'a> {
    /// With the administrator key.
    pub fn new(node: &'a UpgradedNode, name: String) -> Self {
        let handles = node.archive.manifest.handles.get(&name).expect("the archive has the project");
        Self { node, project: Project { client: node.admin(), name }, handles }
    }

    pub fn through(&self, client: TestClient) -> Self {
        Self { project: self.project.through(client), ..*self }
    }

    pub fn with_token(&self, token: &Value) -> Self {
        self.through(self.node.admin().with_key(token.as_str().expect("a token")))
    }

    /// The path of the change request with this handle.
    pub fn change(&self, handle: &str) -> String {
        format!("/changes/{}", self.handles[handle])
    }

    pub async fn get(&self, path: &str) -> Value {
        self.project.client.get(&self.project.path(path)).send().await.is(200).json()
    }

    pub async fn post(&self, path: &str) -> Answer {
        self.project.client.post(&self.project.path(path)).send().await
    }

    /// Takes a step of a change request, such as `apply`.
    pub async fn step(&self, handle: &str, step: &str) -> Answer {
        self.post(&format!("{}/{step}", self.change(handle))).await
    }

    pub async fn put(&self, environment: &str, key: &str, content: &Value) -> Answer {
        let path = self.project.path(&format!("/environments/{environment}/configs/{key}?overwrite=true"));
        self.project.client.put(&path).json(&json!({ "content": content })).send().await
    }

    pub async fn wait_for(&self, path: &str, member: &str, value: &Value) {
        let what = format!("{path} of {} has the {member} {value}", self.project.name);
        until(&what, DEADLINE, async || (self.get(path).await[member] == *value).then_some(())).await;
    }
}
