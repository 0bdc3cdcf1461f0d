//! What keeps a rollout valid and mandatory: locks, emergency changes, freezes, approvals and `min_plan`.

use crate::change_fixture::{EMERGENCY, MAY_PROPOSE, PROPOSE, READ, WRITE, config_path, freeze, in_hours};
use crate::fleet_fixture::{Farm, assert_mentions, deletion, with, zone_first, zone_held};
use crate::protection_paths::put;
use serde_json::{Value, json};
use testkit::Answer;

#[track_caller]
fn assert_locked(answer: Answer, request: &Value) {
    assert_eq!(answer.refused(409, "rollout_in_progress")["change_request"], request["id"]);
}

fn careful() -> Value {
    json!({ "stages": [{ "percent": 10, "bake_seconds": 60 }, { "percent": 100, "bake_seconds": 60 }] })
}

#[tokio::test]
async fn a_rollout_locks_its_keys_bases_and_schemas_and_nothing_else() {
    let farm = Farm::new().await;
    let desk = &farm.desk;
    for name in ["limits", "spare"] {
        desk.0.create_schema(name, &json!({ "type": "object" })).await;
    }
    desk.environment(&json!({ "name": "eu", "base": "prod" })).await;
    desk.environment(&json!({ "name": "dev" })).await;
    let early = farm.write(&[put("dev", "own", 7)], "").await.is(200).revision();
    farm.write(&[with(put("prod", "own", 3), json!({ "schema": { "name": "limits" } }))], "").await.is(200);
    let (canary, _) = farm.pair().await;
    let rival = desk.propose("prod/own", &json!({ "n": 8 })).await;
    let request = farm.roll_own().await;

    let layer = with(put("eu", "own", 9), json!({ "mode": "merge" }));
    for operation in [put("prod", "own", 9), deletion("prod", "own"), put("default", "own", 9), layer] {
        assert_locked(farm.write(&[put("prod", "free", 1), operation], "").await, &request);
    }
    for (rest, body) in [
        ("/environments/prod/configs/own/rollback", json!({ "to_version": 1 })),
        ("/environments/prod/rollback", json!({ "to_revision": early })),
        ("/environments/prod/bindings", json!({ "keys": ["own"], "schema": null })),
        ("/promotions", json!({ "from": "dev", "to": "prod", "keys": ["own"], "strategy": "from" })),
    ] {
        let call = desk.post(rest).json(&body);
        assert_locked(if rest.contains("configs") { call.if_any() } else { call }.send().await, &request);
    }
    assert_locked(desk.put("prod/own", &json!({ "n": 9 }), "").send().await, &request);
    assert_locked(desk.apply(&rival).await, &request);
    for (environment, base) in [("prod", json!(null)), ("eu", json!("dev")), ("default", json!("dev"))] {
        assert_locked(desk.redefine(environment, &json!({ "base": base })).await, &request);
    }
    let stricter = json!({ "schema": { "properties": { "n": { "minimum": 3 } } } });
    assert_locked(desk.set("/schemas/limits", &stricter).send().await, &request);

    farm.write(&[put("prod", "free", 1), put("default", "shared", 5), put("dev", "own", 8)], "")
        .await
        .is(200);
    desk.set("/schemas/spare", &stricter).send().await.is(200);
    desk.redefine("prod", &json!({ "description": "for customers" })).await.is(200);
    assert_eq!(canary.sees().await, json!({ "free": 1, "own": 2, "shared": 5 }));

    // The aborted rollout has changed nothing, so the other request is not stale.
    farm.abort(&request).await;
    desk.apply(&rival).await.is(200);
    desk.set("/schemas/limits", &stricter).send().await.is(200);
}

#[tokio::test]
async fn the_schema_that_only_a_candidate_follows_is_locked() {
    let farm = Farm::new().await;
    farm.desk.0.create_schema("limits", &json!({ "properties": { "n": { "maximum": 5 } } })).await;
    farm.pair().await;
    let bound = |n| [with(put("prod", "new", n), json!({ "schema": { "name": "limits" } }))];
    farm.submit(&bound(6), json!({ "plan": zone_first() })).await.refused(422, "validation_failed");
    let request = farm.roll(&bound(5), zone_first()).await;
    assert_locked(farm.desk.set("/schemas/limits", &json!({ "schema": false })).send().await, &request);
    assert_locked(farm.desk.delete("/schemas/limits").send().await, &request);
}

