//! Schemas mark and check secrets, and must not test guesses.

use super::{DB, database, desks};
use crate::change_fixture::{config_path, each};
use serde_json::{Value, json};

fn bound(content: &Value, schema: &str) -> Value {
    json!({ "content": content, "schema": { "name": schema } })
}

fn guess(start: &str) -> Value {
    json!({ "properties": { "pw": { "pattern": format!("^{start}") } } })
}

#[tokio::test]
async fn a_schema_marks_through_references_branches_and_arrays() {
    let (owner, editor) = desks().await;
    let mark = json!({ "$ref": "#/$defs/secret" });
    editor
        .new_schema(
            "db",
            json!({
                "$defs": { "secret": { "x-secret": true } },
                "properties": {
                    "pw": mark, "unset": mark, "host": { "x-secret": false },
                    "users": { "items": { "properties": { "pw": mark } } },
                    "keys": { "properties": { "id": {} }, "additionalProperties": mark },
                },
                "anyOf": [{}, { "patternProperties": { "_key$": mark } }],
            }),
        )
        .await;
    let document = json!({ "pw": "a", "unset": null, "host": "h", "users": [{}, { "pw": "b" }], "keys": { "id": 1, "x/y": 2 }, "api_key": "c" });
    editor.store(DB, bound(&document, "db")).await.is(201);
    assert_eq!(editor.secrets(DB).await, json!(["/api_key", "/keys/x~1y", "/pw", "/users"]));
    assert_eq!(owner.revealed(DB).await, document);
    owner.merge(DB, json!({}), "?unseal=/pw").await.refused(422, "invalid_secret");
    let slip = json!({ "name": "slip", "schema": { "x-secret": "true" } });
    editor.post("/schemas").json(&slip).send().await.refused(409, "unsafe_change");
    let slip = editor.post("/schemas?allow=unknown_keyword").json(&slip).send().await.is(201).json();
    assert_eq!(each(&slip["warnings"], "keyword"), json!(["x-secret"]));
}

#[tokio::test]
async fn a_new_mark_is_refused_while_it_meets_stored_plaintext() {
    let (owner, editor) = desks().await;
    editor.new_schema("db", json!({})).await;
    editor.store(DB, bound(&database("quiet"), "db")).await.is(201);
    let waiting = editor.propose(DB, &database("proposed")).await;
    let marking = json!({ "schema": { "properties": { "pw": { "x-secret": true } } } });
    let problem = editor.set("/schemas/db", &marking).send().await.refused(409, "unsafe_change").to_string();
    assert!(problem.contains("/pw of default/db") && !problem.contains("quiet"), "{problem}");

    editor.set("/schemas/db?allow=plaintext", &marking).send().await.is(200);
    editor.apply(&waiting).await.refused(409, "change_stale");
    editor.merge(DB, json!({ "host": "other" }), "").await.is(200);
    owner.assert_sealed(DB, "quiet").await;
}

#[tokio::test]
async fn a_proposed_mark_does_not_pass_plaintext_that_was_stored_meanwhile() {
    let (_, editor) = desks().await;
    editor.new_schema("db", json!({})).await;
    let marking = json!({ "schema": { "properties": { "pw": { "x-secret": true } } } });
    let waiting = editor.set("/schemas/db?propose=true", &marking).send().await.is(202).json();
    editor.store(DB, bound(&database("quiet"), "db")).await.is(201);
    editor.apply(&waiting).await.refused(409, "change_stale");
}

#[tokio::test]
async fn a_new_binding_is_refused_while_another_layer_has_plaintext_at_its_marks() {
    let (owner, _) = desks().await;
    owner.environment(&json!({ "name": "heir", "base": "default" })).await;
    owner.new_schema("db", json!({ "properties": { "pw": { "x-secret": true } } })).await;
    owner.put(DB, &database("base"), "").send().await.is(201);
    let binding = json!({ "content": {}, "mode": "merge", "schema": { "name": "db" } });
    owner.store("heir/db", binding).await.refused(409, "unsafe_change");

    owner.merge("heir/db", json!({ "pw": "own" }), "").await.is(200);
    owner.store(DB, bound(&database("base"), "db")).await.refused(409, "unsafe_change");
    owner.merge("heir/db", json!({}), "?secret=/pw").await.is(200);
    owner.store(DB, bound(&database("base"), "db")).await.is(200);
    owner.assert_sealed(DB, "base").await;
}

