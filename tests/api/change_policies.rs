//! Policies, freezes, emergency changes and their alerts.

use crate::change_fixture::{Desk, EMERGENCY, MAY_PROPOSE, PROPOSE, READ, WRITE, each, freeze, in_hours};
use serde_json::{Value, json};

const POLICY: &str = "/environments/prod/policy";

#[tokio::test]
async fn a_policy_has_a_version_and_ends_with_its_environment() {
    let desk = Desk::new().await;
    desk.environment(&json!({ "name": "dev" })).await;
    let path = "/environments/dev/policy";
    let rules = json!({ "approvals": 0 });
    desk.get(path).await.refused(404, "policy_not_found");
    desk.delete(path).send().await.refused(404, "policy_not_found");
    desk.policy("none", &rules, "").await.refused(404, "environment_not_found");
    let set = desk.set(path, &rules).if_match(0).send().await.is(200);
    let read = desk.get(path).await.is(200);
    assert_eq!((read.json(), read.etag()), (set.json(), set.etag()));
    desk.set(path, &rules).if_match(0).send().await.refused(412, "version_conflict");
    desk.delete(path).if_match(set.etag() + 1).send().await.refused(412, "version_conflict");
    let listed = desk.get("/policies").await.is(200).json();
    assert_eq!(each(&listed["items"], "environment"), json!(["dev", "prod"]));
    desk.user("editor").await.1.policy("dev", &json!({ "approvals": 1 }), "").await.refused(403, "forbidden");

    desk.delete("/environments/dev").send().await.is(204);
    desk.environment(&json!({ "name": "dev" })).await;
    desk.get(path).await.refused(404, "policy_not_found");
}

#[tokio::test]
async fn only_a_stricter_policy_needs_no_request() {
    let desk = Desk::new().await;
    let ann = desk.user("admin").await;
    let bob = desk.user("admin").await;
    let carl = desk.user("admin").await;
    let two = json!([ann.0.id, bob.0.id]);
    let three = json!([ann.0.id, bob.0.id, carl.0.id]);
    let [start, middle, after_middle, end] = [10, 15, 16, 20].map(in_hours);
    let span = |from: &str, until: &str| json!({ "from": from, "until": until, "reason": "the sale" });
    let rules = |approvals: u32, approvers: &Value, freezes: Value| json!({ "approvals": approvals, "approvers": approvers, "freezes": freezes });
    let whole = || json!([span(&start, &end)]);
    for stricter in [
        json!({ "approvals": 2 }),
        rules(2, &three, json!([freeze(-5, -4)])),
        // A freeze that has ended may go, and one may be split.
        rules(2, &three, whole()),
        rules(2, &two, json!([span(&start, &middle), span(&middle, &end)])),
    ] {
        desk.policy("prod", &stricter, "").await.is(200);
    }
    for looser in [
        rules(1, &two, whole()),
        rules(2, &three, whole()),
        rules(3, &three, whole()),
        json!({ "approvals": 2, "freezes": whole() }),
        rules(2, &two, json!([])),
        rules(2, &two, json!([span(&start, &middle)])),
        rules(2, &two, json!([span(&start, &middle), span(&after_middle, &end)])),
    ] {
        assert_eq!(desk.policy("prod", &looser, "").await.code(), "approval_required", "{looser}");
    }

    // The old policy judges the change, not the proposed one.
    let request =
        desk.policy("prod", &rules(1, &json!([carl.0.id]), json!([])), PROPOSE).await.is(202).json();
    let effect = ann.1.change(&request).await["effects"][0].take();
    assert_eq!((&effect["before"]["approvals"], &effect["after"]["approvals"]), (&json!(2), &json!(1)));
    carl.1.approve(&request).await.refused(403, "not_approver");
    ann.1.approve(&request).await.is(200);
    desk.apply(&request).await.refused(409, "approval_required");
    bob.1.approve(&request).await.is(200);
    desk.apply(&request).await.is(200);
    assert_eq!(desk.get(POLICY).await.is(200).json()["approvers"], json!([carl.0.id]));
}

