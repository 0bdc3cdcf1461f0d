//! A secret stays sealed until the request that unseals it is applied.

use super::{OWN, RolloutSite, id, quick, with};
use crate::support::{Answer, PROJECT};
use application::ports::{Freshness, StateReader as _};
use application::testing::FakeKeyring;
use axum::body::Body;
use domain::{ChangeCommand, CohortPlacement, Command, Content, Permission, RolloutAction, RolloutCommand};
use serde_json::{Value, json};
use std::sync::Arc;

impl RolloutSite {
    /// `prod/own` has the secrets `/pw` and `/db`.
    async fn with_secrets() -> Self {
        let mut site = Self::new().await;
        site.server.test.optional.keyring = Some(Arc::new(FakeKeyring::default()));
        site.server.replace_ports(|_| {});
        let content = json!({ "pw": "hunter1", "db": { "host": "h", "pin": "hunter2" } });
        site.send("PUT", OWN, json!({ "content": content, "secrets": ["/pw", "/db"] })).await.is(200);
        site
    }

    /// The operation that unseals a pointer.
    async fn unsealing(&self, pointer: &str) -> Value {
        let put = with(super::put("prod/own", 0), "content", self.get(OWN).await["content"].take());
        with(put, "unseal", json!([pointer]))
    }

    async fn stored(&self, number: u64) -> Command {
        let view = self.server.test.node.view(Freshness::STALE).await.expect("a view");
        view.archive.change_body(&id(number).body()).expect("the archive").expect("a body").command
    }

    /// Gives the candidate of a started rollout to every instance.
    fn admit_all(&self, number: u64) {
        let state = self.server.test.node.state();
        let after = state
            .change(&id(number))
            .and_then(|request| request.rollout.as_ref())
            .expect("a rollout")
            .stepped;
        let action =
            RolloutAction::Place(CohortPlacement { after, stage: 0, threshold: u64::MAX, expected: 1 });
        self.commit(Command::Rollout(RolloutCommand { id: id(number), action }));
    }

    /// An API key that may do all but read secrets.
    fn outsider(&self) -> String {
        let permissions: Vec<_> = Permission::ALL
            .iter()
            .copied()
            .filter(|permission| *permission != Permission::SecretRead)
            .collect();
        self.server.platform_key(1, &permissions)
    }

    /// A call of an instance with this API key. Asserts that the response has no plaintext.
    async fn discreet(&self, key: &str, method: &str, path: &str) -> Answer {
        let headers = [("x-api-key", key), ("guardian-instance", "\"web\"")];
        let answer = self.server.raw(method, &format!("{PROJECT}{path}"), &headers, Body::empty()).await;
        assert!(!answer.json().to_string().contains("hunter"), "{path}: {}", answer.json());
        answer
    }
}

fn manual() -> Value {
    with(quick(), "stages", json!([{ "bake_seconds": 0, "manual": true }]))
}

#[tokio::test]
async fn a_proposed_unseal_has_no_plaintext_until_it_is_applied() {
    let site = RolloutSite::with_secrets().await;
    let key = site.outsider();
    site.submit(&[site.unsealing("/pw").await], Value::Null).await.is(201);
    assert!(!json!(site.stored(1).await).to_string().contains("hunter"));
    let open = site.discreet(&key, "GET", "/changes/1").await.is(200).json();
    assert!(open["effects"].to_string().contains(r#"+  \"pw\": \"(unsealed)"#), "{open}");
    site.discreet(&key, "POST", "/changes/1/apply?dry_run=true").await.is(200);
    site.post("/changes/1/withdraw").await.is(200);
    let ended = site.discreet(&key, "GET", "/changes/1").await.is(200).json();
    assert_eq!(ended["effects"][0]["after"]["pw"], "(unsealed)");
    site.discreet(&key, "POST", "/changes/1/retry").await.is(403);
    site.post("/changes/1/retry").await.is(201);
    site.discreet(&key, "POST", "/changes/2/apply").await.is(200);
    let config = site.get(OWN).await;
    assert_eq!(config["content"]["pw"], "hunter1");
    assert_eq!(config["secrets"], json!(["/db"]));
}

#[tokio::test]
async fn a_candidate_stays_sealed_and_a_part_can_stay_secret() {
    let site = RolloutSite::with_secrets().await;
    let key = site.outsider();
    let mut operation = with(site.unsealing("/db").await, "secrets", json!(["/db/pin"]));
    operation["content"]["db"] = json!({ "host": "hunter.example", "pin": "hunter3" });
    let stable = site.get(OWN).await;
    site.admit_all(site.roll(std::slice::from_ref(&operation), manual()).await);
    let request = site.get("/changes/1").await;
    assert_eq!(request["effects"][0]["after"]["db"], "(replaced and unsealed)");
    assert_ne!(site.discreet(&key, "GET", OWN).await.is(200).json()["content"], stable["content"]);
    site.post("/changes/1/abort").await.is(200);
    operation["content"]["db"]["port"] = json!(1);
    assert_eq!(site.settle(site.roll(&[operation], quick()).await).await["state"], "applied");
    let config = site.get(OWN).await;
    assert_eq!(config["content"]["db"]["host"], "hunter.example");
    assert_eq!(config["secrets"], json!(["/db/pin", "/pw"]));
    assert_eq!(site.get(&format!("{OWN}?reveal=true")).await["content"]["db"]["pin"], "hunter3");
}

#[tokio::test]
async fn plaintext_in_a_request_of_format_3_needs_the_permission() {
    let site = RolloutSite::with_secrets().await;
    let key = site.outsider();
    site.submit(&[site.unsealing("/pw").await], manual()).await.is(201);
    let state = site.server.test.node.state();
    let mut command = site.stored(1).await;
    for write in command.writes_mut() {
        write.content = Content::from_compact(r#"{"pw":"hunter1"}"#).expect("small");
        write.sealing.deferred = None;
        write.sealing.stamp = state.seal_stamp(write);
    }
    let command = Command::Layered {
        checked: state.revision(),
        command: Box::new(command),
        overwrites: None,
        segments: None,
    };
    let first = state.change(&id(1)).expect("a request");
    let submission = json!({ "command": command, "message": "", "window": first.window, "plan": first.plan });
    site.commit(Command::Change(ChangeCommand::Submit(
        serde_json::from_str(&submission.to_string()).expect("a submission"),
    )));

    assert_eq!(site.get("/changes/2").await["effects"][0]["after"]["pw"], "hunter1");
    site.discreet(&key, "GET", "/changes/2").await.is(200);
    site.discreet(&key, "POST", "/changes/2/apply?dry_run=true").await.is(403);
    site.start(2).await;
    site.admit_all(2);
    site.discreet(&key, "GET", OWN).await.is(200);
    let held =
        site.server.send("GET", &format!("{PROJECT}{OWN}"), &[("guardian-instance", "\"app\"")], "").await;
    assert_eq!(held.json()["content"]["pw"], "hunter1");
    site.post("/changes/2/abort").await.is(200);
    site.discreet(&key, "GET", "/changes/2").await.is(200);
    site.discreet(&key, "POST", "/changes/2/retry?dry_run=true").await.is(403);
}
