//! An API key expires on a real node, whose clock the test moves.

use serde_json::json;
use testkit::{Options, ProcessClock, Project, TestCluster};

#[tokio::test]
async fn an_expired_key_is_refused_and_its_watches_end() {
    let Some(clock) = ProcessClock::new("the expiry of API keys on a real node") else { return };
    let settings = vec![("http.watch_heartbeat_ms".to_owned(), crate::fixture::HEARTBEAT_MS.to_string())];
    let options = Options { nodes: 1, settings, env: clock.variables(), ..Options::default() };
    let cluster = TestCluster::with(options).await;
    let project = Project::create(cluster.client(0)).await;
    project.create_config("a", &json!(1)).await;
    // Two years after the start of this year: at least a year from now, and the node's certificates are still valid.
    let now = project.read("a").await["updated_at"].clone();
    let year: u32 = now.as_str().expect("a time")[..4].parse().expect("a year");
    let expiry = format!("{}-01-01T00:00:00.000Z", year + 2);
    let body = json!({ "name": "k", "permissions": ["config:document:read"], "expires_at": expiry });
    let (made, client) = project.create_key(&body).await;
    assert_eq!(made["expires_at"], expiry);
    client.get(&project.config("a")).send().await.is(200);
    let mut watcher = client.get(&project.watched("")).watch().await;
    assert_eq!(watcher.next().await.event, "reset");

    clock.set("+3y");
    client.get(&project.config("a")).send().await.refused(401, "unauthenticated");
    watcher.ended().await;
}
