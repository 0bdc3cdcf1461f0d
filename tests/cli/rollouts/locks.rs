//! `--wait` waits for the rollout that locks a change.

use super::fleet::PlayedFleet;
use super::running::RunningFleet;
use crate::changes::team::Background;

const WAITS: &str = "waiting for the rollout of change request 1";

#[tokio::test]
async fn the_next_commit_follows_the_rollout_of_the_last_one() {
    let mut fleet = RunningFleet::new(&["set db 10", "set pay 10", "pull -f config"]).await;
    fleet.start("web", "default/db", 1).await;
    fleet.start("till", "default/pay", 1).await;
    let shell = &fleet.shell;
    shell.write("config/default/db.json", "20");
    let mut first = Background::start(shell, "apply -f config --yes --stages 100%+manual --bake 0 --wait");
    first.prints("`guardian change advance 1`").await;

    shell.write("config/default/pay.json", "30");
    let line = "apply -f config --yes --stages 100% --bake 0 --wait";
    shell.run_line(&format!("{line} --wait-timeout 0")).fails(15);
    let mut second = Background::start(shell, line);
    second.prints(WAITS).await;
    shell.run_line("rollout advance 1").ok();
    first.end().await.ok();
    assert!(second.end().await.ok().ends_with("Applied: 1 updated."));
    assert_eq!(fleet.starts("till", 30), 1);
    assert_eq!(shell.run_line("change list --state all -o name").ok(), "2\n1");
}

#[tokio::test]
async fn direct_changes_and_requests_wait_and_leave_nothing_open() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    let put = |key, content| {
        format!("{{op: put, environment: default, key: {key}, content: {content}, expected_version: any}}")
    };
    shell.write("all.yaml", format!("operations: [{}]", ["a", "b", "c"].map(|key| put(key, 1)).join(", ")));
    shell.write("b.yaml", format!("operations: [{}]", put("b", 2)));
    for line in ["change submit @all.yaml --stages 100%", "change apply 1", "set c 2 --propose"] {
        shell.run_line(line).ok();
    }
    let lines = ["set a 2 --wait", "change submit @b.yaml --wait", "change apply 2 --wait"];
    let mut commands = lines.map(|line| Background::start(shell, line));
    for command in &mut commands {
        command.prints(WAITS).await;
    }
    shell.run_line("rollout abort 1").ok();
    for (command, key) in commands.into_iter().zip(["a", "b", "c"]) {
        command.end().await.ok();
        assert_eq!(shell.run(&["get", key]).ok(), "2");
    }
    assert_eq!(shell.run_line("change list -o name").ok(), "");
}
