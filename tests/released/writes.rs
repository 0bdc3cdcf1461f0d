//! Changes to released data. They stay in the project `edited` and in new projects, so other responses remain valid.

use crate::node::{DEADLINE, UpgradedNode};
use serde_json::json;
use testkit::{Project, TestClient, fresh_name, until};

pub fn edited(client: TestClient) -> Project {
    Project { client, name: "edited".to_owned() }
}

/// A watch resumes at a revision of the released program.
pub async fn check_watch(node: &UpgradedNode) {
    let project = edited(node.admin());
    let first = project.client.get(&project.config("web?version=1")).send().await.is(200).json();
    let watch =
        project.client.get(&project.watched("")).header("Last-Event-ID", &first["revision"].to_string());
    let event = watch.watch().await.change().await;
    assert_eq!((event.event.as_str(), &event.data()["version"]), ("put", &json!(2)));
}

/// Stored schemas accept and refuse documents as before. Each `round` writes other documents.
pub async fn check_writes(node: &UpgradedNode, round: u64) {
    let project = edited(node.admin());
    let put = async |key: &str, content: &str| {
        let call = project.client.put(&project.config(key)).if_any();
        call.text("application/json", format!(r#"{{"content": {content}}}"#)).send().await
    };
    let before = project.read("web").await["version"].as_u64().expect("a version");
    assert!(project.write("web", &json!({ "port": round })).await.etag() > before);
    let invalid = put("web", r#"{"port": 65536}"#).await;
    if node.archive.manifest.format_version > 1 {
        // The environment is the base of another one.
        invalid.refused(422, "change_breaks_documents");
        return;
    }
    invalid.refused(422, "validation_failed");
    put("lax", &format!(r#"{{"name": "X-y", "letter": "λ", "bracket": "a]", "ratio": {round}}}"#))
        .await
        .is(200);
    for invalid in [r#"{"name": "x1"}"#, r#"{"letter": "l"}"#, r#"{"bracket": "Ab"}"#, r#"{"ratio": -1}"#] {
        put("lax", invalid).await.refused(422, "validation_failed");
    }
    put("tiny", &format!(r#"{{"rate": 1e-2000, "round": {round}}}"#)).await.is(200);
    let schema =
        json!({ "schema": { "title": round.to_string(), "properties": { "rate": { "type": "number" } } } });
    project.client.put(&project.path("/schemas/rate")).if_any().json(&schema).send().await.is(200);
}

/// Waits until the leader has applied the retention of every project.
pub async fn wait_for_pruning(node: &UpgradedNode) {
    // Projects are pruned in the order of their names, so this one is the last.
    let project = Project { client: node.admin(), name: fresh_name("zz") };
    project.client.post("/api/v1/projects").json(&json!({ "name": project.name })).send().await.is(201);
    let retention = json!({ "retention": { "versions": 1 } });
    project.client.patch(&project.path("")).json(&retention).send().await.is(200);
    project.create_config("a", &json!(1)).await;
    project.write("a", &json!(2)).await;
    until("the history is pruned", DEADLINE, async || {
        (project.all(&project.config("a/history")).await.len() == 1).then_some(())
    })
    .await;
}
