//! Stored secrets are revealed and stay sealed, a stored flag is evaluated, and purged versions are not reused.

use crate::area::ArchivedArea;
use serde_json::json;

pub async fn use_secrets(area: &ArchivedArea<'_>) {
    let application = area.with_token(&area.handles["api_key"]).project;
    let check = async |key: &str, member: &str, plaintext: &str| {
        let sealed = application.read(key).await["content"][member].to_string();
        assert!(sealed.starts_with("\"guardian:secret:"), "{key}: {sealed}");
        assert_eq!(application.read(&format!("{key}?reveal=true")).await["content"][member], plaintext);
    };
    check("db", "password", "second").await;
    // These writes name no secrets. The stored pointers and the stored schema do.
    for (key, status) in [("edited", 200), ("deleted", 201)] {
        area.put("default", key, &json!({ "password": "third" })).await.is(status);
        check(key, "password", "third").await;
    }
    area.project.create_bound("new", "mail", &json!({ "login": "fourth" })).await.is(201);
    check("new", "login", "fourth").await;
    if !area.node.is_restored {
        area.step("proposed", "apply").await.is(200);
        check("proposed", "password", "proposed").await;
    }
}

pub async fn evaluate_flag(area: &ArchivedArea<'_>) {
    let browser = area.with_token(&area.handles["api_key"]).project;
    let path = format!("/compat/ofrep/{}/default/ofrep/v1/evaluate/flags/cart", browser.name);
    for (plan, value) in [("pro", true), ("free", false)] {
        let call = browser.client.post(&path).undocumented().json(&json!({ "context": { "plan": plan } }));
        assert_eq!(call.send().await.is(200).json()["value"], value, "{plan}");
    }
    area.put("default", "cart", &json!({ "state": "ON" })).await.refused(422, "validation_failed");
}

pub async fn reuse_purged_key(area: &ArchivedArea<'_>) {
    let version = area.project.create_config("purged", &json!(1)).await.etag();
    assert!(version > 3, "the version {version} is used again");
}
