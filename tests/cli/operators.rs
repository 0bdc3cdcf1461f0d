//! Adds and removes a member with the commands from the documentation.

use crate::shell::Shell;
use std::fs;
use std::process::Command;
use std::time::Duration;
use testkit::{DevCluster, free_ports, guardian, until};

/// Adds a further node to a cluster and removes it. Returns all messages.
pub async fn add_and_remove_member(cluster: &DevCluster, shell: &Shell) -> String {
    let ports = free_ports(2);
    let member = format!("node5=127.0.0.1:{}=http://127.0.0.1:{}", ports[0], ports[1]);
    let folder = cluster.dir().display().to_string();
    let made = shell.run(&["add-member", "--cluster", &folder, "--member", &member]).ok();
    let body = made.lines().find(|line| line.starts_with('{')).expect("the body is printed").to_owned();
    let settings = cluster.dir().join("node5/guardian.toml");
    let log = fs::File::create(cluster.dir().join("node5/log.txt")).expect("a log");
    let mut node = Command::new(guardian());
    node.arg("server")
        .arg("--config")
        .arg(settings)
        .stdout(log.try_clone().expect("a second handle"))
        .stderr(log);
    let mut node = node.spawn().expect("the node can be started");
    // The node is not ready to join immediately.
    let added = until("node5 is a member", Duration::from_secs(30), async || {
        let added = shell.run(&["cluster", "add", &body, "--learner"]);
        (added.status == 0).then_some(added)
    });
    let added = added.await;
    assert_eq!(added.out, "node5 is a member without a vote.\n");
    let promoted = until("node5 has a vote", Duration::from_secs(30), async || {
        let promoted = shell.run(&["cluster", "promote", "node5"]);
        (promoted.status == 0).then_some(promoted.out)
    });
    assert_eq!(promoted.await, "node5 has a vote.\n");
    // Repeating a finished `cluster replace` removes no member, even if the old and the new member have the same name.
    for old in ["node9", "node5"] {
        let repeated = shell.run(&["cluster", "replace", old, &body]).ok();
        assert_eq!(repeated, "node5 is already a member. No member was removed.");
    }
    let peers = format!("localhost:{}", ports[0]);
    let api = format!("http://localhost:{}", ports[1]);
    let moved = shell.run(&["cluster", "update", "node5", "--peer-addr", &peers, "--api-url", &api]);
    assert_eq!(moved.ok(), "node5 has new addresses.");
    let removed = shell.run(&["cluster", "remove", "node5"]);
    assert_eq!(removed.status, 0, "{}", removed.err);
    node.kill().expect("it runs");
    node.wait().expect("it exits");
    added.err + &removed.err
}
