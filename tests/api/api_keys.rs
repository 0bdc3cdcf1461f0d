//! API keys: the secret is shown once, and revocation applies immediately on every node.

use crate::fixture::{cluster, everywhere, project};
use serde_json::{Value, json};
use testkit::{Options, Project, TestClient, TestCluster};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

/// Reads a config; returns status and code.
async fn reads(client: &TestClient, path: &str) -> (u16, String) {
    let answer = client.get(path).send().await;
    (answer.status, answer.code())
}

async fn check_refused(project: &Project, body: Value, status: u16, code: &str) {
    project.client.post(&project.path("/api-keys")).json(&body).send().await.refused(status, code);
}

#[tokio::test]
async fn the_secret_is_returned_once() {
    let project = project().await;
    let body = json!({ "name": "reader", "permissions": ["config:document:read"] });
    let (made, _) = project.create_key(&body).await;
    let secret = made["key"].as_str().expect("a secret");
    assert!(secret.starts_with("gdn_") && secret.len() >= 40, "the form of a key");
    assert!(secret.starts_with(made["prefix"].as_str().expect("a prefix")));
    let one = project.path(&format!("/api-keys/{}", made["id"].as_str().expect("an id")));
    for path in [one, project.path("/api-keys")] {
        let answer = project.client.get(&path).send().await.is(200);
        assert!(!answer.text().contains(secret), "{path} shows the secret");
        assert!(answer.text().contains("reader"));
    }
    for node in 0..cluster().await.size() {
        assert!(!cluster().await.node(node).log_text().contains(secret), "the log shows the secret");
    }
}

#[tokio::test]
async fn both_headers_accept_a_key() {
    let project = project().await;
    let (_, client) =
        project.create_key(&json!({ "name": "k", "permissions": ["project:project:read"] })).await;
    client.get(&project.path("")).send().await.is(200);
    let anonymous = client.anonymous();
    anonymous.get(&project.path("")).header("X-API-Key", cluster().await.admin_key()).send().await.is(200);
    let two = client.get(&project.path("")).header("X-API-Key", "gdn_key_other").send().await;
    two.refused(400, "conflicting_credentials");
}

#[tokio::test]
async fn requests_without_a_valid_key_are_refused() {
    let project = project().await;
    let path = project.path("");
    let anonymous = project.client.anonymous();
    let answer = anonymous.get(&path).send().await;
    assert_eq!(answer.header("www-authenticate"), Some("Bearer"));
    answer.refused(401, "unauthenticated");
    for wrong in ["x", "gdn_key_0123456789abcdefghijABCDEFGHIJxyzXYZ", ""] {
        project.client.with_key(wrong).get(&path).send().await.refused(401, "unauthenticated");
    }
    anonymous.get(&path).header("Authorization", "Basic YTpi").send().await.refused(401, "unauthenticated");
}

#[tokio::test]
async fn a_revoked_key_is_refused_by_every_node_at_once() {
    let project = project().await;
    project.create_config("a", &json!(1)).await;
    let path = project.config("a");
    for revoker in everywhere().await {
        let body = json!({ "name": "k", "permissions": ["config:document:read", "config:document:write"] });
        let (made, client) = project.create_key(&body).await;
        let secret = made["key"].as_str().expect("a secret");
        let with_key: Vec<_> = everywhere().await.iter().map(|node| node.with_key(secret)).collect();
        for client in &with_key {
            assert_eq!(reads(client, &path).await.0, 200);
        }
        let one = project.path(&format!("/api-keys/{}", made["id"].as_str().expect("an id")));
        revoker.delete(&one).send().await.is(204);
        for client in &with_key {
            assert_eq!(reads(client, &path).await, (401, "unauthenticated".to_owned()));
            let write = client.put(&path).if_any().json(&json!({ "content": 2 })).send().await;
            write.refused(401, "unauthenticated");
        }
        drop(client);
        revoker.get(&one).send().await.refused(404, "api_key_not_found");
        revoker.delete(&one).send().await.refused(404, "api_key_not_found");
    }
    assert_eq!(project.read("a").await["version"], 1);
}

#[tokio::test]
async fn a_key_that_has_already_expired_is_not_created() {
    let project = project().await;
    let past =
        json!({ "name": "k", "permissions": ["config:document:read"], "expires_at": "2020-01-01T00:00:00Z" });
    check_refused(&project, past, 422, "invalid_body").await;
}

#[tokio::test]
async fn invalid_requests_for_api_keys_are_refused() {
    let project = project().await;
    let read = ["config:document:read"];
    check_refused(&project, json!({ "name": "k", "permissions": [] }), 422, "invalid_body").await;
    check_refused(&project, json!({ "name": "k", "permissions": ["config:*"] }), 422, "invalid_body").await;
    check_refused(&project, json!({ "name": "", "permissions": read }), 422, "invalid_body").await;
    check_refused(&project, json!({ "permissions": read }), 422, "invalid_body").await;
    check_refused(
        &project,
        json!({ "name": "k", "permissions": read, "role": "admin" }),
        422,
        "unknown_field",
    )
    .await;
    let prefix = json!({ "name": "k", "permissions": read, "key_prefixes": ["!"] });
    check_refused(&project, prefix, 422, "invalid_body").await;
    let when = json!({ "name": "k", "permissions": read, "expires_at": "soon" });
    check_refused(&project, when, 422, "invalid_body").await;
    let many: Vec<String> = (0..65).map(|n| format!("e{n}")).collect();
    let many = json!({ "name": "k", "permissions": read, "environments": many });
    check_refused(&project, many, 422, "invalid_body").await;
}