#[tokio::test]
async fn changes_that_reach_nothing_protected_need_no_request() {
    let desk = Desk::new().await;
    let patch =
        async |rest: &str, body: Value| desk.0.client.patch(&desk.0.path(rest)).json(&body).send().await;
    desk.redefine("prod", &json!({ "description": "for customers" })).await.is(200);
    patch("", json!({ "display_name": "Shop" })).await.is(200);
    patch(EMERGENCY, json!({ "retention": { "versions": 10 } })).await.is(200);
    patch("", json!({ "retention": { "versions": 11 } })).await.is(200);
    patch("", json!({ "retention": { "versions": 10 } })).await.refused(409, "approval_required");
    assert_eq!(
        desk.put("prod/own", &json!(1), "").send().await.is(200).json()["version"],
        1,
        "the same document"
    );

    // A config that is pinned to a version does not follow its schema.
    desk.0.create_schema("s", &json!({ "type": "integer" })).await;
    let pinned = json!({ "content": 1, "schema": { "name": "s", "version": 1 } });
    desk.put_body("prod/own", &pinned, EMERGENCY).send().await.is(200);
    desk.set("/schemas/s", &json!({ "schema": true })).send().await.is(200);
}

#[tokio::test]
async fn bad_policies_and_parameters_are_refused_with_their_cause() {
    let desk = Desk::new().await;
    let (ann, _) = desk.user("admin").await;
    let nobody = "0198c0de-0000-7000-8000-000000000000";
    for (rules, field) in [
        (json!({ "approvals": 2, "approvers": [ann.id] }), "approvers"),
        (json!({ "approvals": 2, "approvers": [ann.id, ann.id] }), "approvers"),
        (json!({ "approvals": 1, "approvers": [] }), "approvers"),
        (json!({ "approvals": 1, "approvers": [nobody] }), "approvers"),
        (json!({ "approvals": 1, "freezes": [freeze(2, 1)] }), "freezes"),
    ] {
        assert_eq!(
            desk.policy("prod", &rules, "").await.refused(422, "invalid_body")["field"],
            field,
            "{rules}"
        );
    }
    for (rules, limit) in [
        (json!({ "approvals": 11 }), "approvals"),
        (json!({ "approvals": 1, "freezes": vec![freeze(1, 2); 51] }), "freezes"),
    ] {
        assert_eq!(desk.policy("prod", &rules, "").await.refused(403, "quota_exceeded")["limit"], limit);
    }
    let put = async |query: &str| desk.put("prod/own", &json!(2), query).send().await;
    let soon = in_hours(1);
    let later = in_hours(2);
    for query in [
        "?emergency=",
        "?emergency=%20",
        "?propose=true&emergency=outage",
        "?replaces=1",
        &format!("?not_before={soon}"),
        "?propose=true&not_before=tomorrow",
    ] {
        put(query).await.refused(400, "invalid_parameter");
    }
    for window in [
        format!("not_after={}", in_hours(-1)),
        format!("not_before={later}&not_after={soon}"),
        format!("not_before={}", in_hours(91 * 24)),
    ] {
        put(&format!("{PROPOSE}&{window}")).await.refused(422, "invalid_body");
    }
    assert_eq!(desk.list("/changes").await, json!([]));
}

#[tokio::test]
async fn an_emergency_change_is_the_way_out_of_a_policy_that_nobody_can_satisfy() {
    let desk = Desk::new().await;
    let (only, _) = desk.user("admin").await;
    let (_, other) = desk.user("admin").await;
    desk.policy("prod", &json!({ "approvals": 1, "approvers": [only.id] }), "").await.is(200);
    desk.0.client.delete(&format!("/api/v1/users/{}", only.id)).send().await.is(200);
    let waiting = desk.propose("prod/own", &json!(2)).await;
    let open = json!({ "approvals": 1 });
    desk.policy("prod", &open, "").await.refused(409, "approval_required");
    let repair = desk.policy("prod", &open, PROPOSE).await.is(202).json();
    for request in [&waiting, &repair] {
        other.approve(request).await.refused(403, "not_approver");
    }

    desk.policy("prod", &open, EMERGENCY).await.is(200);
    assert_eq!(each(&desk.list("/alerts?state=open").await, "environment"), json!(["prod"]));
    other.approve(&repair).await.refused(409, "change_stale");
    other.approve(&waiting).await.is(200);
    desk.apply(&waiting).await.is(200);
}

