//! A change that Guardian has stopped, and a rollout that outlasts its request.

use super::schedules::{HOUR_MS, hour};
use super::*;
use domain::{RolloutAction, RolloutCommand, StopCode};

fn document(content: Value) -> [Value; 1] {
    [with(put("prod/own", 0), "content", content)]
}

#[tokio::test]
async fn a_stopped_change_comes_back_only_by_a_retry() {
    let site = RolloutSite::new().await;
    site.write(&document(json!({ "a": 1, "b": 1, "c": 1 }))).await.is(200);
    let bad = document(json!({ "a": 2, "c": 1 }));
    site.submit(&bad, quick()).await.is(201);
    site.submit(&bad, quick()).await.is(201);
    site.start(1).await;
    let findings = StageFindings { stop_code: Some(StopCode::Crashed), ..StageFindings::default() };
    let action = RolloutAction::Abort { reason: Message::default(), findings };
    site.commit(Command::Rollout(RolloutCommand { id: id(1), action }));

    let with_more = document(json!({ "c": 5, "a": 2 }));
    for refused in
        [site.write(&bad).await, site.submit(&with_more, quick()).await, site.post("/changes/2/apply").await]
    {
        assert_eq!(refused.is_problem(409, "change_repeated")["change_request"], 1);
    }
    for other in [json!({ "a": 2, "b": 1, "c": 1 }), json!({ "a": 3, "c": 1 })] {
        site.submit(&document(other), quick()).await.is(201);
    }

    let retry = site.post("/changes/1/retry").await.is(201).json()["id"].as_u64().expect("an id");
    site.start(retry).await;
    assert_eq!(site.settle(retry).await["state"], "applied");
}

#[tokio::test]
async fn a_rollout_aborts_when_its_request_expires() {
    let site = RolloutSite::new().await;
    let plan = with(quick(), "stages", json!([{ "bake_seconds": 0, "manual": true }]));
    let body = json!({ "operations": [put("prod/own", 2)], "plan": plan, "not_after": hour(1) });
    site.send("POST", "/changes", body).await.is(201);
    site.start(1).await;
    assert_eq!(site.settle(1).await["state"], "rolling");

    site.server.test.clock.advance(HOUR_MS);
    let request = site.settle(1).await;
    assert_eq!(request["state"], "aborted");
    assert_says(&request["reason"], "the request expired at");
    assert_eq!(site.get(OWN).await["content"], json!({ "n": 1 }));
}

#[tokio::test]
async fn a_guard_outlasts_the_expiry() {
    let site = RolloutSite::new().await;
    let plan = with(quick(), "guard_seconds", json!(7200));
    let body = json!({ "operations": [put("prod/own", 2)], "plan": plan, "not_after": hour(1) });
    site.send("POST", "/changes", body).await.is(201);
    site.start(1).await;
    site.settle(1).await;

    site.server.test.clock.advance(HOUR_MS);
    assert_eq!(site.settle(1).await["guard"]["state"], "watching");
}
