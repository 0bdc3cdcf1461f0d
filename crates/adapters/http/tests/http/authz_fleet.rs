//! The instance, the contract, the enrolment and the rollout that the authorisation matrix refers to.

use crate::support::{CONFIGS, PROJECT, Server};
use application::jobs::{JobBoard, JobTime};
use application::ports::Clock as _;
use serde_json::json;
use std::time::Duration;

const INSTANCE: &str = "/api/v1/projects/demo/environments/default/instances/web-1";

/// Creates the instance, its join token and a trust rule. Returns the values of their path parameters.
pub async fn populate(server: &Server) -> [(&'static str, String); 4] {
    let report =
        r#"{"boot_id":"b","applied_revision":1,"rejected":[{"key":"a","reason":"canary-rejection"}]}"#;
    server.send("PUT", INSTANCE, &[], report).await.is(204);
    let token =
        server.post(&format!("{PROJECT}/join-tokens"), r#"{"name":"canary-join"}"#).await.is(201).json();
    let enrolment = json!({ "token": token["token"], "instance": "web-1", "public_key": "k" });
    server.post("/api/v1/auth/enrol", &enrolment.to_string()).await.is(200);
    let rule = json!({ "name": "ci", "issuer": "https://ci.example.com", "audience": "canary-join",
        "claims": { "sub": "s" }, "permissions": ["config:document:read"] });
    server.post(&format!("{PROJECT}/trust-rules"), &rule.to_string()).await.is(201);
    let id = token["id"].as_str().expect("an id");
    [("instance", "web-1"), ("consumer", "proxy"), ("join_token", id), ("trust_rule", "ci")]
        .map(|(name, value)| (name, value.to_owned()))
}

/// Registers the contract. Only its own operations have it, because it forbids the deletion of its config.
pub async fn register(server: &Server) {
    let contract = r#"{"schema":{"title":"canary-contract"}}"#;
    server.send("PUT", &format!("{CONFIGS}/a/contracts/proxy"), &[], contract).await.is(200);
}

/// Starts a rollout, whose manual first stage can be released. Returns the id of its request.
pub async fn roll(server: &Server) -> String {
    let put = json!({ "op": "put", "environment": "default", "key": "b", "content": "canary-document",
        "expected_version": 0 });
    let body = json!({ "operations": [put], "plan": { "stages": [{ "bake_seconds": 0, "manual": true }] } });
    let id =
        server.post(&format!("{PROJECT}/changes"), &body.to_string()).await.is(201).json()["id"].to_string();
    server.post(&format!("{PROJECT}/changes/{id}/apply"), "").await.is(200);
    // The leader places the cohort a moment after the start.
    let mut job = server.test.application.rollouts.job();
    for seconds in [5, 10] {
        server.test.clock.advance(5000);
        let now = server.test.clock.now();
        let uptime = Duration::from_secs(seconds);
        let time = JobTime { now, uptime, rested: uptime, term: Some(1) };
        job.run(time, &JobBoard::default().add("rollouts")).await.expect("the job succeeds");
    }
    id
}

/// Submits a request, and ends it with this verb. Returns its id.
pub async fn end(server: &Server, verb: &str) -> String {
    server.create("b", r#""canary-document""#).await;
    let proposed =
        server.put("b?propose=true", ("if-match", "*"), r#"{"content":["canary-document"]}"#).await;
    let id = proposed.is(202).json()["id"].to_string();
    server.post(&format!("{PROJECT}/changes/{id}/{verb}"), "").await.is(200);
    id
}
