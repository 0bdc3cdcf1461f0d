//! What an operator does and sees in the tests of instances: rollouts and the fleet of a project.

use crate::dev_cluster::cluster;
use crate::shell::Shell;
use guardian_client::api::Code;
use guardian_client::{CallPrecondition, Client, EnvironmentClient, Method, ProjectClient};
use serde_json::{Value, json};
use testkit::{DevCluster, EVENTUALLY, until, within};

/// An administrator of the project of a shell, who reaches the cluster without the link of a machine.
#[derive(Debug)]
pub struct Operator {
    project: ProjectClient,
    pub environment: EnvironmentClient,
}

impl Operator {
    pub async fn of(shell: &Shell) -> Self {
        Self::in_cluster(cluster().await, shell)
    }

    pub fn in_cluster(cluster: &DevCluster, shell: &Shell) -> Self {
        let name = shell.variable("GUARDIAN_PROJECT");
        let client = Client::builder().endpoints([cluster.url(0)]).api_key(cluster.api_key());
        let client = client.build().expect("a client");
        Self { project: client.project(name), environment: client.environment(name, "default") }
    }

    /// Writes a stable config. Returns the revision.
    pub async fn set(&self, key: &str, content: Value) -> u64 {
        self.environment.put(key, &content, CallPrecondition::Any).await.expect("a change").meta.revision
    }

    /// Starts a rollout to everyone that ends only after [`Self::finish`]. `null` deletes a config.
    pub async fn roll_out(&self, configs: Value) -> u64 {
        // The second failure would abort. A test therefore sees what one instance does while the rollout goes on.
        let plan = json!({"stages": [{"bake_seconds": 0, "manual": true}], "abort_after_failures": 2});
        self.roll_out_by(configs, plan).await
    }

    pub async fn roll_out_by(&self, configs: Value, plan: Value) -> u64 {
        let mut operations = Vec::new();
        for (key, content) in configs.as_object().expect("configs by key") {
            let mut operation =
                json!({"op": "delete", "environment": "default", "key": key, "expected_version": "any"});
            if !content.is_null() {
                operation["op"] = json!("put");
                operation["content"] = content.clone();
            }
            operations.push(operation);
        }
        let submit = self
            .project
            .call(Method::POST, &["changes"])
            .body(&json!({"operations": operations, "plan": plan}));
        let id = submit.json::<Value>().await.expect("a request")["id"].as_u64().expect("an id");
        self.step(id, "apply").await;
        id
    }

    pub async fn step(&self, id: u64, step: &str) {
        self.project.call(Method::POST, &["changes", &id.to_string(), step]).send().await.expect(step);
    }

    /// Releases the only stage, as soon as that is possible.
    pub async fn finish(&self, id: u64) {
        until("the stage is released", EVENTUALLY, async || {
            match self.project.call(Method::POST, &["changes", &id.to_string(), "advance"]).send().await {
                Err(error) if error.code() == Some(Code::RolloutState) => None,
                released => Some(released.expect("a release")),
            }
        })
        .await;
    }

    pub async fn instances(&self) -> Vec<Value> {
        self.environment.call(Method::GET, &["instances"]).pages().all().await.expect("the fleet")
    }

    /// Waits until the only instance fits. Returns it.
    pub async fn sees(&self, what: &str, fits: impl Fn(&Value) -> bool) -> Value {
        let found = within(EVENTUALLY, async || self.instances().await.pop().filter(&fits)).await;
        let Some(instance) = found else { panic!("no instance {what}: {:?}", self.instances().await) };
        instance
    }

    /// Waits until the only instance has applied a revision.
    pub async fn sees_current(&self, revision: u64) -> Value {
        let has_revision = |instance: &Value| instance["applied_revision"].as_u64() >= Some(revision);
        self.sees("is current", |instance| instance["state"] == "current" && has_revision(instance)).await
    }

    /// Waits until the only instance reports this state of a candidate. Returns the reason.
    pub async fn sees_candidate(&self, id: u64, state: &str) -> String {
        let own = |instance: &Value| {
            instance["changes"]
                .as_array()?
                .iter()
                .find(|change| change["id"] == id && change["state"] == state)
                .cloned()
        };
        let instance = self.sees(&format!("has {id} {state}"), |instance| own(instance).is_some()).await;
        own(&instance).and_then(|change| change["reason"].as_str().map(str::to_owned)).unwrap_or_default()
    }

    pub async fn sees_health(&self, state: &str) -> Value {
        self.sees(state, |instance| instance["health"]["state"] == state).await
    }

    /// Waits until the node knows this many healthy instances.
    pub async fn sees_healthy(&self, count: usize) {
        until(&format!("{count} instances are healthy"), EVENTUALLY, async || {
            let instances = self.instances().await;
            (instances.iter().filter(|instance| instance["health"]["state"] == "ok").count() == count)
                .then_some(())
        })
        .await;
    }

    pub async fn request(&self, id: u64) -> Value {
        self.project.call(Method::GET, &["changes", &id.to_string()]).json().await.expect("the request")
    }

    /// Waits until a rollout ends, which must be in this state. Returns the request as text.
    pub async fn sees_end(&self, id: u64, state: &str) -> String {
        within(EVENTUALLY, async || (self.request(id).await["state"] != "rolling").then_some(())).await;
        let request = self.request(id).await;
        assert_eq!(request["state"], state, "{}\n{}", request["rollout"], json!(self.instances().await));
        request.to_string()
    }

    pub async fn sees_nobody(&self) {
        until("the fleet is empty", EVENTUALLY, async || self.instances().await.is_empty().then_some(()))
            .await;
    }
}

/// A plan with this stage, and one for everyone after it.
pub fn one_stage(percent: u8, bake_seconds: u32) -> Value {
    json!({"stages": [{"percent": percent, "bake_seconds": bake_seconds}]})
}
