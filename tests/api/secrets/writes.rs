//! Sealing, keeping and unsealing.

use super::{DB, PREFIX, database, desks};
use crate::change_fixture::{PROPOSE, config_path};
use serde_json::{Value, json};

#[tokio::test]
async fn a_pointer_stays_sealed_until_it_is_unsealed() {
    let (owner, editor) = desks().await;
    editor.put(DB, &database("plain"), "").send().await.is(201);
    assert_eq!(editor.merge(DB, json!({}), "?secret=/pw").await.is(200).json()["secrets"], json!(["/pw"]));
    owner.assert_sealed(DB, "plain").await;
    assert!(!editor.read(DB, "/diff").await.is(200).json()["text"].to_string().contains("plain"));
    editor.put(DB, &database("(secret)"), "").send().await.refused(422, "invalid_secret");
    editor.put(DB, &database("second"), "").send().await.is(200);
    owner.assert_sealed(DB, "second").await;

    editor.merge(DB, json!({ "pw": null }), "").await.is(200);
    editor.read(DB, "/content").await.is(200);
    editor.back_to(DB, 1).if_any().send().await.is(200);
    owner.assert_sealed(DB, "plain").await;
    editor.delete(&config_path(DB)).if_any().send().await.is(204);
    editor.back_to(DB, 3).if_absent().send().await.is(201);
    owner.assert_sealed(DB, "second").await;

    editor.merge(DB, json!({}), "?unseal=/pw&dry_run=true").await.refused(403, "forbidden");
    owner.merge(DB, json!({}), "?unseal=/host").await.refused(422, "invalid_secret");
    owner.merge(DB, json!({}), "?unseal=/pw").await.is(200);
    assert_eq!(editor.content(DB).await, database("second"));
    editor.put(DB, &database("third"), "").send().await.is(200);
    assert_eq!(editor.secrets(DB).await, Value::Null);
}

#[tokio::test]
async fn only_a_reader_of_secrets_learns_that_a_value_is_the_same() {
    let (owner, editor) = desks().await;
    let stored = editor.seal(DB, "guess").send().await.is(201).json()["content"].take();
    assert_eq!(editor.put(DB, &stored, "").send().await.is(200).json()["unchanged"], true);
    assert_eq!(owner.seal(DB, "guess").send().await.is(200).json()["unchanged"], true);
    assert_ne!(editor.seal(DB, "guess").send().await.is(200).json()["content"], stored);
    let text = editor.read(DB, "/diff").await.is(200).json()["text"].to_string();
    assert!(text.contains("(secret changed)") && !text.contains(PREFIX), "{text}");
}

#[tokio::test]
async fn changed_moved_or_truncated_ciphertext_is_refused() {
    let (owner, editor) = desks().await;
    let (stranger, _) = desks().await;
    owner.environment(&json!({ "name": "dev" })).await;
    stranger.seal(DB, "theirs").send().await.is(201);
    owner.seal(DB, "ours").send().await.is(201);
    let stored = owner.content(DB).await;
    let text = stored["pw"].as_str().expect("ciphertext");
    let flipped = |at: usize| {
        format!("{}{}{}", &text[..at], if &text[at..=at] == "A" { "B" } else { "A" }, &text[at + 1..])
    };
    let last = text.len() - 1;
    for damaged in [
        &flipped(0),
        &flipped(30),
        &flipped(last),
        &text[..last],
        &text[..25],
        &text[1..],
        &format!("{text} "),
    ] {
        let problem = owner.put(DB, &database(damaged), "").send().await.refused(422, "invalid_secret");
        assert_eq!(problem["pointer"], "/pw");
    }
    for (desk, config) in [(&owner, "default/other"), (&owner, "dev/db"), (&stranger, DB)] {
        desk.put(config, &stored, "").send().await.refused(422, "invalid_secret");
        desk.seal(config, text).send().await.refused(422, "invalid_secret");
    }
    for moved in [json!({ "host": text }), json!({ "list": [text] })] {
        owner.merge(DB, moved, "").await.refused(422, "invalid_secret");
    }
    editor.merge(DB, json!({}), "?secret=").await.refused(403, "forbidden");
    owner.merge(DB, json!({ "note": format!("{PREFIX}…") }), "").await.is(200);
    assert_eq!(owner.secrets(DB).await, json!(["/pw"]));
    owner.assert_sealed(DB, "ours").await;
}

