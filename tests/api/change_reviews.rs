//! What reviewers see of a change request, and what stays hidden from callers who may not read it.

use crate::change_fixture::{Desk, EMERGENCY, MAY_PROPOSE, PROPOSE, READ, WRITE, config_path, each};
use serde_json::{Value, json};

/// A value in stored documents that only some callers may read.
const HIDDEN: &str = "only-for-readers";

/// The effects on configs, each as its name without the project, and its documents before and after.
fn diffs(desk: &Desk, request: &Value) -> Value {
    let of_configs = request["effects"].as_array().expect("effects").iter().filter_map(|effect| {
        let name = effect["name"].as_str()?.strip_prefix(&format!("{}/", desk.0.name))?;
        (effect["kind"] == "config").then(|| json!([name, effect["before"], effect["after"]]))
    });
    of_configs.collect()
}

/// A project in which `prod` merges a hidden value into the config `db` of its base.
async fn layered() -> Desk {
    let desk = Desk::new().await;
    desk.put("default/db", &json!({ "pool": 1 }), EMERGENCY).send().await.is(201);
    let layer = json!({ "content": { "host": HIDDEN }, "mode": "merge" });
    desk.put_body("prod/db", &layer, EMERGENCY).send().await.is(200);
    desk
}

#[track_caller]
fn assert_hidden(shown: &str) {
    assert!(!shown.contains(HIDDEN), "{shown}");
}

#[tokio::test]
async fn a_request_shows_the_effective_diff_in_every_environment_that_it_reaches() {
    let desk = layered().await;
    let (_, author) = desk.user("editor").await;
    let (_, approver) = desk.user("admin").await;
    let (_, viewer) = desk.user("viewer").await;
    let request = author.propose("default/db", &json!({ "pool": 2 })).await;
    assert_eq!(request["targets"], json!([{ "kind": "config", "environment": "default", "name": "db" }]));
    let layer = json!(["default/db", { "pool": 1 }, { "pool": 2 }]);
    let merged = json!(["prod/db", { "pool": 1, "host": HIDDEN }, { "pool": 2, "host": HIDDEN }]);
    for (reader, actions) in [
        (&viewer, json!([])),
        (&author, json!(["comment", "withdraw"])),
        (&approver, json!(["approve", "comment", "reject"])),
    ] {
        let shown = reader.change(&request).await;
        assert_eq!((diffs(&desk, &shown), &shown["actions"]), (json!([layer, merged]), &actions));
    }
    assert_eq!(viewer.failed_checks(&request).await, json!(["approvals"]));
    let brief = viewer.get("/changes/1?brief=true").await.is(200).json();
    assert!(brief.get("effects").is_none() && brief["digest"] == request["digest"], "{brief}");

    approver.approve(&request).await.is(200);
    assert_eq!(approver.change(&request).await["actions"], json!(["apply", "comment", "reject"]));
    author.apply(&request).await.is(200);
    desk.put("default/db", &json!({ "pool": 3 }), EMERGENCY).send().await.is(200);
    assert_eq!(diffs(&desk, &viewer.change(&request).await), json!([layer]), "as it was written");
}

#[tokio::test]
async fn a_removed_binding_is_shown_although_no_document_changes() {
    let desk = Desk::new().await;
    desk.0.create_schema("integers", &json!({ "type": "integer" })).await;
    let bound = json!({ "content": 1, "schema": { "name": "integers" } });
    desk.put_body("default/shared", &bound, EMERGENCY).send().await.is(200);
    for config in ["default/shared", "prod/shared"] {
        let request =
            desk.put_body(config, &json!({ "content": 1, "mode": "replace", "schema": null }), PROPOSE);
        let shown = desk.change(&request.send().await.is(202).json()).await;
        let before = &shown["effects"][0]["before"][config];
        let after = &shown["effects"][0]["after"][config];
        assert!(before["schema"].is_string() && after.get("schema") == Some(&Value::Null), "{shown}");
    }
}

#[tokio::test]
async fn a_reader_of_the_base_learns_nothing_about_production() {
    let desk = layered().await;
    let (_, of_base) = desk.member(&json!({ "role": "editor", "environments": ["default"] })).await;
    let request = of_base.propose("default/db", &json!({ "pool": 2 })).await;
    let shown = of_base.change(&request).await;
    assert_hidden(&shown.to_string());
    assert_eq!(diffs(&desk, &shown), json!([["default/db", { "pool": 1 }, { "pool": 2 }]]));
    assert_eq!(
        shown["impact"],
        json!({ "environments": ["default"], "approvals_needed": 1, "policies": [],
            "readers": { "instances": 0, "silent_watchers": 0, "untested": [{ "environment": "default", "key": "db" }] } })
    );
    assert_eq!(of_base.get("/policies").await.is(200).json()["items"], json!([]));
    of_base.get("/environments/prod/policy").await.refused(403, "forbidden");

    let layer = json!({ "content": { "host": HIDDEN, "pool": 5 }, "mode": "merge" });
    let other = desk.put_body("prod/db", &layer, PROPOSE).send().await.is(202).json();
    of_base.get(&format!("/changes/{}", other["id"])).await.refused(403, "forbidden");
    of_base.comment(&other, "hello").await.refused(403, "forbidden");
    of_base.apply(&other).await.refused(403, "forbidden");
    assert_eq!(each(&of_base.list("/changes").await, "id"), json!([request["id"]]));

    // Nor does a failed check quote the document that would break.
    let rule = json!({ "if": { "properties": { "pool": { "const": 2 } } },
        "then": { "properties": { "host": { "maxLength": 1 } } } });
    desk.0.create_schema("db", &json!(true)).await;
    let binding = json!({ "keys": ["db"], "schema": { "name": "db" } });
    desk.post(&format!("/environments/default/bindings{EMERGENCY}")).json(&binding).send().await.is(200);
    let request = of_base.propose("default/db", &json!({ "pool": 2 })).await;
    desk.set(&format!("/schemas/db{EMERGENCY}"), &json!({ "schema": rule })).send().await.is(200);
    assert_eq!(of_base.failed_checks(&request).await, json!(["valid", "approvals"]));
    assert_hidden(&of_base.change(&request).await.to_string());
}

