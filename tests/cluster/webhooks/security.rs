//! Three nodes write one audit in PostgreSQL. `audit list --follow` and the security webhook miss nothing, although the
//! leader dies.

use super::endpoint::Endpoint;
use super::{RETRIED_WITHIN, verifiers};
use crate::identity_restore::{create_user, decided_sign_in, sign_in};
use postgres_fixture::Server;
use serde_json::Value;
use std::fs::{self, File};
use testkit::{EVENTUALLY, Options, TestCluster, guardian, until};
use tokio::process::{Child, Command};
use tokio::task::JoinSet;

const SECRET: &str = "whsec_AAAABBBBCCCCDDDDEEEEFFFFGGGGHHHH";

fn follow(cluster: &TestCluster, first: usize, output: File) -> Child {
    let servers = [first, (first + 1) % 3].map(|at| cluster.node(at).url()).join(",");
    let mut command = Command::new(guardian());
    command.args("audit list --platform --follow --after start -o json".split(' '));
    command
        .env_clear()
        .env("HOME", cluster.home())
        .env("GUARDIAN_SERVER", servers)
        .env("GUARDIAN_TOKEN", cluster.admin_key());
    command.stdout(output).kill_on_drop(true).spawn().expect("guardian can be run")
}

fn assert_no_gap(records: &[Value]) {
    for (number, record) in (1..).zip(records) {
        assert_eq!(record["number"], number);
    }
}

/// Reads while every node writes records.
async fn read_among_writers(cluster: &TestCluster) {
    let mut writers = JoinSet::new();
    for client in (0..6).map(|at| cluster.client(at % 3)) {
        writers.spawn(async move {
            for _ in 0..10 {
                client.get("/api/v1/audit/events?after=now").send().await.is(200);
            }
        });
    }
    let client = cluster.client(0);
    let mut records: Vec<Value> = Vec::new();
    let mut cursor = "start".to_owned();
    until("the records of all writers", EVENTUALLY, async || {
        let batch = client.get(&format!("/api/v1/audit/events?after={cursor}")).send().await.is(200).json();
        records.extend_from_slice(batch["items"].as_array().expect("items"));
        cursor = super::text(&batch["cursor"]);
        (records.iter().filter(|record| record["detail"]["filter"] == "after=now").count() == 60)
            .then_some(())
    })
    .await;
    writers.join_all().await;
    assert_no_gap(&records);
    let ahead = client.get(&format!("/api/v1/audit/events?after=9{cursor}")).send().await.is(409);
    assert_eq!(ahead.json()["code"], "audit_cursor_unknown");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn security_events_outlast_the_leader() {
    let endpoint = Endpoint::up();
    let secret = tempfile::NamedTempFile::new().expect("a file");
    fs::write(&secret, SECRET).expect("written");
    let settings = [
        ("identity.bcrypt_cost", "10".to_owned()),
        ("egress.allow", "127.0.0.1".to_owned()),
        ("egress.security_webhook_url", endpoint.url()),
        ("egress.security_webhook_secret_file", secret.path().display().to_string()),
    ];
    let settings = settings.map(|(key, value)| (key.to_owned(), value)).into();
    let database = Some(Server::shared().empty());
    let cluster = TestCluster::with(Options { settings, database, ..Options::default() }).await;
    let leader = cluster.leader().await;
    let other = cluster.client((leader + 1) % 3);
    let output = cluster.home().join("followed");
    let _follower = follow(&cluster, leader, File::create(&output).expect("a file"));
    create_user(&other, "ann").await;
    read_among_writers(&cluster).await;
    until("the webhook has begun", EVENTUALLY, async || {
        sign_in(&other, "ann").await.is(200);
        endpoint.received().pop()
    })
    .await;

    endpoint.respond(503);
    sign_in(&other, "nobody").await.is(401);
    other.with_key("wrong").get("/api/v1/projects").send().await.is(401);
    cluster.kill(leader);
    endpoint.respond(204);
    let last = decided_sign_in(&other, "ann").await.is(200);
    let id = last.header("x-request-id").expect("an id").to_owned();
    for wanted in [r#""outcome":"failure""#, r#""type":"request.refused""#, &id] {
        let event = until(wanted, RETRIED_WITHIN, async || {
            endpoint
                .received()
                .into_iter()
                .find(|delivery| delivery.status == Some(204) && delivery.body.contains(wanted))
        });
        assert_eq!(event.await.json()["data"]["address"], "127.0.0.1");
    }
    verifiers::check(&[(&endpoint.received()[0], SECRET, true)]);
    let lines = until("the last sign-in is printed", EVENTUALLY, async || {
        fs::read_to_string(&output).ok().filter(|text| text.contains(&id) && text.ends_with('\n'))
    });
    let records: Vec<Value> =
        lines.await.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    assert_no_gap(&records);
}
