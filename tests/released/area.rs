//! A project of an archive that has one area of capabilities.

use crate::node::{DEADLINE, UpgradedNode};
use crate::users::{client, sign_in};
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

    /// Through a new session of the user `NAME@example.org`.
    pub async fn as_user(&self, name: &str) -> Self {
        let password = &self.node.archive.manifest.credentials.password;
        self.through(client(self.node, &sign_in(self.node, &format!("{name}@example.org"), password).await))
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

    pub async fn approve(&self, handle: &str) -> Answer {
        let change = self.change(handle);
        let body = json!({ "digest": self.get(&change).await["digest"] });
        self.project.client.post(&self.project.path(&format!("{change}/approvals"))).json(&body).send().await
    }

    pub async fn put(&self, environment: &str, key: &str, content: &Value) -> Answer {
        let path = self.project.path(&format!("/environments/{environment}/configs/{key}?overwrite=true"));
        self.project.client.put(&path).json(&json!({ "content": content })).send().await
    }

    /// The alerts of a kind, the newest first.
    pub async fn alerts(&self, kind: &str) -> Vec<Value> {
        let mut alerts = self.project.all(&self.project.path("/alerts")).await;
        alerts.retain(|alert| alert["kind"] == kind);
        alerts
    }

    pub async fn wait_for(&self, path: &str, member: &str, value: &Value) {
        let what = format!("{path} of {} has the {member} {value}", self.project.name);
        until(&what, DEADLINE, async || (self.get(path).await[member] == *value).then_some(())).await;
    }
}
