//! A rotation of the root key, amid writes, retries, change requests and rollouts.

use super::{OWN, RolloutSite, id, put, quick, with};
use crate::support::{Answer, PROJECT};
use application::ports::{Keyring as _, RootKeys as _};
use application::testing::FakeKeyring;
use domain::limits::EARLIER_SEEDS_MAX;
use domain::{CIPHERTEXT_PREFIX, Command, ProjectName, ProjectSeed, SeedChange, SeedCommand};
use serde_json::{Value, json};
use std::sync::Arc;

/// A site whose `prod/own` has the secret `/n`, with the value 2.
struct RotatedSite {
    site: RolloutSite,
    keyring: Arc<FakeKeyring>,
}

fn secret(config: &str, n: u64) -> Value {
    with(put(config, n), "secrets", json!(["/n"]))
}

impl RotatedSite {
    async fn new() -> Self {
        let mut site = RolloutSite::new().await;
        let keyring = Arc::new(FakeKeyring::default());
        site.server.test.optional.keyring = Some(keyring.clone());
        site.server.test.optional.root_keys = Some(keyring.clone());
        site.server.replace_ports(|_| {});
        site.write(&[secret("prod/own", 2)]).await.is(200);
        Self { site, keyring }
    }

    async fn rotate(&self, root_key: u64) -> Answer {
        self.keyring.set_root_key(root_key);
        self.site.server.send("POST", "/api/v1/cluster/secret-key/rotate", &[], "{}").await
    }

    fn row(&self) -> ProjectSeed {
        self.site.server.test.node.state().seed(&id(1).project).expect("a seed").clone()
    }

    async fn revealed(&self, key: &str) -> Value {
        self.site.get(&format!("/environments/prod/configs/{key}?reveal=true")).await["content"]["n"].take()
    }

    /// Whether the seeds of a row open the present value of `prod/own`.
    async fn is_opened_by(&self, row: &ProjectSeed) -> bool {
        let config = self.site.get(OWN).await;
        let sealed = config["content"]["n"].as_str().and_then(|text| text.strip_prefix(CIPHERTEXT_PREFIX));
        let cipher = self.keyring.cipher(row).await.expect("a cipher");
        cipher.open(b"demo\0prod\0own\0/n", sealed.expect("ciphertext")).is_some()
    }

    /// The change from the present seed to another.
    async fn change(&self) -> SeedChange {
        let ProjectSeed { project, seed: expected, .. } = self.row();
        let seed = self.keyring.generate(&project, &expected.root_key).await.expect("a seed");
        SeedChange { project, expected, seed }
    }

    fn renew(&self, change: SeedChange) {
        let previous = change.expected.id.clone();
        self.site.commit(Command::Seed(SeedCommand::Renew { change, previous }));
    }
}

#[tokio::test]
async fn a_node_that_missed_the_rotation_stores_nothing_with_the_old_seed() {
    let test = RotatedSite::new().await;
    let stolen = test.row();
    assert!(test.is_opened_by(&stolen).await);
    test.site.server.test.node.freeze_stale_views();
    test.rotate(1).await.is(200);
    test.site.send("PUT", OWN, json!({ "content": { "n": 3 } })).await.is(200);
    test.site.server.test.node.thaw();
    assert!(!test.is_opened_by(&stolen).await);
    assert_eq!(test.revealed("own").await, 3);
}

#[tokio::test]
async fn unchanged_values_keep_their_ciphertext_and_old_ones_can_return() {
    let test = RotatedSite::new().await;
    let before = test.site.get(OWN).await["content"].take();
    test.rotate(1).await.is(200);
    test.site.write(&[secret("prod/own", 2)]).await.is(200);
    assert_eq!(test.site.get(OWN).await["content"], before);

    test.site.write(&[secret("prod/own", 3)]).await.is(200);
    test.rotate(2).await.is(200);
    test.site.send("PUT", OWN, json!({ "content": before })).await.is(200);
    assert_eq!(test.revealed("own").await, 2);
}

#[tokio::test]
async fn a_retry_is_recognised_after_a_rotation() {
    let test = RotatedSite::new().await;
    let path = format!("{PROJECT}{OWN}");
    let headers = [("if-match", "*"), ("idempotency-key", "once")];
    let server = &test.site.server;
    let first = server.send("PUT", &path, &headers, r#"{"content":{"n":3}}"#).await.is(200).json();
    test.rotate(1).await.is(200);
    assert_eq!(server.send("PUT", &path, &headers, r#"{"content":{"n":3}}"#).await.is(200).json(), first);
    let other = server.send("PUT", &path, &headers, r#"{"content":{"n":4}}"#).await;
    assert_eq!(other.json()["code"], "idempotency_key_reused");
}

#[tokio::test]
async fn a_guard_restores_no_secret_that_may_have_been_revoked() {
    let test = RotatedSite::new().await;
    test.site.guard(&[secret("prod/own", 3)]).await;
    test.site.fail().await;
    assert_eq!(test.revealed("own").await, 3);
    assert_eq!(test.site.get("/changes/1").await["guard"]["state"], "failed");
}

#[tokio::test]
async fn requests_rollouts_and_guards_outlast_rotations() {
    let test = RotatedSite::new().await;
    test.site.guard(&[with(secret("prod/own", 2), "content", json!({ "n": 2, "pool": 0 }))]).await;
    test.site.submit(&[secret("prod/proposed", 4)], Value::Null).await.is(201);
    let rolling = test.site.roll(&[secret("prod/rolled", 5)], quick()).await;
    test.rotate(1).await.is(200);
    test.rotate(2).await.is(200);

    test.site.fail().await;
    assert_eq!(test.site.get(&format!("{OWN}?reveal=true")).await["content"], json!({ "n": 2 }));
    test.site.post("/changes/2/apply").await.is(200);
    assert_eq!(test.revealed("proposed").await, 4);
    assert_eq!(test.site.settle(rolling).await["state"], "applied");
    assert_eq!(test.revealed("rolled").await, 5);
}

#[tokio::test]
async fn a_rotation_happens_once_and_the_old_key_does_not_return() {
    let test = RotatedSite::new().await;
    let overtaken = test.change().await;
    assert_eq!(test.rotate(1).await.is(200).json()["warnings"], json!([]));
    let row = test.row();
    assert_eq!(test.rotate(1).await.is(200).json()["rewrapped"], 0);
    test.renew(overtaken.clone());
    test.rotate(0).await.is_problem(409, "seed_change_refused");
    assert_eq!(test.row(), row);

    test.site.server.send("POST", "/api/v1/projects", &[], r#"{"name":"late"}"#).await.is(201);
    let project = ProjectName::parse("late").expect("a name");
    test.site.commit(Command::Seed(SeedCommand::Create { project: project.clone(), seed: overtaken.seed }));
    assert_eq!(test.site.server.test.node.state().seed(&project), None);
}

#[tokio::test]
async fn at_the_limit_the_root_key_still_changes_with_a_warning() {
    let test = RotatedSite::new().await;
    for _ in 0..=EARLIER_SEEDS_MAX {
        test.renew(test.change().await);
    }
    super::assert_says(&test.rotate(1).await.is(200).json()["warnings"][0], "project demo has");
    assert_eq!(test.row().earlier.len(), EARLIER_SEEDS_MAX);
    assert_eq!(test.row().seed.root_key, "fake-1");
    assert_eq!(test.revealed("own").await, 2);

    test.site.commit(Command::Seed(SeedCommand::Replace(test.change().await)));
    assert!(test.row().earlier.is_empty(), "a discarded seed takes the earlier ones with it");
}
