//! Signals reach the command once, and its environment is what the user asked for.

use super::forms::{Form, test_both_forms};
use super::supervisor::{IDLE, Supervisor, id_in, is_suspended, shell, signal, wrote};
use std::fs;

test_both_forms! {
    every_signal_is_forwarded_once,
    a_signal_to_the_group_of_the_supervisor_reaches_the_command_once,
    workers_get_the_signals_of_a_terminal_but_not_those_for_their_master,
    nohup_protects_the_command_and_the_watch,
    exit_statuses_are_those_of_a_shell,
    the_credential_can_be_kept_from_the_command,
}

/// All signals except KILL, STOP, CHLD, the faults of the processor, and most real-time signals.
const FORWARDED: &str = "HUP INT QUIT TRAP ABRT USR1 USR2 PIPE ALRM STKFLT CONT TSTP TTIN TTOU URG XCPU XFSZ VTALRM \
                         PROF WINCH IO PWR SYS RTMIN RTMIN+3 RTMAX TERM";
/// The signals that the portable form forwards.
const FORWARDED_PORTABLY: &str =
    "HUP INT QUIT TRAP ABRT USR1 USR2 ALRM CONT TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH SYS TERM";

/// A script that logs signals. It starts no processes, which the signals could suspend.
fn logger(names: &str) -> String {
    format!(
        "for name in {names}; do trap \"echo $name >> log\" $name; done
        mkfifo never; exec 3<> never; echo $$ > command
        while [ -e config.toml ]; do read -t 0.02 -u 3; done"
    )
}

async fn every_signal_is_forwarded_once(form: Form) {
    let forwarded = if form == Form::Linux { FORWARDED } else { FORWARDED_PORTABLY };
    for supervisor in ["run --key web", "watch"] {
        let shell = form.shell().await;
        shell.write("app.sh", logger(forwarded));
        let run = Supervisor::start(&shell, &format!("exec $G {supervisor} -- bash app.sh"));
        id_in(&shell, "command").await;
        let mut expected = String::new();
        for name in forwarded.split(' ') {
            run.signal(name);
            expected = expected + name + "\n";
            assert_eq!(wrote(&shell, "log", &expected).await, expected, "{supervisor}");
        }
    }
}

async fn a_signal_to_the_group_of_the_supervisor_reaches_the_command_once(form: Form) {
    let shell = form.shell().await;
    shell.write("app.sh", logger("INT USR1 USR2"));
    let run = Supervisor::start(&shell, "exec $G run --key web -- bash app.sh");
    let command = id_in(&shell, "command").await;
    // The supervisor is held back, so that two signals cannot merge into one.
    run.signal("STOP");
    is_suspended(run.0.id(), true).await;
    signal(-i64::from(run.0.id()), "INT");
    signal(command, "USR1");
    wrote(&shell, "log", "USR1").await;
    run.signal("CONT");
    // Signals that are pending together arrive in any order.
    wrote(&shell, "log", "INT").await;
    run.signal("USR2");
    assert_eq!(wrote(&shell, "log", "USR2").await, "USR1\nINT\nUSR2\n");
}

async fn workers_get_the_signals_of_a_terminal_but_not_those_for_their_master(form: Form) {
    let shell = form.shell().await;
    shell.write("app.sh", logger("HUP WINCH"));
    let line = "exec $G run --key web -- bash -c 'bash app.sh & trap \"echo > master\" HUP; wait; wait'";
    let run = Supervisor::start(&shell, line);
    id_in(&shell, "command").await;
    run.signal("HUP");
    wrote(&shell, "master", "\n").await;
    run.signal("WINCH");
    assert_eq!(wrote(&shell, "log", "WINCH").await, "WINCH\n");
}

async fn nohup_protects_the_command_and_the_watch(form: Form) {
    let shell = form.shell().await;
    let line = format!("exec nohup $G run --key web -- sh -c 'echo > ready; {IDLE}'");
    let mut run = Supervisor::start(&shell, &line);
    let mut watch = Supervisor::start(&shell, "exec nohup $G watch -- sh -c 'echo > seen'");
    for (supervisor, file) in [(&mut run, "ready"), (&mut watch, "seen")] {
        wrote(&shell, file, "\n").await;
        supervisor.signal("HUP");
        supervisor.signal("TERM");
        assert_eq!(supervisor.end().await.code(), Some(128 + 15), "{file}");
    }
}

async fn exit_statuses_are_those_of_a_shell(form: Form) {
    let shell = form.shell().await;
    for (before, script, status) in [
        ("", "exit 255", 255),
        ("", "ulimit -c 0; kill -s SEGV $$", 128 + 11),
        ("", "kill -s RTMIN $$", 128 + 34),
        ("", "kill -s PIPE $$", 128 + 13),
        ("env --ignore-signal=CHLD", "exit 7", 7),
    ] {
        let line = format!("exec {before} $G run --key web -- bash -c '{script}'");
        assert_eq!(Supervisor::start(&shell, &line).end().await.code(), Some(status), "{script}");
    }
}

#[tokio::test]
async fn the_command_is_found_and_started_as_by_a_shell() {
    let shell = shell().await;
    shell.script("tools/own-tool", "echo found");
    shell.run(&["set", "path", "\"/nowhere:tools\""]).ok();
    assert_eq!(shell.run(&["run", "--key", "path", "--", "own-tool"]).ok(), "found");
    shell.run(&["run", "--key", "path", "--", "true"]).fails(127);
    shell.write("tools/own-tool", "echo no interpreter line: $1");
    assert_eq!(
        shell.run(&["run", "--key", "path", "--", "own-tool", "a b"]).ok(),
        "no interpreter line: a b"
    );
}

async fn the_credential_can_be_kept_from_the_command(form: Form) {
    let shell = form.shell().await;
    let key = fs::read_to_string(shell.path("admin.key")).expect("the key");
    let shell = shell.with("GUARDIAN_TOKEN", key.trim()).with("GUARDIAN_TOKEN_FILE", "admin.key");
    for supervisor in [&["run", "--key", "web"][..], &["watch", "--once"]] {
        let environment = |options: &[&str]| shell.run(&[supervisor, options, &["--", "env"]].concat()).ok();
        assert_eq!(environment(&[]).matches("GUARDIAN_TOKEN").count(), 2);
        let without = environment(&["--no-credential"]);
        assert!(!without.contains("GUARDIAN_TOKEN") && !without.contains(key.trim()), "{supervisor:?}");
        assert!(without.contains("GUARDIAN_PROJECT="), "{supervisor:?}");

        let messages = shell.run(&[supervisor, &["--no-credential", "--", "true"]].concat()).err;
        assert_eq!(messages.contains("can still read GUARDIAN_TOKEN"), form == Form::Portable, "{messages}");
    }
}
