//! What format 6 added to the audit and the identity database is still evaluated.

use crate::area::ArchivedArea;
use serde_json::json;

/// The audit has two changes with one revision, of which only the later one is this cluster's.
pub async fn check_resumed_audit(area: &ArchivedArea<'_>) {
    let puts = area.project.all(&area.project.path("/audit?action=config.put")).await;
    let keys: Vec<_> = puts.iter().map(|record| &record["resource"]).collect();
    assert_eq!(keys, ["stopped-audit/default/kept", "stopped-audit/default/lost"]);
    assert_eq!(puts[0]["revision"], puts[1]["revision"]);

    assert_eq!(area.alerts("audit_stopped").await[0]["state"], "resolved");
    let resumed = area.project.client.post("/api/v1/audit/resume").send().await.is(200).json();
    assert_eq!(resumed["was_stopped"], false);
}

pub async fn warn_of_used_key(area: &ArchivedArea<'_>) {
    let uses = area.project.all(&area.project.path("/uses")).await;
    let states: Vec<_> = uses.iter().map(|item| json!([item["key"], item["state"]])).collect();
    let expected =
        json!([["bulk", "unknown"], ["followed", "unknown"], ["named", "used"], ["unread", "unused"]]);
    assert_eq!(json!(states), expected);

    for (key, is_used) in [("named", true), ("unread", false)] {
        let deletion = area.project.client.delete(&area.project.config(&format!("{key}?dry_run=true")));
        let preview = deletion.if_any().send().await.is(200);
        assert_eq!(preview.text().contains("key_in_use"), is_used, "{key}: {}", preview.text());
    }
}

/// Only the recorded overlap shows that the user's secret had ended before `late` was created.
pub async fn preview_offboarding(area: &ArchivedArea<'_>) {
    let path =
        format!("/api/v1/users/{}/offboarding/preview", area.handles["leaver"].as_str().expect("an id"));
    let plan = area.project.client.post(&path).json(&json!({})).send().await.is(200).json();
    let items = plan["items"].as_array().expect("items");
    let lists = |name: &str| items.iter().any(|item| item["kind"] == "api_key" && item["name"] == name);
    assert_eq!([lists("early"), lists("late")], [true, false], "{plan}");
}
