//! What the tests of the fleet, of rollouts and of contracts share: a project, and instances that are played with plain
//! HTTP calls. Every document is `{"n": N}`.

use crate::change_fixture::{Desk, READ, admin, config_path};
use crate::fixture::everywhere;
use crate::protection_paths::put;
use serde_json::{Value, json};
use testkit::{Answer, Call, EVENTUALLY, Project, TestClient, until};

pub const REPORT: &str = "fleet:instance:report";
pub const INSTANCES: &str = "/environments/prod/instances";

/// The instances of zone `a`, then everyone, without a bake time.
pub fn zone_first() -> Value {
    json!({ "stages": [{ "selector": { "zone": "a" }, "bake_seconds": 0 }] })
}

/// As [`zone_first`], but the first stage waits until it is advanced.
pub fn zone_held() -> Value {
    json!({ "stages": [{ "selector": { "zone": "a" }, "bake_seconds": 0, "manual": true }, { "bake_seconds": 0 }] })
}

/// `base` with the members of `more`.
pub fn with(mut base: Value, more: Value) -> Value {
    let Value::Object(more) = more else { panic!("no object: {more}") };
    base.as_object_mut().expect("an object").extend(more);
    base
}

pub fn deletion(environment: &str, key: &str) -> Value {
    json!({ "op": "delete", "environment": environment, "key": key, "expected_version": "any" })
}

/// The configs of a list or of a watch's snapshot as an object of keys and numbers.
pub fn numbers(page: &Value) -> Value {
    let items = page["items"].as_array().unwrap_or_else(|| panic!("no items: {page}"));
    let pair = |item: &Value| (item["key"].as_str().expect("a key").to_owned(), item["content"]["n"].clone());
    Value::Object(items.iter().map(pair).collect())
}

#[track_caller]
pub fn assert_mentions(text: &Value, parts: &[&str]) {
    for part in parts {
        assert!(text.as_str().is_some_and(|text| text.contains(part)), "{text} lacks {part:?}");
    }
}

/// A project without a policy whose `prod` inherits from `default`. `default` has the config `shared`, and `prod` has
/// `own`; both are 1.
pub struct Farm {
    pub desk: Desk,
    /// The project through an API key that may read and report.
    pub reporter: Desk,
    pub nodes: Vec<TestClient>,
}

impl Farm {
    /// On a single node, which knows each report at once.
    pub async fn new() -> Self {
        Self::on(vec![admin().await]).await
    }

    /// On the shared cluster.
    pub async fn spread() -> Self {
        Self::on(everywhere().await).await
    }

    pub async fn on(nodes: Vec<TestClient>) -> Self {
        let desk = Desk(Project::create(nodes[0].clone()).await);
        desk.environment(&json!({ "name": "prod", "base": "default" })).await;
        let (_, reporter) = desk.key(&[READ, REPORT]).await;
        let farm = Self { desk, reporter, nodes };
        let revision =
            farm.write(&[put("default", "shared", 1), put("prod", "own", 1)], "").await.is(200).revision();
        for node in &farm.nodes {
            testkit::wait_applied(node, revision).await;
        }
        farm
    }

    /// The project through each node.
    pub fn desks(&self) -> Vec<Desk> {
        self.nodes.iter().map(|node| self.desk.by(node)).collect()
    }

    /// An instance of `prod` that has not reported yet.
    pub fn host(&self, id: &str, zone: &str) -> FarmHost {
        let id = id.to_owned();
        let zone = zone.to_owned();
        let boot = "first".to_owned();
        FarmHost { desk: self.reporter.clone(), environment: "prod", id, zone, boot }
    }

    /// Lets the instances report, and waits until every node lists them.
    pub async fn join(&self, hosts: &[&FarmHost]) {
        for host in hosts {
            host.report(json!({})).await;
        }
        for desk in self.desks() {
            for host in hosts {
                until("the node knows the instance", EVENTUALLY, async || {
                    (desk.get(&host.path()).await.status == 200).then_some(())
                })
                .await;
            }
        }
    }

