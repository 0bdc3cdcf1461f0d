//! A suspended project on a real node.

use crate::change_fixture::{EMERGENCY, PROPOSE, READ, admin};
use crate::protection_paths::{self, Estate, Filling};
use serde_json::json;
use testkit::{EVENTUALLY, until};

#[tokio::test]
async fn it_takes_no_changes_and_no_credentials_until_the_platform_resumes_it() {
    let estate = Estate::new(admin().await, Filling::Full).await;
    let desk = &estate.desk;
    let (user, owner) = desk.user("admin").await;
    let (key, reader) = desk.key(&[READ]).await;
    let before = estate.protected().await;
    let reason = json!({ "reason": "incident" });
    owner.set("/suspension", &reason).send().await.is(403);
    assert_eq!(desk.set("/suspension", &reason).send().await.is(200).json()["status"], "suspended");
    owner.delete("/suspension").send().await.is(403);

    for path in protection_paths::all().iter().filter(|path| path.filling == Filling::Full) {
        // Only the platform changes quotas, and its emergency changes pass.
        let (caller, query) = if path.name().contains("quotas") { (desk, "") } else { (&owner, EMERGENCY) };
        let answer = path.send(&estate, &caller.0.client, query).await;
        assert_eq!(answer.code(), "project_suspended", "{}: {}", path.name(), answer.text());
    }
    let member = format!("/members/{}", user.id);
    for call in [
        owner.put("staging/extra", &json!(2), ""),
        owner.put("staging/extra", &json!(2), "?dry_run=true"),
        owner.put("prod/own", &json!(2), PROPOSE),
        owner.put("prod/own", &json!(2), EMERGENCY),
        owner.post("/api-keys").json(&json!({ "name": "more", "permissions": [READ] })),
        owner.post(&format!("/api-keys/{key}/rotate")),
        owner.post("/join-tokens").json(&json!({ "name": "hosts" })),
        owner.set(&member, &json!({ "role": "editor" })),
    ] {
        call.send().await.refused(409, "project_suspended");
    }
    assert_eq!(owner.get("").await.is(200).json()["suspension"]["reason"], "incident");
    reader.get("/environments/prod/configs/own").await.is(200);
    desk.put("staging/contained", &json!(2), EMERGENCY).send().await.is(201);
    desk.post(&format!("/api-keys/{key}/rotate")).send().await.is(200);
    desk.post("/api-keys").json(&json!({ "name": "successor", "permissions": [READ] })).send().await.is(201);
    owner.delete(&format!("/api-keys/{key}")).send().await.is(204);
    desk.delete(&member).send().await.is(204);

    assert_eq!(desk.delete("/suspension").send().await.is(200).json()["status"], "active");
    assert_eq!(estate.protected().await, before);
    desk.put("staging/extra", &json!(2), "").send().await.is(201);
    until("the audit has both changes and a refusal", EVENTUALLY, async || {
        let audit = desk.list("/audit").await.to_string();
        ["project.suspend", "project.resume", "project_suspended"]
            .iter()
            .all(|word| audit.contains(word))
            .then_some(())
    })
    .await;
}
