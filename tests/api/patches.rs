//! Concurrent patches on all nodes. Single patches are tested in `crates/adapters/http/tests/http/patches.rs`.

use crate::fixture::{everywhere, project};
use serde_json::json;
use testkit::{Answer, Project, TestClient};

const MERGE: &str = "application/merge-patch+json";

async fn patch(client: &TestClient, project: &Project, kind: &str, body: &str) -> Answer {
    client.patch(&project.config("a")).if_any().text(kind, body).send().await
}

/// Concurrent writers on every node, each patching its own JSON member: no change is lost.
#[tokio::test]
async fn concurrent_patches_lose_no_change() {
    let project = project().await;
    project.create_config("a", &json!({})).await;
    let clients = everywhere().await;
    let writers = clients.iter().enumerate().map(|(at, client)| {
        let client = client.clone();
        let project = project.clone();
        tokio::spawn(async move {
            for n in 0..10 {
                let body = format!("{{\"w{at}-{n}\":1}}");
                let mut answer = patch(&client, &project, MERGE, &body).await;
                // A node gives up after 16 attempts. The other writers make 20 changes, so this happens at most once.
                if answer.status == 409 && answer.code() == "contended" {
                    answer = patch(&client, &project, MERGE, &body).await;
                }
                answer.is(200);
            }
        })
    });
    for writer in writers.collect::<Vec<_>>() {
        writer.await.expect("the writer succeeds");
    }
    let now = project.read("a").await;
    assert_eq!(now["content"].as_object().map(serde_json::Map::len), Some(10 * clients.len()));
    assert_eq!(now["version"], 1 + 10 * clients.len());
}