#[tokio::test]
async fn a_freeze_stops_everything_but_emergency_changes() {
    let desk = Desk::new().await;
    let (_, approver) = desk.user("admin").await;
    let now = freeze(-1, 24);
    desk.policy("prod", &json!({ "approvals": 1, "freezes": [now] }), "").await.is(200);
    for config in ["prod/own", "default/shared"] {
        let problem = desk.put(config, &json!(2), "").send().await.refused(409, "frozen");
        assert_eq!((&problem["environment"], &problem["until"]), (&json!("prod"), &now["until"]));
        assert!(problem["detail"].as_str().is_some_and(|text| text.contains("the sale")), "{problem}");
    }
    let tried = desk.put("prod/own", &json!(2), "?dry_run=true").send().await.is(200).json();
    assert_eq!(tried["impact"]["policies"][0]["freeze"], now);

    let lifted = json!({ "approvals": 1 });
    let write = desk.propose("prod/own", &json!(2)).await;
    for request in [&write, &desk.policy("prod", &lifted, PROPOSE).await.is(202).json()] {
        assert_eq!(approver.approve(request).await.is(200).json()["ready"], false);
        assert_eq!(desk.failed_checks(request).await, json!(["freeze"]));
        desk.apply(request).await.refused(409, "frozen");
    }
    desk.put("default/shared", &json!(3), EMERGENCY).send().await.is(200);
    desk.policy("prod", &lifted, EMERGENCY).await.is(200);
    desk.apply(&write).await.is(200);
    assert_eq!((desk.content("prod/own").await, desk.content("prod/shared").await), (json!(2), json!(3)));
}

#[tokio::test]
async fn an_emergency_change_needs_its_permission_and_a_valid_document() {
    let desk = Desk::new().await;
    desk.0.create_schema("s", &json!({ "type": "integer" })).await;
    let (_, editor) = desk.user("editor").await;
    editor.put("prod/own", &json!(2), EMERGENCY).send().await.refused(403, "forbidden");
    let (_, reader) = desk.key(&[READ, MAY_PROPOSE, "change:emergency:write"]).await;
    reader.put("prod/own", &json!(2), EMERGENCY).send().await.refused(403, "forbidden");
    let broken = json!({ "content": "two", "schema": { "name": "s" } });
    desk.put_body("prod/own", &broken, EMERGENCY).send().await.refused(422, "validation_failed");
    desk.put("prod/own", &json!(2), "?emergency=outage&dry_run=true").send().await.is(200);
    desk.put("prod/own", &json!(1), EMERGENCY).send().await.is(200);
    assert_eq!((desk.list("/alerts").await, desk.content("prod/own").await), (json!([]), json!(1)));
}

#[tokio::test]
async fn another_user_acknowledges_an_emergency_change() {
    let desk = Desk::new().await;
    let (ann, actor) = desk.user("admin").await;
    let (bob, other) = desk.user("admin").await;
    let (_, key) = actor.key(&[READ, WRITE, "change:emergency:write"]).await;
    actor.put("prod/own", &json!(2), EMERGENCY).send().await.is(200);
    let last =
        actor.put("default/shared", &json!(2), "?emergency=still%20down").send().await.is(200).revision();
    key.put("prod/own", &json!(3), EMERGENCY).send().await.is(200);
    let alerts = desk.list("/alerts").await;
    assert_eq!((each(&alerts, "id"), each(&alerts, "count")), (json!([2, 1]), json!([1, 2])));
    assert_eq!(
        json!([alerts[1]["actor"], alerts[1]["message"], alerts[1]["revision"]]),
        json!([ann.actor(), "still down", last])
    );
    let history = desk.list("/environments/prod/configs/own/history").await;
    assert_eq!(history[0]["review"], json!({ "approved_by": [], "emergency": "outage" }));

    let acknowledge = async |by: &Desk, id: u64| by.post(&format!("/alerts/{id}/acknowledge")).send().await;
    for id in [1, 2] {
        acknowledge(&actor, id).await.refused(403, "self_approval");
    }
    acknowledge(&desk, 1).await.refused(403, "not_approver");
    acknowledge(&other, 3).await.refused(404, "alert_not_found");
    let (_, elsewhere) = desk.member(&json!({ "role": "admin", "environments": ["default"] })).await;
    acknowledge(&elsewhere, 1).await.refused(403, "forbidden");
    assert_eq!(elsewhere.list("/alerts").await, json!([]));
    let done = acknowledge(&other, 1).await.is(200).json();
    assert_eq!((&done["state"], &done["acknowledged_by"]), (&json!("acknowledged"), &json!(bob.actor())));
    assert_eq!(acknowledge(&other, 1).await.is(200).json(), done);

    // An acknowledgement does not cover what happens afterwards.
    actor.put("prod/own", &json!(4), EMERGENCY).send().await.is(200);
    assert_eq!(each(&desk.list("/alerts?state=open").await, "id"), json!([3, 2]));
    assert_eq!(each(&desk.list("/alerts?state=acknowledged").await, "id"), json!([1]));
}
