//! Guards, undo, retry, and what policies demand of rollouts. No instance takes part: the tests run the leader's jobs on
//! a fake clock, and report failures as the controller would.

mod alarms;
mod automatic;
mod by_name;
mod contracts;
mod exceptions;
mod guard;
mod held_back;
mod intent;
mod measures;
mod order;
mod plans;
mod root_keys;
mod routes;
mod schedules;
mod starts;
mod steering;
mod stops;
mod suspension;
mod switch_back;
mod unsealing;
mod warnings;
mod weekly_freezes;
mod whole_projects;

use crate::support::{Answer, PROJECT, Server};
use application::jobs::{Job, JobBoard, JobTime};
use application::ports::Clock as _;
use application::testing::EPOCH_MS;
use domain::{
    Actor, ChangeRequestId, Command, Message, Outcome, ProjectName, Proposal, Provenance, RequestId,
    StageFindings,
};
use serde_json::{Value, json};
use std::time::Duration;

const POLICY: &str = "/environments/prod/policy";
const OWN: &str = "/environments/prod/configs/own";
const INSTANCE: &str = "/environments/prod/instances/web";
const DAY_MS: i64 = 86_400_000;

/// A project whose `prod` inherits from `default`. `default` has the config `shared`, and `prod` has `own`.
struct RolloutSite {
    server: Server,
}

/// The operation that gives `ENVIRONMENT/KEY` the document `{"n": n}`.
fn put(config: &str, n: u64) -> Value {
    let (environment, key) = config.split_once('/').expect("an environment and a key");
    json!({ "op": "put", "environment": environment, "key": key, "content": { "n": n }, "expected_version": "any" })
}

fn with(mut object: Value, member: &str, value: Value) -> Value {
    object[member] = value;
    object
}

/// A plan that passes at once.
fn quick() -> Value {
    json!({ "stages": [{ "bake_seconds": 0 }], "untested": "allow" })
}

fn guarded() -> Value {
    with(quick(), "guard_seconds", json!(600))
}

fn freezes() -> Value {
    json!([{ "from": "2020-01-01T00:00:00Z", "until": "2090-01-01T00:00:00Z", "reason": "the sale" }])
}

fn id(number: u64) -> ChangeRequestId {
    ChangeRequestId { project: ProjectName::parse("demo").expect("a name"), number }
}

#[track_caller]
fn assert_says(text: &Value, part: &str) {
    assert!(text.as_str().is_some_and(|text| text.contains(part)), "{text} lacks {part:?}");
}

impl RolloutSite {
    async fn new() -> Self {
        let site = Self { server: Server::with_users().await };
        site.environment("prod").await;
        site.write(&[put("default/shared", 1), put("prod/own", 1)]).await.is(200);
        site
    }

    /// A call below the project with the administrator key. `null` is no body.
    async fn send(&self, method: &str, path: &str, body: Value) -> Answer {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let is_conditional = method == "PATCH" || (method != "GET" && path.contains(OWN));
        let headers = if is_conditional { &[("if-match", "*")][..] } else { &[] };
        self.server.send(method, &format!("{PROJECT}{path}"), headers, &body).await
    }

    async fn get(&self, path: &str) -> Value {
        self.send("GET", path, Value::Null).await.is(200).json()
    }

    async fn post(&self, path: &str) -> Answer {
        self.send("POST", path, Value::Null).await
    }

    async fn environment(&self, name: &str) {
        let new = json!({ "name": name, "base": "default", "unprotected": true });
        self.send("POST", "/environments", new).await.is(201);
    }

    async fn schema(&self, name: &str) {
        self.send("POST", "/schemas", json!({ "name": name, "schema": {} })).await.is(201);
    }

    async fn policy(&self, rules: Value) -> Answer {
        self.send("PUT", POLICY, rules).await
    }

    async fn write(&self, operations: &[Value]) -> Answer {
        self.send("POST", "/transactions", json!({ "operations": operations })).await
    }

