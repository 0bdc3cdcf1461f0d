//! The life of a change request: conflicts, replacement, retries, the records that it leaves, and quotas.

use crate::change_fixture::{Desk, EMERGENCY, PROPOSE, config_path, each, in_turn};
use crate::import_export::NDJSON;
use crate::protection_paths::put;
use serde_json::{Value, json};
use testkit::{EVENTUALLY, fresh_name, until};

#[tokio::test]
async fn of_two_requests_on_one_key_the_second_becomes_stale() {
    let desk = Desk::new().await;
    let (_, approver) = desk.user("admin").await;
    let mut requests = Vec::new();
    for (config, content) in [("prod/own", 2), ("prod/own", 3), ("default/own", 4), ("prod/other", 5)] {
        let request = desk.propose(config, &json!(content)).await;
        approver.approve(&request).await.is(200);
        requests.push(request);
    }
    let (first, second) = tokio::join!(desk.apply(&requests[0]), approver.apply(&requests[1]));
    let (won, lost, content) = if first.status == 200 { (first, second, 2) } else { (second, first, 3) };
    let won = won.is(200).json();
    lost.refused(409, "change_stale");
    assert_eq!(desk.apply(&won).await.refused(409, "change_closed")["state"], "applied");
    // A layer of the same key in the base is near it. Another key is not.
    desk.apply(&requests[2]).await.refused(409, "change_stale");
    approver.approve(&requests[2]).await.refused(409, "change_stale");
    let stale = desk.change(&requests[2]).await;
    assert_eq!(json!([stale["state"], stale["stale"], stale["ready"]]), json!(["open", true, false]));
    assert_eq!(desk.failed_checks(&requests[2]).await, json!(["current"]));
    assert!(
        stale["checks"][0]["detail"].to_string().contains("has changed own in prod meanwhile"),
        "{stale}"
    );
    desk.apply(&requests[3]).await.is(200);
    assert_eq!(desk.content("prod/own").await, content);
}

#[tokio::test]
async fn a_request_is_stale_once_its_approvers_saw_another_result() {
    let desk = Desk::new().await;
    let (_, approver) = desk.user("admin").await;
    desk.environment(&json!({ "name": "next" })).await;
    let signed = async |request: Value| approver.approve(&request).await.is(200).json();
    let rebase = async |query: &str| desk.redefine(&format!("prod{query}"), &json!({ "base": "next" })).await;
    // The proposed base is not protected, so anybody can change it after the approval.
    let request = signed(rebase(PROPOSE).await.is(202).json()).await;
    desk.put("next/unseen", &json!(1), "").send().await.is(201);
    desk.apply(&request).await.refused(409, "change_stale");

    let request = signed(desk.propose("prod/new", &json!(1)).await).await;
    desk.put("prod/new", &json!(0), EMERGENCY).send().await.is(201);
    desk.delete(&format!("{}{EMERGENCY}", config_path("prod/new"))).if_any().send().await.is(204);
    desk.apply(&request).await.refused(409, "change_stale");

    let request = signed(desk.propose("prod/own", &json!(2)).await).await;
    rebase(EMERGENCY).await.is(200);
    desk.apply(&request).await.refused(409, "change_stale");

    // A promotion is the documents of its submission, whatever happens to its source.
    desk.environment(&json!({ "name": "staging" })).await;
    desk.put("staging/promoted", &json!("seen"), "").send().await.is(201);
    let promotion = desk
        .post(&format!("/promotions{PROPOSE}"))
        .json(&json!({ "from": "staging", "to": "prod", "prefix": "" }));
    let request = signed(promotion.send().await.is(202).json()).await;
    desk.put("staging/promoted", &json!("unseen"), "").send().await.is(200);
    desk.apply(&request).await.is(200);
    assert_eq!(desk.content("prod/promoted").await, "seen");
}