#[tokio::test]
async fn a_rotation_replaces_the_secret() {
    let project = project().await;
    let body = json!({ "name": "ci", "permissions": ["config:document:read", "project:key:read", "project:key:write"] });
    let (made, old) = project.create_key(&body).await;
    let path = project.path(&format!("/api-keys/{}/rotate", made["id"].as_str().expect("an id")));
    let tried = project.client.post(&format!("{path}?dry_run=true")).send().await.is(200).json();
    assert_eq!(tried["key"], "");
    old.get(&project.configs("")).send().await.is(200);
    let now = format!("{path}?overlap_seconds=0");
    let rotated = project.client.post(&now).send().await.is(200).json();
    assert_eq!((&rotated["id"], &rotated["permissions"]), (&made["id"], &made["permissions"]));
    assert_ne!(rotated["key"], made["key"]);
    let new = old.with_key(rotated["key"].as_str().expect("the key is shown"));
    for client in everywhere().await {
        let at = |secret: &TestClient| {
            client.with_key(secret.key().expect("a key")).get(&project.configs("")).send()
        };
        at(&new).await.is(200);
        at(&old).await.refused(401, "unauthenticated");
    }
    // A key may rotate itself. It may not rotate a key that has more permissions.
    let again = new.post(&now).send().await.is(200).json();
    let newest = old.with_key(again["key"].as_str().expect("the key is shown"));
    new.get(&project.configs("")).send().await.refused(401, "unauthenticated");
    let (strong, _) =
        project.create_key(&json!({ "name": "x", "permissions": ["config:document:write"] })).await;
    let path = project.path(&format!("/api-keys/{}/rotate", strong["id"].as_str().expect("an id")));
    newest.post(&path).send().await.refused(403, "grant_exceeds_own");
    let gone = project.path("/api-keys/nothing/rotate");
    project.client.post(&gone).send().await.refused(404, "api_key_not_found");
}

#[tokio::test]
async fn a_request_that_began_before_a_rotation_cannot_create_a_key() {
    // The node must still wait for the body when the rotation has ended.
    let node = TestCluster::with(Options { nodes: 1, ..Options::default() }.patient()).await;
    let project = Project::create(node.client(0)).await;
    let (made, leaked) =
        project.create_key(&json!({ "name": "ci", "permissions": ["project:key:write"] })).await;
    let body = json!({ "name": "backdoor", "permissions": ["project:key:write"] }).to_string();
    let address = leaked.url().trim_start_matches("http://");
    let head = format!(
        "POST {} HTTP/1.1\r\nHost: {address}\r\nX-API-Key: {}\r\nContent-Type: application/json\r\n\
         Content-Length: {}\r\nExpect: 100-continue\r\nConnection: close\r\n\r\n",
        project.path("/api-keys"),
        leaked.key().expect("a key"),
        body.len()
    );
    let mut sender = TcpStream::connect(address).await.expect("the node listens");
    sender.write_all(head.as_bytes()).await.expect("the node reads");
    // The node asks for the body after it has authenticated the request.
    let mut proceed = *b"HTTP/1.1 100 Continue\r\n\r\n";
    sender.read_exact(&mut proceed).await.expect("the node responds");
    assert!(proceed.starts_with(b"HTTP/1.1 100"));

    let rotate = format!("/api-keys/{}/rotate?overlap_seconds=0", made["id"].as_str().expect("an id"));
    project.client.post(&project.path(&rotate)).send().await.is(200);

    sender.write_all(body.as_bytes()).await.expect("the node reads");
    let mut response = String::new();
    sender.read_to_string(&mut response).await.expect("the node responds");
    assert!(response.starts_with("HTTP/1.1 401"), "{response}");
    assert_eq!(project.all(&project.path("/api-keys")).await.len(), 1);
}

#[tokio::test]
async fn holders_add_permissions_and_concurrent_additions_lose_nothing() {
    let project = project().await;
    let (made, own) = project.create_key(&json!({ "name": "k", "permissions": ["project:key:write"] })).await;
    let path = project.path(&format!("/api-keys/{}", made["id"].as_str().expect("an id")));
    let grant = |by: &testkit::TestClient, permission: &str, query: &str| {
        by.post(&format!("{path}/permissions{query}")).json(&json!({ "permissions": [permission] })).send()
    };
    grant(&own, "config:secret:read", "").await.refused(403, "grant_exceeds_own");
    grant(&project.client, "config:secret:read", "?dry_run=true").await.is(200);
    let wanted = ["config:document:read", "config:schema:read", "project:key:read", "project:key:write"];
    let [a, b, c, d] = wanted.map(|permission| grant(&project.client, permission, ""));
    for answer in <[_; 4]>::from(tokio::join!(a, b, c, d)) {
        answer.is(204);
    }
    assert_eq!(own.get(&path).send().await.is(200).json()["permissions"], json!(wanted));
}
