//! The root keys of secret values through their life, as `docs/credentials.md#root-keys` describes it.

mod backups;
mod files;
mod transit;
mod vault;
mod webhooks;

use serde_json::{Value, json};
use std::path::PathBuf;
use std::process::Command;
use testkit::{Answer, EVENTUALLY, Options, Project, TestCluster, guardian, until};

const STATUS: &str = "/api/v1/cluster/secret-key";

async fn one_node() -> TestCluster {
    TestCluster::with(Options { nodes: 1, ..Options::default() }).await
}

/// Runs the program as a client of the first node. Returns all that it printed; as an error if it failed.
pub(crate) fn run(cluster: &TestCluster, arguments: &str) -> Result<String, String> {
    std::fs::write(cluster.home().join("contexts.toml"), "").expect("written");
    let mut command = Command::new(guardian());
    command.args(arguments.split(' ')).current_dir(cluster.home()).env("GUARDIAN_CONFIG", "contexts.toml");
    command.env("GUARDIAN_SERVER", cluster.node(0).url()).env("GUARDIAN_TOKEN", cluster.admin_key());
    let output = command.output().expect("guardian can be run");
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).expect("text");
    if output.status.success() { Ok(printed) } else { Err(printed) }
}

#[track_caller]
fn says(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is not in: {text}");
}

fn key_file(cluster: &TestCluster, at: usize, number: u32) -> PathBuf {
    cluster.node(at).folder().join(format!("secrets/root-{number}.key"))
}

fn remove_key(cluster: &TestCluster, at: usize, number: u32) {
    std::fs::remove_file(key_file(cluster, at, number)).expect("the node has the key");
}

/// Gives the nodes one new key under this number.
fn add_key(cluster: &TestCluster, nodes: &[usize], number: u32) {
    let printed = run(cluster, "root-key new .").expect("a key");
    let file = printed.lines().find_map(|line| line.strip_prefix("Created ")).expect("a file");
    for at in nodes {
        std::fs::hard_link(cluster.home().join(file), key_file(cluster, *at, number))
            .expect("an unused number");
    }
}

async fn restart(cluster: &TestCluster) {
    (0..cluster.size()).for_each(|at| cluster.kill(at));
    cluster.restart_together(0..cluster.size()).await;
}

/// Waits until the first node's status passes a test, and returns it.
async fn status_when(cluster: &TestCluster, what: &str, test: impl Fn(&Value) -> bool) -> Value {
    let status = async || Some(cluster.client(0).get(STATUS).send().await.is(200).json()).filter(&test);
    until(what, EVENTUALLY, status).await
}

/// Waits until the members report these states.
async fn states(cluster: &TestCluster, expected: &[&str]) -> Value {
    status_when(cluster, &format!("the members are {expected:?}"), |status| {
        status["members"].as_array().expect("members").iter().map(|member| &member["state"]).eq(expected)
    })
    .await
}

/// Waits until the members that report have the current key of the first node, and that is not `old`.
async fn new_key_everywhere(cluster: &TestCluster, old: &Value) -> Value {
    let status = status_when(cluster, "all members have the new key", |status| {
        let own = &status["current_root_key"];
        let members = status["members"].as_array().expect("members");
        own.is_string() && own != old && members.iter().all(|member| member["current_root_key"] == *own)
    });
    status.await["current_root_key"].clone()
}

async fn post(cluster: &TestCluster, at: usize, operation: &str, body: Value) -> Answer {
    cluster.client(at).post(&format!("{STATUS}/{operation}")).json(&body).send().await
}

#[track_caller]
fn refused(answer: Answer, why: &str) {
    says(&answer.refused(409, "seed_change_refused")["detail"].to_string(), why);
}

async fn seal(project: &Project, key: &str, pin: u64) -> Answer {
    let body = json!({ "content": { "pin": pin }, "secrets": ["/pin"] });
    project.client.put(&project.config(&format!("{key}?overwrite=true"))).json(&body).send().await
}

async fn reveal(project: &Project, key: &str) -> Answer {
    project.client.get(&project.config(&format!("{key}?reveal=true"))).send().await
}

/// Asserts that every node reveals the value.
async fn has_pin(cluster: &TestCluster, project: &Project, key: &str, pin: u64) {
    for client in cluster.clients() {
        assert_eq!(
            reveal(&project.through(client), key).await.is(200).json()["content"]["pin"],
            pin,
            "{key}"
        );
    }
}

/// A project whose config `db` has the secret 7.
async fn with_secret(cluster: &TestCluster) -> Project {
    let project = Project::create(cluster.client(0)).await;
    seal(&project, "db", 7).await.is(201);
    project
}
