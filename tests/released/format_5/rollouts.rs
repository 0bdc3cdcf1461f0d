//! Stored reason codes, measures, directions and alerts about harm still have their effects.

use crate::area::ArchivedArea;
use crate::node::DEADLINE;
use serde_json::{Value, json};
use testkit::{Answer, until};

pub async fn check_findings(area: &ArchivedArea<'_>) {
    let finished = area.get(&area.change("finished")).await;
    let measures = finished["rollout"]["groups"][0]["measures"].as_array().expect("measures");
    let hang = measures.iter().find(|measure| measure["name"] == "hang").expect("a measure");
    assert!(hang["state"] == "passing" && hang["history"][0]["cohort"].is_number(), "{hang}");
    assert_eq!(area.get(&area.change("untested")).await["rollout"]["untested"][0]["key"], "web");
    assert_eq!(area.alerts("shared_failure").await[0]["state"], "resolved");
}

/// Does what the alert advises.
pub async fn take_back_harm(area: &ArchivedArea<'_>) {
    let suspect = async |key: &str| {
        let alert = area.alerts("harm_after_change").await.remove(0);
        assert_eq!(alert["harm"]["symptoms"], json!(["crashed"]));
        let changes = alert["harm"]["changes"].as_array().expect("changes");
        changes.iter().find(|change| change["key"] == key).expect("a suspect").clone()
    };
    assert_eq!(suspect("new").await["undo"]["action"], "delete");
    let undo = suspect("web").await["undo"].take();
    let rollback = area.project.client.post(&area.project.path("/environments/prod/configs/web/rollback"));
    let rollback = rollback.if_match(undo["expected_version"].as_u64().expect("a version"));
    rollback.json(&json!({ "to_version": undo["to_version"] })).send().await.is(200);
    assert_eq!(area.get("/environments/prod/configs/web").await["content"], 1);
    assert_eq!(suspect("web").await["changed_again"], true);
}

pub async fn check_minimum_plans(area: &ArchivedArea<'_>) {
    for (key, ignored) in [("other", json!(["cpu"])), ("batch", json!(["4xx", "duration"]))] {
        let mut plan = propose(area, "default", key, &Value::Null).await.is(201).json()["plan"].take();
        assert_eq!(plan["ignore"], ignored);
        plan["ignore"] = json!(["traffic"]);
        propose(area, "default", key, &plan).await.refused(422, "plan_too_loose");
    }
}

/// Both plans ignore `cpu`. A way back is judged on even fewer measures.
pub async fn check_directions(area: &ArchivedArea<'_>) {
    let revision = area.project.read("back").await["revision"].take();
    for count in [1000, 2000] {
        let mut durations = [0; 30];
        durations[0] = count;
        let work = json!({
            "started": count, "finished": count, "failed": 0, "client_errors": 0, "throttled": 0,
            "oldest_open_ms": 0, "durations": durations,
        });
        let measures = json!({ "uptime_ms": 20 * count, "cpu_ms": count, "work": work });
        let report = json!({ "boot_id": "1", "applied_revision": revision, "measures": measures });
        let call = area.project.client.put(&area.project.path("/environments/default/instances/a"));
        call.json(&report).send().await.is(204);
    }
    for (handle, judges_duration) in [("forward", true), ("back", false)] {
        let forecast = until("the request has a forecast", DEADLINE, async || {
            area.get(&area.change(handle)).await.pointer("/impact/readers/detection/0").map(Value::to_string)
        })
        .await;
        let judged = ["hang", "duration", "cpu"].map(|measure| forecast.contains(measure));
        assert_eq!(judged, [true, judges_duration, false], "{handle}: {forecast}");
    }
}

/// The stopped content is refused until its config changes, and a later request resolves the alert.
pub async fn correct_stopped(area: &ArchivedArea<'_>) {
    for (name, kind, state) in
        [("aborted", "rollout_aborted", "open"), ("undone", "change_undone", "resolved")]
    {
        assert_eq!(area.get(&area.change(name)).await["rollout"]["reason_code"], "rejected", "{name}");
        let oldest_alert = async || area.alerts(kind).await.pop().expect("an alert");
        assert_eq!(oldest_alert().await["state"], state, "{name}");
        let repeated = propose(area, name, "web", &Value::Null).await;
        if state == "open" {
            repeated.refused(409, "change_repeated");
        } else {
            assert_eq!(repeated.is(201).json()["impact"]["warning_details"][0]["code"], "harm_repeated");
        }
        let put = json!({ "op": "put", "environment": name, "key": "web", "content": 33, "expected_version": "any" });
        let call = area.project.client.post(&area.project.path("/changes"));
        let again = call.json(&json!({ "operations": [put] })).send().await.is(201).json();
        area.post(&format!("/changes/{}/apply", again["id"])).await.is(200);
        assert_eq!(oldest_alert().await["state"], "resolved", "{name}");
    }
}

/// Only the guard of a request with a direction outlasts the start of a later rollout.
pub async fn undo_beside_rollout(area: &ArchivedArea<'_>) {
    assert_eq!(area.get(&area.change("later")).await["state"], "rolling");
    assert_eq!(area.step("watching", "undo").await.is(200).json()["guard"]["state"], "undone");
    assert_eq!(area.get(&area.change("later")).await["state"], "aborted");
    assert_eq!(area.get("/environments/watching/configs/web").await["content"], 1);
}

async fn propose(area: &ArchivedArea<'_>, environment: &str, key: &str, plan: &Value) -> Answer {
    let put = json!({ "op": "put", "environment": environment, "key": key, "content": 2, "expected_version": "any" });
    let call = area.project.client.post(&area.project.path("/changes"));
    call.json(&json!({ "operations": [put], "plan": plan })).send().await
}
