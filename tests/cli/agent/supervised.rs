//! `guardian run` and `guardian watch` as instances.

use super::fleet::Operator;
use crate::shell::Shell;
use crate::supervision::supervisor::{Supervisor, shell, wrote};
use serde_json::json;

/// Runs a command that logs its value, and exits once there is a file `crash.VALUE`.
async fn started() -> (Shell, Operator, Supervisor) {
    let shell = shell().await;
    let wait = "while [ -e config.toml ] && [ ! -e crash.$WEB ]; do sleep 0.05; done";
    shell.write("app.sh", format!("echo $WEB >> started; {wait}; exit 3"));
    let line = "exec $G run --restart --label zone=a --state-dir state -k web -- sh app.sh 2> log";
    let operator = Operator::of(&shell).await;
    let run = Supervisor::start(&shell, line);
    assert_eq!(operator.sees_current(1).await["labels"], json!({"zone": "a"}));
    (shell, operator, run)
}

#[tokio::test]
async fn a_command_that_exits_on_a_candidate_rejects_it_and_starts_again_on_stable() {
    let (shell, operator, mut run) = started().await;
    let id = operator.roll_out(json!({"web": 2})).await;
    operator.sees_candidate(id, "applied").await;
    wrote(&shell, "started", "1\n2\n").await;
    let copy = shell.path(&format!("state/values.{}.default", shell.variable("GUARDIAN_PROJECT")));
    assert!(std::fs::read_to_string(copy).expect("the copy").contains("\"content\":1"));
    shell.write("crash.2", "");
    assert_eq!(operator.sees_candidate(id, "rejected").await, "the command exited with status 3");
    wrote(&shell, "started", "1\n2\n1\n").await;
    operator.step(id, "abort").await;

    let id = operator.roll_out(json!({"web": null})).await;
    assert_eq!(operator.sees_candidate(id, "rejected").await, "there is no config web");
    run.signal("TERM");
    run.end().await;
    operator.sees_nobody().await;
    assert_eq!(wrote(&shell, "started", "").await, "1\n2\n1\n");
}

#[tokio::test]
async fn an_abort_restarts_the_command_and_a_failure_on_stable_ends_the_run() {
    let (shell, operator, mut run) = started().await;
    let id = operator.roll_out(json!({"web": 2})).await;
    wrote(&shell, "started", "1\n2\n").await;
    operator.step(id, "abort").await;
    wrote(&shell, "started", "1\n2\n1\n").await;
    wrote(&shell, "log", "the change was aborted").await;
    shell.write("crash.1", "");
    assert_eq!(run.end().await.code(), Some(3));
    assert_eq!(operator.instances().await.len(), 1, "it has said no goodbye");
    let crashed = operator.sees("has crashed", |instance| instance["crash"].is_string()).await;
    assert_eq!(crashed["crash"], "the command exited with status 3 on stable values");
}

#[tokio::test]
async fn a_watch_tries_candidates_takes_them_back_and_repeats_a_change_that_has_failed() {
    let shell = shell().await;
    let operator = Operator::of(&shell).await;
    shell.write(
        "apply.sh",
        "web=$(cat); [ ! -e refuse.$web ] || exit 3; echo $web$GUARDIAN_CHANGE_REQUEST >> applied",
    );
    let mut watch = Supervisor::start(&shell, "exec $G watch --key web --state-dir state -- sh apply.sh");
    operator.sees_current(1).await;

    shell.write("refuse.2", "");
    let id = operator.roll_out(json!({"web": 2})).await;
    assert_eq!(operator.sees_candidate(id, "rejected").await, "the command for web exited with status 3");
    operator.step(id, "abort").await;

    shell.write("refuse.3", "");
    let revision = operator.set("web", json!(3)).await;
    operator.sees("rejects", |instance| instance["rejected"][0]["key"] == "web").await;
    std::fs::remove_file(shell.path("refuse.3")).expect("the file exists");
    operator.sees_current(revision).await;

    let id = operator.roll_out(json!({"web": 4})).await;
    operator.sees_candidate(id, "applied").await;
    watch.signal("TERM");
    watch.end().await;
    operator.sees_nobody().await;
    assert_eq!(wrote(&shell, "applied", "").await, format!("1\n1\n3\n4{id}\n3\n"));
}

#[tokio::test]
async fn bad_stable_values_leave_the_copy_from_which_the_next_run_starts() {
    let shell = shell().await;
    let operator = Operator::of(&shell).await;
    let run = |command: &str| {
        shell.run_line(&format!("run --instance=a --health false --state-dir state -k web -- {command}"))
    };
    assert_eq!(run("printenv WEB").ok(), "1");
    operator.set("web", json!(2)).await;
    assert_eq!(run("false").status, 1);
    operator.set("web", json!({"a-b": 1, "a_b": 2})).await;
    assert_eq!(run("printenv WEB").ok(), "1");

    shell.run_line("delete web").ok();
    run("true").fails(125);
    operator.sees("says why", |instance| instance["crash"] == "there is no config web").await;
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn the_cpu_time_includes_a_grandchild_that_has_ended() {
    let shell = shell().await;
    let operator = Operator::of(&shell).await;
    shell.write("spin.py", "import time\nwhile time.process_time() < 1: pass\n");
    shell.write("app.sh", format!("python3 spin.py; touch ready; {}", crate::supervision::supervisor::IDLE));
    let _run = Supervisor::start(&shell, "exec $G run --health 'test -e ready' -k web -- sh app.sh");
    let instance = operator.sees_health("ok").await;
    assert!(instance["measures"]["cpu_ms"].as_u64() >= Some(900), "{instance}");
}

#[tokio::test]
async fn invalid_instances_are_refused_with_the_reason() {
    let shell = shell().await;
    for (options, status, reason) in [
        ("--instance=", 125, "the instance id \"\""),
        ("--instance --label Zone=a", 125, "the label name \"Zone\""),
        ("--instance --label a=1 --label a=2", 125, "given twice"),
        ("--instance --label zone", 2, "NAME=VALUE"),
        ("--label zone=a", 2, "--instance"),
        ("--service a --label service=b", 125, "given twice"),
        ("--health=", 2, "a URL or a command"),
        ("--health localhost:1/health", 2, "begins with http://"),
        ("--job --restart", 2, "cannot be used with"),
        ("--instance --signal HUP", 2, "cannot be used with"),
    ] {
        let refused = shell.run_line(&format!("run {options} -k web -- true")).fails(status);
        assert!(refused.contains(reason), "{options}: {refused}");
    }
}
