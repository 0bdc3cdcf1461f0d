//! Pauses, aborts, retries, rollbacks and locks.

use super::*;
use domain::{RolloutAction, RolloutCommand};

#[tokio::test]
async fn only_an_approver_advances_or_ends_the_pause_of_another() {
    let site = RolloutSite::new().await;
    let admin = site.user("admin").await;
    let editor = site.user("editor").await;
    site.policy(json!({ "approvals": 1 })).await.is(200);
    let plan = with(quick(), "stages", json!([{ "bake_seconds": 0, "manual": true }]));
    site.approve(&admin, &site.submit(&[put("prod/own", 2)], plan).await.is(201).json()).await;
    site.start(1).await;
    site.settle(1).await;
    for (user, verb) in [(&editor, "pause"), (&editor, "resume"), (&admin, "pause"), (&editor, "pause")] {
        site.post_as(user, &format!("/changes/1/{verb}")).await.is(200);
    }
    let shown = site.server.as_user(&editor, "GET", &format!("{PROJECT}/changes/1"), "").await.json();
    assert_eq!(shown["actions"], json!(["comment", "abort"]));
    for path in ["/changes/1/resume", "/changes/1/advance"] {
        site.post_as(&editor, path).await.is_problem(403, "not_approver");
        site.post_as(&admin, path).await.is(200);
    }
}

#[tokio::test]
async fn a_pause_of_a_day_opens_one_alert_until_it_ends() {
    let site = RolloutSite::new().await;
    site.roll(&[put("prod/own", 2)], quick()).await;
    let mut job = site.server.test.application.changes.job();
    for end in ["/changes/1/resume", "/changes/1/abort"] {
        site.post("/changes/1/pause").await.is(200);
        site.run(&mut *job, DAY_MS - 1).await;
        assert_eq!(site.open_alerts().await, json!([]));
        site.run(&mut *job, 1).await;
        site.run(&mut *job, DAY_MS).await;
        assert_eq!(site.open_alerts().await, json!(["rollout_paused"]));
        assert_eq!(site.get("/alerts").await["items"][0]["count"], 1);
        site.post(end).await.is(200);
    }
    assert_eq!(site.open_alerts().await, json!(["rollout_aborted"]));
}

#[tokio::test]
async fn an_abort_skips_the_pace_when_asked_even_afterwards() {
    let site = RolloutSite::new().await;
    let is_at_once = |number| {
        site.server
            .test
            .node
            .state()
            .change(&id(number))
            .and_then(|request| request.rollout.as_ref())
            .expect("a rollout")
            .returns_at_once
    };
    site.roll(&[put("prod/own", 2)], quick()).await;
    site.post("/changes/1/abort").await.is(200);
    assert!(!is_at_once(1));
    site.roll(&[put("prod/own", 3)], quick()).await;
    for number in [1, 2] {
        assert_eq!(
            site.post(&format!("/changes/{number}/abort?now=true")).await.is(200).json()["state"],
            "aborted"
        );
        assert!(is_at_once(number));
    }
}

#[tokio::test]
async fn a_retry_has_the_approvals_only_of_a_fresh_automatic_abort() {
    for case in ["automatic", "manual", "late", "second", "dismissed", "by the approver", "stricter"] {
        let site = RolloutSite::new().await;
        let admin = site.user("admin").await;
        site.policy(json!({ "approvals": 1 })).await.is(200);
        let first = site.submit(&[put("prod/own", 2)], quick()).await.is(201).json();
        site.approve(&admin, &first).await;
        site.start(1).await;
        if case == "manual" {
            site.post("/changes/1/abort").await.is(200);
        } else {
            let action =
                RolloutAction::Abort { reason: Message::default(), findings: StageFindings::default() };
            site.commit(Command::Rollout(RolloutCommand { id: id(1), action }));
        }
        let path = "/changes/1/retry";
        let member = format!("/members/{}", admin["id"].as_str().expect("an id"));
        site.server.test.clock.advance(if case == "late" { 7 * DAY_MS } else { 1000 });
        match case {
            "second" => site.post(path).await.is(201),
            "dismissed" => site.send("PUT", &member, json!({ "role": "viewer" })).await.is(200),
            "stricter" => site.policy(json!({ "approvals": 2 })).await.is(200),
            _ => site.post("/changes/1/retry?dry_run=true").await,
        };
        let retry =
            if case == "by the approver" { site.post_as(&admin, path).await } else { site.post(path).await };
        let retry = retry.is(201).json();
        assert_eq!(retry["plan"], first["plan"]);
        assert_eq!(retry["ready"], case == "automatic", "{case}");
        if case == "automatic" {
            assert_eq!(retry["expires_at"], first["expires_at"]);
            site.start(2).await;
            assert_eq!(site.settle(2).await["state"], "applied");
            site.post(path).await.is_problem(409, "change_stale");
        }
    }
}

#[tokio::test]
async fn a_rollback_during_a_rollout_names_the_abort_or_only_aborts() {
    let site = RolloutSite::new().await;
    site.write(&[put("prod/own", 10)]).await.is(200);
    let revision = site.server.test.node.state().revision();
    for (path, body) in
        [(OWN, json!({ "to_version": 1 })), ("/environments/prod", json!({ "to_revision": revision }))]
    {
        let number = site.roll(&[put("prod/own", path.len() as u64 + 100)], quick()).await;
        for query in ["", "?propose=true"] {
            let refused = site.send("POST", &format!("{path}/rollback{query}"), body.clone()).await;
            assert_says(
                &refused.is_problem(409, "rollout_in_progress")["detail"],
                &format!("change undo {number}"),
            );
        }
        for (query, state) in [("&dry_run=true", "rolling"), ("", "aborted")] {
            site.send("POST", &format!("{path}/rollback?emergency=outage{query}"), body.clone())
                .await
                .is(200);
            assert_eq!(site.get(&format!("/changes/{number}")).await["state"], state);
        }
        let own = site.get(OWN).await;
        assert_eq!(json!([own["version"], own["content"]["n"]]), json!([2, 10]));
    }
}

#[tokio::test]
async fn preview_environments_come_and_go() {
    let site = RolloutSite::new().await;
    site.submit(&[put("default/shared", 2)], guarded()).await.is(201);
    site.environment("early").await;
    site.start(1).await;
    let reached = || json!(site.server.test.node.state().change(&id(1)).expect("a request").environments);
    assert_eq!(reached(), json!(["default", "early", "prod"]));
    site.environment("late").await;
    site.write(&[put("late/other", 1)]).await.is(200);
    let layer = [with(put("late/shared", 3), "mode", json!("merge"))];
    site.write(&layer).await.is_problem(409, "rollout_in_progress");
    site.send("DELETE", "/environments/early?inherited=true", Value::Null).await.is(204);
    assert_eq!(reached(), json!(["default", "prod"]), "a namesake must not get the candidate");
    assert_eq!(site.settle(1).await["state"], "applied");
    site.write(&layer).await.is(200);
    assert_eq!(site.fail().await["state"], "undone");
}

#[tokio::test]
async fn a_leader_that_was_frozen_or_cut_off_takes_no_step() {
    let site = RolloutSite::new().await;
    let number = site.roll(&[put("prod/own", 2)], quick()).await;
    site.server.test.node.set_stale_for_ms(60_000);
    assert_eq!(site.settle(number).await["state"], "rolling");
    site.server.test.node.set_stale_for_ms(0);
    assert_eq!(site.settle(number).await["state"], "applied");
}
