//! The guard after the last stage, and the undo.

use super::*;

#[tokio::test]
async fn a_failure_in_a_freeze_restores_documents_and_bindings_and_can_be_retried() {
    let site = RolloutSite::new().await;
    site.schema("s").await;
    let pinned = with(put("prod/own", 1), "schema", json!({ "name": "s", "version": 1 }));
    site.write(&[pinned]).await.is(200);
    let own = domain::ConfigId {
        project: id(1).project,
        environment: domain::EnvironmentName::parse("prod").expect("a name"),
        key: domain::ConfigKey::parse("own").expect("a key"),
    };
    let binding = || site.server.test.node.state().config(&own).expect("a config").binding.clone();
    let before = binding();
    let deletion =
        json!({ "op": "delete", "environment": "default", "key": "shared", "expected_version": 1 });
    site.guard(&[with(put("prod/own", 2), "schema", json!({ "name": "s" })), put("prod/new", 2), deletion])
        .await;
    assert_ne!(binding(), before);
    site.post("/changes/1/retry").await.is_problem(409, "rollout_state");
    site.policy(json!({ "approvals": 2, "freezes": freezes() })).await.is(200);

    assert_eq!(site.fail().await["state"], "undone");
    assert_eq!(site.fail().await["reason"], "errors rose", "a second leader changes nothing");
    assert_eq!(site.get(OWN).await["content"]["n"], 1);
    assert_eq!(binding(), before);
    assert_eq!(site.get("/environments/prod/configs/shared").await["content"]["n"], 1);
    site.send("GET", "/environments/prod/configs/new", Value::Null).await.is(404);
    assert_eq!(site.open_alerts().await, json!(["change_undone"]));
    assert_eq!(site.get("/changes/1").await["actions"], json!(["comment", "retry"]));
    site.post("/changes/1/abort?now=true").await.is(200);
    assert_eq!(site.post("/changes/1/retry").await.is(201).json()["target_count"], 3);
}

#[tokio::test]
async fn a_refused_undo_fails_the_guard_and_opens_an_alert() {
    for cause in ["validation", "consumer", "pruned"] {
        let site = RolloutSite::new().await;
        site.schema("s").await;
        site.write(&[with(put("prod/own", 1), "schema", json!({ "name": "s" }))]).await.is(200);
        site.guard(&[with(put("prod/own", 2), "content", json!({ "m": 2 }))]).await;
        let stricter = json!({ "schema": { "required": ["m"] } });
        match cause {
            "validation" => site.send("PUT", "/schemas/s", stricter).await,
            "consumer" => site.send("PUT", &format!("{OWN}/contracts/proxy"), stricter).await,
            _ => site.send("PATCH", "", json!({ "retention": { "versions": 1 } })).await,
        }
        .is(200);
        site.server.test.application.housekeeping.prune().await.expect("pruned");
        site.post("/changes/1/undo").await.is(if cause == "pruned" { 410 } else { 422 });
        let guard = site.fail().await;
        assert_eq!(guard["state"], "failed");
        assert_says(&guard["reason"], cause);
        assert_eq!(site.get(OWN).await["content"]["m"], 2);
        assert_eq!(site.open_alerts().await, json!(["undo_failed"]));
    }
}

#[tokio::test]
async fn a_read_only_cluster_only_delays_the_undo() {
    let site = RolloutSite::new().await;
    site.guard(&[put("prod/own", 2)]).await;
    site.commit(Command::SetReadOnly { on: true });
    let rollouts = &site.server.test.application.rollouts;
    rollouts.undo_guarded(&id(1), Message::default(), StageFindings::default()).await.expect_err("read-only");
    site.commit(Command::SetReadOnly { on: false });
    assert_eq!(site.fail().await["state"], "undone");
}

#[tokio::test]
async fn a_later_change_of_its_values_ends_the_guard() {
    for cause in ["own was changed", "changed again", "base", "restored"] {
        let site = RolloutSite::new().await;
        site.guard(&[with(put("prod/own", 2), "mode", json!("replace"))]).await;
        site.write(&[put("prod/other", 1), put("default/own", 4)]).await.is(200);
        assert_eq!(site.get("/changes/1").await["guard"]["state"], "watching");
        match cause {
            "own was changed" => {
                site.write(&[put("prod/own", 3)]).await.is(200);
            }
            "changed again" => {
                let later = site.roll(&[put("prod/own", 3)], quick()).await;
                assert_eq!(site.get("/changes/1").await["guard"]["state"], "watching");
                assert_eq!(site.settle(later).await["state"], "applied");
            }
            "base" => {
                site.environment("between").await;
                site.send("PATCH", "/environments/prod", json!({ "base": "between" })).await.is(200);
            }
            _ => site.commit(Command::Recover),
        }
        let guard = site.fail().await;
        assert_eq!(guard["state"], "passed");
        assert_eq!(guard["ended_early"], true);
        assert_says(&guard["reason"], cause);
        assert_eq!(site.get(OWN).await["content"]["n"], if cause.contains("changed") { 3 } else { 2 });
    }
}

