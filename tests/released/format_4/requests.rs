//! Stored exceptions, minimum plans and weekly freezes still judge changes. Stored steps, unseals and retries apply.

use crate::area::ArchivedArea;
use serde_json::{Value, json};

pub async fn check_policies(area: &ArchivedArea<'_>) {
    for key in ["free", "ui.colour", "bound"] {
        area.put("default", key, &json!(2)).await.is(200);
    }
    for key in ["staged", "other"] {
        area.put("default", key, &json!(2)).await.refused(409, "approval_required");
    }
    area.put("weekly", "web", &json!(2)).await.refused(409, "frozen");

    let propose = async |key: &str, plan: Value| {
        let put = json!({ "op": "put", "environment": "default", "key": key, "content": 2, "expected_version": "any" });
        let call = area.project.client.post(&area.project.path("/changes"));
        call.json(&json!({ "operations": [put], "plan": plan })).send().await
    };
    assert_eq!(propose("staged", Value::Null).await.is(201).json()["plan"]["guard_seconds"], 60);
    let minimum = propose("other", Value::Null).await.is(201).json()["plan"].take();
    for (member, looser) in [
        ("guard_seconds", json!(599)),
        ("max_unavailable_percent", json!(11)),
        ("min_events", json!(99)),
        ("untested", json!("allow")),
    ] {
        let mut plan = minimum.clone();
        plan[member] = looser;
        let problem = propose("other", plan).await.refused(422, "plan_too_loose");
        assert!(problem["detail"].to_string().contains(member), "{member}: {problem}");
    }
    if !area.node.is_restored {
        assert_eq!(area.step("exempt", "apply").await.is(200).json()["state"], "applied");
    }
}

/// Of three steps for the config `sale`, the first is applied, the second lacks its approval, and the third deletes it.
pub async fn apply_steps(area: &ArchivedArea<'_>) {
    assert_eq!(area.project.read("sale").await["content"], 2);
    area.step("third", "apply").await.refused(409, "change_not_due");
    area.as_user("pia").await.approve("second").await.is(200);
    area.wait_for(&area.change("third"), "state", &json!("applied")).await;
    assert_eq!(area.project.read("sale/history/3").await["content"], 3);
    area.project.client.get(&area.project.config("sale")).send().await.is(404);

    assert_eq!(area.alerts("schedule_missed").await[0]["state"], "open");
    area.step("missed", "withdraw").await.is(200);
    assert_eq!(area.alerts("schedule_missed").await[0]["state"], "resolved");
}

pub async fn apply_unseal_and_retry(area: &ArchivedArea<'_>) {
    assert!(!area.get(&area.change("unseal")).await.to_string().contains("now public"));
    area.step("unseal", "apply").await.is(200);
    let config = area.project.read("db").await;
    assert_eq!(json!([config["content"]["user"], config["secrets"]]), json!(["now public", ["/password"]]));

    // The retry has the approval of the request that was aborted.
    assert_eq!(area.step("retry", "apply").await.is(200).json()["state"], "rolling");
    area.step("retry", "abort").await.is(200);
}

/// A restore withdraws open requests.
pub async fn check_withdrawn(area: &ArchivedArea<'_>) {
    for handle in ["second", "third", "missed", "unseal", "retry"] {
        assert_eq!(area.get(&area.change(handle)).await["state"], "withdrawn", "{handle}");
    }
    assert_eq!(area.alerts("schedule_missed").await.len(), 3);
    assert_eq!(area.project.read("db?reveal=true").await["content"]["user"], "now public");
}
