//! The cluster key and the pepper are replaced, and the old ones can go, as `docs/credentials.md` describes it.

use crate::secret_keys::run;
use domain::Digest;
use serde_json::{Value, json};
use std::time::{SystemTime, UNIX_EPOCH};
use testkit::{Answer, EVENTUALLY, Options, TestCluster, until};
use totp_rs::Totp;

const TOKEN: &str = "once-and-never-again-0123456789";
const EMAIL: &str = "root@example.org";
const PASSWORD: &str = "seven quiet otters by the river";

async fn post(cluster: &TestCluster, path: &str, body: &Value) -> Answer {
    cluster.client(0).anonymous().post(&format!("/api/v1/auth/{path}")).json(body).send().await
}

async fn first_step(cluster: &TestCluster) -> Value {
    post(cluster, "login", &json!({ "email": EMAIL, "password": PASSWORD })).await.is(200).json()
}

fn code(device: &Totp, ahead_s: u64) -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("the clock is after 1970");
    device.generate(now.as_secs() + ahead_s).to_string()
}

/// Uses the next code, because the enrolment may have used the current one.
async fn sign_in(cluster: &TestCluster, device: &Totp) -> Answer {
    let first = first_step(cluster).await;
    post(cluster, "second-factor", &json!({ "challenge": first["challenge"], "code": code(device, 30) }))
        .await
}

async fn enrolled_user(cluster: &TestCluster) -> Totp {
    let body = json!({ "token": TOKEN, "email": EMAIL, "name": "Root", "password": PASSWORD });
    post(cluster, "bootstrap", &body).await.is(201);
    let session = first_step(cluster).await;
    let user = cluster.client(0).with_key(session["access_token"].as_str().expect("a token"));

    let body = json!({ "password": PASSWORD });
    let begun = user.post("/api/v1/auth/second-factor/enrolment").json(&body).send().await.is(201).json();
    let device = Totp::from_url(begun["uri"].as_str().expect("a URI")).expect("a secret");
    let body = json!({ "code": code(&device, 0) });
    user.post("/api/v1/auth/second-factor/confirmation").json(&body).send().await.is(200);
    device
}

/// Waits until a command prints a text, whether it succeeds or not.
async fn prints(cluster: &TestCluster, command: &str, part: &str) {
    let printed = || run(cluster, command).unwrap_or_else(|failure| failure);
    until(&format!("{command} prints {part:?}"), EVENTUALLY, async || printed().contains(part).then_some(()))
        .await;
}

async fn restart(cluster: &TestCluster) {
    cluster.kill(0);
    cluster.restart(0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_second_factor_outlives_its_cluster_key() {
    let folder = tempfile::tempdir().expect("a folder");
    let database = Some(format!("sqlite:{}", folder.path().join("identity.db").display()));
    let settings = vec![
        ("identity.bcrypt_cost".to_owned(), "10".to_owned()),
        ("identity.bootstrap_token_sha256".to_owned(), Digest::of(&[TOKEN.as_bytes()]).to_string()),
    ];
    let cluster = TestCluster::with(Options { nodes: 1, settings, database, ..Options::default() }).await;
    let device = enrolled_user(&cluster).await;
    let secrets = cluster.node(0).folder().join("secrets");
    let old_key = secrets.join("cluster-1.key");
    let spare = secrets.join("spare");
    prints(&cluster, "cluster keys --check-removal cluster-1", "it is in use on n1").await;

    // The old cluster key goes too early.
    for kind in ["signing", "pepper", "cluster"] {
        run(&cluster, &format!("identity-key new cluster/n1/secrets --kind {kind}")).expect("a key");
    }
    std::fs::rename(&old_key, &spare).expect("moved");
    restart(&cluster).await;
    prints(&cluster, "cluster keys --check-removal pepper-1", "1 password needs it").await;
    run(&cluster, "cluster keys --check-removal signing-1").expect_err("tokens may need it");
    prints(&cluster, "cluster keys --users pepper-1", EMAIL).await;
    prints(&cluster, "cluster keys", "cluster: No member reports the key").await;
    sign_in(&cluster, &device).await.refused(409, "cluster_key_missing");

    std::fs::rename(&spare, &old_key).expect("moved");
    restart(&cluster).await;
    prints(&cluster, "cluster keys --check-removal cluster-1", "can be removed").await;
    run(&cluster, "cluster keys --check-removal pepper-1").expect("the sign-in has renewed the password");

    for name in ["signing-1.pem", "pepper-1.key", "cluster-1.key"] {
        std::fs::remove_file(secrets.join(name)).expect("removed");
    }
    restart(&cluster).await;
    prints(&cluster, "cluster keys", "none has an old one").await;
    sign_in(&cluster, &device).await.is(200);
}