    /// Two instances that have reported: `canary` in zone `a`, and `other` in zone `b`.
    pub async fn pair(&self) -> (FarmHost, FarmHost) {
        let canary = self.host("canary", "a");
        let other = self.host("other", "b");
        self.join(&[&canary, &other]).await;
        (canary, other)
    }

    pub async fn write(&self, operations: &[Value], query: &str) -> Answer {
        self.desk
            .post(&format!("/transactions{query}"))
            .json(&json!({ "operations": operations }))
            .send()
            .await
    }

    /// Submits a request. `terms` are the further members of the body.
    pub async fn submit(&self, operations: &[Value], terms: Value) -> Answer {
        self.desk.post("/changes").json(&with(json!({ "operations": operations }), terms)).send().await
    }

    /// Starts a rollout, and returns its request once the first cohort is placed.
    pub async fn roll(&self, operations: &[Value], plan: Value) -> Value {
        let request = self.submit(operations, json!({ "plan": plan })).await.is(201).json();
        self.start(&request).await
    }

    /// Applies a request with a plan, and returns it once the first cohort is placed.
    pub async fn start(&self, request: &Value) -> Value {
        assert_eq!(self.desk.apply(request).await.is(200).json()["state"], "rolling");
        self.reaches(request, 1).await
    }

    /// Starts a rollout of 2 for `prod/own` with [`zone_first`].
    pub async fn roll_own(&self) -> Value {
        self.roll(&[put("prod", "own", 2)], zone_first()).await
    }

    /// Returns the request once the condition holds.
    pub async fn once(&self, request: &Value, what: &str, holds: impl Fn(&Value) -> bool) -> Value {
        self.play(request, &[], what, holds).await
    }

    /// As [`Self::once`], while these instances apply every candidate that they get.
    pub async fn play(
        &self,
        request: &Value,
        hosts: &[&FarmHost],
        what: &str,
        holds: impl Fn(&Value) -> bool,
    ) -> Value {
        let path = format!("/changes/{}?brief=true", request["id"]);
        let mut last = Value::Null;
        let found = testkit::within(EVENTUALLY, async || {
            for host in hosts {
                host.follows().await;
            }
            last = self.desk.get(&path).await.is(200).json();
            // Nothing changes after the end.
            (holds(&last) || last["closed_at"].is_string()).then_some(())
        });
        assert!(found.await.is_some() && holds(&last), "{what}: {last}");
        last
    }

    /// Returns the request once this stage has its first wave.
    pub async fn reaches(&self, request: &Value, stage: usize) -> Value {
        let is_running = |found: &Value| found["rollout"]["stages"][stage - 1]["started_at"].is_string();
        let found = self.once(request, &format!("stage {stage} begins"), is_running).await;
        assert_eq!(json!([found["state"], found["stage"]]), json!(["rolling", stage]), "{found}");
        found
    }

    pub async fn in_phase(&self, request: &Value, phase: &str) -> Value {
        self.once(request, &format!("the phase is {phase}"), |found| found["rollout"]["phase"] == phase).await
    }

    pub async fn ends(&self, request: &Value, state: &str) -> Value {
        self.once(request, &format!("the request is {state}"), |found| found["state"] == state).await
    }

    /// Takes a rollout with [`zone_first`] to its end.
    pub async fn finish(&self, request: &Value, canary: &FarmHost, other: &FarmHost) -> Value {
        self.play(request, &[canary], "stage 2 begins", |found| found["stage"] == 2).await;
        self.play(request, &[canary, other], "it ends", |found| found["state"] != "rolling").await;
        self.ends(request, "applied").await
    }

    pub async fn abort(&self, request: &Value) {
        assert_eq!(self.desk.act(request, "abort").send().await.is(200).json()["state"], "aborted");
    }

