//! The whole process tree of a command stops before the next start and at the end, and nothing else does.

use super::forms::{Form, test_both_forms};
use super::supervisor::{
    AS_INIT, IDLE, Supervisor, child_of, id_in, is_gone, may_unshare, runs, shell, signal, wrote,
};
use crate::shell::Shell;
use std::fs;

test_both_forms! {
    the_whole_tree_stops_before_a_restart_and_at_the_end,
    a_signal_during_the_cleanup_before_a_restart_ends_the_run,
    what_a_command_leaves_behind_is_stopped_unless_the_user_objects,
    a_stop_timeout_also_limits_a_command_that_ignores_term,
    a_stop_signal_replaces_term_for_the_command_alone,
    a_watch_stops_the_tree_of_its_running_command_only,
}

/// The processes that `start.sh` starts.
const KINDS: [&str; 5] = ["plain", "deaf", "orphan", "detached", "foreground"];

/// Writes `start.sh`, which starts processes without `exec`: one that ignores TERM, one that has lost its parent, and
/// one that has a session of its own. It first lists the processes of earlier starts that still exist.
fn write_scripts(shell: &Shell, form: Form) {
    let app = "[ $1 = deaf ] && trap '' TERM";
    shell.write("app.sh", format!("{app}\necho $$ >> ids; echo $$ > $1.$WEB\n{IDLE}"));

    // Only Linux finds a process that has left both its group and its parent.
    let detached =
        if form == Form::Linux { "(setsid sh app.sh detached &)" } else { "setsid sh app.sh detached &" };
    // The system reaps the orphans of the portable form, in its own time.
    let exists =
        if form == Form::Linux { "kill -0 $id 2> /dev/null" } else { "ps -o stat= -p $id | grep -qv Z" };
    shell.write(
        "start.sh",
        format!(
            "touch ids; for id in $(cat ids); do {exists} && echo $id; done >> survivors
            sh app.sh plain &
            sh app.sh deaf &
            (sh app.sh orphan &)
            {detached}
            sh app.sh foreground
            echo the script went on >> survivors"
        ),
    );
}

async fn started(shell: &Shell, value: &str) -> Vec<u32> {
    let mut ids = Vec::new();
    for kind in KINDS {
        ids.push(id_in(shell, &format!("{kind}.{value}")).await);
    }
    ids
}

fn sorted_lines(shell: &Shell, name: &str) -> Vec<String> {
    let text = fs::read_to_string(shell.path(name)).expect("the file");
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    lines.sort();
    lines
}

/// Restarts the tree once, and then ends it. `before` are the words before the program.
async fn check_restart(form: Form, before: &[&str]) {
    let shell = form.shell().await;
    write_scripts(&shell, form);
    let line =
        format!("exec {} $G run --key web --restart --stop-timeout 1 -- sh start.sh", before.join(" "));
    let mut run = Supervisor::start(&shell, &line);
    started(&shell, "1").await;
    shell.run(&["set", "web", "2"]).ok();
    let ids = started(&shell, "2").await;
    assert_eq!(sorted_lines(&shell, "survivors"), [""; 0]);
    wrote(&shell, "err", "killing the processes of the command that did not exit within 1 s").await;
    signal(if before.is_empty() { run.0.id() } else { child_of(run.0.id()).await }, "TERM");
    assert_eq!(run.end().await.code(), Some(128 + 15));
    // The ids in a namespace mean nothing here, and the kernel ends its processes.
    assert!(!before.is_empty() || !ids.into_iter().any(runs));
}

async fn the_whole_tree_stops_before_a_restart_and_at_the_end(form: Form) {
    check_restart(form, &[]).await;
}

#[tokio::test]
async fn the_whole_tree_stops_under_pid_1_with_and_without_its_own_proc() {
    if may_unshare("`run` as PID 1") {
        tokio::join!(check_restart(Form::Linux, &AS_INIT), check_restart(Form::Linux, &AS_INIT[..4]));
    }
}

async fn a_signal_during_the_cleanup_before_a_restart_ends_the_run(form: Form) {
    let shell = form.shell().await;
    let cleanup = "echo term >> log; until [ -e go ] || [ ! -e config.toml ]; do sleep 0.05; done; exit";
    shell.write("app.sh", format!("trap '{cleanup}' TERM; echo $WEB >> log; {IDLE}"));
    let line = "exec $G run --key web --restart --stop-timeout 600 -- sh -c 'setsid sh app.sh; :'";
    let mut run = Supervisor::start(&shell, line);
    wrote(&shell, "log", "1\n").await;
    shell.run(&["set", "web", "2"]).ok();
    wrote(&shell, "log", "term\n").await;
    // A request to stop that arrives during a restart must not be lost.
    run.signal("INT");
    shell.write("go", "");
    assert_eq!(run.end().await.code(), Some(128 + 2));
    assert!(!wrote(&shell, "log", "1\nterm\n").await.contains('2'));
}

