//! A stopping node is not ready, but continues to serve for its lame-duck time, or until a second signal.

use serde_json::json;
use std::time::Duration;
use testkit::{Options, Project, TestCluster, until};

const SOON: Duration = Duration::from_secs(20);
/// A lame-duck time that is longer than the test, in milliseconds.
const LAME_DUCK_MS: &str = "300000";
/// The exit status after a second signal.
const INTERRUPTED: i32 = 130;

#[tokio::test]
async fn a_stopping_node_serves_until_a_second_signal() {
    let settings = vec![("shutdown.lame_duck_ms".to_owned(), LAME_DUCK_MS.to_owned())];
    let options = Options { nodes: 1, settings, ..Options::default() };
    let cluster = TestCluster::with(options).await;
    let project = Project::create(cluster.client(0)).await;
    project.create_config("a", &json!(0)).await;
    cluster.term(0);
    let refused = until("the node is not ready", SOON, async || {
        let answer = project.client.get("/readyz").send().await;
        (answer.status == 503).then_some(answer)
    })
    .await;
    let detail = refused.refused(503, "not_ready")["detail"].to_string();
    assert!(detail.contains("the node is stopping"), "{detail}");
    for (probe, status) in [("/livez", 200), ("/startupz", 200), ("/readyz?for=stale", 503)] {
        project.client.get(probe).send().await.is(status);
    }
    project.write("a", &json!(1)).await;
    cluster.term(0);
    assert_eq!(cluster.exited(0, SOON).await.code(), Some(INTERRUPTED));
}