#[tokio::test]
async fn an_environment_has_at_most_eight_rollouts_on_disjoint_keys() {
    let farm = Farm::new().await;
    farm.pair().await;
    let submit = async |key: &str| {
        farm.submit(&[put("prod", key, 2)], json!({ "plan": zone_first() })).await.is(201).json()
    };
    let first = submit("own").await;
    let twin = submit("own").await;
    farm.start(&first).await;
    assert_locked(farm.desk.apply(&twin).await, &first);
    for n in 1..8 {
        farm.desk.apply(&submit(&format!("k{n}")).await).await.is(200);
    }
    let ninth = submit("more").await;
    assert_eq!(farm.desk.apply(&ninth).await.refused(403, "quota_exceeded")["max"], 8);
    farm.abort(&first).await;
    farm.start(&ninth).await;
}

#[tokio::test]
async fn an_emergency_change_aborts_the_rollouts_that_it_overlaps() {
    let farm = Farm::new().await;
    let (canary, _) = farm.pair().await;
    let overlapped = farm.roll(&[put("prod", "own", 2), put("prod", "new", 2)], zone_held()).await;
    canary.applies(&overlapped).await;
    let apart = farm.roll(&[put("default", "shared", 2)], zone_first()).await;
    let mut watch = canary.watch("").watch().await;
    watch.next().await;
    let revision = farm.write(&[put("prod", "own", 9)], EMERGENCY).await.is(200).revision();
    let aborted = farm.desk.change(&overlapped).await;
    assert_eq!(
        json!([aborted["state"], farm.desk.change(&apart).await["state"]]),
        json!(["aborted", "rolling"])
    );
    assert_mentions(&aborted["reason"], &["emergency"]);
    assert_eq!(farm.alerts("rollout_aborted").await[0]["revision"], revision, "in the same revision");
    let reset = watch.change().await;
    assert_eq!((reset.event.as_str(), &reset.data()["change_requests"]), ("reset", &json!([apart["id"]])));
    assert_eq!(crate::fleet_fixture::numbers(&reset.data()), json!({ "own": 9, "shared": 2 }));
}

#[tokio::test]
async fn a_freeze_blocks_the_start_and_the_next_stage_and_never_the_abort() {
    let farm = Farm::new().await;
    let (canary, other) = farm.pair().await;
    let request = farm.roll_own().await;
    let waiting = farm.submit(&[put("prod", "new", 2)], json!({ "plan": zone_first() })).await.is(201).json();
    let rules = json!({ "approvals": 0, "freezes": [freeze(-1, 1)] });
    farm.desk.policy("prod", &rules, "").await.is(200);
    farm.desk.apply(&waiting).await.refused(409, "frozen");
    canary.applies(&request).await;
    assert_eq!(farm.in_phase(&request, "blocked").await["stage"], 1);
    assert_eq!(other.sees().await["own"], 1);

    farm.desk.policy("prod", &json!({ "approvals": 0 }), EMERGENCY).await.is(200);
    farm.reaches(&request, 2).await;
    farm.desk.policy("prod", &rules, "").await.is(200);
    other.applies(&request).await;
    farm.in_phase(&request, "blocked").await;
    assert_eq!(farm.desk.content("prod/own").await["n"], 1);
    other.rejects(&request, "no").await;
    farm.ends(&request, "aborted").await;
}