    /// The alerts of a kind, newest first.
    pub async fn alerts(&self, kind: &str) -> Vec<Value> {
        let mut alerts = self.desk.0.all(&self.desk.0.path("/alerts")).await;
        alerts.retain(|alert| alert["kind"] == kind);
        alerts
    }
}

/// An instance.
#[derive(Clone)]
pub struct FarmHost {
    pub desk: Desk,
    pub environment: &'static str,
    pub id: String,
    pub zone: String,
    pub boot: String,
}

impl FarmHost {
    /// The same instance, connected to another node.
    pub fn at(&self, node: &TestClient) -> Self {
        let client = node.with_key(self.desk.0.client.key().expect("a key"));
        Self { desk: self.desk.by(&client), ..self.clone() }
    }

    /// A process with the same id and another boot id.
    pub fn booted(&self, boot: &str) -> Self {
        Self { boot: boot.to_owned(), ..self.clone() }
    }

    /// Its path below the project.
    pub fn path(&self) -> String {
        format!("/environments/{}/instances/{}", self.environment, self.id)
    }

    /// A read below the project with `Guardian-Instance`.
    pub fn get(&self, rest: &str) -> Call {
        let identity = format!("\"{}\";zone=\"{}\"", self.id, self.zone);
        self.desk.0.client.get(&self.desk.0.path(rest)).header("Guardian-Instance", &identity)
    }

    /// A read of a config. `rest` begins with its key.
    pub fn read(&self, rest: &str) -> Call {
        self.get(&config_path(&format!("{}/{rest}", self.environment)))
    }

    pub async fn list(&self) -> Answer {
        self.get(&format!("/environments/{}/configs?include=content", self.environment)).send().await.is(200)
    }

    /// The [`numbers`] of all its configs.
    pub async fn sees(&self) -> Value {
        numbers(&self.list().await.json())
    }

    /// A watch whose snapshots are one event each. `query` is empty or begins with `&`.
    pub fn watch(&self, query: &str) -> Call {
        self.get(&format!("/environments/{}/watch?snapshot=one{query}", self.environment))
    }

    /// Sends a report. `more` replaces or adds members.
    pub async fn send(&self, revision: u64, more: Value) -> Answer {
        let body =
            json!({ "labels": { "zone": self.zone }, "boot_id": self.boot, "applied_revision": revision });
        let body = with(body, more);
        // A node that was frozen closes its unused connections when it wakes. An instance then reports again.
        match self.desk.set(&self.path(), &body).try_send().await {
            Ok(answer) => answer,
            Err(_) => self.desk.set(&self.path(), &body).send().await,
        }
    }

    /// Reports that it has processed everything so far.
    pub async fn report(&self, more: Value) {
        self.send(self.list().await.revision(), more).await.is(204);
    }

    /// Reads its configs, and reports every candidate as applied. Returns whether it has any.
    pub async fn follows(&self) -> bool {
        self.follows_with(json!({})).await
    }

    /// As [`Self::follows`], with further members in the report.
    pub async fn follows_with(&self, more: Value) -> bool {
        let list = self.list().await;
        let ids = list.header("guardian-change-requests").into_iter().flat_map(|ids| ids.split(", "));
        let applied = |id: &str| json!({ "id": id.parse::<u64>().expect("an id"), "state": "applied" });
        let changes: Vec<_> = ids.map(applied).collect();
        self.send(list.revision(), with(json!({ "changes": changes }), more)).await.is(204);
        !changes.is_empty()
    }

    pub async fn applies(&self, request: &Value) {
        self.report(json!({ "changes": [{ "id": request["id"], "state": "applied" }] })).await;
    }

    pub async fn rejects(&self, request: &Value, reason: &str) {
        self.report(json!({ "changes": [{ "id": request["id"], "state": "rejected", "reason": reason }] }))
            .await;
    }

    pub async fn leaves(&self) {
        self.desk.delete(&self.path()).send().await.is(204);
    }
}
