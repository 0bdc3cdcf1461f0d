//! A node is refused if its disk or its certificate is not its own. Its log states the reason.

use adapter_pki::ClusterCa;
use domain::{ClusterId, Timestamp};
use serde_json::json;
use std::fs;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use testkit::{EVENTUALLY, Node, Options, Project, TestCluster, free_ports, until};

const REFUSED_WITHIN: Duration = Duration::from_secs(40);

/// Asserts that the node exits with an error and logs this reason.
async fn check_refused(node: &Node, why: &str) {
    node.spawn().expect("the node can be started");
    let status = node.exited(REFUSED_WITHIN).await.expect("the node exits");
    assert!(!status.success(), "{} exited successfully", node.name());
    assert!(node.log_text().contains(why), "{} did not log {why:?}", node.name());
}

async fn stop(cluster: &TestCluster, at: usize) {
    cluster.term(at);
    let status = cluster.exited(at, Duration::from_secs(30)).await;
    assert!(status.success(), "a clean stop exits with 0, not {status}");
}

async fn works(project: &Project, key: &str) {
    project.create_config(key, &json!(1)).await;
    assert_eq!(project.read(key).await["version"], 1);
}

#[tokio::test]
async fn the_disk_of_another_node_is_refused() {
    let cluster = TestCluster::start().await;
    let project = Project::create(cluster.client(2)).await;
    works(&project, "before").await;
    stop(&cluster, 0).await;
    stop(&cluster, 1).await;
    let one = cluster.node(0).data_dir();
    let two = cluster.node(1).data_dir();
    let aside = cluster.home().join("aside");
    let swap = || {
        fs::rename(&one, &aside).expect("moved");
        fs::rename(&two, &one).expect("moved");
        fs::rename(&aside, &two).expect("moved");
    };
    swap();
    check_refused(cluster.node(0), "belongs to node").await;
    check_refused(cluster.node(1), "belongs to node").await;
    swap();
    cluster.restart_together([0, 1]).await;
    assert_eq!(project.through(cluster.client(0)).read("before").await["version"], 1);
    works(&project, "after").await;
}

#[tokio::test]
async fn the_disk_of_another_cluster_is_refused() {
    let cluster = TestCluster::start().await;
    let single = TestCluster::with(Options { nodes: 1, ..Options::default() }).await;
    stop(&single, 0).await;
    cluster.kill(2);
    fs::remove_dir_all(cluster.node(2).data_dir()).expect("removed");
    fs::rename(single.node(0).data_dir(), cluster.node(2).data_dir()).expect("moved");
    check_refused(cluster.node(2), "of cluster").await;
}

#[tokio::test]
async fn an_old_id_with_an_empty_disk_is_refused() {
    let cluster = TestCluster::start().await;
    let project = Project::create(cluster.client(0)).await;
    cluster.kill(2);
    fs::remove_dir_all(cluster.node(2).data_dir()).expect("removed");
    check_refused(cluster.node(2), "data folder is new").await;
    works(&project, "a").await;
    check_refused(cluster.node(2), "data folder is new").await;
    works(&project, "b").await;
}

#[tokio::test]
async fn two_processes_do_not_share_a_disk() {
    let cluster = TestCluster::start().await;
    let ports = free_ports(2);
    let http = format!("127.0.0.1:{}", ports[0]);
    let peer = format!("127.0.0.1:{}", ports[1]);
    let mut second = cluster
        .node(0)
        .spawn_second(&[("http.listen", &http), ("peer.listen", &peer)])
        .expect("a second process can be started");
    let status =
        until("the second process exits", REFUSED_WITHIN, async || second.try_wait().expect("a process"))
            .await;
    assert!(!status.success());
    assert!(cluster.node(0).log_text().contains("in use by another process"));
    works(&Project::create(cluster.client(0)).await, "a").await;
}

#[tokio::test]
async fn a_node_with_a_certificate_of_another_authority_is_refused() {
    let cluster = TestCluster::start().await;
    let view = cluster.client(2).get("/api/v1/cluster").send().await.is(200).json();
    let own_id = view["node_id"].as_str().expect("an id");
    let cluster_id = ClusterId::parse(view["cluster_id"].as_str().expect("an id")).expect("a cluster id");
    stop(&cluster, 2).await;
    impersonate(cluster.node(2), &cluster_id);
    cluster.spawn(2);
    let majority = cluster.client(0);
    let outsider = cluster.client(2);
    until("the outsider responds", REFUSED_WITHIN, async || {
        outsider.get("/livez").try_send().await.is_ok_and(|answer| answer.status == 200).then_some(())
    })
    .await;
    let project = Project::create(majority.clone()).await;
    works(&project, "a").await;
    // This request waits for a leader until it times out. If the members accepted the outsider's certificate,
    // the outsider would find the leader within that time.
    outsider.get("/api/v1/projects").send().await.refused(503, "no_leader");
    let asked = outsider.get(&project.config("a?consistency=stale")).send().await;
    assert!(matches!(asked.status, 404 | 503), "the write was replicated to the outsider");
    let members = majority.get("/api/v1/cluster").send().await.is(200).json()["members"].clone();
    let seen = members.as_array().expect("members").iter().find(|member| member["id"] == own_id);
    assert_eq!(seen.expect("the outsider is a member")["reachable"], false);
    until("the outsider reports that it is not ready", EVENTUALLY, async || {
        (outsider.get("/readyz").send().await.status == 503).then_some(())
    })
    .await;
    works(&project, "b").await;
}

/// Replaces the node's certificate with a certificate that has the right name but comes from another authority.
fn impersonate(node: &Node, cluster: &ClusterId) {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("the clock is after 1970").as_millis();
    let now = Timestamp(i64::try_from(now).expect("it fits"));
    let authority = ClusterCa::new(cluster, now).expect("an authority");
    let own = authority.issue(node.name()).expect("a certificate");
    let files =
        [("ca.pem", authority.credentials().cert_pem), ("cert.pem", own.cert_pem), ("key.pem", own.key_pem)];
    for (file, text) in files {
        fs::write(node.folder().join("tls").join(file), text).expect("written");
    }
}
