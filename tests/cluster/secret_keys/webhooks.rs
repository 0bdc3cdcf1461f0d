//! The URL and the secret of a webhook through the rotation and the loss of the root key.

use super::*;
use axum::{Router, routing};

const TOKEN: &str = "/Zq7xTokenInThePath";

/// Whether a file in the data folder has the text. Its log has every command, so all that a backup can have.
fn is_stored(cluster: &TestCluster, text: &str) -> bool {
    let mut grep = Command::new("grep");
    grep.args(["-rqF", text]).arg(cluster.node(0).data_dir());
    grep.status().expect("grep can be run").success()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_webhook_is_sealed_survives_a_rotation_and_is_repaired_after_a_loss() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let url = format!("http://{}{TOKEN}", listener.local_addr().expect("an address"));
    tokio::spawn(axum::serve(listener, Router::new().route(TOKEN, routing::post(async || ()))).into_future());
    let settings = vec![("egress.allow".to_owned(), "127.0.0.1".to_owned())];
    let cluster = TestCluster::with(Options { nodes: 1, settings, ..Options::default() }).await;
    run(&cluster, "project create shop").expect("a project");
    let webhook = |arguments: &str| run(&cluster, &format!("webhook {arguments} -p shop"));
    says(&webhook(&format!("create {url} --dry-run -o json")).expect("a dry run"), "effects");
    says(&webhook(&format!("create {url} --event rollout.recall")).expect("a webhook"), "whsec_");

    add_key(&cluster, &[0], 2);
    says(&run(&cluster, "cluster secret-key rotate").expect("rotated"), "Wrapped 1 seed ");
    remove_key(&cluster, 0, 1);
    restart(&cluster).await;
    says(&webhook("list").expect("a list"), &url);
    webhook("test 1").expect("delivered");

    add_key(&cluster, &[0], 3);
    cluster.kill(0);
    remove_key(&cluster, 0, 2);
    cluster.restart(0).await;
    says(&webhook("list").expect("a list"), "(sealed)");
    says(&webhook("test 1").expect_err("no key"), "cannot use the secrets");
    run(&cluster, "cluster secret-key discard shop --yes").expect("discarded");
    says(&webhook("test 1").expect_err("no URL"), "set it again");
    webhook(&format!("update 1 --url {url}")).expect("changed");
    says(&webhook("test 1").expect_err("no secret"), "rotate it");
    webhook("rotate 1").expect("rotated");
    webhook("test 1").expect("delivered");

    assert!(is_stored(&cluster, "rollout.recall"), "the search finds what is not sealed");
    assert!(!is_stored(&cluster, TOKEN) && !is_stored(&cluster, "whsec_"));
}
