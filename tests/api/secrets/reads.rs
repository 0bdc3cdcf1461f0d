//! The two forms of a read, in watches and exports too, and the audit of reveals.

use super::{DB, MAY_REVEAL, PREFIX, database, desks};
use crate::change_fixture::{Desk, READ, WRITE, each, in_turn};
use crate::import_export::NDJSON;
use serde_json::json;
use testkit::{EVENTUALLY, until};

#[tokio::test]
async fn plaintext_needs_the_parameter_and_the_permission() {
    let (owner, editor) = desks().await;
    let revision = owner.seal(DB, "hidden").send().await.is(201).revision();
    let at_revision = format!("configs/db?revision={revision}&");
    for rest in [
        "configs/db?",
        "configs/db/content?",
        "configs/db?version=1&",
        &at_revision,
        "configs/db/history/1?",
        "configs?include=content&",
        "export?",
    ] {
        let path = format!("/environments/default/{rest}reveal=");
        editor.get(&format!("{path}true")).await.refused(403, "forbidden");
        let sealed = owner.get(&format!("{path}false")).await.is(200);
        assert!(sealed.text().contains(PREFIX) && !sealed.text().contains("hidden"), "{rest}");
        let revealed = owner.get(&format!("{path}true")).await.is(200);
        assert!(revealed.text().contains("hidden") && !revealed.text().contains(PREFIX), "{rest}");
        assert_eq!(revealed.header("cache-control"), Some("private, no-store"), "{rest}");
    }
    assert_eq!(owner.read(DB, "/content").await.refused(409, "reveal_required")["key"], "db");
    owner.key(&[MAY_REVEAL]).await.1.read(DB, "?reveal=true").await.refused(403, "forbidden");
    for (role, status) in [("viewer", 403), ("editor", 403), ("admin", 200)] {
        owner.user(role).await.1.read(DB, "?reveal=true").await.is(status);
    }
}

#[tokio::test]
async fn a_reveal_is_audited_and_so_is_the_dry_run_of_an_unseal() {
    for is_unseal in [false, true] {
        let (owner, _) = desks().await;
        owner.seal(DB, "hidden").send().await.is(201);
        let (id, reader) = owner.key(&[READ, WRITE, MAY_REVEAL]).await;
        if is_unseal {
            reader.merge(DB, json!({}), "?unseal=/pw&dry_run=true").await.is(200);
        } else {
            reader.revealed(DB).await;
        }
        let records = until("the audit has the reveal", EVENTUALLY, async || {
            Some(owner.list("/audit?action=secret.reveal").await).filter(|all| *all != json!([]))
        })
        .await;
        assert_eq!(each(&records, "actor"), json!([format!("api-key:{id}")]));
        assert!(
            records[0]["resource"].as_str().is_some_and(|name| name.ends_with("/default/db")),
            "{records}"
        );
    }
}

#[tokio::test]
async fn each_watcher_gets_its_own_form_and_one_without_a_form_gets_none() {
    let (owner, editor) = desks().await;
    let after = owner.put(DB, &database("plain"), "").send().await.is(201).revision();
    let watch = |desk: &Desk, form: &str| {
        desk.0.client.get(&desk.0.path(&format!("/environments/default/watch?after_revision={after}{form}")))
    };
    let mut revealing = watch(&owner, "&reveal=true").watch().await;
    let mut unaware = watch(&owner, "").watch().await;
    watch(&editor, "&reveal=true").send().await.refused(403, "forbidden");
    owner.seal(DB, "hidden").send().await.is(200);

    let event = revealing.change().await.data();
    assert_eq!((&event["content"], &event["secrets"]), (&database("hidden"), &json!(["/pw"])));
    let mut sealed = watch(&editor, "&reveal=false").watch().await;
    assert_eq!(sealed.change().await.data()["content"], editor.content(DB).await);
    assert_eq!(watch(&owner, "&reveal=true").watch().await.change().await.data(), event);
    unaware.ended().await;
    watch(&owner, "").send().await.refused(409, "reveal_required");
    watch(&owner, "&key=other").watch().await;

    // A secret that is only in the past is skipped by a reset.
    owner.merge(DB, json!({ "pw": null }), "").await.is(200);
    let mut resumed = watch(&editor, "").watch().await;
    assert_eq!(resumed.change().await.event, "reset");
    assert_eq!(resumed.change().await.data()["content"], json!({ "host": "h" }));
}

#[tokio::test]
async fn a_seal_without_a_value_travels_with_an_export() {
    let (owner, _) = desks().await;
    let (other, _) = desks().await;
    owner.seal(DB, "hidden").send().await.is(201);
    owner.merge(DB, json!({ "pw": null }), "").await.is(200);
    let file = owner.get("/export").await.is(200);
    let import =
        async || in_turn(async || other.post("/import").text(NDJSON, file.text()).send().await).await;

    other.put(DB, &json!({ "host": "h" }), "").send().await.is(201);
    assert_eq!(import().await.is(200).json()["configs"]["updated"], 1);
    assert_eq!(import().await.is(200).json()["configs"]["unchanged"], 1);
    other.merge(DB, json!({ "pw": "first" }), "").await.is(200);
    other.assert_sealed(DB, "first").await;
}

#[tokio::test]
async fn an_export_returns_to_its_project_sealed_and_moves_to_another_revealed() {
    let (owner, editor) = desks().await;
    let (other, _) = desks().await;
    owner.new_schema("db", json!({ "properties": { "pw": { "maxLength": 8 } } })).await;
    owner
        .store(DB, json!({ "content": database("hidden"), "secrets": ["/pw"], "schema": { "name": "db" } }))
        .await
        .is(201);
    owner.environment(&json!({ "name": "prod", "base": "default" })).await;
    let sealed = editor.get("/export").await.is(200);
    let revealed = owner.get("/export?reveal=true").await.is(200);
    let import = async |desk: &Desk, file: &str| {
        in_turn(async || desk.post("/import?mode=merge").text(NDJSON, file).send().await).await
    };
    assert_eq!(import(&editor, sealed.text()).await.is(200).json()["configs"]["unchanged"], 1);
    editor.seal(DB, "newer").send().await.is(200);
    import(&editor, sealed.text()).await.is(200);
    owner.assert_sealed(DB, "hidden").await;

    assert!(import(&other, sealed.text()).await.is(422).text().contains("invalid_secret"));
    import(&other, revealed.text()).await.is(200);
    other.assert_sealed("prod/db", "hidden").await;
    assert_eq!(import(&other, revealed.text()).await.is(200).json()["configs"]["unchanged"], 1);
}
