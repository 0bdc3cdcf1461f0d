//! The security webhook continues at its stored cursor, and stored personal values can be erased.

use crate::keys::write_private;
use crate::node::UpgradedNode;
use crate::receiver::Receiver;
use crate::users::post;
use serde_json::json;

const SECRET: &str = "whsec_dGhlIHNlY3VyaXR5IHdlYmhvb2sgb2YgdGhlIHRlc3Q=";

pub async fn start_with_security_webhook(node: &UpgradedNode) {
    let receiver = Receiver::keeping(is_of_released_kind).await;
    let file = node.archive.path("security-webhook.secret");
    write_private(&file, SECRET);
    node.start_with(&[
        ("GUARDIAN__EGRESS__SECURITY_WEBHOOK_URL", receiver.url.clone()),
        ("GUARDIAN__EGRESS__SECURITY_WEBHOOK_SECRET_FILE", file.display().to_string()),
    ])
    .await;
    let event = receiver.first_event(&json!([SECRET])).await;
    assert_eq!(event["number"], node.archive.manifest.handles["users"]["undelivered_record"], "{event}");
}

/// Whether the release sent such an event too. It sent no changes of rights.
fn is_of_released_kind(body: &str) -> bool {
    let event: serde_json::Value = serde_json::from_str(body).expect("JSON");
    event["type"].as_str().expect("a type").starts_with("auth.") || event["data"]["outcome"] != "success"
}

/// `erin` is erased in the archive, and `paul` is erased now. Each has signed in and made a change.
pub async fn erase_user(node: &UpgradedNode) {
    let admin = node.admin();
    let manifest = &node.archive.manifest;
    let path = |name: &str| {
        format!("/api/v1/users/{}/personal-data", manifest.handles["users"][name].as_str().expect("an id"))
    };
    let values = async |name: &str| {
        let export = admin.get(&path(name)).send().await.is(200).json();
        let records = export["audit"].as_array().expect("records");
        let change = records.iter().find(|record| record["action"] == "config.put").expect("a change");
        (change["address"] == "127.0.0.1", export.to_string().contains(&format!("{name}@example.org")))
    };
    assert_eq!(values("paul").await, (true, true));
    admin.delete(&path("paul")).send().await.is(200);
    for name in ["erin", "paul"] {
        assert_eq!(values(name).await, (false, false), "{name}");
    }
    let login = json!({ "email": "erin@example.org", "password": manifest.credentials.password });
    post(node, "/login", &login).await.is(401);
}
