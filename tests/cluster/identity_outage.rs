//! Three nodes store their users in one real `PostgreSQL` database, and keep working while it is down.
//!
//! `GUARDIAN_OUTAGE_SECONDS` sets the minimum duration of the outage.

use domain::Digest;
use postgres_fixture::Server;
use serde_json::{Value, json};
use std::time::{Duration, Instant};
use testkit::{Metrics, Options, Project, TestClient, TestCluster, print, until};

const TOKEN: &str = "once-and-never-again-0123456789";
const PASSWORD: &str = "seven quiet otters by the river";
/// The default minimum duration of the outage, in seconds.
const OUTAGE_SECONDS: u64 = 5;
/// The minimum number of writes during the outage.
const WRITES_MIN: u64 = 20;
/// Pause between two writes, so that the audit can catch up, and other clusters can run meanwhile.
const PACE: Duration = Duration::from_millis(100);
/// Maximum time for the nodes to notice an outage or its end.
const NOTICED_WITHIN: Duration = Duration::from_secs(30);

fn outage() -> Duration {
    let set = std::env::var("GUARDIAN_OUTAGE_SECONDS");
    Duration::from_secs(
        set.map_or(OUTAGE_SECONDS, |text| text.parse().expect("GUARDIAN_OUTAGE_SECONDS is a number")),
    )
}

/// A metric of a node as an integer.
async fn metric(node: &TestClient, name: &str) -> i64 {
    let metrics = Metrics::parse(node.get("/metrics").send().await.is(200).text());
    assert!(metrics.has(name), "{name} exists");
    #[expect(clippy::cast_possible_truncation, reason = "the metric is a small integer")]
    let value = metrics.sum(name, &[]) as i64;
    value
}

async fn sign_in(node: &TestClient) -> Result<TestClient, (u16, String)> {
    let body = json!({ "email": "root@example.org", "password": PASSWORD });
    let answer = node.anonymous().post("/api/v1/auth/login").json(&body).send().await;
    if answer.status != 200 {
        return Err((answer.status, answer.code()));
    }
    Ok(node.with_key(answer.json()["access_token"].as_str().expect("a token")))
}

async fn health(node: &TestClient) -> Value {
    node.get("/readyz").send().await.is(200).json()["status"].clone()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_outage_of_the_database_stops_only_sign_ins() {
    let Some(database) = Server::start() else { return };
    let settings = [
        ("identity.bcrypt_cost", "10".to_owned()),
        ("identity.bootstrap_token_sha256", Digest::of(&[TOKEN.as_bytes()]).to_string()),
    ];
    let settings = settings.map(|(key, value)| (key.to_owned(), value)).to_vec();
    // This test mostly waits, so it may run at the same time as other test clusters.
    let options = Options { settings, database: Some(database.empty()), ..Options::default() };
    let cluster = TestCluster::with(options).await;
    let nodes = cluster.clients();
    let body = json!({ "token": TOKEN, "email": "root@example.org", "name": "Root", "password": PASSWORD });
    nodes[0].anonymous().post("/api/v1/auth/bootstrap").json(&body).send().await.is(201);
    let root = sign_in(&nodes[0]).await.expect("signs in");
    let project = Project::create(nodes[1].clone()).await;
    project.create_config("a", &json!(0)).await;
    // The user's reads below must work without the database. They do not rely on a cache: the access token
    // contains all that a node needs to authorize them.
    database.stop();
    let began = Instant::now();
    let mut written = 0_u64;
    while written < WRITES_MIN || began.elapsed() < outage() {
        written += 1;
        let node = &nodes[usize::try_from(written).expect("few") % nodes.len()];
        project.through(node.clone()).write("a", &json!(written)).await;
        let user = project.through(node.with_key(root.key().expect("a token")));
        assert_eq!(user.read("a").await["content"], written);
        tokio::time::sleep(PACE).await;
    }
    assert_eq!(sign_in(&nodes[2]).await.err(), Some((503, "identity_unavailable".to_owned())));
    for node in &nodes {
        until("the node to notice", NOTICED_WITHIN, async || {
            (health(node).await == "degraded").then_some(())
        })
        .await;
    }
    assert_eq!(metric(&nodes[1], "guardian_identity_available").await, 0);
    let lag = metric(&nodes[1], "guardian_audit_lag_revisions").await;
    assert!(lag > 10, "{lag} revisions are not in the audit");
    // A node also starts without the database.
    cluster.kill(2);
    cluster.restart(2).await;
    assert_eq!(health(&nodes[2]).await, "degraded", "immediately after the start");
    // A change to users is refused without the database.
    let user = json!({ "email": "vi@example.org", "name": "Vi", "password": PASSWORD });
    root.post("/api/v1/users").json(&user).send().await.refused(503, "identity_unavailable");
    print(format!("{written} writes and as many reads during the outage of the database"));
    database.resume();
    for node in &nodes {
        until("the node to notice", NOTICED_WITHIN, async || (health(node).await == "ok").then_some(()))
            .await;
        until("users to sign in", NOTICED_WITHIN, async || sign_in(node).await.ok()).await;
    }
    // No audit record is lost or duplicated.
    let path = project.path("/audit?action=config.put");
    until("the audit to catch up", Duration::from_mins(1), async || {
        let records = project.all(&path).await;
        assert!(records.len() as u64 <= written + 1, "{} records for {} writes", records.len(), written + 1);
        (records.len() as u64 == written + 1).then_some(())
    })
    .await;
    until("the audit lag to reach 0", NOTICED_WITHIN, async || {
        (metric(&nodes[1], "guardian_audit_lag_revisions").await == 0).then_some(())
    })
    .await;
    assert_eq!(root.get("/api/v1/audit/verification").send().await.is(200).json()["intact"], true);
}
