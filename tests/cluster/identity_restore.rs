//! An older copy of the identity database is put back: in PostgreSQL while the cluster runs, and in SQLite while it is
//! stopped.

use postgres_fixture::Server;
use serde_json::{Value, json};
use std::path::Path;
use std::process::Command;
use testkit::{Answer, EVENTUALLY, Metrics, Options, TestClient, TestCluster, until};

const PASSWORD: &str = "seven quiet otters by the river";

/// A cluster with an identity database.
pub async fn cluster_with(nodes: usize, database: String) -> TestCluster {
    let settings = vec![("identity.bcrypt_cost".to_owned(), "10".to_owned())];
    TestCluster::with(Options { nodes, settings, database: Some(database), ..Options::default() }).await
}

/// Creates a user, and returns the user's path.
pub async fn create_user(admin: &TestClient, name: &str) -> String {
    let user = json!({ "email": format!("{name}@example.org"), "name": name, "password": PASSWORD });
    let created = admin.post("/api/v1/users").json(&user).send().await.is(201).json();
    format!("/api/v1/users/{}", created["id"].as_str().expect("an id"))
}

pub async fn sign_in(node: &TestClient, name: &str) -> Answer {
    let body = json!({ "email": format!("{name}@example.org"), "password": PASSWORD });
    node.anonymous().post("/api/v1/auth/login").json(&body).send().await
}

/// The first response to a sign-in that is not a 503.
pub async fn decided_sign_in(node: &TestClient, name: &str) -> Answer {
    until("a decision on the sign-in", EVENTUALLY, async || {
        Some(sign_in(node, name).await).filter(|answer| answer.status != 503)
    })
    .await
}

fn run(program: &str, arguments: &[&str]) {
    let output = Command::new(program).args(arguments).output().expect("the program can be run");
    assert!(output.status.success(), "{program}: {}", String::from_utf8_lossy(&output.stderr));
}

/// One field of each item of a list, sorted.
async fn listed(admin: &TestClient, path: &str, field: &str) -> Vec<String> {
    let page = admin.get(path).send().await.is(200).json();
    let text = |item: &Value| item[field].as_str().expect("text").to_owned();
    let mut found: Vec<String> = page["items"].as_array().expect("items").iter().map(text).collect();
    found.sort();
    found
}

async fn wait_locked(node: &TestClient, users: f64) -> Metrics {
    until("the metric of locked users", EVENTUALLY, async || {
        let metrics = Metrics::parse(node.get("/metrics").send().await.is(200).text());
        ((metrics.sum("guardian_users_locked", &[]) - users).abs() < 0.5).then_some(metrics)
    })
    .await
}

/// Waits until the cluster has invalidated an access token, and so has recorded the change that caused it.
pub async fn wait_invalid(node: &TestClient, session: &Value) {
    let user = node.with_key(session["access_token"].as_str().expect("a token"));
    until("the token to be refused", EVENTUALLY, async || {
        (user.get("/api/v1/projects").send().await.status == 401).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dump_that_is_restored_under_a_running_cluster_revives_nobody() {
    let url = Server::shared().empty();
    let cluster = cluster_with(3, url.clone()).await;
    let admin = cluster.client(0);
    let other = cluster.client(1);
    let bob = create_user(&admin, "bob").await;
    let cy = create_user(&admin, "cy").await;
    create_user(&admin, "ann").await;
    let sessions = [sign_in(&admin, "bob").await.is(200).json(), sign_in(&admin, "cy").await.is(200).json()];
    let dump = cluster.home().join("identity.dump").display().to_string();
    run("pg_dump", &["--format=custom", "--file", &dump, &url]);
    admin.delete(&bob).send().await.is(200);
    admin.delete(&format!("{cy}/sessions")).send().await.is(200);
    for session in &sessions {
        wait_invalid(&admin, session).await;
    }
    run("pg_restore", &["--clean", "--exit-on-error", "--dbname", &url, &dump]);

    decided_sign_in(&other, "bob").await.refused(403, "user_locked");
    let refresh = json!({ "refresh_token": sessions[1]["refresh_token"] });
    other.anonymous().post("/api/v1/auth/refresh").json(&refresh).send().await.refused(401, "session_over");
    decided_sign_in(&other, "ann").await.is(200);
    assert_eq!(listed(&admin, "/api/v1/locked-users", "name").await, ["bob", "cy"]);
    let metrics = wait_locked(&cluster.client(2), 2.0).await;
    assert!(metrics.sum("guardian_identity_older_timestamp_seconds", &[]) > 0.0);
    until("an audit record for each lock", EVENTUALLY, async || {
        (listed(&admin, "/api/v1/audit?action=user.lock", "resource").await.len() == 2).then_some(())
    })
    .await;
    let logs: String = (0..3).map(|at| cluster.node(at).log_text()).collect();
    assert!(logs.contains("identity database is older than the cluster"));

    admin.delete(&bob).send().await.is(200);
    admin.post(&format!("{cy}/confirm")).send().await.is(204);
    sign_in(&other, "bob").await.refused(401, "sign_in_failed");
    sign_in(&other, "cy").await.is(200);
    assert_eq!(listed(&admin, "/api/v1/audit?action=user.confirm", "resource").await.len(), 1);
    wait_locked(&cluster.client(2), 0.0).await;
}

/// Copies a SQLite database that no process uses.
fn copy(from: &Path, to: &Path) {
    for name in ["identity.db", "identity.db-wal", "identity.db-shm"] {
        if from.join(name).exists() {
            std::fs::copy(from.join(name), to.join(name)).expect("copied");
        } else if to.join(name).exists() {
            std::fs::remove_file(to.join(name)).expect("removed");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_that_is_put_back_under_a_stopped_cluster_revives_nobody() {
    let live = tempfile::tempdir().expect("a folder");
    let kept = tempfile::tempdir().expect("a folder");
    let cluster = cluster_with(1, format!("sqlite:{}", live.path().join("identity.db").display())).await;
    let admin = cluster.client(0);
    let bob = create_user(&admin, "bob").await;
    cluster.kill(0);
    copy(live.path(), kept.path());
    cluster.restart(0).await;
    let session = decided_sign_in(&admin, "bob").await.is(200).json();
    admin.delete(&bob).send().await.is(200);
    wait_invalid(&admin, &session).await;
    cluster.kill(0);
    copy(kept.path(), live.path());
    cluster.restart(0).await;
    decided_sign_in(&admin, "bob").await.refused(403, "user_locked");
    assert_eq!(listed(&admin, "/api/v1/locked-users", "name").await, ["bob"]);
}
