//! Backups of the cluster.

use crate::support::{Answer, Server};
use axum::body::Body;
use domain::Permission;

const READS: [Permission; 5] = [
    Permission::AuditRead,
    Permission::ClusterRead,
    Permission::DocumentRead,
    Permission::KeyRead,
    Permission::SchemaRead,
];

/// Requests a backup with a new platform key that has these permissions. `number` must differ for each key.
async fn asked(server: &Server, number: usize, permissions: &[Permission]) -> Answer {
    let secret = server.platform_key(number, permissions);
    server.raw("GET", "/api/v1/cluster/backup", &[("x-api-key", &secret)], Body::empty()).await
}

#[tokio::test]
async fn a_backup_needs_the_permissions_to_read_all_that_it_contains() {
    let server = Server::new().await;
    let answer = asked(&server, 0, &READS).await.is(200);
    assert_eq!(answer.header("content-type"), "application/octet-stream");
    let text = String::from_utf8(answer.body.clone()).expect("the fake writes text");
    assert_eq!(text, format!("a backup of revision {}", answer.header("guardian-revision")));
    for (missing, number) in READS.into_iter().zip(1..) {
        let others: Vec<Permission> = READS.into_iter().filter(|permission| *permission != missing).collect();
        asked(&server, number, &others).await.is_problem(403, "forbidden");
    }
}
