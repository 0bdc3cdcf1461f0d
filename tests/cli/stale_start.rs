//! New processes start while the cluster has no leader, and follow it once it has one. This test has its own cluster.

use crate::node_loss::{server, signal};
use crate::shell::Shell;
use serde_json::Value;
use std::fs;
use std::process::{Child, Stdio};
use std::time::Duration;
use testkit::{DevCluster, guardian, until};

const SOON: Duration = Duration::from_mins(1);
const AGENT: &str = "[api]\nsocket = 'agent.sock'\n[[file]]\nkey = 'count'\npath = 'count.json'\n";
/// The modes of `guardian run` that outlast a change. The last one gets no new variables.
const MODES: [&str; 3] = ["restart", "instance", "signal=WINCH"];

/// Stops a process, also if the test fails.
struct StopOnDrop(Child);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        signal("TERM", self.0.id());
        self.0.wait().expect("it exits");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_agent_and_run_start_without_a_leader() {
    let cluster = DevCluster::start().await;
    // The short timeouts below leave half a second for the stale configs, which a busy machine may not manage.
    let shell = Shell::of(&cluster).with("GUARDIAN_TEST_PATIENCE", "30");
    shell.run(&["set", "count", "1"]).ok();
    shell.run(&["get", "count", "--server", cluster.url(0)]).ok();
    let nodes = cluster.record()["nodes"].clone();
    for at in [1, 2] {
        signal("KILL", nodes[at]["pid"].as_u64().expect("a process").try_into().expect("its id"));
    }

    shell.write("agent.toml", AGENT);
    let agent = spawn(&shell, &["agent", "--config", "agent.toml"]);
    let runs = MODES.map(|mode| {
        let script = format!("echo $COUNT > {mode}; exec sleep 600");
        spawn(&shell, &["run", "--key", "count", &format!("--{mode}"), "--", "sh", "-c", &script])
    });
    check_single_runs(&shell, &cluster);
    for file in MODES.into_iter().chain(["count.json"]) {
        has(&shell, file, "1\n").await;
    }
    assert_eq!(agent_source(&shell).await, "stale");

    let _node = StopOnDrop(server(&cluster, nodes[1]["name"].as_str().expect("a name")));
    shell.run(&["set", "count", "2"]).ok();
    for file in ["restart", "instance", "count.json"] {
        has(&shell, file, "2\n").await;
    }
    assert_eq!(agent_source(&shell).await, "cluster");

    // An instance waits for a leader to take its goodbye, so they stop before the node.
    drop(runs);
    drop(agent);
}

fn check_single_runs(shell: &Shell, cluster: &DevCluster) {
    let run = |options: &str| {
        shell.run_line(&format!("run --timeout 1 --key count --state-dir state {options} -- printenv COUNT"))
    };
    let job = run("--job");
    assert!(job.err.contains(&format!("stale configs of {} at revision", cluster.url(0))), "{}", job.err);
    assert_eq!(job.ok(), "1");

    // This would start if the stale configs had been stored.
    let dead = [cluster.url(1), cluster.url(2)];
    let error = run(&format!("--server {}", dead.join(","))).fails(125);
    for url in dead {
        assert!(error.contains(&format!("{url}: Connection refused")), "{error}");
    }

    shell.write("once.toml", "[[file]]\nkey = 'count'\npath = 'once.json'\n");
    let target = shell.write("once.json", "0\n");
    shell.run_line("agent --config once.toml --once --timeout 1").ok();
    assert_eq!(fs::read_to_string(target).expect("the target"), "1\n");
}

fn spawn(shell: &Shell, arguments: &[&str]) -> StopOnDrop {
    let mut command = shell.command(guardian(), arguments);
    StopOnDrop(
        command.env("GUARDIAN_TIMEOUT", "2").stdin(Stdio::null()).spawn().expect("guardian can be run"),
    )
}

async fn has(shell: &Shell, file: &str, text: &str) {
    let is_written = async || (fs::read_to_string(shell.path(file)).ok()? == text).then_some(());
    until(&format!("{file} has {text}"), SOON, is_written).await;
}

async fn agent_source(shell: &Shell) -> Value {
    let socket = reqwest::Client::builder().unix_socket(shell.path("agent.sock")).build().expect("a client");
    let response = socket.get("http://agent/status").send().await.expect("a response");
    let status: Value = serde_json::from_str(&response.text().await.expect("a body")).expect("JSON");
    status["environments"][0]["source"].clone()
}
