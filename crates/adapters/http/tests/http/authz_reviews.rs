//! The policy, the change request, the alert and the webhook that the authorisation matrix refers to.

use crate::support::{CONFIGS, Server};
use serde_json::Value;

/// Creates them, with `author` as the author of the request. Returns the values of their path parameters.
pub async fn populate(server: &Server, author: &Value) -> [(&'static str, String); 4] {
    let policy = "/api/v1/projects/demo/environments/default/policy";
    let freeze = r#"{"from":"2090-01-01T00:00:00Z","until":"2090-01-02T00:00:00Z","reason":"canary-reason"}"#;
    let rules = format!(r#"{{"approvals":0,"freezes":[{freeze}]}}"#);
    server.send("PUT", &format!("{policy}?emergency=canary-reason"), &[], &rules).await.is(200);
    let body = r#"{"content":{"v":"canary-document"},"message":"canary-message"}"#;
    let request =
        server.as_user(author, "PUT", &format!("{CONFIGS}/a?propose=true"), body).await.is(202).json();
    server.post("/api/v1/projects/demo/changes/1/comments", r#"{"text":"canary-comment"}"#).await.is(200);
    server
        .post("/api/v1/projects/demo/webhooks", r#"{"url":"https://hooks.example.com/canary-hook"}"#)
        .await
        .is(201);
    let digest = request["digest"].as_str().expect("a digest").to_owned();
    let first = || "1".to_owned();
    [("digest", digest), ("change", first()), ("alert", first()), ("webhook", first())]
}
