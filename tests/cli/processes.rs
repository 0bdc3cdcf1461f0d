//! `guardian run` and `guardian watch -- COMMAND` supervise processes: values, signals, exit statuses,
//! restarts.

use crate::shell::{CommandOutput, Shell};
use std::fs;
use std::process::{Child, Stdio};
use std::time::Duration;
use testkit::{free_ports, guardian, until};

const SOON: Duration = Duration::from_secs(20);

fn spawn(shell: &Shell, arguments: &[&str]) -> Child {
    let mut command = shell.command(guardian(), arguments);
    command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("guardian can be run")
}

/// Sends a signal by its name.
fn signal(child: &Child, name: &str) {
    let sent = std::process::Command::new("kill").args(["-s", name, &child.id().to_string()]).status();
    assert!(sent.expect("kill can be run").success());
}

fn end(child: Child) -> CommandOutput {
    CommandOutput::new(&child.wait_with_output().expect("it exits"), "guardian".to_owned())
}

/// Waits until a file that a command writes has this text.
async fn wrote(shell: &Shell, name: &str, text: &str) {
    until(&format!("{name} has {text:?}"), SOON, async || {
        fs::read_to_string(shell.path(name)).is_ok_and(|found| found.contains(text)).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_command_gets_values_and_its_exit_status_is_returned() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", r#"{"port": 80, "tls": {"on": true}}"#]).ok();
    let printed =
        shell.run(&["run", "--key", "web", "--", "sh", "-c", "echo $WEB_PORT $WEB_TLS_ON; exit 42"]);
    assert_eq!((printed.out.as_str(), printed.status), ("80 true\n", 42));
    let killed = shell.run(&["run", "--key", "web", "--", "sh", "-c", "kill -9 $$"]);
    assert_eq!(killed.status, 128 + 9);
    assert!(
        shell.run(&["run", "--key", "web", "--", "no-such-command"]).fails(127).contains("no-such-command")
    );
    shell.run(&["run", "--key", "web", "--", "/etc"]).fails(126);
    assert!(shell.run(&["run", "--key", "nothing", "--", "true"]).fails(125).contains("nothing"));
    // `guardian run` disables huge pages for itself, but not for the command.
    let pages = |status: &str| status.lines().find(|line| line.starts_with("THP_enabled")).map(str::to_owned);
    let status = shell.run(&["run", "--key", "web", "--", "cat", "/proc/self/status"]).ok();
    assert_eq!(pages(&status), pages(&fs::read_to_string("/proc/self/status").expect("the status")));
}

#[tokio::test]
async fn signals_are_forwarded_to_the_command() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", "1"]).ok();
    let script = "trap 'echo got it; exit 7' USR1; echo ready > ready; while :; do sleep 0.05; done";
    let child = spawn(&shell, &["run", "--key", "web", "--", "sh", "-c", script]);
    wrote(&shell, "ready", "ready").await;
    signal(&child, "USR1");
    let ended = end(child);
    assert_eq!((ended.out.as_str(), ended.status), ("got it\n", 7), "{}", ended.err);
}

#[tokio::test]
async fn the_first_change_restarts_the_command_without_a_delay() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", r#"{"port": 1}"#]).ok();
    let script = "echo $WEB_PORT >> ports; while :; do sleep 0.05; done";
    let options = ["run", "--key", "web", "--restart", "--debounce", "600000"];
    let child = spawn(&shell, &[&options[..], &["--", "sh", "-c", script]].concat());
    wrote(&shell, "ports", "1\n").await;
    shell.run(&["set", "web", r#"{"port": 2}"#]).ok();
    wrote(&shell, "ports", "2\n").await;
    shell.run(&["set", "web", r#"{"port": 3}"#]).ok();
    signal(&child, "TERM");
    assert_eq!(end(child).status, 128 + 15);
    assert_eq!(
        fs::read_to_string(shell.path("ports")).expect("the file"),
        "1\n2\n",
        "the second change is debounced"
    );
}

#[tokio::test]
async fn a_change_sends_the_signal_without_a_restart() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", r#"{"port": 1}"#]).ok();
    let script = "trap 'echo signal >> log' USR1; echo $WEB_PORT >> log; while :; do sleep 0.05; done";
    let child = spawn(&shell, &["run", "--key", "web", "--signal", "USR1", "--", "sh", "-c", script]);
    wrote(&shell, "log", "1\n").await;
    shell.run(&["set", "web", r#"{"port": 2}"#]).ok();
    wrote(&shell, "log", "signal\n").await;
    signal(&child, "TERM");
    assert_eq!(end(child).status, 128 + 15);
    assert_eq!(fs::read_to_string(shell.path("log")).expect("the file"), "1\nsignal\n");
}

#[tokio::test]
async fn an_unusable_change_does_not_affect_the_command() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", r#"{"port": 1}"#]).ok();
    let script = "echo $WEB_PORT >> ports; while :; do sleep 0.05; done";
    let child = spawn(&shell, &["run", "--key", "web", "--restart", "--", "sh", "-c", script]);
    wrote(&shell, "ports", "1\n").await;
    shell.run(&["delete", "web"]).ok();
    shell.run(&["set", "web", r#"{"port": 2}"#]).ok();
    wrote(&shell, "ports", "2\n").await;
    signal(&child, "TERM");
    end(child);
    assert_eq!(fs::read_to_string(shell.path("ports")).expect("the file"), "1\n2\n");
}

#[tokio::test]
async fn a_command_runs_for_each_change() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", "1"]).ok();
    let script = "echo $GUARDIAN_EVENT $GUARDIAN_KEY $GUARDIAN_VERSION $(cat) >> events";
    let child = spawn(&shell, &["watch", "--", "sh", "-c", script]);
    wrote(&shell, "events", "put web 1 1\n").await;
    shell.run(&["set", "web", "2"]).ok();
    shell.run(&["delete", "web"]).ok();
    wrote(&shell, "events", "put web 2 2\ndelete web").await;
    signal(&child, "TERM");
    assert_eq!(end(child).status, 128 + 15);
    assert_eq!(shell.run(&["watch", "--once", "--fail", "--", "false"]).status, 0, "there is no config");
    shell.run(&["set", "web", "3"]).ok();
    assert_eq!(shell.run(&["watch", "--once", "--fail", "--", "sh", "-c", "exit 9"]).status, 9);
    assert_eq!(shell.run(&["watch", "--once"]).ok(), "put web version 4 3");
}

#[tokio::test]
async fn a_command_starts_with_the_last_known_values_while_no_node_answers() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", r#"{"port": 80}"#]).ok();
    let dead = format!("http://127.0.0.1:{}", free_ports(1)[0]);
    let command = ["--", "sh", "-c", "echo $WEB_PORT"];
    let run = |options: &[&str]| shell.run(&[&["run", "--key", "web"][..], options, &command].concat());
    assert_eq!(run(&["--state-dir", "state"]).ok(), "80");
    let again = run(&["--state-dir", "state", "--server", &dead, "--timeout", "1"]);
    assert!(again.err.contains(&dead) && again.err.contains("using the values from"), "{}", again.err);
    assert_eq!(again.ok(), "80");
    run(&["--server", &dead, "--timeout", "1"]).fails(125);

    // Values that are not usable do not replace the last good ones.
    shell.run(&["delete", "web"]).ok();
    run(&["--state-dir", "state"]).fails(125);
    assert_eq!(run(&["--state-dir", "state", "--server", &dead, "--timeout", "1"]).ok(), "80");
}

#[tokio::test]
async fn a_watch_with_a_state_folder_repeats_and_misses_nothing() {
    let shell = Shell::new().await;
    shell.run(&["set", "a", "1"]).ok();
    shell.run(&["set", "b", "1"]).ok();
    let script = "echo $GUARDIAN_EVENT $GUARDIAN_KEY $GUARDIAN_VERSION";
    let watch = || shell.run(&["watch", "--once", "--state-dir", "state", "--", "sh", "-c", script]).ok();
    assert_eq!(watch(), "put a 1\nput b 1");
    assert_eq!(watch(), "");
    shell.run(&["set", "a", "2"]).ok();
    shell.run(&["delete", "b"]).ok();
    let failed = shell.run(&["watch", "--once", "--state-dir", "state", "--", "sh", "-c", "exit 9"]);
    assert_eq!(failed.status, 9, "{}", failed.err);
    assert_eq!(watch(), "put a 2\ndelete b");
}

#[tokio::test]
async fn a_watch_of_changes_omits_the_current_state() {
    let shell = Shell::new().await;
    shell.run(&["set", "old", "1"]).ok();
    let child = spawn(&shell, &["watch", "--changes", "--", "sh", "-c", "echo $GUARDIAN_KEY >> seen"]);
    // The watch does not report that it has started, so write until it sees a change.
    let mut value = 0;
    let seen = until("the watch sees a change", SOON, async || {
        value += 1;
        shell.run(&["set", "new", &value.to_string()]).ok();
        fs::read_to_string(shell.path("seen")).ok().filter(|seen| seen.contains("new"))
    })
    .await;
    signal(&child, "TERM");
    end(child);
    assert!(!seen.contains("old"), "{seen}");
    // The changes made while a watch was stopped are part of the current state, so they would be omitted too.
    let refused = shell.run(&["watch", "--changes", "--state-dir", "/dev/null", "--", "true"]).fails(2);
    assert!(refused.contains("cannot be used with"), "{refused}");
}

#[tokio::test]
async fn a_state_folder_does_not_mix_environments() {
    let shell = Shell::new().await;
    shell.run(&["env", "create", "staging"]).ok();
    shell.run(&["set", "app.debug", "true", "-e", "staging"]).ok();
    shell.run(&["set", "app.port", "80"]).ok();
    let run = |environment| {
        let options = ["run", "-e", environment, "--prefix", "app.", "--state-dir", "state"];
        shell.run(&[&options[..], &["--", "sh", "-c", "echo \"$APP_DEBUG,$APP_PORT\""]].concat()).ok()
    };
    assert_eq!([run("staging"), run("default")], ["true,", ",80"]);

    let watch = |environment, prefix| {
        let options = ["watch", prefix, "-e", environment, "--once", "--state-dir", "state"];
        shell.run(&[&options[..], &["--", "sh", "-c", "echo $GUARDIAN_EVENT $GUARDIAN_KEY"]].concat()).ok()
    };
    assert_eq!([watch("staging", "app."), watch("default", "app.")], ["put app.debug", "put app.port"]);
    assert_eq!(watch("default", "other."), "", "a config that is no longer selected is not deleted");
}

#[tokio::test]
async fn a_change_does_not_restart_a_command_that_is_shutting_down() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", "1"]).ok();
    let script =
        "trap 'echo draining >> log' TERM; echo $WEB >> log; until [ -e drained ]; do sleep 0.05; done";
    // The copy follows every change as long as the command has never been ready.
    let options = ["run", "--key", "web", "--restart", "--health", "false", "--state-dir", "state"];
    let child = spawn(&shell, &[&options[..], &["--", "sh", "-c", script]].concat());
    wrote(&shell, "log", "1\n").await;
    signal(&child, "TERM");
    wrote(&shell, "log", "draining\n").await;
    shell.run(&["set", "web", "\"changed\""]).ok();
    // The copy shows that `guardian run` has received the change.
    wrote(&shell, &format!("state/values.{}.default", shell.variable("GUARDIAN_PROJECT")), "changed").await;
    shell.write("drained", "");
    end(child);
    assert_eq!(fs::read_to_string(shell.path("log")).expect("the file"), "1\ndraining\n");
}

#[tokio::test]
async fn an_orphan_of_the_command_does_not_become_a_zombie() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", "1"]).ok();
    let orphan = "while ! test -e stop; do sleep 0.05; done & echo $! > orphan";
    let script = format!("sh -c '{orphan}'; while :; do sleep 0.05; done");
    let child = spawn(&shell, &["run", "--key", "web", "--", "sh", "-c", &script]);
    wrote(&shell, "orphan", "\n").await;
    let id = fs::read_to_string(shell.path("orphan")).expect("the file");
    let status = || fs::read_to_string(format!("/proc/{}/status", id.trim()));
    let parent = format!("PPid:\t{}\n", child.id());
    until("guardian is the parent of the orphan", SOON, async || {
        status().expect("the orphan runs").contains(&parent).then_some(())
    })
    .await;
    shell.write("stop", "");
    until("the orphan is gone", SOON, async || status().is_err().then_some(())).await;
    signal(&child, "TERM");
    end(child);
}
