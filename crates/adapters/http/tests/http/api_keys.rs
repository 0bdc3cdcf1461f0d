//! API keys: rotation with an overlap, a key that reads itself, and the keys of deactivated users. Also what a key may
//! read after its environment is deleted and created again.

use crate::support::{Answer, PROJECT, Server};
use application::identity::{Identity, IdentityRules};
use application::ports::identity::{IdentityError, KeyUseStore};
use async_trait::async_trait;
use axum::body::Body;
use domain::{ApiKeyId, KeyRef, ProjectName, Timestamp};
use serde_json::{Value, json};
use std::sync::Arc;

const KEYS: &str = "/api/v1/projects/demo/api-keys";
const ME: &str = "/api/v1/auth/me";

fn text(value: &Value) -> String {
    value.as_str().expect("a text").to_owned()
}

/// Creates a key of the project; returns its id and its secret.
async fn key(server: &Server, body: &Value) -> (String, String) {
    let made = server.post(KEYS, &body.to_string()).await.is(201).json();
    (text(&made["id"]), text(&made["key"]))
}

async fn by(server: &Server, secret: &str, path: &str) -> Answer {
    server.raw("GET", path, &[("x-api-key", secret)], Body::empty()).await
}

#[tokio::test]
async fn the_end_of_a_secret_lists_what_its_key_leaves_behind() {
    let server = Server::new().await;
    let permissions =
        ["config:document:read", "config:document:write", "change:request:propose", "project:key:write"];
    let (id, secret) = key(&server, &json!({ "name": "leaked", "permissions": permissions })).await;
    let send = async |method: &str, path: &str, body: Value| {
        let headers = [("x-api-key", secret.as_str()), ("content-type", "application/json")];
        server.raw(method, path, &headers, Body::from(body.to_string())).await
    };
    let planted =
        send("POST", KEYS, json!({ "name": "planted", "permissions": permissions })).await.is(201).json();
    let assistant = send("POST", KEYS, json!({ "name": "helper", "assistant": true })).await.is(201).json();
    let proposal = format!("{PROJECT}/environments/default/configs/a?overwrite=true&propose=true");
    send("PUT", &proposal, json!({ "content": 1 })).await.is(202);

    let state = async || server.get(&format!("{PROJECT}/changes/1")).await.is(200).json()["state"].take();
    let rotate = format!("{KEYS}/{id}/rotate?overlap_seconds=");
    assert_eq!(server.post(&format!("{rotate}60"), "").await.is(200).json().get("remaining"), None);
    assert_eq!(state().await, "open");

    let remaining = json!([{ "kind": "api_key", "id": format!("demo/{}", text(&planted["id"])) }]);
    let rotated = server.post(&format!("{rotate}0"), "").await.is(200).json();
    assert_eq!((&rotated["withdrawn"], &rotated["remaining"]), (&json!(["demo/changes/1"]), &remaining));
    assert_eq!(state().await, "withdrawn");
    by(&server, &text(&assistant["key"]), ME).await.is_problem(401, "unauthenticated");

    let revoked = server.send("DELETE", &format!("{KEYS}/{id}"), &[], "").await.is(200);
    assert_eq!(revoked.json(), json!({ "remaining": remaining }));
}

