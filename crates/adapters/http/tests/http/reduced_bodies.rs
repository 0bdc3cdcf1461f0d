//! The permission to write is enough to change a project or to rotate an API key. The response then has placeholders.

use crate::support::{Answer, PROJECT, Server};
use axum::body::Body;
use domain::Permission;
use guardian_api::{CreatedApiKeyBody, ProjectBody};
use serde_json::json;

async fn send(server: &Server, secret: &str, method: &str, path: &str, body: &'static str) -> Answer {
    let headers = [("x-api-key", secret), ("content-type", "application/json")];
    server.raw(method, path, &headers, Body::from(body)).await.is(200)
}

#[tokio::test]
async fn a_writer_of_a_project_sees_only_what_it_has_set() {
    let server = Server::new().await;
    let stored = r#"{"display_name":"Secret","quotas":{"documents":77}}"#;
    assert_eq!(server.send("PATCH", PROJECT, &[], stored).await.is(200).json().get("withheld"), None);
    let secret = server.platform_key(1, &[Permission::ProjectWrite]);
    let changed = send(&server, &secret, "PATCH", PROJECT, r#"{"retention":{"versions":5}}"#).await;
    assert_eq!(changed.json()["withheld"], json!(["created_at", "display_name", "quotas"]));
    let seen: ProjectBody = serde_json::from_slice(&changed.body).expect("clients can read it");
    assert_eq!(
        (seen.display_name.as_str(), seen.quotas.documents, seen.retention.versions),
        ("", 0, Some(5))
    );

    let changed = send(&server, &secret, "PATCH", PROJECT, r#"{"display_name":"New"}"#).await.json();
    assert_eq!((&changed["display_name"], &changed["retention"]), (&json!("New"), &json!({})));
    let project = server.get(PROJECT).await.json();
    assert_eq!((&project["display_name"], &project["retention"]["versions"]), (&json!("New"), &json!(5)));
}

#[tokio::test]
async fn a_writer_of_api_keys_gets_the_new_secret_and_no_stored_value() {
    let server = Server::new().await;
    let key =
        r#"{"name":"Secret","permissions":["project:project:read"],"expires_at":"2100-01-01T00:00:00Z"}"#;
    let key = server.post(&format!("{PROJECT}/api-keys"), key).await.is(201).json();
    let secret = server.platform_key(1, &[Permission::KeyWrite, Permission::ProjectRead]);
    let path = format!("{PROJECT}/api-keys/{}/rotate", key["id"].as_str().expect("an id"));
    let rotated = send(&server, &secret, "POST", &path, "").await;
    assert!(rotated.json()["withheld"].as_array().is_some_and(|all| all.contains(&json!("name"))));
    let CreatedApiKeyBody { item, key, .. } =
        serde_json::from_slice(&rotated.body).expect("clients can read it");
    assert_eq!((item.name.as_str(), item.permissions.len(), item.expires_at), ("", 0, None));
    send(&server, key.expose(), "GET", PROJECT, "").await;
}
