//! Clients survive the loss of any node: each node is killed and restarted, while commands, a watch, a supervised
//! process and an agent continue. At the end, another cluster replaces all nodes. This test has its own cluster.

use crate::agent::link::Link;
use crate::dev_cluster::cluster as other_cluster;
use crate::shell::Shell;
use std::fs;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use testkit::{DevCluster, guardian, until};

const SOON: Duration = Duration::from_secs(30);

pub fn server(cluster: &DevCluster, name: &str) -> Child {
    let log =
        fs::File::options().append(true).open(cluster.dir().join(name).join("log.txt")).expect("the log");
    let mut command = Command::new(guardian());
    command.arg("server").arg("--config").arg(cluster.dir().join(name).join("guardian.toml"));
    command.args(["--set", "shutdown.lame_duck_ms=0"]);
    command
        .stdout(log.try_clone().expect("a second handle"))
        .stderr(log)
        .spawn()
        .expect("the node can be started")
}

pub fn signal(name: &str, process: u32) {
    let sent = Command::new("kill").args(["-s", name, &process.to_string()]).status();
    assert!(sent.expect("kill can be run").success());
}

#[tokio::test(flavor = "multi_thread")]
async fn no_change_is_missed_while_each_node_is_killed_once() {
    let cluster = DevCluster::start().await;
    let shell = Shell::of(&cluster);
    shell.run(&["set", "count", "0"]).ok();
    let spawn = |arguments: &[&str]| {
        shell.command(guardian(), arguments).stdin(Stdio::null()).spawn().expect("guardian can be run")
    };
    let mut watch = spawn(&["watch", "--", "sh", "-c", "echo $(cat) >> seen"]);
    let script = "echo $COUNT >> started; while :; do sleep 0.05; done";
    let mut run = spawn(&["run", "--key", "count", "--restart", "--", "sh", "-c", script]);
    let links =
        [Link::to(cluster.url(0)).await, Link::to(cluster.url(1)).await, Link::to(cluster.url(2)).await];
    shell.write("agent.key", cluster.api_key());
    let servers = links.each_ref().map(|link| format!("{:?}", link.url)).join(", ");
    let context = format!("[context]\nservers = [{servers}]\nproject = 'demo'\napi_key_file = 'agent.key'\n");
    let targets = "[api]\nsocket = 'agent.sock'\n[[file]]\nkey = 'count'\npath = 'count.json'\n";
    shell.write("agent.toml", context + targets);
    let mut agent = spawn(&["agent", "--config", "agent.toml", "--timeout", "5"]);
    let all_have = async |count: &str| {
        for file in ["seen", "started", "count.json"] {
            until(&format!("{file} has {count}"), SOON, async || {
                let text = fs::read_to_string(shell.path(file)).unwrap_or_default();
                (text.lines().last() == Some(count)).then_some(())
            })
            .await;
        }
    };
    all_have("0").await;
    let mut restarted = Vec::new();
    for at in 0..3 {
        let node = &cluster.record()["nodes"][at];
        signal("KILL", node["pid"].as_u64().expect("a process").try_into().expect("its id"));
        let count = (at + 1).to_string();
        shell.run(&["set", "count", &count]).ok();
        all_have(&count).await;
        restarted.push(server(&cluster, node["name"].as_str().expect("a name")));
        until("the node is reachable again", SOON, async || {
            let members = shell.run(&["cluster", "members", "-o", "json"]).ok();
            let members: serde_json::Value = serde_json::from_str(&members).expect("JSON");
            members
                .as_array()?
                .iter()
                .all(|member| member["reachable"] == true && member["lag"] == 0)
                .then_some(())
        })
        .await;
    }
    assert_eq!(fs::read_to_string(shell.path("seen")).expect("the file"), "0\n1\n2\n3\n");

    // The new cluster has the same project, but not the config.
    let other = other_cluster().await;
    shell.write("agent.key", other.api_key());
    for link in &links {
        link.lead_to(other.url(0));
    }
    let socket = reqwest::Client::builder().unix_socket(shell.path("agent.sock")).build().expect("a client");
    until("the agent reports the other cluster", SOON, async || {
        let status = socket.get("http://agent/status").send().await.ok()?.text().await.ok()?;
        status.contains("another cluster answers").then_some(())
    })
    .await;
    assert_eq!(fs::read_to_string(shell.path("count.json")).expect("the file stays"), "3\n");
    // Send SIGTERM, not SIGKILL, so that `watch` and `run` also stop the commands that they started.
    for child in [&mut watch, &mut run, &mut agent].into_iter().chain(&mut restarted) {
        signal("TERM", child.id());
        child.wait().expect("it exits");
    }
}
