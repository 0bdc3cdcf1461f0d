//! Secret values: who gets which form, on every way of writing and reading. The canary test searches for leaks.

mod history;
mod layers;
mod plaintext;
mod reads;
mod schemas;
mod writes;

use crate::change_fixture::{Desk, MAY_PROPOSE, READ, WRITE, admin, config_path};
use serde_json::{Value, json};
use testkit::{Answer, Call, Project};

const DB: &str = "default/db";
const PREFIX: &str = "guardian:secret:v1:";
const MAY_REVEAL: &str = "config:secret:read";
const EDITOR: [&str; 9] = [
    READ,
    WRITE,
    MAY_PROPOSE,
    "config:document:delete",
    "config:schema:read",
    "config:schema:write",
    "config:contract:write",
    "project:environment:read",
    "project:environment:write",
];

/// An empty project as its administrator uses it, and as a caller who may do much, but not read secrets.
async fn desks() -> (Desk, Desk) {
    let owner = Desk(Project::create(admin().await).await);
    let editor = owner.key(&EDITOR).await.1;
    (owner, editor)
}

fn database(password: &str) -> Value {
    json!({ "host": "h", "pw": password })
}

impl Desk {
    fn seal(&self, config: &str, password: &str) -> Call {
        self.put_body(config, &json!({ "content": database(password), "secrets": ["/pw"] }), "")
    }

    async fn store(&self, config: &str, body: Value) -> Answer {
        self.put_body(config, &body, "").send().await
    }

    async fn merge(&self, config: &str, patch: Value, query: &str) -> Answer {
        let call = self.0.client.patch(&self.0.path(&format!("{}{query}", config_path(config))));
        call.if_any().text("application/merge-patch+json", patch.to_string()).send().await
    }

    async fn read(&self, config: &str, rest: &str) -> Answer {
        self.get(&format!("{}{rest}", config_path(config))).await
    }

    async fn revealed(&self, config: &str) -> Value {
        self.read(config, "/content?reveal=true").await.is(200).json()
    }

    async fn secrets(&self, config: &str) -> Value {
        self.read(config, "").await.is(200).json()["secrets"].take()
    }

    fn back_to(&self, config: &str, version: u64) -> Call {
        self.post(&format!("{}/rollback?secrets=restore", config_path(config)))
            .json(&json!({ "to_version": version }))
    }

    async fn new_schema(&self, name: &str, schema: Value) -> Value {
        self.post("/schemas").json(&json!({ "name": name, "schema": schema })).send().await.is(201).json()
    }

    /// Asserts that `/pw` is stored as ciphertext, and has this value.
    async fn assert_sealed(&self, config: &str, password: &str) {
        let stored = self.content(config).await;
        assert!(stored["pw"].as_str().is_some_and(|text| text.starts_with(PREFIX)), "{config}: {stored}");
        assert_eq!(self.revealed(config).await["pw"], password, "{config}");
    }
}