#[tokio::test]
async fn an_approval_covers_the_plan_and_comes_before_the_first_candidate() {
    let farm = Farm::new().await;
    let (canary, other) = farm.pair().await;
    let (ann, approver) = farm.desk.user("admin").await;
    farm.desk.policy("prod", &json!({ "approvals": 1 }), "").await.is(200);
    let propose = async |terms: &str| {
        farm.write(&[put("prod", "own", 2)], &format!("{PROPOSE}{terms}")).await.is(202).json()
    };
    let request = propose(&format!("&plan={}", zone_first())).await;
    for terms in
        [String::new(), format!("&plan={}", careful()), format!("&plan={}&waive=proxy", zone_first())]
    {
        assert_ne!(propose(&terms).await["digest"], request["digest"], "{terms}");
    }
    farm.desk.apply(&request).await.refused(409, "approval_required");
    assert_eq!(canary.sees().await["own"], 1);
    approver.approve(&request).await.is(200);
    farm.start(&request).await;
    farm.finish(&request, &canary, &other).await;
    let history = farm.desk.list("/environments/prod/configs/own/history").await;
    assert_eq!(history[0]["review"], json!({ "change_request": 1, "approved_by": [ann.actor()] }));
    assert_eq!(history[0]["created_by"], request["created_by"]);
}

#[tokio::test]
async fn a_min_plan_demands_a_rollout_that_is_at_least_as_careful() {
    let farm = Farm::new().await;
    let (canary, _) = farm.pair().await;
    let change = [put("default", "shared", 2)];
    let earlier = farm.submit(&change, json!({})).await.is(201).json();
    let rules = json!({ "approvals": 0, "min_plan": careful() });
    let policy = farm.desk.policy("prod", &rules, "").await.is(200).json();
    assert_eq!(policy["min_plan"]["stages"][0]["percent"], 10);
    for operation in [put("prod", "own", 2), deletion("prod", "own"), put("default", "shared", 2)] {
        let problem = farm.write(&[operation], "").await.refused(409, "approval_required");
        assert_eq!(json!([problem["environment"], problem["approvals_needed"]]), json!(["prod", 0]));
    }
    let tried = farm.write(&change, "?dry_run=true").await.is(200).json();
    assert_eq!(tried["impact"]["policies"][0]["min_plan"], policy["min_plan"]);
    // The present policy judges a request from before it.
    farm.desk.apply(&earlier).await.refused(422, "plan_too_loose");

    let stages = |stages: &[(u32, u32)]| {
        let stages = stages.iter().map(|(percent, bake)| json!({ "percent": percent, "bake_seconds": bake }));
        json!({ "stages": stages.collect::<Value>() })
    };
    for looser in [
        stages(&[(10, 59), (100, 60)]),
        stages(&[(10, 60), (100, 59)]),
        with(careful(), json!({ "abort_after_failures": 2 })),
    ] {
        let answer = farm.submit(&change, json!({ "plan": looser })).await;
        assert_eq!(answer.code(), "plan_too_loose", "{looser}");
        assert_eq!(answer.json()["environment"], "prod");
    }
    for wider in [
        stages(&[(100, 600)]),
        stages(&[(11, 60), (100, 60)]),
        json!({ "stages": [{ "selector": { "zone": "a" }, "bake_seconds": 60 }] }),
    ] {
        let request = farm.submit(&change, json!({ "plan": wider })).await.is(201).json();
        assert_eq!(request["plan"]["stages"][0], policy["min_plan"]["stages"][0], "{wider}");
    }
    farm.submit(&change, json!({ "plan": stages(&[(1, 60), (10, 61), (50, 60)]) })).await.is(201);

    let request = farm.write(&change, PROPOSE).await.is(202).json();
    assert_eq!(request["plan"], policy["min_plan"]);
    farm.start(&request).await;
    assert_eq!(farm.desk.content("prod/shared").await["n"], 1);
    farm.write(&[put("prod", "own", 3)], EMERGENCY).await.is(200);
    assert_eq!(canary.read("own/content").send().await.is(200).json()["n"], 3);
}

