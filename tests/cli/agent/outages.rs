//! Guardian is unreachable, silent, or replaced by another cluster: the agent continues with the last known state, and
//! reports the problem.

use super::link::Network;
use super::machine::{Machine, SOON};
use crate::dev_cluster::cluster;
use std::fs;
use std::process::Command;
use std::time::Duration;
use testkit::{ProcessClock, until};

const SETTINGS: &str = "configs = [\"web\"]\n[[file]]\nkey = \"web\"\npath = \"web.json\"\n";

#[tokio::test]
async fn an_agent_without_a_node_uses_its_last_known_good_state() {
    let mut machine = Machine::new(SETTINGS).await;
    machine.shell.run(&["set", "web", "1"]).ok();
    machine.start();
    machine.has("web.json", "1\n").await;
    let copy = machine.copy();
    machine.has_copy("web.json").await;

    // The connection breaks, then the machine restarts and loses the target file, as it would on a tmpfs.
    machine.link.set(Network::BlackHole);
    assert_eq!(machine.config("/web/content").await.expect("an answer").2, "1");
    machine.kill();
    machine.link.set(Network::Closed);
    fs::remove_file(machine.shell.path("web.json")).expect("the file exists");
    // Simulate that the clock changed by years while the agent was down.
    assert!(Command::new("touch").args(["-d", "2035-01-01"]).arg(&copy).status().expect("touch").success());
    machine.start();
    machine.has("web.json", "1\n").await;
    let (status, headers, body) = machine.config("/web").await.expect("an answer");
    assert_eq!((status, &headers["guardian-consistency"]), (200, &"stale".parse().expect("a value")));
    assert!(body.contains("\"version\":1") && headers.contains_key("guardian-stale-for-ms"), "{body}");

    // A damaged copy is never used.
    machine.kill();
    let text = fs::read_to_string(&copy).expect("the copy");
    fs::write(&copy, text.replace("\"version\":1", "\"version\":7")).expect("the copy is writable");
    machine.start();
    until("the damage is reported", SOON, async || {
        machine.text("log").contains("the copy is damaged").then_some(())
    })
    .await;
    until("the agent does not serve the damaged copy", SOON, async || {
        (machine.config("/web").await?.0 == 503).then_some(())
    })
    .await;
    assert_eq!(machine.text("web.json"), "1\n", "the file stays");

    // The nodes come back.
    machine.shell.run(&["set", "web", "2"]).ok();
    machine.link.lead_to(cluster().await.url(0));
    machine.has("web.json", "2\n").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_copy_that_is_too_old_is_not_used() {
    let mut machine = Machine::new(SETTINGS).await;
    let settings = format!("max_stale_seconds = 3600\n{}", machine.text("agent.toml"));
    machine.shell.write("agent.toml", settings);
    machine.shell.run(&["set", "web", "1"]).ok();
    machine.shell.run(&["agent", "--config", "agent.toml", "--once"]).ok();
    let copy = machine.copy();
    assert!(Command::new("touch").args(["-d", "2 hours ago"]).arg(&copy).status().expect("touch").success());
    machine.link.set(Network::Closed);
    machine.start();
    until("the agent answers", SOON, async || (machine.config("/web").await?.0 == 503).then_some(())).await;
    assert_eq!(machine.text("web.json"), "1\n", "the file stays");
}

#[tokio::test]
async fn a_revoked_key_changes_nothing_until_it_is_replaced() {
    let mut machine = Machine::new(SETTINGS).await;
    machine.shell.run(&["set", "web", "1"]).ok();
    let admin = machine.text("admin.key");
    let created = machine.shell.run(&["api-key", "create", "agent", "-o", "json"]).ok();
    let created: serde_json::Value = serde_json::from_str(&created).expect("JSON");
    let key = created["key"].as_str().expect("the secret");
    machine.shell.write("agent.key", key);
    let settings = machine.text("agent.toml").replace("admin.key", "agent.key");
    machine.shell.write("agent.toml", settings);
    machine.start();
    machine.has("web.json", "1\n").await;
    machine.shell.run(&["api-key", "revoke", created["id"].as_str().expect("an id")]).ok();
    machine.shell.run(&["set", "web", "2"]).ok();
    machine.is_in("web.json", "unauthorized", "").await;
    assert_eq!(machine.text("web.json"), "1\n");
    machine.shell.write("agent.key", admin);
    machine.has("web.json", "2\n").await;
    machine.is_in("web.json", "applied", "").await;
}

#[tokio::test]
async fn a_running_agent_gets_the_change_that_a_black_hole_dropped() {
    let mut machine = Machine::new(SETTINGS).await;
    machine.shell.run(&["set", "web", "1"]).ok();
    machine.start();
    machine.has("web.json", "1\n").await;
    machine.link.set(Network::BlackHole);
    // The link runs on this thread, so it becomes a black hole only when the test awaits something.
    machine.is_in("web.json", "applied", "").await;
    machine.shell.run(&["set", "web", "2"]).ok();
    assert_eq!(machine.config("/web/content").await.expect("an answer").2, "1");
    // The agent needs over a minute to give up a silent connection. To save time, the test closes the connection,
    // unless `scripts/prove` has set this variable.
    if std::env::var_os("GUARDIAN_SILENT_NETWORK").is_some() {
        machine.link.lead_only_new_to(cluster().await.url(0));
    } else {
        machine.link.lead_to(cluster().await.url(0));
    }
    let has_change = async || (machine.text("web.json") == "2\n").then_some(());
    until("the file has the change", Duration::from_mins(2), has_change).await;
}

#[tokio::test]
async fn a_jump_of_the_clock_does_not_affect_a_running_agent() {
    let Some(clock) = ProcessClock::new("a jump of the agent's clock") else { return };
    let mut machine = Machine::new(SETTINGS).await;
    machine.shell.write("agent.toml", format!("max_stale_seconds = 3600\n{}", machine.text("agent.toml")));
    let variables: Vec<_> = clock.variables().iter().map(|(name, value)| format!("{name}={value}")).collect();
    machine.shell.run(&["set", "web", "0"]).ok();
    let prefix: Vec<_> = std::iter::once("env").chain(variables.iter().map(String::as_str)).collect();
    machine.start_with(&prefix);
    machine.has("web.json", "0\n").await;
    // A target has the time, by the agent's clock, at which it entered its state.
    let year = async |state: &str| -> i32 {
        let target = machine.is_in("web.json", state, "").await;
        target["at"].as_str().expect("a time")[..4].parse().expect("a year")
    };
    let start = year("applied").await;
    for (value, years) in [("1", 3), ("2", -3)] {
        clock.set(&format!("{years:+}y"));
        assert_eq!(machine.config("/web").await.expect("an answer").0, 200, "after {years} years");
        machine.shell.run(&["delete", "web"]).ok();
        let seen = year("pending").await - start;
        // Around New Year, the calendar years differ by one more or one less.
        assert!(seen.abs_diff(years) <= 1, "the agent saw a jump of {seen} years instead of {years}");
        machine.shell.run(&["set", "web", value]).ok();
        machine.has("web.json", &format!("{value}\n")).await;
        machine.is_in("web.json", "applied", "").await;
    }
}
