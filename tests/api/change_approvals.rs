//! Whose approval counts, and for how long.

use crate::change_fixture::{Desk, EMERGENCY, MAY_PROPOSE, PROPOSE, READ, WRITE, each};
use serde_json::{Value, json};
use testkit::{EVENTUALLY, fresh_name, until};

const KEY_WRITE: &str = "project:key:write";

/// Waits until a request has this value. The outbox may process a loss of rights after the response.
async fn becomes(desk: &Desk, request: &Value, member: &str, wanted: &Value) -> Value {
    until(&format!("{member} is {wanted}"), EVENTUALLY, async || {
        Some(desk.change(request).await).filter(|found| found[member] == *wanted)
    })
    .await
}

#[tokio::test]
async fn neither_the_author_nor_a_key_nor_an_editor_approves() {
    let desk = Desk::new().await;
    let (_, author) = desk.user("admin").await;
    let (_, editor) = desk.user("editor").await;
    let request = author.propose("prod/own", &json!(2)).await;
    author.approve(&request).await.refused(403, "self_approval");
    editor.approve(&request).await.refused(403, "forbidden");
    editor.act(&request, "reject").send().await.refused(403, "forbidden");
    let (_, key) = desk.key(&[READ, "change:request:approve"]).await;
    for key in [&key, &desk] {
        key.approve(&request).await.refused(403, "not_approver");
    }
    let problem = author.apply(&request).await.refused(409, "approval_required");
    assert_eq!((&problem["environment"], &problem["approvals_needed"]), (&json!("prod"), &json!(1)));
    assert_eq!(desk.content("prod/own").await, 1);
}

#[tokio::test]
async fn no_user_who_may_know_the_secret_of_the_authors_key_approves() {
    let desk = Desk::new().await;
    let (_, creator) = desk.user("admin").await;
    let (_, rotator) = desk.user("admin").await;
    let (_, indirect) = desk.user("admin").await;
    let (_, other) = desk.user("admin").await;
    let rights = [READ, WRITE, MAY_PROPOSE, KEY_WRITE, "project:key:read"];
    let rotate = async |by: &Desk, id: &str| {
        let made = by.post(&format!("/api-keys/{id}/rotate")).send().await.is(200).json();
        desk.by(&desk.0.client.with_key(made["key"].as_str().expect("a key")))
    };
    let (first, _) = creator.key(&rights).await;
    let parent = rotate(&rotator, &first).await;
    let by_parent = parent.propose("prod/a", &json!(1)).await;
    let (second, child) = parent.key(&rights).await;
    let by_child = child.propose("prod/b", &json!(1)).await;
    let by_grandchild = child.key(&rights).await.1.propose("prod/c", &json!(1)).await;
    // A key of this user rotates the author's key, and only after the submission.
    rotate(&indirect.key(&rights).await.1, &second).await;

    indirect.approve(&by_child).await.refused(403, "self_approval");
    indirect.approve(&by_parent).await.is(200);
    for request in [&by_parent, &by_child, &by_grandchild] {
        for user in [&creator, &rotator] {
            user.approve(request).await.refused(403, "self_approval");
        }
        assert_eq!(other.approve(request).await.is(200).json()["ready"], true);
    }
}

#[tokio::test]
async fn an_approval_names_the_digest_of_content_and_window() {
    let desk = Desk::new().await;
    let (_, approver) = desk.user("admin").await;
    let request = desk.propose("prod/own", &json!(2)).await;
    let later = format!("{PROPOSE}&not_after={}", crate::change_fixture::in_hours(5));
    let others = [
        desk.propose("prod/own", &json!(3)).await,
        desk.propose("default/own", &json!(2)).await,
        desk.put("prod/own", &json!(2), &later).send().await.is(202).json(),
    ];
    for other in others {
        let mixed = json!({ "id": request["id"], "digest": other["digest"] });
        approver.approve(&mixed).await.refused(409, "digest_mismatch");
    }
    let malformed = json!({ "id": request["id"], "digest": "yes" });
    assert_eq!(approver.approve(&malformed).await.refused(422, "invalid_body")["field"], "digest");
    let unknown = json!({ "id": 99, "digest": request["digest"] });
    approver.approve(&unknown).await.refused(404, "change_not_found");
    assert_eq!(desk.change(&request).await["approvals"], json!([]));
}

#[tokio::test]
async fn one_user_is_one_approval_and_the_present_policy_counts() {
    let desk = Desk::new().await;
    let (ann, first) = desk.user("admin").await;
    let (bob, second) = desk.user("admin").await;
    let request = desk.propose("prod/own", &json!(2)).await;
    assert_eq!(first.approve(&request).await.is(200).json()["ready"], true);
    desk.policy("prod", &json!({ "approvals": 2 }), "").await.is(200);
    let again = first.approve(&request).await.is(200).json();
    assert_eq!((&again["ready"], &again["impact"]["approvals_needed"]), (&json!(false), &json!(1)));
    desk.apply(&request).await.refused(409, "approval_required");
    second.approve(&request).await.is(200);
    let applied = desk.apply(&request).await.is(200).json();
    assert_eq!(each(&applied["approvals"], "created_by"), json!([ann.actor(), bob.actor()]));

    // An approval no longer counts once the policy lists other approvers.
    let (carl, _) = desk.user("admin").await;
    let request = desk.propose("prod/own", &json!(3)).await;
    for approver in [&first, &second] {
        approver.approve(&request).await.is(200);
    }
    desk.policy("prod", &json!({ "approvals": 2, "approvers": [bob.id, carl.id] }), "").await.is(200);
    assert_eq!(desk.apply(&request).await.refused(409, "approval_required")["approvals_needed"], 1);
}

