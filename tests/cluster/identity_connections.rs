//! A node and a real PostgreSQL server through a fail-over, behind `PgBouncer`, and with a rotated password.

use crate::identity_restore::{cluster_with, create_user, decided_sign_in, sign_in, wait_invalid};
use postgres_fixture::{Pooler, Server};
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};
use testkit::{EVENTUALLY, TestCluster, skip, skip_without, until};
use tokio::net::{TcpListener, TcpStream};

/// A port that leads new connections to the port in the result, as a DNS name does: open connections stay.
async fn movable_port(first: u16) -> (u16, Arc<AtomicU16>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let port = listener.local_addr().expect("an address").port();
    let target = Arc::new(AtomicU16::new(first));
    let current = target.clone();
    tokio::spawn(async move {
        while let Ok((mut client, _)) = listener.accept().await {
            let port = current.load(Ordering::SeqCst);
            tokio::spawn(async move {
                let mut server = TcpStream::connect(("127.0.0.1", port)).await?;
                client.set_nodelay(true).and(server.set_nodelay(true))?;
                tokio::io::copy_bidirectional(&mut client, &mut server).await
            });
        }
    });
    (port, target)
}

/// The address of a new database on the server, through another port.
fn through(server: &Server, port: u16) -> String {
    server.empty().replace(&format!(":{}/", server.port()), &format!(":{port}/"))
}

fn end_connections(server: &Server) {
    server.run("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'guardian'");
}

/// Waits until the node has logged the text `times` times.
async fn wait_logged(cluster: &TestCluster, text: &str, times: usize) {
    let what = format!("the log to say '{text}'");
    until(&what, EVENTUALLY, async || {
        (cluster.node(0).log_text().matches(text).count() >= times).then_some(())
    })
    .await;
}

async fn wait_health(cluster: &TestCluster, status: &str) {
    until(&format!("the status {status}"), EVENTUALLY, async || {
        (cluster.client(0).get("/readyz").send().await.json()["status"] == status).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 3)]
async fn a_node_follows_a_fail_over_and_never_stays_on_a_standby() {
    let Some(primary) = Server::start() else { return };
    let (port, target) = movable_port(primary.port()).await;
    let cluster = cluster_with(1, through(&primary, port)).await;
    let admin = cluster.client(0);
    create_user(&admin, "ann").await;
    let bob = create_user(&admin, "bob").await;
    let Some(standby) = primary.standby() else { return skip("a fail-over", "the server is in a container") };

    // The name leads to the standby for a while, and then to the primary again.
    target.store(standby.port(), Ordering::SeqCst);
    end_connections(&primary);
    wait_health(&cluster, "degraded").await;
    wait_logged(&cluster, "not available: the server is read-only", 1).await;
    target.store(primary.port(), Ordering::SeqCst);
    wait_health(&cluster, "ok").await;
    let session = decided_sign_in(&admin, "bob").await.is(200).json();

    // The primary dies with a deactivation that the standby has missed.
    standby.stop();
    admin.delete(&bob).send().await.is(200);
    wait_invalid(&admin, &session).await;
    primary.stop();
    standby.resume();
    target.store(standby.port(), Ordering::SeqCst);
    standby.run("SELECT pg_promote()");
    decided_sign_in(&admin, "bob").await.refused(403, "user_locked");
    decided_sign_in(&admin, "ann").await.is(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_works_behind_pgbouncer_in_session_mode() {
    let Some(server) = Server::start() else { return };
    let Some(pooler) = Pooler::start(&server, "session") else {
        return skip_without("a pooler", "pgbouncer");
    };
    let url = through(&server, pooler.port());
    let cluster = cluster_with(1, url.clone()).await;
    let admin = cluster.client(0);
    create_user(&admin, "ann").await;
    // A new process gets the server connections of the previous one.
    cluster.kill(0);
    cluster.restart(0).await;
    decided_sign_in(&admin, "ann").await.is(200);
    let found = admin.get("/api/v1/audit?action=user.cre*").send().await.is(200).json();
    assert_eq!(found["items"].as_array().map(Vec::len), Some(1));

    let shared = Pooler::start(&server, "transaction").expect("it is installed");
    let url = url.replace(&format!(":{}/", pooler.port()), &format!(":{}/", shared.port()));
    std::fs::write(cluster.home().join("database"), url).expect("written");
    cluster.kill(0);
    cluster.restart(0).await;
    wait_logged(&cluster, "must run in session mode", 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rotated_password_is_read_and_each_cause_is_logged() {
    let Some(server) = Server::start() else { return };
    server.run("CREATE ROLE app LOGIN PASSWORD 'first-secret'");
    server.run("CREATE DATABASE app OWNER app");
    let url = |password| format!("postgres://app:{password}@127.0.0.1:{}/app?sslmode=disable", server.port());
    let cluster = cluster_with(1, url("first-secret")).await;
    let admin = cluster.client(0);
    let file = cluster.home().join("database");
    create_user(&admin, "ann").await;

    // The node starts with a password that has ended, and then the server stops too.
    server.run("ALTER ROLE app PASSWORD 'second-secret'");
    cluster.kill(0);
    cluster.restart(0).await;
    wait_logged(&cluster, "password authentication failed", 1).await;
    server.stop();
    wait_logged(&cluster, "Connection refused", 1).await;
    server.resume();
    std::fs::write(&file, url("second-secret")).expect("written");
    decided_sign_in(&admin, "ann").await.is(200);

    std::fs::write(&file, "mysql://app@127.0.0.1/app").expect("written");
    wait_logged(&cluster, "must begin with postgres://", 1).await;
    sign_in(&admin, "ann").await.is(200);

    server.run("ALTER ROLE app PASSWORD 'third-secret'");
    std::fs::write(&file, url("third-secret")).expect("written");
    wait_logged(&cluster, "address of the identity database replaced", 2).await;
    end_connections(&server);
    decided_sign_in(&admin, "ann").await.is(200);
    assert!(!cluster.node(0).log_text().contains("-secret"), "no password is logged");
}
