//! Secrets in bases, and in promotions.

use super::{DB, MAY_REVEAL, database, desks};
use crate::change_fixture::{READ, WRITE};
use serde_json::{Value, json};

#[tokio::test]
async fn a_secret_is_inherited_overridden_and_removed_as_a_whole() {
    let (owner, editor) = desks().await;
    owner.environment(&json!({ "name": "prod", "base": "default" })).await;
    editor.seal(DB, "base").send().await.is(201);
    let scope = json!({ "name": "prod", "permissions": [READ, WRITE, MAY_REVEAL], "environments": ["prod"] });
    let local = owner.by(&owner.0.create_key(&scope).await.1);
    editor.merge("prod/db", json!({ "host": "p" }), "").await.is(200);
    assert_eq!(local.revealed("prod/db").await, json!({ "host": "p", "pw": "base" }));

    let effective = editor.content("prod/db").await;
    local
        .store("prod/db", json!({ "content": effective, "mode": "replace", "unseal": ["/pw"] }))
        .await
        .refused(403, "forbidden");
    editor.merge("prod/db", json!({ "pw": "own" }), "").await.is(200);
    local.assert_sealed("prod/db", "own").await;
    editor.merge("prod/db", json!({ "pw": null }), "").await.is(200);
    assert_eq!(editor.read("prod/db", "/content").await.is(200).json(), json!({ "host": "p" }));

    // The effective document can be written back, and then no longer follows the base.
    editor.store("prod/db", json!({ "content": {}, "mode": "merge" })).await.is(200);
    editor.store("prod/db", json!({ "content": effective, "mode": "replace" })).await.is(200);
    editor.seal(DB, "newer").send().await.is(200);
    local.assert_sealed("prod/db", "base").await;
}

#[tokio::test]
async fn a_base_that_was_set_without_the_permission_passes_on_no_plaintext() {
    let (owner, editor) = desks().await;
    editor.environment(&json!({ "name": "mine", "base": "default" })).await;
    owner.environment(&json!({ "name": "above", "base": "mine" })).await;
    editor.new_schema("short", json!({ "properties": { "pw": { "maxLength": 4 } } })).await;
    editor
        .store("mine/db", json!({ "content": {}, "mode": "merge", "schema": { "name": "short" } }))
        .await
        .is(201);
    owner.seal(DB, "longer").send().await.is(201);
    for config in ["mine/db", "above/db"] {
        assert_eq!(
            owner.read(config, "?reveal=true").await.refused(403, "secret_not_inherited")["environment"],
            "mine"
        );
    }
    owner.get("/environments/mine/watch?reveal=true").await.refused(403, "secret_not_inherited");
    owner.get("/environments/mine/export?reveal=true").await.refused(403, "secret_not_inherited");
    let copy = json!({ "content": editor.content("mine/db").await, "mode": "replace" });
    editor.store("mine/db", copy).await.refused(403, "secret_not_inherited");
    editor
        .post("/environments")
        .json(&json!({ "name": "late", "base": "default" }))
        .send()
        .await
        .refused(403, "forbidden");

    let base = json!({ "base": "default" });
    assert_eq!(editor.redefine("mine", &base).await.is(200).json()["secrets_withheld"], true);
    assert_eq!(
        owner.redefine("mine", &json!({ "description": "x" })).await.is(200).json()["secrets_withheld"],
        true
    );
    owner.redefine("mine", &base).await.refused(422, "change_breaks_documents");
    owner.seal(DB, "fits").send().await.is(200);
    owner.redefine("mine", &base).await.is(200);
    assert_eq!(editor.redefine("mine", &base).await.is(200).json()["secrets_withheld"], Value::Null);
    owner.assert_sealed("above/db", "fits").await;
}

#[tokio::test]
async fn a_binding_in_the_same_transaction_marks_the_other_layers() {
    let (owner, editor) = desks().await;
    owner.environment(&json!({ "name": "prod", "base": "default" })).await;
    editor.new_schema("db", json!({ "properties": { "pw": { "x-secret": true } } })).await;
    let operations = json!([
        { "op": "put", "environment": "prod", "key": "db", "expected_version": 0, "content": { "pw": "own" }, "mode": "merge" },
        { "op": "put", "environment": "default", "key": "db", "expected_version": 0, "content": {}, "schema": { "name": "db" } },
    ]);
    editor.post("/transactions").json(&json!({ "operations": operations })).send().await.is(200);
    owner.assert_sealed("prod/db", "own").await;
}