async fn what_a_command_leaves_behind_is_stopped_unless_the_user_objects(form: Form) {
    let shell = form.shell().await;
    shell.write("app.sh", format!("trap 'echo clean > log; exit' TERM; echo $$ > $1; {IDLE}"));
    for (name, options, survives) in [("stopped", "", false), ("kept", "--single-process", true)] {
        let script = format!("sh app.sh {name} & until [ -s {name} ]; do sleep 0.05; done; exit 3");
        let line = format!("sh app.sh older.{name} & exec $G run --key web {options} -- sh -c '{script}'");
        assert_eq!(Supervisor::start(&shell, &line).end().await.code(), Some(3));
        assert_eq!(runs(id_in(&shell, name).await), survives, "{name}");
        assert!(runs(id_in(&shell, &format!("older.{name}")).await), "it is no process of the command");
    }
    assert_eq!(sorted_lines(&shell, "log"), ["clean"]);
}

async fn a_stop_timeout_also_limits_a_command_that_ignores_term(form: Form) {
    let shell = form.shell().await;
    let line =
        format!("exec $G run --key web --stop-timeout 0 -- sh -c 'trap \"\" TERM; echo > ready; {IDLE}'");
    let mut run = Supervisor::start(&shell, &line);
    wrote(&shell, "ready", "\n").await;
    run.signal("TERM");
    assert_eq!(run.end().await.code(), Some(128 + 9));
}

async fn a_stop_signal_replaces_term_for_the_command_alone(form: Form) {
    let shell = form.shell().await;
    let traps = "for name in TERM USR1; do trap \"echo $1 $name >> log; exit\" $name; done";
    let worker = "if [ $1 = master ]; then sh app.sh worker & fi";
    shell.write("app.sh", format!("{traps}\n{worker}\necho $$ > $1.$WEB; {IDLE}"));
    let line = "exec $G run --key web --restart --stop-signal USR1 -- sh app.sh master";
    let mut run = Supervisor::start(&shell, line);
    let is_started = async |value: &str| {
        id_in(&shell, &format!("master.{value}")).await;
        id_in(&shell, &format!("worker.{value}")).await;
    };

    is_started("1").await;
    shell.run(&["set", "web", "2"]).ok();
    is_started("2").await;
    run.signal("TERM");
    run.end().await;
    let log = fs::read_to_string(shell.path("log")).expect("the log");
    assert_eq!(log, "master USR1\nworker TERM\n".repeat(2));
}

async fn a_watch_stops_the_tree_of_its_running_command_only(form: Form) {
    let shell = form.shell().await;
    write_scripts(&shell, form);
    let script =
        "export WEB=$GUARDIAN_VERSION; if [ $WEB = 1 ]; then sh app.sh service & else sh start.sh; fi";
    let mut watch = Supervisor::start(&shell, &format!("exec $G watch --stop-timeout 1 -- sh -c '{script}'"));
    let service = id_in(&shell, "service.1").await;
    shell.run(&["set", "web", "2"]).ok();
    let ids = started(&shell, "2").await;
    watch.signal("TERM");
    assert_eq!(watch.end().await.code(), Some(128 + 15));
    assert!(!ids.into_iter().any(runs));
    assert!(runs(service), "an earlier command has started it");
}

#[tokio::test]
async fn an_idle_watch_reaps_orphans() {
    let shell = shell().await;
    let line = format!("exec $G watch -- sh -c '{IDLE} & echo $! > orphan; echo $$ > command'");
    let _watch = Supervisor::start(&shell, &line);
    let orphan = id_in(&shell, "orphan").await;
    let command = id_in(&shell, "command").await;
    is_gone(command).await;
    signal(orphan, "KILL");
    is_gone(orphan).await;
}

#[tokio::test]
async fn a_watch_without_a_command_can_be_stopped_as_pid_1() {
    if may_unshare("`watch` as PID 1") {
        let shell = shell().await;
        let mut watch = Supervisor::start(&shell, &format!("exec {} $G watch > out", AS_INIT.join(" ")));
        wrote(&shell, "out", "put web").await;
        signal(child_of(watch.0.id()).await, "TERM");
        assert_eq!(watch.end().await.code(), Some(128 + 15));
    }
}