#[tokio::test]
async fn documents_are_validated_against_the_schema_at_the_apply() {
    let desk = Desk::new().await;
    let (_, approver) = desk.user("admin").await;
    desk.environment(&json!({ "name": "flat" })).await;
    desk.policy("flat", &json!({ "approvals": 1 }), "").await.is(200);
    for (config, schema) in [("prod/max", "layered"), ("flat/max", "plain")] {
        let limit = async |maximum: u32| {
            let body = json!({ "schema": { "maximum": maximum } });
            desk.set(&format!("/schemas/{schema}"), &body).send().await.is(200);
        };
        desk.0.create_schema(schema, &json!({ "maximum": 100 })).await;
        let body = |content: u32| json!({ "content": content, "schema": { "name": schema } });
        desk.put_body(config, &body(101), PROPOSE).send().await.refused(422, "validation_failed");
        let request = desk.put_body(config, &body(50), PROPOSE).send().await.is(202).json();
        approver.approve(&request).await.is(200);
        limit(10).await;
        desk.apply(&request).await.refused(422, "validation_failed");
        assert_eq!(desk.failed_checks(&request).await, json!(["valid"]));
        desk.get(&config_path(config)).await.refused(404, "config_not_found");
        limit(60).await;
        desk.apply(&request).await.is(200);
        assert_eq!(desk.get(&config_path(config)).await.is(200).json()["schema"]["version"], 3);
    }

    // The reverse: a document changes after the approval of a schema.
    let stricter = json!({ "schema": { "maximum": 55 } });
    let request = desk.set(&format!("/schemas/plain{PROPOSE}"), &stricter).send().await.is(202).json();
    approver.approve(&request).await.is(200);
    desk.put("flat/max", &json!(58), EMERGENCY).send().await.is(200);
    desk.apply(&request).await.refused(422, "schema_breaks_documents");
}

#[tokio::test]
async fn a_replacement_keeps_the_comments_and_loses_the_approvals() {
    let desk = Desk::new().await;
    let (_, author) = desk.user("editor").await;
    let (ann, approver) = desk.user("admin").await;
    let first = author.propose("prod/own", &json!(2)).await;
    approver.comment(&first, "Is <b>2</b> enough?\nReally?").await.is(200);
    approver.approve(&first).await.is(200);
    let replace = async |by: &Desk, id: u64| {
        by.put("prod/own", &json!(3), &format!("{PROPOSE}&replaces={id}")).send().await
    };
    replace(&approver, 1).await.refused(403, "forbidden");
    replace(&author, 9).await.refused(404, "change_not_found");
    let second = author.change(&replace(&author, 1).await.is(202).json()).await;
    assert_eq!(json!([second["replaces"], second["approvals"], second["ready"]]), json!([1, [], false]));
    assert_eq!(each(&second["comments"], "text"), json!(["Is <b>2</b> enough?\nReally?"]));
    assert_eq!(second["comments"][0]["created_by"], ann.actor());
    assert_eq!(author.apply(&first).await.refused(409, "change_closed")["state"], "withdrawn");

    let rejected = approver.act(&second, "reject?message=too%20much").send().await.is(200).json();
    assert_eq!(
        json!([rejected["state"], rejected["reason"], rejected["closed_by"]]),
        json!(["rejected", "too much", ann.actor()])
    );
    approver.approve(&second).await.refused(409, "change_closed");
    author.act(&second, "withdraw").send().await.refused(409, "change_closed");
    assert_eq!(desk.content("prod/own").await, 1);
}

#[tokio::test]
async fn retries_neither_propose_nor_apply_twice() {
    let desk = Desk::new().await;
    let (_, approver) = desk.user("admin").await;
    let first = fresh_name("key");
    let second = fresh_name("key");
    let third = fresh_name("key");
    let send = |query| desk.put("prod/own", &json!(2), query).header("Idempotency-Key", &first).send();
    // A refusal does not use up the key.
    send("").await.refused(409, "approval_required");
    let request = send(PROPOSE).await.is(202).json();
    let again = send(PROPOSE).await.is(202);
    assert_eq!((again.header("idempotent-replayed"), again.json()), (Some("true"), request.clone()));
    send(EMERGENCY).await.refused(422, "idempotency_key_reused");

    approver.approve(&request).await.is(200);
    let apply = || desk.act(&request, "apply").header("Idempotency-Key", &second).send();
    let applied = apply().await.is(200);
    let again = apply().await.is(200);
    assert_eq!(again.header("idempotent-replayed"), Some("true"));
    assert_eq!((again.json(), again.revision()), (applied.json(), applied.revision()));
    assert_eq!(applied.json()["applied_revision"], applied.revision());
    assert_eq!(send(PROPOSE).await.is(202).json()["state"], "applied");

    let body = json!({ "operations": [put("prod", "own", 3)] });
    for _ in 0..2 {
        let submit = desk.post("/changes").header("Idempotency-Key", &third).json(&body);
        assert_eq!(submit.send().await.is(201).json()["id"], 2);
    }
    assert_eq!(each(&desk.list("/changes").await, "id"), json!([2, 1]));
    assert_eq!(desk.get(&config_path("prod/own")).await.is(200).json()["version"], 2);
}

