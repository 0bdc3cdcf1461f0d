//! No way brings a new credential into a protected environment as plaintext, unless its writer declares it public.

use super::{DB, EDITOR, desks};
use crate::change_fixture::{Desk, READ, WRITE, config_path, in_turn};
use crate::import_export::NDJSON;
use serde_json::{Value, json};
use testkit::Answer;

fn login(password: &str) -> Value {
    json!({ "host": "h", "password": password })
}

/// A project whose environment `main` is protected, but needs no approval.
async fn protected(base: Option<&str>) -> Desk {
    let (owner, _) = desks().await;
    owner
        .environment(&base.map_or(json!({ "name": "main" }), |base| json!({ "name": "main", "base": base })))
        .await;
    owner.policy("main", &json!({ "approvals": 0 }), "").await.is(200);
    owner
}

#[track_caller]
fn assert_refused(answer: Answer) {
    let problem = answer.refused(409, "unsafe_change");
    let text = problem.to_string();
    assert!(
        problem["allow"] == "plaintext" && text.contains("/password") && !text.contains("hunter"),
        "{text}"
    );
}

#[tokio::test]
async fn a_new_password_must_be_sealed_or_declared_public() {
    let owner = protected(None).await;
    for query in ["", "?dry_run=true", "?propose=true", "?emergency=now"] {
        assert_refused(owner.put("main/db", &login("hunter1"), query).send().await);
    }
    owner.put("main/db", &login("${DB_PASSWORD}"), "").send().await.is(201);
    assert_refused(owner.merge("main/db", login("hunter1"), "").await);

    owner.put("main/db", &login("hunter1"), "?allow=plaintext").send().await.is(200);
    owner.merge("main/db", json!({ "host": "other" }), "").await.is(200);
    assert_refused(owner.merge("main/db", login("hunter2"), "").await);
    // A writer who may not read the config must not learn that a guess is right.
    assert_refused(owner.key(&[WRITE]).await.1.put("main/db", &login("hunter1"), "").send().await);

    owner.merge("main/db", json!({ "urls": ["amqp://app:hunter3@mq"] }), "?seal=true").await.is(200);
    assert_eq!(owner.secrets("main/db").await, json!(["/password", "/urls"]));
    owner.merge("main/db", json!({}), "?unseal=/password").await.is(200);
}

#[tokio::test]
async fn a_promotion_a_copy_a_transaction_and_an_import_are_refused_too() {
    let owner = protected(None).await;
    owner.put(DB, &login("hunter1"), "").send().await.is(201);
    let promotion = json!({ "from": "default", "to": "main", "prefix": "" });
    assert_refused(owner.post("/promotions").json(&promotion).send().await);
    let put = json!({ "op": "put", "environment": "main", "key": "db", "expected_version": 0, "content": login("hunter1") });
    assert_refused(owner.post("/transactions").json(&json!({ "operations": [put] })).send().await);

    let header = json!({ "export": { "format": 1, "project": "other", "revision": 1 } });
    let line = json!({ "config": { "environment": "main", "key": "imported", "content": login("hunter1") } });
    let file = format!("{header}\n{line}\n");
    let import = async |query: &str| {
        in_turn(async || owner.post(&format!("/import?{query}")).text(NDJSON, file.as_str()).send().await)
            .await
    };
    assert!(import("dry_run=true").await.is(422).text().contains("unsafe_change"));
    import("seal=true").await.is(200);
    assert_eq!(owner.secrets("main/imported").await, json!(["/password"]));

    owner.post("/promotions?allow=plaintext").json(&promotion).send().await.is(200);
    assert_refused(owner.post("/copies").json(&json!({ "from": "db", "to": "new" })).send().await);
    owner.post("/copies").json(&json!({ "from": "db", "to": "new", "move": true })).send().await.is(200);
}

#[tokio::test]
async fn a_password_of_a_base_is_refused_once_it_would_be_inherited() {
    let owner = protected(Some("default")).await;
    assert_refused(owner.put(DB, &login("hunter1"), "").send().await);

    owner.put(DB, &login(""), "").send().await.is(201);
    owner.merge("main/db", login("hunter2"), "?seal=true").await.is(200);
    owner.put(DB, &login("hunter1"), "").send().await.is(200);
    assert_refused(owner.delete(&config_path("main/db")).if_any().send().await);

    owner.environment(&json!({ "name": "other" })).await;
    owner.put("other/mail", &login("hunter3"), "").send().await.is(201);
    assert_refused(owner.redefine("main", &json!({ "base": "other" })).await);
}

#[tokio::test]
async fn a_writer_of_a_base_learns_nothing_about_the_documents_of_its_heirs() {
    let owner = protected(Some("default")).await;
    owner.put(DB, &login(""), "").send().await.is(201);
    owner.merge("main/db", login("hunter1"), "?allow=plaintext").await.is(200);
    let key = json!({ "name": "ci", "permissions": EDITOR[..4], "environments": ["default"] });
    let writer = owner.by(&owner.0.create_key(&key).await.1);

    writer.merge(DB, json!({ "host": "other" }), "?dry_run=true").await.is(200);
    for guess in ["hunter1", "hunter2"] {
        writer.merge(DB, json!({ "old": login(guess) }), "?dry_run=true").await.refused(409, "unsafe_change");
    }

    let key =
        json!({ "name": "ci", "permissions": [READ, "config:contract:write"], "environments": ["default"] });
    let consumer = owner.by(&owner.0.create_key(&key).await.1);
    let path = consumer.0.path(&format!("{}/contracts/web", config_path(DB)));
    let contract =
        |is_permanent| consumer.0.client.put(&path).json(&json!({ "schema": {}, "permanent": is_permanent }));
    contract(true).send().await.is(403);
    contract(false).send().await.is(200);
}
