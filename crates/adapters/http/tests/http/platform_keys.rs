//! API keys of the platform, and permissions that cannot apply.

use crate::support::{Answer, CONFIGS, Server};
use axum::body::Body;
use serde_json::{Value, json};

const KEYS: &str = "/api/v1/api-keys";
const PROJECT_KEYS: &str = "/api/v1/projects/demo/api-keys";
const READ: &str = "config:document:read";
const STATUS: &str = "cluster:member:read";

fn request(permissions: &[&str]) -> String {
    json!({ "name": "k", "permissions": permissions }).to_string()
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a text")
}

/// Sends a request with the secret of a created or rotated key.
async fn by(server: &Server, key: &Value, method: &str, path: &str, body: &str) -> Answer {
    let mut headers = vec![("x-api-key", text(&key["key"]))];
    if !body.is_empty() {
        headers.push(("content-type", "application/json"));
    }
    server.raw(method, path, &headers, Body::from(body.to_owned())).await
}

#[tokio::test]
async fn a_narrow_key_does_its_job_and_no_other() {
    let server = Server::with_users().await;
    let jobs = [
        ("audit:record:read", "GET", "/api/v1/audit", "", 200),
        (STATUS, "GET", "/api/v1/cluster", "", 200),
        ("project:project:create", "POST", "/api/v1/projects", r#"{"name":"new"}"#, 201),
        ("project:key:read", "GET", KEYS, "", 200),
        (READ, "GET", CONFIGS, "", 200),
    ];
    for (held, ..) in jobs {
        let key = server.post(KEYS, &request(&[held])).await.is(201).json();
        assert_eq!(key["project"], Value::Null);
        for (needed, method, path, body, status) in jobs {
            by(&server, &key, method, path, body).await.is(if needed == held { status } else { 403 });
        }
    }
}

#[tokio::test]
async fn a_key_hands_on_only_what_it_has() {
    let server = Server::new().await;
    let key = server.post(KEYS, &request(&["project:key:write", READ])).await.is(201).json();
    by(&server, &key, "POST", PROJECT_KEYS, &request(&[READ])).await.is(201);
    by(&server, &key, "POST", KEYS, &request(&[STATUS])).await.is_problem(403, "grant_exceeds_own");
    let own = format!("{KEYS}/{}/permissions", text(&key["id"]));
    let more = json!({ "permissions": [STATUS] }).to_string();
    by(&server, &key, "POST", &own, &more).await.is_problem(403, "grant_exceeds_own");
}

#[tokio::test]
async fn the_only_administrator_key_is_rotated_but_not_revoked() {
    let server = Server::new().await;
    let listed = server.get(KEYS).await.is(200).json();
    let path = format!("{KEYS}/{}", text(&listed["items"][0]["id"]));
    server.send("DELETE", &path, &[], "").await.is_problem(409, "last_administrator");
    let rotated = server.post(&format!("{path}/rotate?overlap_seconds=0"), "").await.is(200).json();
    server.get(&path).await.is(401);
    by(&server, &rotated, "GET", &path, "").await.is(200);
}

#[tokio::test]
async fn a_permission_that_cannot_apply_is_refused_or_named() {
    let server = Server::new().await;
    let in_prod = |permissions: &[&str]| {
        json!({ "name": "k", "permissions": permissions, "environments": ["prod"] }).to_string()
    };
    let more = json!({ "permissions": [STATUS] }).to_string();
    let limited = server.post(KEYS, &in_prod(&[READ])).await.is(201).json();

    let proposals = server.test.node.proposals();
    for refused in [
        server.post(KEYS, &in_prod(&[READ, STATUS])).await,
        server.post(&format!("{KEYS}/{}/permissions", text(&limited["id"])), &more).await,
    ] {
        assert!(text(&refused.is(422).json()["detail"]).contains("cluster:member:read cannot apply"));
    }
    assert_eq!(server.test.node.proposals(), proposals);

    let plain = server.post(PROJECT_KEYS, &request(&[READ])).await.is(201);
    assert!(!plain.headers.contains_key("guardian-warning"));
    let grant = format!("{PROJECT_KEYS}/{}/permissions", text(&plain.json()["id"]));
    for warned in [
        server.post(PROJECT_KEYS, &request(&[READ, STATUS])).await.is(201),
        server.post(&grant, &more).await.is(204),
    ] {
        let warning = "cluster:member:read cannot apply within a project, only in a platform API key";
        assert_eq!(warned.headers["guardian-warning"], warning);
    }
}

#[tokio::test]
async fn a_project_key_without_a_usable_permission_gets_a_warning_and_can_be_extended() {
    let server = Server::new().await;

    let created = server.post(PROJECT_KEYS, &request(&[STATUS])).await.is(201);
    let warning = "cluster:member:read cannot apply within a project, only in a platform API key";
    assert_eq!(created.headers["guardian-warning"], warning);

    let key = format!("{PROJECT_KEYS}/{}", text(&created.json()["id"]));
    server.post(&format!("{key}/permissions"), &json!({ "permissions": [READ] }).to_string()).await.is(204);
    assert_eq!(server.get(&key).await.is(200).json()["permissions"], json!([STATUS, READ]));
}