#[tokio::test]
async fn a_proposal_that_changes_nothing_opens_no_request() {
    let desk = Desk::new().await;
    desk.environment(&json!({ "name": "empty" })).await;
    let same = desk.put("prod/own", &json!(1), PROPOSE).send().await.is(200);
    assert_eq!(same.json()["version"], 1);
    let operation =
        json!({ "op": "put", "environment": "prod", "key": "own", "content": 1, "expected_version": 1 });
    let operations = json!({ "operations": [operation] });
    for (path, body) in [
        ("/transactions", &operations),
        ("/promotions", &json!({ "from": "empty", "to": "prod", "prefix": "" })),
        ("/environments/prod/rollback", &json!({ "to_revision": same.revision() })),
        ("/purge", &json!({})),
    ] {
        desk.post(&format!("{path}{PROPOSE}")).json(body).send().await.is(200);
    }
    let file = desk.get("/export").await.is(200).body;
    let import = || desk.post("/import?propose=true&mode=replace").text(NDJSON, file.clone());
    in_turn(async || import().send().await).await.is(200);
    let problem = desk.post("/changes").json(&operations).send().await.refused(422, "invalid_body");
    assert_eq!(problem["field"], "operations");
    assert_eq!(desk.list("/changes").await, json!([]));
}

#[tokio::test]
async fn dry_runs_show_the_impact_and_leave_nothing() {
    let desk = Desk::new().await;
    let (_, approver) = desk.user("admin").await;
    desk.environment(&json!({ "name": "dev" })).await;
    let untested = ["default", "prod"].map(|name| json!({ "environment": name, "key": "shared" }));
    let readers = json!({ "instances": 0, "silent_watchers": 0, "untested": untested });
    let impact = json!({ "environments": ["default", "prod"], "approvals_needed": 1, "readers": readers,
        "policies": [{ "environment": "prod", "approvals_required": 1, "approvals": 0 }] });
    for query in ["?dry_run=true", "?dry_run=true&propose=true"] {
        let tried = desk.put("default/shared", &json!(2), query).send().await.is(200).json();
        assert_eq!((&tried["impact"], each(&tried["effects"], "after")), (&impact, json!([2, 2])));
    }
    let readers =
        json!({ "instances": 0, "silent_watchers": 0, "untested": [{ "environment": "dev", "key": "a" }] });
    let free = desk.put("dev/a", &json!(2), "?dry_run=true").send().await.json();
    assert_eq!(
        free["impact"],
        json!({ "environments": ["dev"], "approvals_needed": 0, "policies": [], "readers": readers })
    );
    let body = json!({ "operations": [put("default", "shared", 2)] });
    let tried = desk.post("/changes?dry_run=true").json(&body).send().await;
    assert_eq!(tried.json()["impact"], impact);
    assert_eq!(tried.text().matches("\"impact\":").count(), 1, "a repeated member: {}", tried.text());
    assert_eq!(desk.list("/changes").await, json!([]));

    let request = desk.propose("default/shared", &json!(2)).await;
    assert_eq!(desk.change(&request).await["impact"], impact);
    assert_eq!(request["impact"]["policies"], impact["policies"]);
    let approval = json!({ "digest": request["digest"] });
    approver.act(&request, "approvals?dry_run=true").json(&approval).send().await.is(200);
    desk.act(&request, "apply?dry_run=true").send().await.refused(409, "approval_required");
    approver.approve(&request).await.is(200);
    for verb in ["apply", "withdraw"] {
        desk.act(&request, &format!("{verb}?dry_run=true")).send().await.is(200);
    }
    assert_eq!(
        (&desk.change(&request).await["state"], desk.content("prod/shared").await),
        (&json!("open"), json!(1))
    );
}

