//! Purges of deleted configs.

use crate::fixture::{everywhere, project};
use serde_json::json;

#[tokio::test]
async fn a_purge_frees_a_quota_that_deleted_configs_filled() {
    let project = project().await;
    let client = &project.client;
    let bounds = json!({ "quotas": { "history_versions": 7 }, "retention": { "versions": 100 } });
    client.patch(&project.path("")).json(&bounds).send().await.is(200);
    let first = project.create_config("k0", &json!(0)).await.revision();
    for n in 1..4 {
        project.create_config(&format!("k{n}"), &json!(n)).await;
    }
    for n in 0..4 {
        client.delete(&project.config(&format!("k{n}"))).if_any().send().await.is(204);
    }
    let create = || client.put(&project.config("k0")).if_absent().json(&json!({ "content": 1 })).send();
    assert_eq!(create().await.refused(403, "quota_exceeded")["limit"], "history_versions");

    let path = project.path("/purge");
    client.post(&path).json(&json!({ "environments": [] })).send().await.refused(422, "invalid_body");
    client
        .post(&path)
        .json(&json!({ "environments": ["none"] }))
        .send()
        .await
        .refused(404, "environment_not_found");
    let report = client.post(&path).json(&json!({})).send().await.is(200).json();
    assert_eq!(report, json!({ "purged": 4, "kept": 0, "more": false }));
    assert_eq!(create().await.is(201).json()["version"], 3, "versions 1 and 2 had other content");
    for node in everywhere().await {
        assert_eq!(
            node.get(&project.configs("?deleted=true")).send().await.is(200).json()["items"],
            json!([])
        );
        let past = node.get(&project.configs(&format!("?revision={first}"))).send().await;
        assert!(past.refused(410, "history_pruned")["min_revision"].as_u64() > Some(first));
    }
}

#[tokio::test]
async fn the_policy_is_stored_and_removed() {
    let project = project().await;
    let client = &project.client;
    let path = project.path("/purge-policy");
    client.put(&path).json(&json!({ "after_days": 0 })).send().await.refused(422, "invalid_body");
    for policy in [json!({ "after_days": 30 }), json!({ "after_days": null })] {
        client.put(&path).json(&policy).send().await.is(200);
        assert_eq!(client.get(&path).send().await.is(200).json(), policy);
    }
}