#[tokio::test]
async fn a_min_plan_is_weakened_only_by_a_request_and_has_no_side_path() {
    let farm = Farm::new().await;
    let desk = &farm.desk;
    desk.environment(&json!({ "name": "dev" })).await;
    farm.write(&[put("dev", "shared", 7)], "").await.is(200);
    let rules = |plan: Value| json!({ "approvals": 0, "min_plan": plan });
    let slow = json!({ "stages": [{ "percent": 5, "bake_seconds": 600 }] });
    for stricter in [careful(), slow.clone()] {
        desk.policy("prod", &rules(stricter), "").await.is(200);
    }
    for looser in
        [rules(careful()), rules(with(slow, json!({ "abort_after_failures": 2 }))), json!({ "approvals": 0 })]
    {
        assert_eq!(desk.policy("prod", &looser, "").await.code(), "approval_required", "{looser}");
    }
    desk.delete("/environments/prod/policy").send().await.refused(409, "approval_required");
    desk.redefine("prod", &json!({ "base": "dev" })).await.refused(409, "approval_required");

    let request = desk.policy("prod", &json!({ "approvals": 0 }), PROPOSE).await.is(202).json();
    assert_eq!(desk.apply(&request).await.is(200).json()["state"], "applied");
    desk.delete(&config_path("prod/own")).if_any().send().await.is(204);
}

#[tokio::test]
async fn every_end_of_a_request_takes_its_candidate_back() {
    let farm = Farm::new().await;
    let (canary, _) = farm.pair().await;
    let (key, author) = farm.desk.key(&[READ, WRITE, MAY_PROPOSE]).await;
    let (_, reviewer) = farm.desk.user("admin").await;
    let mut watch = canary.watch("&key=own").watch().await;
    let mut next = async || crate::fleet_fixture::numbers(&watch.change().await.data())["own"].take();
    assert_eq!(next().await, 1);
    for end in ["withdraw", "reject", "replace", "revoke"] {
        let query = format!("{PROPOSE}&plan={}", zone_first());
        let request = author.put("prod/own", &json!({ "n": 2 }), &query).send().await.is(202).json();
        farm.start(&request).await;
        assert_eq!(next().await, 2);
        let call = match end {
            "withdraw" => author.act(&request, end),
            "reject" => reviewer.act(&request, end),
            "replace" => {
                author.put("prod/own", &json!({ "n": 3 }), &format!("{query}&replaces={}", request["id"]))
            }
            _ => farm.desk.delete(&format!("/api-keys/{key}")),
        };
        let answer = call.send().await;
        assert!(answer.status < 300, "{end}: {}", answer.text());
        assert_eq!(next().await, 1, "{end}");
    }
    farm.write(&[put("prod", "own", 4)], "").await.is(200);
}

#[tokio::test]
async fn environments_come_and_go_during_a_rollout_but_none_changes_its_base() {
    let farm = Farm::new().await;
    for (name, base) in [("eu", json!("prod")), ("dev", Value::Null)] {
        farm.desk.environment(&json!({ "name": name, "base": base })).await;
    }
    let (canary, other) = farm.pair().await;
    let request = farm.roll_own().await;
    let child = farm.desk.post("/environments").json(&json!({ "name": "us", "base": "prod" }));
    child.send().await.is(201);
    assert_locked(farm.desk.redefine("dev", &json!({ "base": "prod" })).await, &request);
    farm.desk.delete("/environments/eu?inherited=true").send().await.is(204);
    assert_eq!(farm.desk.content("us/own").await["n"], 1);
    farm.finish(&request, &canary, &other).await;
    assert_eq!(farm.desk.content("us/own").await["n"], 2);
}

#[tokio::test]
async fn a_schedule_and_a_retry_start_a_rollout_and_skip_no_stage() {
    let farm = Farm::new().await;
    let (canary, other) = farm.pair().await;
    let terms = json!({ "plan": zone_first(), "not_before": in_hours(0) });
    let scheduled = farm.submit(&[put("prod", "own", 2)], terms).await.is(201).json();
    farm.reaches(&scheduled, 1).await;

    let retried = farm.submit(&[put("prod", "new", 2)], json!({ "plan": zone_first() })).await.is(201).json();
    let once = testkit::fresh_name("key");
    for replayed in [None, Some("true")] {
        let answer = farm.desk.act(&retried, "apply").header("Idempotency-Key", &once).send().await.is(200);
        assert_eq!(
            (answer.header("idempotent-replayed"), &answer.json()["state"]),
            (replayed, &json!("rolling"))
        );
    }
    assert_eq!(other.sees().await, json!({ "own": 1, "shared": 1 }));
    farm.abort(&retried).await;
    assert_eq!(farm.finish(&scheduled, &canary, &other).await["comment_count"], 0);
}
