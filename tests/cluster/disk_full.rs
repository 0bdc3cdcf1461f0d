//! When one member is low on disk space, every node refuses changes that need more space. All other requests are still
//! served. The cluster recovers by itself.

use serde_json::json;
use std::time::Duration;
use testkit::{Project, TestCluster, until};

const SOON: Duration = Duration::from_secs(20);
/// A value for `storage.free_bytes_min` that is larger than any disk, so the node always counts as low on space.
const MORE_THAN_THERE_IS: &str = "1125899906842624";

/// Writes a config; returns status and code.
async fn put(project: &Project, key: &str) -> (u16, String) {
    let answer =
        project.client.put(&project.config(key)).if_any().json(&json!({ "content": 1 })).send().await;
    (answer.status, answer.code())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_low_disk_of_one_member_stops_only_growing_changes() {
    let cluster = TestCluster::start().await;
    let leader = cluster.leader().await;
    let low = (leader + 1) % cluster.size();
    let project = Project::create(cluster.client(leader)).await;
    project.create_config("a", &json!(1)).await;
    project.create_config("b", &json!(1)).await;
    cluster.term(low);
    assert!(cluster.exited(low, SOON).await.success());
    let mut process = cluster
        .node(low)
        .spawn_second(&[("storage.free_bytes_min", MORE_THAN_THERE_IS)])
        .expect("a second process can be started");
    until("changes are refused", SOON, async || {
        (put(&project, "a").await == (507, "disk_full".to_owned())).then_some(())
    })
    .await;
    let is_ready = async || {
        let ready = cluster.client(low).get("/readyz").try_send().await;
        ready.is_ok_and(|ready| ready.status == 200).then_some(())
    };
    until("the member accepts clients", SOON, is_ready).await;
    let low_id = cluster.client(low).get("/api/v1/cluster").send().await.is(200).json()["node_id"].clone();
    // Reads and deletions work on every node.
    for at in 0..cluster.size() {
        let own = project.through(cluster.client(at));
        let name = until("the status names the member", SOON, async || {
            let status = own.client.get("/api/v1/cluster").send().await.is(200).json();
            let member = status["members"].as_array()?.iter().find(|member| member["disk_low"] == true)?;
            assert_eq!(member["id"], low_id);
            member["name"].as_str().map(str::to_owned)
        })
        .await;
        let write = own.client.put(&own.config("a")).if_any().json(&json!({ "content": 1 }));
        let detail = write.send().await.is(507).json()["detail"].to_string();
        assert!(detail.contains(&format!("member {name} is low")), "through node {at}: {detail}");
        assert_eq!(own.read("a").await["content"], 1);
    }
    let at_low = project.through(cluster.client(low));
    at_low.client.delete(&at_low.config("b")).if_any().send().await.is(204);
    let ready = at_low.client.get("/readyz").send().await.is(200).json();
    let disk =
        ready["checks"].as_array().and_then(|checks| checks.iter().find(|check| check["name"] == "disk"));
    assert_eq!((disk.map(|disk| &disk["ok"]), &ready["status"]), (Some(&json!(false)), &json!("degraded")));
    assert!(cluster.node(low).log_text().contains("disk_full"));
    // Once the member that is low on space is down, the other nodes accept changes again.
    process.kill().expect("the process can be killed");
    process.wait().expect("it exits");
    until("changes are accepted", SOON, async || (put(&project, "a").await.0 == 200).then_some(())).await;
    cluster.spawn(low);
    until("the member is reachable again", SOON, is_ready).await;
    assert_eq!(put(&at_low, "a").await.0, 200);
}
