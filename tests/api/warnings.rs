//! Each kind of warning opens and resolves on a real node, whose clocks the test moves.

use crate::change_fixture::{READ, in_hours};
use crate::rollout_clock::TimedFarm;
use serde_json::{Value, json};
use testkit::{EVENTUALLY, Project, until};

async fn alerts(timed: &TimedFarm, kind: &str) -> Vec<Value> {
    let all = timed.farm.desk.list("/alerts").await;
    all.as_array().expect("a list").iter().filter(|alert| alert["kind"] == kind).cloned().collect()
}

/// Lets time pass until this kind has exactly one alert, in this state.
async fn reaches(timed: &TimedFarm, kind: &str, state: &str) {
    let alerts = until(&format!("{kind} is {state}"), EVENTUALLY, async || {
        let alerts = alerts(timed, kind).await;
        if alerts.iter().any(|alert| alert["state"] == state) {
            return Some(alerts);
        }
        // This write follows one that the job has proposed. A jump would end the job's wait, and it would propose again.
        Project::create(timed.farm.nodes[0].clone()).await;
        timed.skip(20).await;
        None
    })
    .await;
    assert!(alerts.len() == 1 && alerts[0]["count"] == 1, "{alerts:?}");
    assert!(!alerts[0].to_string().contains("private"), "{alerts:?}");
}

#[tokio::test]
async fn warnings_open_once_and_resolve_by_themselves() {
    let Some(timed) = TimedFarm::new().await else { return };
    let desk = &timed.farm.desk;
    let set_secret = async |value: &str| {
        let body = json!({ "content": { "private": value }, "secrets": ["/private"] });
        desk.put_body("prod/own", &body, "").send().await.is(200);
    };
    let set_quota = async |documents: u64| {
        let body = json!({ "quotas": { "documents": documents } });
        desk.0.client.patch(&desk.0.path("")).json(&body).send().await.is(200);
    };
    set_secret("private 1").await;
    set_quota(2).await;
    let refused = desk.set("/secret-policy", &json!({ "max_age_days": 0 })).send().await;
    assert_eq!(refused.is(422).json()["field"], "max_age_days");
    desk.set("/secret-policy", &json!({ "max_age_days": 1 })).send().await.is(200);
    let body = json!({ "name": "private", "permissions": [READ], "expires_at": in_hours(240) });
    let (key, program) = desk.0.create_key(&body).await;
    desk.by(&program).content("default/shared").await;

    timed.skip(24 * 3600).await;
    let kinds = ["quota_nearly_used", "secrets_overdue", "api_key_expiring"];
    for kind in kinds {
        reaches(&timed, kind, "open").await;
    }
    assert_eq!(desk.get("/secret-policy").await.is(200).json()["overdue"][0]["pointer"], "/private");
    for boot in ["1", "2", "3", "4"] {
        timed.farm.host("web", "a").booted(boot).report(json!({})).await;
    }
    // Restarts stop counting after a while, so the clock must not run ahead of the job.
    timed.skip(5).await;
    until("the restarts are noticed", EVENTUALLY, async || {
        alerts(&timed, "instances_restarting").await.pop()
    })
    .await;

    set_secret("private 2").await;
    set_quota(3).await;
    desk.delete(&format!("/api-keys/{}", key["id"].as_str().expect("an id"))).send().await.is(204);
    timed.skip(20 * 60).await;
    for kind in kinds.into_iter().chain(["instances_restarting"]) {
        reaches(&timed, kind, "resolved").await;
    }
}
