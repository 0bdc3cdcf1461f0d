//! Several scheduled steps for one config, and what stops them.

use super::*;
use domain::Timestamp;

pub(super) const HOUR_MS: i64 = 3_600_000;
const SHARED: &str = "/environments/prod/configs/shared";

pub(super) fn hour(hours: i64) -> String {
    Timestamp(EPOCH_MS + hours * HOUR_MS).to_string()
}

fn at(hours: i64) -> String {
    format!("propose=true&not_before={}", hour(hours))
}

#[track_caller]
fn assert_stops(answer: &Answer, number: u64) {
    assert_says(
        &answer.header("guardian-warning").into(),
        &format!("change request {number}, which is scheduled for"),
    );
}

impl RolloutSite {
    pub(super) async fn schedule(&self, operation: Value, hours: i64) -> Answer {
        self.send("POST", "/changes", json!({ "operations": [operation], "not_before": hour(hours) })).await
    }

    async fn patch(&self, path: &str, tag: &str, body: Value) -> Answer {
        let headers = [("if-match", tag), ("content-type", "application/merge-patch+json")];
        self.server.send("PATCH", &format!("{PROJECT}{path}"), &headers, &body.to_string()).await
    }

    /// Lets a new leader run the job once after this time, and returns the document of a config.
    async fn after(&self, hours: i64, config: &str) -> Value {
        self.run(&mut *self.server.test.application.changes.job(), hours * HOUR_MS).await;
        self.get(config).await["content"].take()
    }
}

#[tokio::test]
async fn steps_wait_for_earlier_ones_and_catch_up_in_order() {
    let site = RolloutSite::new().await;
    let admin = site.user("admin").await;
    site.policy(json!({ "approvals": 1 })).await.is(200);
    let first = site.schedule(put("prod/own", 20), 1).await.is(201).json();
    let back = site.schedule(with(put("prod/own", 1), "expected_version", json!(1)), 2).await.is(201).json();
    site.schedule(with(put("prod/own", 3), "expected_version", json!(9)), 3)
        .await
        .is_problem(412, "version_conflict");
    assert_eq!(back["follows"], json!([1]));
    let diff = site.get("/changes/2").await["effects"][0].take();
    assert_eq!((&diff["before"]["n"], &diff["after"]["n"]), (&json!(20), &json!(1)));
    site.approve(&admin, &back).await;
    site.after(5, OWN).await;
    assert_eq!(site.post("/changes/2/apply").await.is_problem(409, "change_not_due")["change_request"], 1);
    site.approve(&site.server.login("admin@example.org").await, &first).await;
    for n in [20, 1] {
        assert_eq!(site.after(0, OWN).await["n"], n);
    }
    assert_eq!(site.open_alerts().await, json!([]));
}

#[tokio::test]
async fn patches_and_deletions_build_on_earlier_steps_also_in_a_base() {
    let site = RolloutSite::new().await;
    site.patch(&format!("{SHARED}?{}", at(1)), "*", json!({ "a": 1 })).await.is(202);
    site.schedule(put("default/shared", 2), 2).await.is(201);
    let read = site.server.get(&format!("{PROJECT}{SHARED}?scheduled_at={}", hour(3))).await.is(200);
    assert_eq!(read.json()["content"], json!({ "n": 2, "a": 1 }));
    let path = format!("{SHARED}?{}&schedule_revision={}", at(3), read.header("guardian-revision"));
    site.patch(&path, read.header("etag"), json!({ "b": 1 })).await.is(202);
    site.patch(&path, "*", json!({ "c": 1 })).await.is_problem(412, "version_conflict");
    // The value may be another one by then.
    site.patch(&format!("{OWN}?{}", at(4)), "*", json!({ "n": 1 })).await.is(202);
    site.server
        .send("DELETE", &format!("{PROJECT}{SHARED}?{}", at(4)), &[("if-match", "*")], "")
        .await
        .is(202);
    for document in [
        json!({ "n": 1, "a": 1 }),
        json!({ "n": 2, "a": 1 }),
        json!({ "n": 2, "a": 1, "b": 1 }),
        json!({ "n": 2 }),
    ] {
        assert_eq!(site.after(1, SHARED).await, document);
    }
}

#[tokio::test]
async fn a_scheduled_version_is_never_served_for_a_real_one() {
    let site = RolloutSite::new().await;
    site.patch(&format!("{SHARED}?{}", at(1)), "*", json!({ "n": 2 })).await.is(202);
    site.get(&format!("{SHARED}?scheduled_at={}", hour(1))).await;
    site.patch(SHARED, "*", json!({ "n": 3 })).await.is(200);
    assert_eq!(site.get(SHARED).await["content"]["n"], 3);
}