#[tokio::test]
async fn an_author_who_may_not_read_learns_no_stored_document() {
    let desk = layered().await;
    let (_, approver) = desk.user("admin").await;
    for permissions in [&[MAY_PROPOSE][..], &[MAY_PROPOSE, WRITE]] {
        let (_, blind) = desk.key(permissions).await;
        // Each of these would copy a stored document into the request.
        let db = desk.0.path(&config_path("prod/db"));
        let client = &blind.0.client;
        for call in [
            client
                .patch(&format!("{db}{PROPOSE}"))
                .if_any()
                .text("application/merge-patch+json", "{\"a\":1}"),
            client.post(&format!("{db}/rollback{PROPOSE}")).if_any().json(&json!({ "to_version": 1 })),
            blind
                .post(&format!("/promotions{PROPOSE}"))
                .json(&json!({ "from": "prod", "to": "default", "keys": ["db"] })),
        ] {
            call.send().await.refused(403, "forbidden");
        }
        let pool = json!({ "pool": permissions.len() + 10 });
        for (config, mode) in [("prod/db", "merge"), ("default/db", "replace")] {
            let body = json!({ "content": pool, "mode": mode });
            let tried = blind.put_body(config, &body, "?dry_run=true&propose=true").send().await.is(200);
            assert_hidden(tried.text());
            let request = blind.put_body(config, &body, PROPOSE).send().await.is(202).json();
            assert_hidden(&blind.change(&request).await.to_string());
            approver.approve(&request).await.is(200);
            assert_hidden(blind.act(&request, "apply?dry_run=true").send().await.is(200).text());
            blind.act(&request, "withdraw").send().await.is(200);
            assert_hidden(&blind.change(&request).await.to_string());
        }
    }
}

#[tokio::test]
async fn a_reader_of_settings_sees_no_documents_in_a_request() {
    let desk = layered().await;
    desk.environment(&json!({ "name": "next" })).await;
    desk.put("next/db", &json!({ "host": HIDDEN }), "").send().await.is(201);
    let request = desk.redefine("prod?propose=true", &json!({ "base": "next" })).await.is(202).json();
    assert!(desk.change(&request).await.to_string().contains(HIDDEN));
    let (_, reader) = desk.key(&["project:environment:read"]).await;
    let shown = reader.change(&request).await;
    assert_hidden(&shown.to_string());
    assert_eq!(shown["effects"][0]["after"]["base"], "next");

    let (_, stranger) = Desk::new().await.key(&[READ, MAY_PROPOSE]).await;
    for rest in ["/changes", "/changes/1", "/changes/9", "/alerts", "/policies"] {
        desk.by(&stranger.0.client).get(rest).await.refused(403, "forbidden");
    }
}

#[tokio::test]
async fn the_inbox_has_what_waits_for_the_user_in_all_projects() {
    let desk = Desk::new().await;
    let second = Desk::new().await;
    desk.environment(&json!({ "name": "dev" })).await;
    let (ann, approver) = desk.user("admin").await;
    let (bob, author) = desk.user("admin").await;
    let (ed, _) = desk.user("editor").await;
    second.set(&format!("/members/{}", ann.id), &json!({ "role": "admin" })).send().await.is(200);
    let ann = ann.signed_in().await;
    let approver = approver.by(&ann.client);
    let waiting = author.propose("prod/own", &json!(2)).await;
    author.propose("dev/free", &json!(2)).await;
    author.propose("default/shared", &json!(2)).await;
    desk.put("default/shared", &json!(3), EMERGENCY).send().await.is(200);
    second.propose("prod/own", &json!(2)).await;

    let mut both = [json!([desk.0.name, 1]), json!([second.0.name, 1])];
    both.sort_by_key(|row| row[0].as_str().map(str::to_owned));
    assert_eq!(ann.inbox().await, json!(both));
    for user in [&bob, &ed] {
        assert_eq!(user.inbox().await, json!([]));
    }
    assert_eq!(desk.0.client.get("/api/v1/changes").send().await.is(200).json()["items"], json!([]));
    approver.approve(&waiting).await.is(200);
    assert_eq!(ann.inbox().await, json!([[second.0.name, 1]]));
    assert_eq!(each(&desk.list("/changes?environment=prod").await, "id"), json!([3, 1]));
}
