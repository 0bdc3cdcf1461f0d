//! Stored automatic policies, exemptions, routes and seals without a value still have their effects.

use crate::area::ArchivedArea;
use serde_json::json;

const ROUTE: &str = "POST /checkout";

/// A write needs stages, and the rollback of the last change does not. A rollback is not such a change.
pub async fn use_automatic_policy(area: &ArchivedArea<'_>) {
    let refusal = area.put("default", "web", &json!(3)).await.refused(409, "approval_required");
    assert_eq!(refusal["automatic"], true, "{refusal}");

    let roll_back = async |key: &str, version: u64| {
        let call = area.project.client.post(&area.project.config(&format!("{key}/rollback")));
        call.if_any().json(&json!({ "to_version": version })).send().await
    };
    roll_back("web", 1).await.is(200);
    assert_eq!(area.project.read("web").await["content"], 1);
    roll_back("back", 2).await.refused(409, "approval_required");
    // It would only end the kill.
    roll_back("cart", 1).await.refused(422, "invalid_body");
}

pub async fn finish_requests(area: &ArchivedArea<'_>) {
    // The policy demands a manual stage of every request that is not exempt.
    area.as_user("pia").await.approve("rollback").await.is(200);
    assert_eq!(area.step("rollback", "apply").await.is(200).json()["state"], "applied");
    assert_eq!(area.get("/environments/reviewed/configs/back").await["content"], 1);

    let rolling = area.get(&area.change("ignoring")).await;
    assert_eq!(
        (&rolling["state"], &rolling["plan"]["ignore_routes"]),
        (&json!("rolling"), &json!(["GET /old"]))
    );
    area.step("ignoring", "abort").await.is(200);
    let retried = area.step("ignoring", "retry").await.is(201).json();
    assert_eq!(retried["plan"]["ignore_routes"], json!(["GET /old"]));
}

/// Does what the alert advises.
pub async fn take_back_broken_route(area: &ArchivedArea<'_>) {
    let aborted = area.get(&area.change("aborted")).await["rollout"].take();
    assert_eq!(
        (&aborted["reason_code"], &aborted["groups"][0]["failed_route"]),
        (&json!("failed_route"), &json!(ROUTE))
    );

    let alert = area.alerts("harm_after_change").await.remove(0);
    assert_eq!(alert["harm"]["symptoms"], json!(["failed_route"]));
    assert!(alert["message"].as_str().expect("a message").contains(ROUTE), "{alert}");
    let suspect = &alert["harm"]["change_requests"][0];
    assert_eq!((&suspect["id"], &suspect["action"]), (&area.handles["harmed"], &json!("undo")));

    area.step("harmed", "undo").await.is(200);
    assert_eq!(area.get("/environments/harmed/configs/web").await["content"], 1);
}

pub async fn check_untested(area: &ArchivedArea<'_>) {
    assert_eq!(area.get(&area.change("unread")).await["rollout"]["skipped_bakes"], true);
    assert_eq!(area.get(&area.change("deserted")).await["guard"]["state"], "untested");

    let alert = area.alerts("untested_guard").await.remove(0);
    assert_eq!(alert["change_request"], area.handles["deserted"]);
    area.as_user("pia").await.post(&format!("/alerts/{}/acknowledge", alert["id"])).await.is(200);
}

/// The first value of the field is sealed, although its write does not ask for that.
pub async fn fill_empty_seals(area: &ArchivedArea<'_>) {
    for key in ["copied", "moved"] {
        area.put("default", key, &json!({ "host": "a", "password": "second" })).await.is(200);
        assert_ne!(area.project.read(key).await["content"]["password"], "second", "{key}");
        assert_eq!(area.project.read(&format!("{key}?reveal=true")).await["content"]["password"], "second");
    }
}