#[tokio::test]
async fn an_approval_ends_with_the_right_to_give_it() {
    let desk = Desk::new().await;
    let admin = &desk.0.client;
    let role = fresh_name("reviewer");
    let define = async |permissions: Value| {
        let body = json!({ "permissions": permissions });
        admin.put(&format!("/api/v1/roles/{role}")).json(&body).send().await.is(200);
    };
    define(json!([READ, "change:request:approve"])).await;
    let request = desk.propose("prod/own", &json!(2)).await;
    for loss in ["deactivated", "demoted", "scoped", "removed", "redefined"] {
        let (user, approver) = desk.user(if loss == "redefined" { &role } else { "admin" }).await;
        assert_eq!(approver.approve(&request).await.is(200).json()["ready"], true, "{loss}");
        let member = format!("/members/{}", user.id);
        let scoped = json!({ "role": "admin", "environments": ["default"] });
        match loss {
            "deactivated" => drop(admin.delete(&format!("/api/v1/users/{}", user.id)).send().await.is(200)),
            "demoted" => drop(desk.set(&member, &json!({ "role": "editor" })).send().await.is(200)),
            "scoped" => drop(desk.set(&member, &scoped).send().await.is(200)),
            "removed" => drop(desk.delete(&member).send().await.is(204)),
            _ => define(json!([READ])).await,
        }
        becomes(&desk, &request, "approvals", &json!([])).await;
        desk.apply(&request).await.refused(409, "approval_required");
    }
}

#[tokio::test]
async fn signing_out_keeps_requests_and_approvals() {
    let desk = Desk::new().await;
    let (ed, author) = desk.user("editor").await;
    let (ann, approver) = desk.user("admin").await;
    let request = author.propose("prod/own", &json!(2)).await;
    approver.approve(&request).await.is(200);
    for user in [&ed, &ann] {
        user.client.post("/api/v1/auth/logout").send().await.is(204);
        user.client.get("/api/v1/auth/me").send().await.is(401);
        let again = user.signed_in().await;
        desk.0.client.delete(&format!("/api/v1/users/{}/sessions", user.id)).send().await.is(200);
        again.client.get("/api/v1/auth/me").send().await.is(401);
    }
    // The outbox is processed in order, so once this loss of rights shows, the sign-outs were processed too.
    let (last, other) = desk.user("editor").await;
    let marker = other.propose("prod/marker", &json!(1)).await;
    desk.delete(&format!("/members/{}", last.id)).send().await.is(204);
    becomes(&desk, &marker, "state", &json!("withdrawn")).await;
    desk.apply(&request).await.is(200);
    assert_eq!(desk.content("prod/own").await, 2);
}

#[tokio::test]
async fn requests_close_with_the_rights_of_their_author() {
    let desk = Desk::new().await;
    let (_, approver) = desk.user("admin").await;
    let (gone, first) = desk.user("admin").await;
    let (demoted, second) = desk.user("editor").await;
    let rights = [READ, WRITE, MAY_PROPOSE];
    let (id, revoked) = desk.key(&rights).await;
    let (_, inherited) = first.key(&rights).await;
    let mut requests = Vec::new();
    for author in [&first, &second, &revoked, &inherited] {
        requests.push(author.propose("prod/own", &json!(2)).await);
    }
    let kept = desk.propose("prod/own", &json!(2)).await;
    for request in &requests {
        approver.approve(request).await.is(200);
    }
    desk.0.client.delete(&format!("/api/v1/users/{}?revoke_api_keys=true", gone.id)).send().await.is(200);
    desk.set(&format!("/members/{}", demoted.id), &json!({ "role": "viewer" })).send().await.is(200);
    desk.delete(&format!("/api-keys/{id}")).send().await.is(204);
    for (request, reason) in requests.iter().zip(["the right", "the right", "revoked", "revoked"]) {
        let closed = becomes(&desk, request, "state", &json!("withdrawn")).await;
        assert!(closed["reason"].as_str().is_some_and(|text| text.contains(reason)), "{closed}");
        assert_eq!(approver.apply(request).await.refused(409, "change_closed")["state"], "withdrawn");
    }
    assert_eq!(each(&desk.list("/changes?state=open").await, "id"), json!([kept["id"]]));
}

