//! A seal covers every read of the past.

use super::{DB, PREFIX, database, desks};
use serde_json::json;

#[tokio::test]
async fn earlier_plaintext_needs_the_permission() {
    let (owner, editor) = desks().await;
    owner.environment(&json!({ "name": "heir", "base": "default" })).await;
    let start = owner.put(DB, &database("4711-a"), "").send().await.is(201).revision();
    let request = owner.propose(DB, &database("4711-b")).await;
    let then = owner.apply(&request).await.is(200).revision();
    owner.merge(DB, json!({}), "?secret=/pw").await.is(200);

    let config = "/environments/default/configs/db";
    for path in [
        format!("{config}?version=1"),
        format!("{config}?revision={then}"),
        format!("{config}?revision={then}&layer=own"),
        format!("{config}/content?version=2&reveal=false"),
        format!("{config}/history/1"),
        format!("{config}/diff?from_version=1&to_version=2"),
        format!("/environments/heir/configs/db?revision={then}"),
        format!("/environments/heir/configs?include=content&revision={then}"),
        format!("/changes/{}", request["id"]),
    ] {
        assert!(owner.get(&path).await.is(200).text().contains("4711-"), "{path}");
        assert!(!editor.get(&path).await.is(200).text().contains("4711-"), "{path}");
    }
    editor.read(DB, "/content?version=1").await.refused(409, "reveal_required");
    assert!(!editor.get("/activity?include=values").await.is(200).text().contains("4711-"));

    let digest = owner.read(DB, "/history/1").await.is(200).json()["content_sha256"].to_string();
    for path in [format!("{config}/history"), "/activity".to_owned()] {
        assert!(!editor.get(&path).await.is(200).text().contains(&digest), "{path}");
    }

    let path = format!("/environments/default/watch?after_revision={start}&reveal=false");
    let mut watch = editor.0.client.get(&editor.0.path(&path)).watch().await;
    assert_eq!(watch.change().await.data()["content"]["pw"], format!("{PREFIX}withheld"));
    assert!(!editor.back_to(DB, 1).if_any().send().await.is(200).text().contains("4711-"));
}

#[tokio::test]
async fn a_seal_in_a_base_withholds_no_value_that_an_override_still_shows() {
    let (owner, editor) = desks().await;
    owner.environment(&json!({ "name": "heir", "base": "default" })).await;
    owner.store("heir/db", json!({ "content": database("own"), "mode": "replace" })).await.is(201);
    owner.seal(DB, "base").send().await.is(201);
    assert_eq!(editor.read("heir/db", "/content?version=1").await.is(200).json(), database("own"));
}

#[tokio::test]
async fn a_seal_covers_the_history_that_a_move_has_left_with_the_old_key() {
    let (owner, editor) = desks().await;
    owner.put(DB, &database("4711"), "").send().await.is(201);
    owner.post("/copies").json(&json!({ "from": "db", "to": "new", "move": true })).send().await.is(200);
    owner.merge("default/new", json!({}), "?secret=/pw").await.is(200);
    assert!(owner.read(DB, "/history/1").await.is(200).text().contains("4711"));
    assert_eq!(
        editor.read(DB, "/history/1").await.is(200).json()["content"]["pw"],
        format!("{PREFIX}withheld")
    );
}