    /// `null` asks for no plan.
    async fn submit(&self, operations: &[Value], plan: Value) -> Answer {
        let body = json!({ "operations": operations });
        self.send("POST", "/changes", if plan.is_null() { body } else { with(body, "plan", plan) }).await
    }

    /// Starts a rollout as the system, which does not wait for the first cohort.
    async fn start(&self, number: u64) {
        let test = &self.server.test;
        let system = application::RequestContext::new(Actor::System, test.admin.request_id.clone());
        test.application.changes.apply(&system, &id(number)).await.expect("the rollout starts");
    }

    async fn roll(&self, operations: &[Value], plan: Value) -> u64 {
        let number = self.submit(operations, plan).await.is(201).json()["id"].as_u64().expect("an id");
        self.start(number).await;
        number
    }

    async fn run(&self, job: &mut dyn Job, after_ms: i64) {
        self.server.test.clock.advance(after_ms);
        let now = self.server.test.clock.now();
        let uptime = Duration::from_millis(now.0.abs_diff(EPOCH_MS));
        let time = JobTime { now, uptime, rested: uptime, term: Some(1) };
        job.run(time, &JobBoard::default().add("test")).await.expect("the job succeeds");
    }

    /// Runs the controller for two minutes.
    async fn settle_jobs(&self) {
        let mut job = self.server.test.application.rollouts.job();
        for _ in 0..60 {
            self.run(&mut *job, 2000).await;
        }
    }

    /// Runs the controller for two minutes, and returns the request.
    async fn settle(&self, number: u64) -> Value {
        self.settle_jobs().await;
        self.get(&format!("/changes/{number}")).await
    }

    /// Takes a change into its guard.
    async fn guard(&self, operations: &[Value]) {
        let request = self.settle(self.roll(operations, guarded()).await).await;
        assert_eq!(request["guard"]["state"], "watching", "{request}");
    }

    /// Lets the guard of the first request find a failure, and returns the guard.
    async fn fail(&self) -> Value {
        let reason = Message::parse("errors rose").expect("text");
        let rollouts = &self.server.test.application.rollouts;
        rollouts.undo_guarded(&id(1), reason, StageFindings::default()).await.expect("the guard ends");
        self.get("/changes/1").await["guard"].take()
    }

    fn commit(&self, command: Command) {
        let outcome = self.server.test.node.apply(&Proposal {
            command,
            actor: Actor::System,
            request_id: RequestId::parse("system").expect("an id"),
            at: self.server.test.clock.now(),
            idempotency: None,
            user_rights: None,
            provenance: Provenance::default(),
        });
        assert!(matches!(outcome, Outcome::Accepted { .. }), "{outcome:?}");
    }

    /// Reports these members for the instance `web` of `prod`, which has processed every change. Returns the instance.
    async fn report(&self, members: Value) -> Value {
        let revision = self.server.test.node.state().revision().0;
        let report = with(with(members, "boot_id", json!("1")), "applied_revision", json!(revision));
        self.send("PUT", INSTANCE, report).await.is(204);
        self.get(INSTANCE).await
    }

    async fn open_alerts(&self) -> Value {
        let alerts = self.get("/alerts?state=open").await;
        alerts["items"].as_array().expect("items").iter().map(|alert| alert["kind"].clone()).collect()
    }

    /// Signs in a new user with this role. The user's id is in the member `id`.
    async fn user(&self, role: &str) -> Value {
        let email = format!("{role}@example.org");
        let id = self.server.new_user(&email, Some((role, "projects/demo"))).await;
        with(self.server.login(&email).await, "id", id.into())
    }

    async fn post_as(&self, user: &Value, path: &str) -> Answer {
        self.server.as_user(user, "POST", &format!("{PROJECT}{path}"), "").await
    }

    async fn approve(&self, user: &Value, request: &Value) {
        let path = format!("{PROJECT}/changes/{}/approvals", request["id"]);
        self.server
            .as_user(user, "POST", &path, &json!({ "digest": request["digest"] }).to_string())
            .await
            .is(200);
    }
}