#[tokio::test]
async fn a_change_to_a_base_needs_the_approvers_of_every_protected_environment() {
    let desk = Desk::new().await;
    let (ann, first) = desk.user("admin").await;
    let (bob, second) = desk.user("admin").await;
    let (_, unlisted) = desk.user("admin").await;
    desk.environment(&json!({ "name": "eu", "base": "default" })).await;
    desk.policy("prod", &json!({ "approvals": 1, "approvers": [ann.id] }), "").await.is(200);
    desk.policy("eu", &json!({ "approvals": 1, "approvers": [bob.id] }), "").await.is(200);
    let request = desk.propose("default/shared", &json!(2)).await;
    assert_eq!(each(&request["impact"]["policies"], "environment"), json!(["eu", "prod"]));
    unlisted.approve(&request).await.refused(403, "not_approver");
    let half = first.approve(&request).await.is(200).json();
    assert_eq!(each(&half["impact"]["policies"], "approvals"), json!([0, 1]));
    assert_eq!(desk.apply(&request).await.refused(409, "approval_required")["environment"], "eu");
    second.approve(&request).await.is(200);
    desk.apply(&request).await.is(200);
    assert_eq!((desk.content("eu/shared").await, desk.content("prod/shared").await), (json!(2), json!(2)));
}

#[tokio::test]
async fn rights_in_the_base_alone_neither_approve_nor_override_for_production() {
    let desk = Desk::new().await;
    let (_, of_base) = desk.member(&json!({ "role": "admin", "environments": ["default"] })).await;
    let request = desk.propose("default/shared", &json!(2)).await;
    of_base.approve(&request).await.refused(403, "forbidden");
    of_base.put("default/shared", &json!(3), EMERGENCY).send().await.refused(403, "forbidden");
    let problem = of_base.put("default/shared", &json!(3), "").send().await.refused(409, "approval_required");
    assert!(problem.get("environment").is_none() && !problem.to_string().contains("prod"), "{problem}");
    assert_eq!(desk.content("prod/shared").await, 1);
}

#[tokio::test]
async fn an_approval_does_not_cover_an_environment_that_is_reached_later() {
    let desk = Desk::new().await;
    let (ann, approver) = desk.user("admin").await;
    desk.0.create_schema("s", &json!({ "type": "integer" })).await;
    let loosen = format!("/schemas/s{PROPOSE}");
    let request = desk.set(&loosen, &json!({ "schema": true })).send().await.is(202).json();
    assert_eq!(approver.approve(&request).await.is(200).json()["ready"], true);
    let bound = json!({ "content": 1, "schema": { "name": "s" } });
    desk.put_body("prod/own", &bound, EMERGENCY).send().await.is(200);
    desk.apply(&request).await.refused(409, "approval_required");
    assert_eq!(ann.inbox().await, json!([[desk.0.name, request["id"]]]));
    approver.approve(&request).await.is(200);
    desk.apply(&request).await.is(200);
}

#[tokio::test]
async fn an_author_who_may_only_propose_needs_an_approval_everywhere() {
    let desk = Desk::new().await;
    desk.environment(&json!({ "name": "dev" })).await;
    let (_, approver) = desk.user("admin").await;
    let (_, author) = desk.key(&[READ, MAY_PROPOSE]).await;
    for query in ["", "?dry_run=true", EMERGENCY] {
        author.put("dev/a", &json!(1), query).send().await.refused(403, "forbidden");
    }
    let tried = author.put("dev/a", &json!(1), "?dry_run=true&propose=true").send().await.json();
    assert_eq!(tried["impact"]["approvals_needed"], 1, "{tried}");
    let request = author.propose("dev/a", &json!(1)).await;
    assert_eq!((&request["id"], &request["ready"]), (&json!(1), &json!(false)));
    for caller in [&author, &desk] {
        caller.apply(&request).await.refused(409, "approval_required");
    }
    approver.approve(&request).await.is(200);
    author.apply(&request).await.is(200);
    assert_eq!(desk.content("dev/a").await, 1);

    // An approval makes up only for the rights of an editor, and writing does not include proposing.
    author.policy("dev", &json!({ "approvals": 1 }), PROPOSE).await.refused(403, "forbidden");
    author.delete(&format!("/environments/prod/policy{PROPOSE}")).send().await.refused(403, "forbidden");
    let (_, writer) = desk.key(&[READ, WRITE]).await;
    writer.put("prod/own", &json!(2), PROPOSE).send().await.refused(403, "forbidden");
}

#[tokio::test]
async fn only_a_caller_who_could_propose_or_approve_a_request_applies_it() {
    let desk = Desk::new().await;
    desk.environment(&json!({ "name": "dev" })).await;
    let (_, editor) = desk.user("editor").await;
    let (_, viewer) = desk.user("viewer").await;
    let write = desk.propose("default/shared", &json!(2)).await;
    viewer.apply(&write).await.refused(403, "forbidden");
    viewer.comment(&write, "no").await.refused(403, "forbidden");
    editor.act(&write, "withdraw").send().await.refused(403, "forbidden");
    let deletion = desk.delete(&format!("/environments/dev{PROPOSE}")).send().await.is(202).json();
    assert_eq!(deletion["ready"], true);
    editor.apply(&deletion).await.refused(403, "forbidden");
    desk.apply(&deletion).await.is(200);
}