#[tokio::test]
async fn checks_see_plaintext_and_quote_none() {
    for has_layers in [false, true] {
        let (owner, editor) = desks().await;
        if has_layers {
            owner.environment(&json!({ "name": "prod", "base": "default" })).await;
        }
        let inner = |rule| json!({ "properties": { "pw": { "x-secret": true, "type": "object", "additionalProperties": rule } }, "maxProperties": 1 });
        owner.new_schema("db", inner(json!({ "type": "string" }))).await;
        editor.store(DB, bound(&json!({ "pw": { "quiet-name": "quiet-value" } }), "db")).await.is(201);
        let stricter = json!({ "schema": inner(json!({ "maxLength": 2 })) });
        for (answer, code) in [
            (editor.merge(DB, json!({ "pw": { "quiet-name": ["quiet-value"] } }), "").await, "type"),
            (editor.merge(DB, json!({ "more": 1 }), "").await, "maxProperties"),
            (owner.set("/schemas/db", &stricter).send().await, "maxLength"),
            (owner.set(&format!("{}/contracts/app", config_path(DB)), &stricter).send().await, "maxLength"),
        ] {
            let text = answer.is(422).text().to_owned();
            assert!(text.contains(&format!("fails `{code}`")) && !text.contains("quiet"), "{text}");
        }
        owner
            .set("/schemas/db", &json!({ "schema": inner(json!({ "maxLength": 11 })) }))
            .send()
            .await
            .is(200);
    }
}

#[tokio::test]
async fn no_schema_of_an_editor_meets_a_stored_secret() {
    let (owner, editor) = desks().await;
    editor.new_schema("db", json!({ "properties": { "pw": { "x-secret": true } } })).await;
    let stored = editor.store(DB, bound(&database("right"), "db")).await.is(201).json()["content"].take();
    owner.environment(&json!({ "name": "prod", "base": "default" })).await;
    for start in ["r", "w"] {
        editor.new_schema(start, guess(start)).await;
        let layer = json!({ "content": {}, "mode": "merge", "schema": { "name": start } });
        for call in [
            editor.set("/schemas/db?dry_run=true", &json!({ "schema": guess(start) })),
            editor.set(
                &format!("{}/contracts/app", config_path("prod/db")),
                &json!({ "schema": guess(start) }),
            ),
            editor.put_body(DB, &bound(&stored, start), "?propose=true"),
            editor.put_body("prod/db", &layer, "?dry_run=true"),
        ] {
            call.send().await.refused(403, "forbidden");
        }
    }
    editor.store(DB, bound(&database("newer"), "db")).await.is(200);
    editor.back_to(DB, 1).if_any().send().await.is(200);

    // Nor after a deletion, at once or in two steps. The same schema as before tells nothing new.
    for start in ["r", "w"] {
        editor.delete(&config_path(DB)).if_any().send().await.is(204);
        editor.store(DB, bound(&stored, start)).await.refused(403, "forbidden");
        editor.store(DB, bound(&database(start), start)).await.is(201);
        editor.put(DB, &stored, "").send().await.refused(403, "forbidden");
        editor.back_to(DB, 1).if_any().send().await.refused(403, "forbidden");
    }
    editor.delete(&config_path(DB)).if_any().send().await.is(204);
    let prepared =
        editor.set("/schemas/db?propose=true", &json!({ "schema": guess("w") })).send().await.is(202).json();
    editor.back_to(DB, 1).if_absent().send().await.is(201);
    let review = editor.change(&prepared).await;
    assert!(review["stale"] == true && !review.to_string().contains("fails `"), "{review}");
    owner.assert_sealed("prod/db", "right").await;
}