#[tokio::test]
async fn a_promotion_leaves_secrets_out_and_says_so() {
    for strategy in ["from", "copy"] {
        let (owner, editor) = desks().await;
        owner.environment(&json!({ "name": "prod" })).await;
        for config in [DB, "default/new", "prod/db", "prod/plain"] {
            editor.seal(config, &config[..4]).send().await.is(201);
        }
        editor.put("default/plain", &database("test"), "").send().await.is(201);
        editor.store("default/whole", json!({ "content": "x", "secrets": [""] })).await.is(201);
        editor.merge(DB, json!({ "host": "next" }), "").await.is(200);
        let promotion = json!({ "from": "default", "to": "prod", "prefix": "", "strategy": strategy });
        let answer = editor.post("/promotions").json(&promotion).send().await.is(200).json();
        let places = [("db", "/pw"), ("new", "/pw"), ("plain", "/pw"), ("whole", "")];
        assert_eq!(
            answer["secrets_left_out"],
            json!(places.map(|(key, pointer)| json!({ "key": key, "pointer": pointer })))
        );
        assert_eq!(owner.revealed("prod/db").await, json!({ "host": "next", "pw": "prod" }));
        assert_eq!(owner.content("prod/new").await, json!({ "host": "h" }));
        owner.assert_sealed("prod/plain", "prod").await;
        owner.read("prod/whole", "").await.is(404);

        editor.merge("prod/new", json!({ "pw": "first" }), "").await.is(200);
        owner.assert_sealed("prod/new", "first").await;
    }
}

#[tokio::test]
async fn a_promoted_seal_that_meets_plaintext_needs_a_choice() {
    let (owner, _) = desks().await;
    owner.environment(&json!({ "name": "next" })).await;
    owner.put("next/db", &database("own"), "").send().await.is(201);
    owner.seal(DB, "source").send().await.is(201);
    let promotion = json!({ "from": "default", "to": "next", "prefix": "" });
    let promote =
        async |query: &str| owner.post(&format!("/promotions{query}")).json(&promotion).send().await;

    promote("").await.refused(409, "unsafe_change");
    promote("?allow=plaintext").await.is(200);
    assert_eq!(owner.content("next/db").await, database("own"));
    owner.merge(DB, json!({ "host": "other" }), "").await.is(200);
    promote("?seal=true").await.is(200);
    owner.assert_sealed("next/db", "own").await;
}

#[tokio::test]
async fn an_older_override_is_sealed_by_its_next_write_unless_it_is_unsealed() {
    let (owner, editor) = desks().await;
    owner.environment(&json!({ "name": "prod", "base": "default" })).await;
    editor.store("prod/db", json!({ "content": { "pw": "own" }, "mode": "merge" })).await.is(201);
    editor.seal(DB, "base").send().await.is(201);
    editor.merge("prod/db", json!({ "host": "a" }), "").await.is(200);
    owner.assert_sealed("prod/db", "own").await;
    owner.merge("prod/db", json!({}), "?unseal=/pw").await.is(200);
    editor.merge("prod/db", json!({ "host": "h" }), "").await.is(200);
    assert_eq!(editor.content("prod/db").await, database("own"));
    editor.merge("prod/db", json!({ "pw": null }), "").await.is(200);
    editor.merge("prod/db", json!({ "pw": "again" }), "").await.is(200);
    owner.assert_sealed("prod/db", "again").await;
}

#[tokio::test]
async fn a_move_seals_the_secrets_of_every_layer_again() {
    let (owner, editor) = desks().await;
    owner.environment(&json!({ "name": "prod", "base": "default" })).await;
    editor.seal(DB, "base").send().await.is(201);
    editor.merge("prod/db", json!({ "pw": "own" }), "").await.is(200);

    editor.post("/copies").json(&json!({ "from": "db", "to": "new" })).send().await.is(403);
    owner.post("/copies").json(&json!({ "from": "db", "to": "new", "move": true })).send().await.is(200);
    owner.assert_sealed("default/new", "base").await;
    owner.assert_sealed("prod/new", "own").await;
    owner.read("prod/db", "").await.is(404);
}

#[tokio::test]
async fn the_seal_of_a_whole_document_follows_a_renamed_file_and_no_other() {
    let (owner, _) = desks().await;
    owner.store("default/a", json!({ "content": "text", "secrets": [""] })).await.is(201);
    for (old, new, content, is_sealed) in [("a", "b", "text", true), ("b", "c", "other", false)] {
        let operations = json!({ "operations": [
            { "op": "delete", "environment": "default", "key": old, "expected_version": 1 },
            { "op": "put", "environment": "default", "key": new, "expected_version": 0, "content": content },
        ] });
        owner.post("/transactions").json(&operations).send().await.is(200);
        assert_eq!(owner.secrets(&format!("default/{new}")).await == json!([""]), is_sealed, "{new}");
    }
}
