//! Stored cohorts keep their members, and stored guards still undo. Each rollout changes the config `web` from 1 to 2,
//! in an environment with the name of its handle.

use crate::area::ArchivedArea;
use crate::node::DEADLINE;
use serde_json::{Value, json};
use std::time::Duration;
use testkit::{Answer, until};

/// The time between two rounds of reports. For 25 s after its start, the leader lets no stage pass.
const REPORT_PAUSE: Duration = Duration::from_millis(300);

pub async fn end_forgotten_pause(area: &ArchivedArea<'_>) {
    if !area.node.is_restored {
        assert_eq!(area.alerts("rollout_paused").await[0]["state"], "open");
        assert_eq!(contents(area, "paused").await, [2, 1, 1]);
        area.step("paused", "abort").await.is(200);
    }
    assert_eq!(area.alerts("rollout_paused").await[0]["state"], "resolved");
    assert_eq!(contents(area, "paused").await, [1, 1, 1]);
}

/// A signal aborted this rollout before the code of a stop was stored.
pub async fn check_abort_without_code(area: &ArchivedArea<'_>) {
    let request = area.get("/changes/1").await;
    let rollout = &request["rollout"];

    assert!(rollout["detail"].to_string().contains("stopped itself (the error rate"), "{request}");
    assert_eq!(rollout.get("reason_code"), None);
}

pub async fn use_guards(area: &ArchivedArea<'_>) {
    assert_eq!(area.step("watching", "undo").await.is(200).json()["guard"]["state"], "undone");
    assert_eq!(contents(area, "watching").await, [1, 1, 1]);
    // The undo has pinned the schema again, so its new version does not apply.
    let schema = area.project.client.put(&area.project.path("/schemas/count")).if_any();
    schema.json(&json!({ "schema": { "maximum": 5 } })).send().await.is(200);
    area.put("watching", "web", &json!(6)).await.is(200);

    area.step("undone", "undo").await.refused(409, "rollout_state");
    area.step("overtaken", "undo").await.refused(409, "change_stale");
    area.step("failed", "undo").await.refused(422, "contract_violated");
    assert_eq!(area.step("recalled", "retry").await.is(201).json()["state"], "open");
}

pub async fn finish_rollouts(area: &ArchivedArea<'_>) {
    // The stranger has the labels of the first stage, but no seat. The last stage admits everyone.
    assert_eq!(contents(area, "paused").await, [2, 1, 1]);
    assert_eq!(contents(area, "rolling").await, [2, 2, 2]);
    report(area, "paused").await;
    area.step("paused", "resume").await.is(200);
    until("both rollouts are applied", DEADLINE, async || {
        let paused = play(area, "paused").await;
        let rolling = play(area, "rolling").await;
        tokio::time::sleep(REPORT_PAUSE).await;
        (paused && rolling).then_some(())
    })
    .await;
    for name in ["paused", "rolling"] {
        assert_eq!(area.get(&format!("/environments/{name}/configs/web")).await["content"], 2, "{name}");
    }
    assert_eq!(area.get(&area.change("rolling")).await["guard"]["state"], "watching");
    area.step("rolling", "undo").await.is(200);
}

/// A restore aborts rollouts, and ends guards.
pub async fn check_ended(area: &ArchivedArea<'_>) {
    for name in ["paused", "rolling"] {
        assert_eq!(area.get(&area.change(name)).await["state"], "aborted", "{name}");
        assert_eq!(contents(area, name).await, [1, 1, 1], "{name}");
    }
    assert_eq!(area.get(&area.change("watching")).await["guard"]["state"], "passed");
    assert_eq!(contents(area, "watching").await, [2, 2, 2]);
}

/// Lets the instances report, and releases a manual stage. Returns whether the request is applied.
async fn play(area: &ArchivedArea<'_>, name: &str) -> bool {
    report(area, name).await;
    let request = area.get(&format!("{}?brief=true", area.change(name))).await;
    assert_ne!(request["state"], "aborted", "{request}");
    if request["rollout"]["phase"] == "manual" {
        // The phase may be that of a stage that is already released. The result shows in the next round.
        area.step(name, "advance").await;
    }
    request["state"] == "applied"
}

/// The instances `a` and `b` have the names of their zones, and apply what they read.
async fn report(area: &ArchivedArea<'_>, environment: &str) {
    for id in ["a", "b"] {
        let list = read(area, environment, "", id, id).await;
        let change = list.header("guardian-change-requests").map(|id| id.parse::<u64>().expect("one id"));
        let changes = Vec::from_iter(change.map(|id| json!({ "id": id, "state": "applied" })));
        let body = json!({
            "boot_id": "1", "labels": { "zone": id }, "applied_revision": list.revision(), "changes": changes,
        });
        let path = area.project.path(&format!("/environments/{environment}/instances/{id}"));
        area.project.client.put(&path).json(&body).send().await.is(204);
    }
}

/// What `a`, `b`, and a stranger in zone `a` read.
async fn contents(area: &ArchivedArea<'_>, environment: &str) -> Vec<Value> {
    let mut found = Vec::new();
    for (id, zone) in [("a", "a"), ("b", "b"), ("stranger", "a")] {
        found.push(read(area, environment, "/web", id, zone).await.json()["content"].take());
    }
    found
}

async fn read(area: &ArchivedArea<'_>, environment: &str, rest: &str, id: &str, zone: &str) -> Answer {
    let call =
        area.project.client.get(&area.project.path(&format!("/environments/{environment}/configs{rest}")));
    call.header("Guardian-Instance", &format!("\"{id}\";zone=\"{zone}\"")).send().await.is(200)
}