#[tokio::test]
async fn any_value_is_sealed_byte_for_byte_but_no_part_of_an_array() {
    let (owner, _) = desks().await;
    let text = r#"{"a/b":1.10,"list":[1e3,"\u00e9"],"map":{"z":null,"a":""}}"#;
    let put = async |config: &str, secrets: Value| {
        let call = owner.0.client.put(&owner.0.path(&config_path(config))).if_absent();
        call.text("application/json", format!(r#"{{"content":{text},"secrets":{secrets}}}"#)).send().await
    };
    for pointer in ["/list/0", "/missing", "map", "/a~2b"] {
        assert_eq!(put(DB, json!([pointer])).await.refused(422, "invalid_secret")["pointer"], pointer);
    }
    let made = put(DB, json!(["/map/a", "/map", "/list", "/a~1b"])).await.is(201).json();
    assert_eq!(made["secrets"], json!(["/a~1b", "/list", "/map"]));
    assert!(put("default/whole", json!([""])).await.is(201).json()["content"].is_string());
    for config in [DB, "default/whole"] {
        assert_eq!(owner.read(config, "/content?reveal=true").await.text(), text);
    }
    let large = json!({ "content": "x".repeat(900_000), "secrets": [""] });
    owner.store("default/large", large).await.refused(413, "document_too_large");
}

#[tokio::test]
async fn a_retry_is_replayed_and_a_dry_run_stores_nothing() {
    let (owner, editor) = desks().await;
    let body = json!({ "content": database("tried"), "secrets": ["/pw"] });
    let tried = editor.put_body(DB, &body, "?dry_run=true").send().await.is(201);
    assert!(!tried.text().contains("tried"), "{}", tried.text());
    editor.put(DB, &tried.json()["content"], "").send().await.refused(422, "invalid_secret");

    let send = async |password| editor.seal(DB, password).header("Idempotency-Key", "once").send().await;
    let first = send("one").await.is(201);
    let again = send("one").await.is(201);
    assert_eq!((again.header("idempotent-replayed"), again.json()), (Some("true"), first.json()));
    send("two").await.refused(422, "idempotency_key_reused");
    owner.assert_sealed(DB, "one").await;
}

#[tokio::test]
async fn a_change_request_keeps_its_secret_from_reviewers_and_from_later_schemas() {
    let (owner, editor) = desks().await;
    editor.new_schema("db", json!({})).await;
    let body = json!({ "content": database("unseen"), "secrets": ["/pw"], "schema": { "name": "db" } });
    let first = editor.put_body(DB, &body, PROPOSE).send().await.is(202).json();
    let guess = json!({ "schema": { "properties": { "pw": { "pattern": "^u" } } } });
    editor.set("/schemas/db", &guess).send().await.is(200);
    editor.apply(&first).await.refused(409, "change_stale");

    let second = editor.put_body(DB, &body, PROPOSE).send().await.is(202).json();
    assert!(!owner.change(&second).await.to_string().contains("unseen"));
    editor.apply(&second).await.is(200);
    owner.assert_sealed(DB, "unseen").await;
}

#[tokio::test]
async fn neither_an_undo_nor_an_exception_unseals() {
    let (owner, _) = desks().await;
    owner.put(DB, &database("plain"), "").send().await.is(201);
    let sealing = owner.merge(DB, json!({ "pw": "second" }), "?secret=/pw&propose=true").await.is(202).json();
    owner.apply(&sealing).await.is(200);
    owner
        .policy("default", &json!({ "approvals": 1, "exceptions": [{ "keys": ["db"], "approvals": 0 }] }), "")
        .await
        .is(200);
    owner.act(&sealing, "undo").send().await.is(200);
    owner.merge(DB, json!({}), "?unseal=/pw").await.refused(409, "approval_required");
    owner.assert_sealed(DB, "plain").await;
}
