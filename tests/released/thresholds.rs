//! Until format 4 is active, a cohort is a threshold on a hash, which also covers instances that have never reported.

use crate::archive::Archive;
use crate::node::{DEADLINE, UpgradedNode};
use serde_json::json;
use testkit::{Project, until};

/// Rolls this number out to zone `a`, and then to all. The request has the same number.
async fn start(project: &Project, number: u64) {
    let put = json!({ "op": "put", "environment": "default", "key": "web", "content": number, "expected_version": "any" });
    let plan = json!({ "stages": [{ "selector": { "zone": "a" }, "bake_seconds": 0 }] });
    let body = json!({ "operations": [put], "plan": plan });
    project.client.post(&project.path("/changes")).json(&body).send().await.is(201);
    project.client.post(&project.path(&format!("/changes/{number}/apply"))).send().await.is(200);
    until("the canary has it", DEADLINE, async || (read(project, "a", "a").await == number).then_some(()))
        .await;
}

async fn read(project: &Project, id: &str, zone: &str) -> u64 {
    let call = project.client.get(&project.config("web"));
    let answer = call.header("Guardian-Instance", &format!("\"{id}\";zone=\"{zone}\"")).send().await;
    answer.is(200).json()["content"].as_u64().expect("a number")
}

/// Each zone has one instance, with the name of the zone.
async fn report(project: &Project, zone: &str, applied: &[u64]) {
    let revision = project.client.get(&project.configs("")).send().await.is(200).revision();
    let changes: Vec<_> = applied.iter().map(|id| json!({ "id": id, "state": "applied" })).collect();
    let body = json!({ "boot_id": "1", "labels": { "zone": zone }, "applied_revision": revision, "changes": changes });
    let path = project.path(&format!("/environments/default/instances/{zone}"));
    project.client.put(&path).json(&body).send().await.is(204);
}

#[tokio::test]
async fn a_rollout_keeps_its_thresholds_across_the_activation_and_the_next_one_names_its_members() {
    let node = UpgradedNode::on_data(Archive::unpack("0.2.0-sqlite"), "stopped");
    node.start().await;
    let project = &Project::create(node.admin()).await;
    project.create_config("web", &json!(0)).await;
    for zone in ["a", "b"] {
        report(project, zone, &[]).await;
    }
    start(project, 1).await;
    node.admin().post("/api/v1/cluster/activation").send().await.is(200);
    assert_eq!([read(project, "stranger", "a").await, read(project, "b", "b").await], [1, 0]);
    report(project, "a", &[1]).await;
    until("stage 2 begins", DEADLINE, async || (read(project, "b", "b").await == 1).then_some(())).await;
    assert_eq!(project.read("web").await["content"], 0);
    report(project, "b", &[1]).await;
    until("it is applied", DEADLINE, async || (project.read("web").await["content"] == 1).then_some(()))
        .await;

    for zone in ["a", "b"] {
        report(project, zone, &[]).await;
    }
    start(project, 2).await;
    assert_eq!(read(project, "stranger", "a").await, 1);
}
