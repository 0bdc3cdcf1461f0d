//! A node that was frozen finds reports in its sockets whose senders gave up long ago.

use serde_json::{Value, json};
use std::io::Write as _;
use std::net::{Shutdown, TcpStream};
use testkit::{Options, Project, TestCluster};

#[tokio::test]
async fn abandoned_reports_are_no_sign_of_life() {
    let cluster = TestCluster::with(Options { nodes: 1, ..Options::default() }).await;
    let node = cluster.node(0);
    let project = Project::create(cluster.client(0).without_reuse()).await;
    let path = project.path("/environments/default/instances");
    let body = json!({ "boot_id": "first", "applied_revision": 1, "sdk": "test/1" });
    cluster.pause(0);
    for number in 0..50 {
        let request = format!(
            "PUT {path}/gone-{number} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {}\r\n\
             Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
            cluster.admin_key(),
            body.to_string().len()
        );
        let mut socket = TcpStream::connect(node.url().trim_start_matches("http://")).expect("a connection");
        socket.write_all(request.as_bytes()).expect("sent");
        // Dropping it would not close it while another test forks.
        socket.shutdown(Shutdown::Both).expect("closed");
    }
    cluster.resume(0);

    // This connection is accepted after the others.
    project.client.put(&format!("{path}/alive")).json(&body).send().await.is(204);
    let known: Vec<Value> = project.all(&path).await.iter().map(|instance| instance["id"].clone()).collect();
    assert_eq!(known, ["alive"]);
}