#[tokio::test]
async fn during_the_guard_whoever_could_abort_undoes_at_once() {
    let site = RolloutSite::new().await;
    site.guard(&[put("prod/own", 2)]).await;
    site.policy(json!({ "approvals": 1 })).await.is(200);
    assert_says(
        &site.post("/changes/1/abort").await.is_problem(409, "rollout_state")["detail"],
        "change undo 1",
    );
    assert_eq!(site.get("/changes/1").await["actions"], json!(["comment", "undo"]));
    site.post_as(&site.user("viewer").await, "/changes/1/undo").await.is(403);
    let tried = site.post("/changes/1/undo?dry_run=true").await.is(200).json();
    assert_eq!(tried["impact"]["approvals_needed"], 0);
    let undone = site.post_as(&site.user("editor").await, "/changes/1/undo").await.is(200).json();
    assert_eq!(json!([undone["state"], undone["guard"]["state"]]), json!(["applied", "undone"]));
    assert_eq!(site.get(OWN).await["content"]["n"], 1);
    site.post("/changes/1/undo").await.is_problem(409, "rollout_state");
}

#[tokio::test]
async fn after_the_guard_an_undo_is_an_ordinary_change() {
    let site = RolloutSite::new().await;
    site.guard(&[put("prod/own", 2)]).await;
    site.policy(json!({ "approvals": 1 })).await.is(200);
    let test = &site.server.test;
    test.application.rollouts.pass_guard(&id(1), StageFindings::default()).await.expect_err("too early");
    test.clock.advance(600_000);
    test.application.rollouts.pass_guard(&id(1), StageFindings::default()).await.expect("passed");
    site.post("/changes/1/undo").await.is_problem(409, "approval_required");
    let path = format!("{PROJECT}/changes/1/undo?emergency=outage");
    for _ in 0..2 {
        site.server.send("POST", &path, &[("idempotency-key", "once")], "").await.is(200);
    }
    assert_eq!(site.get(OWN).await["version"], 3);
    site.post("/changes/1/retry").await.is(201);
}

#[tokio::test]
async fn a_later_write_prevents_undo_and_retry() {
    let site = RolloutSite::new().await;
    site.guard(&[put("prod/own", 2)]).await;
    site.write(&[put("prod/own", 3)]).await.is(200);
    assert_says(&site.post("/changes/1/undo").await.is_problem(409, "change_stale")["detail"], "own in prod");
    site.post("/changes/1/retry").await.is_problem(409, "change_stale");
    assert_eq!(site.get(OWN).await["content"]["n"], 3);
}

#[tokio::test]
async fn an_undo_aborts_only_the_later_rollout_that_locks_its_key() {
    let site = RolloutSite::new().await;
    site.guard(&[put("prod/own", 2)]).await;
    site.roll(&[put("prod/own", 3)], quick()).await;
    site.roll(&[put("prod/other", 3)], quick()).await;
    site.post("/changes/1/undo?dry_run=true").await.is(200);

    assert_eq!(site.fail().await["state"], "undone");
    assert_eq!(site.get(OWN).await["content"]["n"], 1);
    let later = site.get("/changes/2").await;
    assert_eq!(later["state"], "aborted");
    assert_says(&later["reason"], "change request 1, which was undone");
    assert_eq!(site.get("/changes/3").await["state"], "rolling");
    assert_eq!(site.open_alerts().await, json!(["change_undone", "rollout_aborted"]));
    assert!(!site.write(&[put("prod/own", 3)]).await.is(200).headers.contains_key("guardian-warning"));
}

#[tokio::test]
async fn an_editor_acknowledges_the_alert_of_their_own_abort_and_no_other() {
    let site = RolloutSite::new().await;
    site.roll(&[put("prod/own", 2)], quick()).await;
    let mut editors = Vec::new();
    for email in ["ann@example.com", "bob@example.com"] {
        site.server.new_user(email, Some(("editor", "projects/demo"))).await;
        editors.push(site.server.login(email).await);
    }
    let post = async |editor: usize, path: &str, body: &str| {
        site.server.as_user(&editors[editor], "POST", &format!("{PROJECT}{path}"), body).await
    };

    post(0, "/changes/1/abort", r#"{"reason":"not now"}"#).await.is(200);
    post(1, "/alerts/1/acknowledge", "").await.is(403);
    post(0, "/alerts/1/acknowledge", "").await.is(200);
    assert_eq!(site.open_alerts().await, json!([]));
}