#[tokio::test]
async fn a_key_for_one_prefix_does_not_read_the_reason_of_an_emergency_change() {
    let server = Server::new().await;
    let write = format!("{PROJECT}/environments/default/configs/pay.card?overwrite=true&emergency=leaked");
    server.send("PUT", &write, &[], r#"{"content":1}"#).await.is(201);

    let permissions = ["config:document:read", "project:environment:read"];
    for (prefixes, is_shown) in [(json!(["web."]), false), (Value::Null, true)] {
        let body = json!({ "name": "k", "permissions": permissions, "key_prefixes": prefixes });
        let (_, secret) = key(&server, &body).await;
        let alerts = by(&server, &secret, &format!("{PROJECT}/alerts")).await.is(200).json();
        assert_eq!(text(&alerts["items"][0]["message"]).contains("leaked"), is_shown, "{alerts}");
    }
}

#[tokio::test]
async fn both_secrets_of_a_rotated_key_are_valid_during_the_overlap() {
    let server = Server::new().await;
    let (id, first) = key(&server, &json!({ "name": "k", "permissions": ["project:project:read"] })).await;
    let rotate = async |query: &str| {
        text(&server.post(&format!("{KEYS}/{id}/rotate{query}"), "").await.is(200).json()["key"])
    };
    let second = rotate("").await;
    by(&server, &first, PROJECT).await.is(200);
    by(&server, &second, PROJECT).await.is(200);
    let me = by(&server, &first, ME).await.is(200).json();
    assert_eq!(me["secret_expires_at"], me["api_key"]["previous_secret_expires_at"]);
    assert!(me["secret_expires_at"].is_string(), "{me}");
    assert_eq!(by(&server, &second, ME).await.is(200).json()["secret_expires_at"], Value::Null);
    server.test.clock.advance(24 * 60 * 60 * 1000 - 1);
    by(&server, &first, PROJECT).await.is(200);
    server.test.clock.advance(1);
    by(&server, &first, PROJECT).await.is_problem(401, "unauthenticated");
    let third = rotate("?overlap_seconds=60").await;
    let fourth = rotate("?overlap_seconds=0").await;
    for ended in [&first, &second, &third] {
        by(&server, ended, PROJECT).await.is_problem(401, "unauthenticated");
    }
    by(&server, &fourth, PROJECT).await.is(200);
    let long = server.post(&format!("{KEYS}/{id}/rotate?overlap_seconds=2592001"), "").await;
    assert_eq!(long.is_problem(400, "invalid_parameter")["parameter"], "overlap_seconds");
}

#[tokio::test]
async fn a_key_can_read_its_own_permissions_and_expiry() {
    let server = Server::new().await;
    let body = json!({
        "name": "k", "permissions": ["config:document:read"], "environments": ["default"],
        "key_prefixes": ["app."], "expires_at": "2099-01-01T00:00:00Z",
    });
    let (id, secret) = key(&server, &body).await;
    let me = by(&server, &secret, ME).await.is(200).json();
    let own = &me["api_key"];
    assert_eq!((&own["id"], &own["project"]), (&json!(id), &json!("demo")));
    assert_eq!(own["permissions"], json!(["config:document:read"]));
    assert_eq!((&own["environments"], &own["key_prefixes"]), (&json!(["default"]), &json!(["app."])));
    assert_eq!(own["expires_at"], "2099-01-01T00:00:00.000Z");
    assert_eq!(me["secret_expires_at"], own["expires_at"]);
}

#[tokio::test]
async fn a_deactivation_lists_the_keys_of_the_user_and_can_revoke_them() {
    let server = Server::with_users().await;
    let id = server.new_user("ann@example.com", Some(("admin", "projects/demo"))).await;
    let signed = server.login("ann@example.com").await;
    let body = r#"{"name":"k","permissions":["project:key:write","project:project:read"]}"#;
    let first = server.as_user(&signed, "POST", KEYS, body).await.is(201).json();
    let secret = text(&first["key"]);
    let headers = [("x-api-key", secret.as_str()), ("content-type", "application/json")];
    let second =
        server.raw("POST", KEYS, &headers, Body::from(body.replace("\"k\"", "\"l\""))).await.is(201).json();
    let made = format!("/api/v1/users/{id}/api-keys");
    let listed = server.get(&made).await.is(200).json();
    let ids = |keys: &Value| -> Vec<String> {
        let mut ids: Vec<String> =
            keys.as_array().expect("a list").iter().map(|key| text(&key["id"])).collect();
        ids.sort();
        ids
    };
    let mut both = vec![text(&first["id"]), text(&second["id"])];
    both.sort();
    assert_eq!(ids(&listed["active"]), both, "the list includes keys that the user's key created");
    let by_maker = server.get(&format!("{KEYS}?created_by=user:{id}")).await.is(200).json();
    assert_eq!(ids(&by_maker["items"]), [text(&first["id"])]);

    let gone = server.send("DELETE", &format!("/api/v1/users/{id}"), &[], "").await.is(200).json();
    assert_eq!((&gone["api_keys"]["revoked"], ids(&gone["api_keys"]["active"])), (&json!(0), both));
    by(&server, &secret, PROJECT).await.is(200);
    let body = r#"{"status":"deactivated","revoke_api_keys":true}"#;
    let gone = server.send("PATCH", &format!("/api/v1/users/{id}"), &[], body).await.is(200).json();
    assert_eq!(gone["api_keys"], json!({ "revoked": 2, "active": [], "more": 0 }));
    by(&server, &secret, PROJECT).await.is_problem(401, "unauthenticated");
    let user = format!("/api/v1/users/{id}");
    let alone = r#"{"revoke_api_keys":true}"#;
    let wrong = server.send("PATCH", &user, &[], alone).await;
    assert_eq!(wrong.is_problem(422, "invalid_body")["field"], "revoke_api_keys");
}

#[tokio::test]
async fn a_recreated_environment_hides_the_earlier_one() {
    let server = Server::new().await;
    let prod = format!("{PROJECT}/environments/prod");
    let create = async || server.post(&format!("{PROJECT}/environments"), r#"{"name":"prod"}"#).await.is(201);
    create().await;
    let narrow = json!({ "name": "k", "permissions": ["config:document:read"], "environments": ["prod"] });
    let (_, secret) = key(&server, &narrow).await;
    let config = format!("{prod}/configs/a");
    let put = async |content: &str| {
        let body = format!(r#"{{"content":{{"v":"{content}"}}}}"#);
        server.send("PUT", &config, &[("if-none-match", "*")], &body).await.is(201)
    };
    let made = put("canary").await;
    let revision = made.header("guardian-revision").to_owned();
    by(&server, &secret, &config).await.is(200);
    server.send("DELETE", &config, &[("if-match", "*")], "").await.is(204);
    server.send("DELETE", &prod, &[], "").await.is(204);
    create().await;
    by(&server, &secret, &config).await.is_problem(403, "forbidden");
    let (_, secret) = key(&server, &narrow).await;
    for path in [
        format!("{config}/history"),
        format!("{config}/history/1"),
        format!("{config}?version=1"),
        format!("{config}?revision={revision}"),
        format!("{config}/diff"),
    ] {
        assert_eq!(by(&server, &secret, &path).await.status, 404, "{path}");
    }
    let listed = by(&server, &secret, &format!("{prod}/configs?revision={revision}&include=content")).await;
    assert_eq!(listed.is(200).json()["items"], json!([]));
    put("new").await;
    let history = by(&server, &secret, &format!("{config}/history")).await.is(200).json();
    assert_eq!(history["items"].as_array().map(Vec::len), Some(1), "{history}");
    by(&server, &secret, &format!("{config}/history/1")).await.is_problem(404, "version_not_found");
}

#[tokio::test]
async fn exports_and_searches_of_the_audit_are_audited() {
    let server = Server::with_users().await;
    server.get(&format!("{PROJECT}/export")).await.is(200);
    server.get(&format!("{PROJECT}/environments/default/export")).await.is(200);
    server.get(&format!("{PROJECT}/audit?outcome=denied")).await.is(200);
    server.send("GET", "/api/v1/audit", &[("accept", "text/csv")], "").await.is(200);
    for (action, resource) in [
        ("project.export", "demo"),
        ("environment.export", "demo/default"),
        ("audit.read", "demo"),
        ("audit.export", "platform"),
    ] {
        let query = format!("/api/v1/audit?action={action}&resource={resource}");
        let found = server.get(&query).await.is(200).json();
        assert_eq!(found["items"].as_array().map(Vec::len), Some(1), "{action}: {found}");
    }
}

#[tokio::test]
async fn a_key_shows_when_it_was_last_used() {
    let server = Server::with_users().await;
    let (id, secret) = key(&server, &json!({ "name": "k", "permissions": ["project:project:read"] })).await;
    let (other, _) = key(&server, &json!({ "name": "l", "permissions": ["project:project:read"] })).await;
    let used = async |id: &str| {
        let read = server.get(&format!("{KEYS}/{id}")).await.is(200).json();
        let listed = server.get(KEYS).await.is(200).json();
        let items = listed["items"].as_array().expect("a list");
        let listed = items.iter().find(|item| item["id"] == id).expect("the key is listed");
        assert_eq!(read["last_used_at"], listed["last_used_at"]);
        read["last_used_at"].clone()
    };
    assert_eq!(used(&id).await, Value::Null);
    by(&server, &secret, PROJECT).await.is(200);
    let first = text(&used(&id).await);
    assert_eq!(used(&other).await, Value::Null);
    server.test.clock.advance(299_000);
    by(&server, &secret, PROJECT).await.is(200);
    assert_eq!(used(&id).await, first, "the time is accurate to five minutes");
    server.test.clock.advance(1000);
    by(&server, &secret, PROJECT).await.is(200);
    let second = text(&used(&id).await);
    assert!(second > first, "{second}");
}

#[tokio::test]
async fn the_last_uses_are_shared_by_nodes_and_survive_an_outage() {
    let server = Server::with_users().await;
    let (id, secret) = key(&server, &json!({ "name": "k", "permissions": ["project:project:read"] })).await;
    let identity = server.identity();
    identity.store.set_unavailable(true);
    by(&server, &secret, PROJECT).await.is(200);
    let path = format!("{KEYS}/{id}");
    assert_eq!(server.get(&path).await.is(200).json()["last_used_at"], Value::Null);
    identity.services.key_uses.save().await.expect_err("the database is unavailable");
    identity.store.set_unavailable(false);
    let elsewhere = Identity::new(&server.test.ports, identity.ports.clone(), IdentityRules::default());
    let project = ProjectName::parse("demo").expect("a name");
    let keys: Vec<_> = server.test.node.state().api_keys(Some(&project)).cloned().collect();
    assert_eq!(elsewhere.key_uses.last(&keys).await, [None]);
    assert_eq!(
        identity.services.key_uses.save().await.expect("the database is available again"),
        2,
        "the key and the administrator's key"
    );
    assert_eq!(identity.services.key_uses.save().await.expect("the second save succeeds"), 0);
    let used = elsewhere.key_uses.last(&keys).await;
    assert!(used[0].is_some(), "{used:?}");
}

/// A store that never responds.
struct Silent;

#[async_trait]
impl KeyUseStore for Silent {
    async fn save(&self, _: &[(KeyRef, Timestamp)]) -> Result<(), IdentityError> {
        std::future::pending().await
    }

    async fn last(
        &self,
        _: Option<&ProjectName>,
        _: &ApiKeyId,
        _: &ApiKeyId,
    ) -> Result<Vec<(ApiKeyId, Timestamp)>, IdentityError> {
        std::future::pending().await
    }

    async fn prune(&self, _: Timestamp, _: u32) -> Result<u64, IdentityError> {
        std::future::pending().await
    }
}

#[tokio::test(start_paused = true)]
async fn lists_of_api_keys_wait_at_most_a_second_for_the_last_uses() {
    let mut server = Server::with_users().await;
    let (id, _) = key(&server, &json!({ "name": "k", "permissions": ["project:project:read"] })).await;
    server.replace_ports(|ports| ports.key_uses = Arc::new(Silent));
    for path in [KEYS.to_owned(), format!("{KEYS}/{id}")] {
        let began = tokio::time::Instant::now();
        server.get(&path).await.is(200);
        assert!(began.elapsed() < std::time::Duration::from_millis(1100), "{path}: {:?}", began.elapsed());
    }
}