#[tokio::test]
async fn history_and_audit_name_the_author_the_request_and_the_approvers() {
    let desk = Desk::new().await;
    let (ed, author) = desk.user("editor").await;
    let (ann, approver) = desk.user("admin").await;
    let body = json!({ "content": 2, "message": "raise it" });
    let request = author.put_body("prod/own", &body, PROPOSE).send().await.is(202).json();
    approver.comment(&request, "fine").await.is(200);
    approver.approve(&request).await.is(200);
    let applied = approver.apply(&request).await.is(200).json();
    assert_eq!((&applied["message"], &applied["closed_by"]), (&json!("raise it"), &json!(ann.actor())));

    let config = config_path("prod/own");
    assert_eq!(desk.get(&config).await.is(200).json()["updated_by"], ed.actor());
    let history = desk.list(&format!("{config}/history")).await;
    let effective = desk.list(&format!("{config}/history?layer=effective")).await;
    let blame = desk.get(&format!("{config}/blame")).await.is(200).json();
    for item in [&history[0], &effective[0], &desk.list("/activity").await[0], &blame["changes"][0]] {
        let review = json!({ "change_request": 1, "approved_by": [ann.actor()] });
        assert_eq!(
            json!([item["created_by"], item["message"], item["revision"], item["review"]]),
            json!([ed.actor(), "raise it", applied["applied_revision"], review])
        );
    }
    assert!(history[1].get("review").is_none(), "{history}");

    author.approve(&author.propose("prod/own", &json!(3)).await).await.refused(403, "self_approval");
    author.put("prod/own", &json!(4), "").send().await.refused(409, "approval_required");
    approver.put("prod/own", &json!(4), EMERGENCY).send().await.is(200);
    let records = until("the audit has the changes", EVENTUALLY, async || {
        let records = desk.0.all(&desk.0.path("/audit")).await;
        let is_refusal =
            |record: &Value| record["outcome"] == "denied" && record["detail"]["code"] == "approval_required";
        (records.iter().any(|record| record["action"] == "change.emergency")
            && records.iter().any(is_refusal))
        .then_some(records)
    })
    .await;
    let first = |action: &str| records.iter().rfind(|record| record["action"] == action).expect(action);
    assert_eq!(first("policy.set")["detail"]["policy"]["approvals"], 1);
    assert_eq!(first("change.propose")["actor"], ed.actor());
    for action in ["change.comment", "change.approve", "change.apply", "change.emergency", "alert.open"] {
        assert_eq!(first(action)["actor"], ann.actor(), "{action}");
    }
    assert_eq!(first("change.approve")["detail"]["digest"], request["digest"]);
    let detail = &first("change.apply")["detail"];
    assert_eq!((&detail["author"], &detail["approvers"]), (&json!(ed.actor()), &json!([ann.id])));
    assert_eq!(first("change.emergency")["detail"]["reason"], "outage");
}

#[tokio::test]
async fn open_requests_and_comments_have_quotas() {
    let desk = Desk::new().await;
    let first = desk.propose("prod/own", &json!(2)).await;
    for n in 1..100 {
        desk.propose(&format!("prod/k{n}"), &json!(n)).await;
        desk.comment(&first, "again").await.is(200);
    }
    let one_more = async |query: &str| desk.put("prod/more", &json!(1), query).send().await;
    let problem = one_more(PROPOSE).await.refused(403, "quota_exceeded");
    assert_eq!((&problem["limit"], &problem["max"]), (&json!("open_changes"), &json!(100)));
    one_more("?propose=true&replaces=2").await.is(202);
    desk.act(&json!({ "id": 3 }), "withdraw").send().await.is(200);
    one_more(PROPOSE).await.is(202);

    for text in ["", &"x".repeat(4001)] {
        desk.comment(&first, text).await.refused(422, "invalid_body");
    }
    assert_eq!(desk.comment(&first, &"x".repeat(4000)).await.is(200).json()["comment_count"], 100);
    assert_eq!(desk.comment(&first, "more").await.refused(403, "quota_exceeded")["limit"], "comments");

    // Pages continue where they ended, newest first.
    let page = desk.get("/changes?state=open&page_size=2").await.is(200).json();
    let token = page["next_page_token"].as_str().expect("a token");
    let next = desk.get(&format!("/changes?state=open&page_size=2&page_token={token}")).await.is(200).json();
    assert_eq!(
        (each(&page["items"], "id"), each(&next["items"], "id")),
        (json!([102, 101]), json!([100, 99]))
    );
    assert_eq!(each(&desk.list("/changes?state=closed").await, "id"), json!([3, 2]));
}

#[tokio::test]
async fn a_new_project_of_the_same_name_inherits_no_request() {
    let desk = Desk(testkit::Project::create(crate::change_fixture::admin().await).await);
    desk.policy("default", &json!({ "approvals": 1 }), "").await.is(200);
    let request = desk.propose("default/a", &json!("of the first owner")).await;
    desk.delete(EMERGENCY).send().await.is(204);
    desk.0.client.post("/api/v1/projects").json(&json!({ "name": desk.0.name })).send().await.is(201);
    desk.apply(&request).await.refused(404, "change_not_found");
    assert_eq!((desk.list("/changes").await, desk.list("/alerts").await), (json!([]), json!([])));
    desk.put("default/a", &json!(1), "").send().await.is(201);
    let next = desk.propose("default/a", &json!(2)).await;
    assert_eq!(each(&desk.change(&next).await["effects"], "after"), json!([2]));
}
