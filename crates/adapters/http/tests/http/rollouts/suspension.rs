//! What rollouts, guards, schedules and purges do while their project is suspended.

use super::*;

impl RolloutSite {
    async fn suspend(&self) -> Answer {
        self.send("PUT", "/suspension", json!({ "reason": "incident" })).await
    }

    async fn resume(&self) {
        self.send("DELETE", "/suspension", Value::Null).await.is(200);
    }
}

#[tokio::test]
async fn a_rollout_waits_and_can_be_aborted() {
    let site = RolloutSite::new().await;
    site.roll(&[put("prod/own", 2)], quick()).await;
    site.roll(&[put("prod/other", 2)], quick()).await;
    site.suspend().await.is(200);
    assert_says(&site.settle(1).await.to_string().into(), "The project is suspended");
    assert_eq!(site.get(OWN).await["content"]["n"], 1);
    assert_eq!(site.post("/changes/2/abort").await.is(200).json()["state"], "aborted");
    site.resume().await;
    assert_eq!(site.settle(1).await["state"], "applied");
}

#[tokio::test]
async fn a_guard_undoes_a_change_that_has_a_contract() {
    let site = RolloutSite::new().await;
    site.guard(&[put("prod/own", 2)]).await;
    site.guard(&[put("default/shared", 2)]).await;
    site.suspend().await.is(200);
    let contract = format!("{OWN}/contracts/proxy");
    site.send("PUT", &contract, json!({ "schema": { "required": ["n"] } })).await.is(200);
    site.send("DELETE", &contract, Value::Null).await.is_problem(409, "project_suspended");
    assert_eq!(site.fail().await["state"], "undone");
    assert_eq!(site.get(OWN).await["content"]["n"], 1);
    site.post("/changes/2/undo").await.is(200);
}

#[tokio::test]
async fn schedules_and_purges_wait() {
    let site = RolloutSite::new().await;
    let app = &site.server.test.application;
    let start = domain::Timestamp(EPOCH_MS + DAY_MS).to_string();
    site.send("POST", "/changes", json!({ "operations": [put("prod/new", 2)], "not_before": start }))
        .await
        .is(201);
    site.send("DELETE", OWN, Value::Null).await.is(204);
    site.send("PUT", "/purge-policy", json!({ "after_days": 1 })).await.is(200);
    site.suspend().await.is(200);
    site.run(&mut *app.changes.job(), DAY_MS + 1000).await;
    assert_eq!(site.get("/changes/1").await["state"], "open");
    site.post("/changes/1/apply").await.is_problem(409, "project_suspended");
    assert_eq!(app.purges.expire().await.expect("the job succeeds"), 0);
    site.resume().await;
    site.run(&mut *app.changes.job(), 1000).await;
    assert_eq!(site.get("/changes/1").await["state"], "applied");
    assert_eq!(app.purges.expire().await.expect("the job succeeds"), 1);
}