#[tokio::test]
async fn a_step_out_of_order_or_from_present_documents_is_refused() {
    let site = RolloutSite::new().await;
    site.schedule(put("prod/own", 2), 2).await.is(201);
    let back = json!({ "to_revision": site.get(OWN).await["revision"] });
    for refused in [
        site.schedule(put("prod/own", 3), 1).await,
        site.schedule(put("default/own", 3), 1).await,
        site.send("POST", &format!("/environments/prod/rollback?{}", at(3)), back).await,
    ] {
        assert_eq!(refused.is_problem(409, "schedule_conflict")["change_request"], 1);
    }
    site.schedule(put("prod/own", 1), 3).await.is(201);
    assert_stops(
        &site.patch(&format!("{OWN}?{}&replaces=1", at(1)), "*", json!({ "n": 5 })).await.is(202),
        2,
    );
    assert_eq!(site.after(1, OWN).await["n"], 5);
}

#[tokio::test]
async fn whoever_stops_a_step_is_told_and_an_alert_opens() {
    for (method, path, body, first) in [
        ("PUT", OWN, json!({ "content": 7 }), 1),
        ("DELETE", OWN, Value::Null, 1),
        ("POST", "/transactions", json!({ "operations": [put("prod/own", 7)] }), 1),
        ("POST", "/changes/1/withdraw", Value::Null, 2),
    ] {
        let site = RolloutSite::new().await;
        site.schedule(put("prod/own", 2), 1).await.is(201);
        site.schedule(put("prod/own", 1), 2).await.is(201);
        assert!(!site.write(&[put("prod/other", 1)]).await.is(200).headers.contains_key("guardian-warning"));
        assert_stops(&site.send(method, &format!("{path}?dry_run=true"), body.clone()).await, first);
        assert_stops(&site.send(method, path, body).await, first);
        for hours in [0, 3] {
            site.after(hours, SHARED).await;
            assert_eq!(site.open_alerts().await, (first..=2).map(|_| "schedule_missed").collect::<Value>());
        }
        assert_eq!(site.get("/alerts").await["items"][0]["count"], 1);
        for number in first..=2 {
            site.post(&format!("/changes/{number}/withdraw")).await.is(200);
        }
        assert_eq!(site.open_alerts().await, json!([]));
    }
}

#[tokio::test]
async fn a_step_follows_a_scheduled_rollout_and_is_stopped_by_another() {
    let site = RolloutSite::new().await;
    let staged = json!({ "operations": [put("prod/own", 2)], "not_before": hour(1), "plan": quick() });
    site.send("POST", "/changes", staged).await.is(201);
    site.after(1, OWN).await;
    site.schedule(put("prod/own", 3), 2).await.is(201);
    site.schedule(put("prod/own", 4), 9).await.is(201);
    assert_eq!(site.settle(1).await["state"], "applied");
    assert_eq!(site.after(1, OWN).await["n"], 3);
    site.submit(&[put("prod/own", 5)], quick()).await.is(201);
    assert_stops(&site.post("/changes/4/apply?dry_run=true").await.is(200), 3);
    site.start(4).await;
    site.settle(4).await;
    site.after(0, OWN).await;
    assert_eq!(site.open_alerts().await, json!(["schedule_missed"]));
}

#[tokio::test]
async fn a_step_that_expires_unapproved_opens_an_alert() {
    let site = RolloutSite::new().await;
    site.policy(json!({ "approvals": 1 })).await.is(200);
    site.schedule(put("prod/own", 2), 1).await.is(201);
    site.after(200, OWN).await;
    assert_says(&site.get("/alerts").await["items"][0]["message"], "it has expired");
}

#[tokio::test]
async fn a_policy_warns_while_it_has_too_few_approvers() {
    let site = RolloutSite::new().await;
    let editor = site.user("editor").await;
    let set = site.policy(json!({ "approvals": 1 })).await.is(200).json();
    assert_says(&set["warnings"][0], "approvals (1) than there are users who may give them (0)");
    site.user("admin").await;
    assert_eq!(site.get(POLICY).await["warnings"], Value::Null);
    let listed = site.policy(json!({ "approvals": 1, "approvers": [editor["id"]] })).await.is(200).json();
    assert_says(&listed["warnings"][0], "(0)");
}
