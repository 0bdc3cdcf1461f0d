//! Stored networks, grants, merged quotas, suspensions, sealed webhooks and warnings still have their effects.

use crate::area::ArchivedArea;
use crate::keys::{ED25519, jwt, key_pair};
use crate::receiver::Receiver;
use crate::users::post;
use serde_json::json;

/// The networks of `near` include the address of the test, and those of the other credentials do not.
pub async fn check_networks_and_grant(area: &ArchivedArea<'_>) {
    let far = area.with_token(&area.handles["far"]).project;
    far.client.get(&far.config("web")).send().await.refused(403, "network_not_allowed");
    let public_key = key_pair("new", ED25519).public_key_pem();
    let host = json!({ "token": area.handles["join_token"], "instance": "new", "public_key": public_key });
    let enrolled = post(area.node, "/enrol", &host).await;
    // A restore deletes usable join tokens.
    assert_eq!(
        enrolled.code(),
        if area.node.is_restored { "unauthenticated" } else { "network_not_allowed" }
    );
    let issuer = "https://issuer.invalid";
    let now = area.node.time_s();
    let claims = json!({ "iss": issuer, "aud": "guardian", "sub": "job:1", "iat": now, "exp": now + 600 });
    let job = json!({ "project": area.project.name, "rule": "jobs", "token": jwt("issuer", &claims) });
    post(area.node, "/exchange", &job).await.refused(403, "network_not_allowed");

    // The key was created with the permission to read only.
    let near = area.with_token(&area.handles["near"]);
    near.put("default", "web", &json!(2)).await.is(200);
    // A later change of another quota has kept this one.
    near.put("default", "large", &json!("x".repeat(1000))).await.refused(403, "quota_exceeded");
}

pub async fn end_suspension(area: &ArchivedArea<'_>) {
    assert_eq!(area.project.read("web").await["content"], 2);
    area.put("default", "web", &json!(3)).await.refused(409, "project_suspended");
    area.project.client.delete(&area.project.path("/suspension")).send().await.is(200);
    area.put("default", "web", &json!(3)).await.is(200);
}

/// The event before this one is skipped, and both secrets are sealed.
pub async fn resume_deliveries(area: &ArchivedArea<'_>) {
    let event = Receiver::of_webhook(area, 1).await.first_event(&area.handles["secrets"]).await;
    assert_eq!(event["key"], "next", "{event}");
}

pub async fn use_warnings(area: &ArchivedArea<'_>) {
    // Only the stored date shows the age: the version that first had the value is pruned.
    assert_eq!(area.get("/secret-policy").await["overdue"][0]["pointer"], "/password");
    let pia = area.as_user("pia").await;
    for kind in ["quota_nearly_used", "secrets_overdue", "api_key_expiring"] {
        let path = format!("/alerts/{}/acknowledge", area.alerts(kind).await[0]["id"]);
        assert_eq!(pia.post(&path).await.is(200).json()["state"], "acknowledged", "{kind}");
    }
    // The value is two days old.
    let policy = area.project.client.put(&area.project.path("/secret-policy"));
    policy.json(&json!({ "max_age_days": 3 })).send().await.is(200);
    assert_eq!(area.get("/secret-policy").await.get("overdue"), None);
}
