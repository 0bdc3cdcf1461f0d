//! The state stream: its protocol as curl reads it, and an instance whose node fails.

mod moves;
mod protocol;

use serde_json::{Value, json};
use testkit::{Answer, Project};

const READER: [&str; 2] = ["config:document:read", "fleet:instance:report"];
const MAY_REVEAL: &str = "config:secret:read";

/// Writes a config whose member `pin` is secret. `query` is empty or begins with `&`.
async fn seal(project: &Project, key: &str, query: &str) -> Answer {
    let body = json!({ "content": { "pin": 7 }, "secrets": ["/pin"] });
    let answer =
        project.client.put(&project.config(&format!("{key}?overwrite=true{query}"))).json(&body).send().await;
    assert_eq!(answer.code(), "");
    answer
}

/// Starts a rollout in the environment `default` that waits to be advanced. Returns its id.
async fn roll_out(project: &Project, mut operations: Value) -> u64 {
    for operation in operations.as_array_mut().expect("operations") {
        operation["environment"] = json!("default");
        operation["expected_version"] = json!("any");
    }
    let plan = json!({ "stages": [{ "bake_seconds": 0, "manual": true }], "guard_seconds": 600 });
    let body = json!({ "operations": operations, "plan": plan });
    let request = project.client.post(&project.path("/changes")).json(&body).send().await;
    let id = request.is(201).json()["id"].as_u64().expect("an id");
    step(project, id, "apply").await.is(200);
    id
}

async fn step(project: &Project, id: u64, step: &str) -> Answer {
    project.client.post(&project.path(&format!("/changes/{id}/{step}"))).send().await
}
