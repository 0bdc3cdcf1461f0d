//! A supervised command under an interactive bash on a pseudo-terminal.

use super::forms::{Form, test_both_forms};
use super::supervisor::{IDLE, Supervisor, id_in, is_suspended, signal, wrote};
use crate::shell::Shell;
use std::fs;
use std::io::Write as _;
use std::process::Stdio;

test_both_forms! {
    a_command_reads_the_terminal_after_a_restart_and_after_ctrl_z,
    a_command_that_suspends_itself_returns_to_the_shell,
    ctrl_c_reaches_the_command_once_and_so_does_kill,
    ctrl_c_ends_a_script_after_the_cleanup_of_the_command,
    ctrl_c_also_ends_a_background_job_that_ignores_it,
    a_script_that_ends_its_own_group_is_restarted,
    a_pager_after_the_command_reads_the_terminal,
    a_script_gets_the_terminal_back_from_a_command_that_was_killed,
    a_closed_terminal_reaches_the_command_of_a_session_leader,
}

const CTRL_C: &str = "\x03";
const CTRL_Z: &str = "\x1a";

/// A terminal that `script` creates. Its output is in the file `screen`.
struct Keyboard(Supervisor);

impl Keyboard {
    fn open(shell: &Shell, program: &str) -> Self {
        let mut command =
            shell.command("env".as_ref(), &["--default-signal", "script", "-qfc", program, "/dev/null"]);
        let screen = fs::File::create(shell.path("screen")).expect("a file");
        command.env("TERM", "dumb").env("SHELL", "/bin/sh").env("LC_ALL", "C");
        Self(Supervisor(command.stdin(Stdio::piped()).stdout(screen).spawn().expect("script is installed")))
    }

    /// Types a line into a new interactive shell.
    fn bash(shell: &Shell, line: &str) -> Self {
        let mut keyboard = Self::open(shell, "exec bash --norc --noediting +o history -i");
        keyboard.press(&format!("{line}\n"));
        keyboard
    }

    fn press(&mut self, keys: &str) {
        self.0.0.stdin.as_mut().expect("a pipe").write_all(keys.as_bytes()).expect("script runs");
    }
}

async fn a_command_reads_the_terminal_after_a_restart_and_after_ctrl_z(form: Form) {
    let shell = form.shell().await;
    shell.write("app.sh", "echo $$ > app.$WEB; while read line; do echo $WEB $line >> lines; done");
    let mut keyboard = Keyboard::bash(&shell, "$G run --key web --restart -- sh -c 'sh app.sh; :'");
    id_in(&shell, "app.1").await;
    keyboard.press("a\n");
    wrote(&shell, "lines", "1 a\n").await;
    shell.run(&["set", "web", "2"]).ok();
    let app = id_in(&shell, "app.2").await;
    keyboard.press(CTRL_Z);
    wrote(&shell, "screen", "Stopped").await;
    is_suspended(app, true).await;
    keyboard.press("fg; echo status $? >> lines\n");
    is_suspended(app, false).await;
    keyboard.press("b\n\x04");
    assert_eq!(wrote(&shell, "lines", "status").await, "1 a\n2 b\nstatus 0\n");
}

async fn a_command_that_suspends_itself_returns_to_the_shell(form: Form) {
    let shell = form.shell().await;
    let mut keyboard = Keyboard::bash(&shell, "$G run --key web -- sh -c 'kill -s TSTP $$; exit 5'");
    wrote(&shell, "screen", "Stopped").await;
    keyboard.press("fg; echo $? > status\n");
    assert_eq!(wrote(&shell, "status", "\n").await, "5\n");
}

async fn ctrl_c_reaches_the_command_once_and_so_does_kill(form: Form) {
    for input in ["", "< /dev/null"] {
        let shell = form.shell().await;
        let traps = "trap 'echo INT >> log' INT; trap 'echo USR1 >> log' USR1";
        shell.write("app.sh", format!("{traps}; echo $PPID > run; {IDLE}"));
        let line = format!("sh -c 'trap : INT; $G run --key web -- sh app.sh {input}; :'");
        let mut keyboard = Keyboard::bash(&shell, &line);
        let run = id_in(&shell, "run").await;
        // The supervisor is held back, so that two signals cannot merge into one.
        signal(run, "STOP");
        is_suspended(run, true).await;
        keyboard.press(CTRL_C);
        wrote(&shell, "log", "INT").await;
        signal(run, "CONT");
        signal(run, "USR1");
        assert_eq!(wrote(&shell, "log", "USR1").await, "INT\nUSR1\n", "{input}");
        // The portable form takes every INT in the foreground for Ctrl-C.
        if form == Form::Linux {
            signal(run, "INT");
            wrote(&shell, "log", "USR1\nINT\n").await;
        }
    }
}

async fn ctrl_c_ends_a_script_after_the_cleanup_of_the_command(form: Form) {
    for supervisor in ["run --key web", "watch"] {
        let shell = form.shell().await;
        shell.write("app.sh", format!("trap 'sleep 0.2; echo clean >> log; exit' INT; echo > ready; {IDLE}"));
        shell.write("outer.sh", format!("$G {supervisor} -- sh -c 'sh app.sh; :'; echo went on >> log"));
        let mut keyboard = Keyboard::bash(&shell, "bash outer.sh");
        wrote(&shell, "ready", "\n").await;
        keyboard.press(CTRL_C);
        wrote(&shell, "log", "clean").await;
        keyboard.press("echo status $? >> log\n");
        assert_eq!(wrote(&shell, "log", "status").await, "clean\nstatus 130\n", "{supervisor}");
    }
}

async fn ctrl_c_also_ends_a_background_job_that_ignores_it(form: Form) {
    let shell = form.shell().await;
    shell.write("job.sh", format!("trap 'echo TERM > log; exit' TERM; echo > ready; {IDLE}"));
    let line = "$G run --key web --stop-timeout 6 -- sh -c 'sh job.sh & wait'";
    let mut keyboard = Keyboard::bash(&shell, line);
    wrote(&shell, "ready", "\n").await;
    keyboard.press(CTRL_C);
    wrote(&shell, "log", "TERM").await;
}

async fn a_script_that_ends_its_own_group_is_restarted(form: Form) {
    let shell = form.shell().await;
    // The script outlives its TERM, so that the supervisor is still stopping it when the signal arrives.
    let trap = "trap 'trap \"\" TERM; kill 0' TERM";
    shell.write("app.sh", format!("{trap}; echo $$ > app.$WEB; {IDLE}"));
    let _keyboard = Keyboard::bash(&shell, "$G run --key web --restart --stop-timeout 2 -- sh app.sh");
    id_in(&shell, "app.1").await;
    shell.run(&["set", "web", "2"]).ok();
    id_in(&shell, "app.2").await;
}

async fn a_pager_after_the_command_reads_the_terminal(form: Form) {
    let shell = form.shell().await;
    let pager = "{ read first; echo $first > paged; read key < /dev/tty; echo $key >> paged; }";
    let mut keyboard =
        Keyboard::bash(&shell, &format!("$G run --key web -- yes | {pager}; echo end >> paged"));
    wrote(&shell, "paged", "y\n").await;
    keyboard.press("q\n");
    assert_eq!(wrote(&shell, "paged", "end").await, "y\nq\nend\n");
}

async fn a_script_gets_the_terminal_back_from_a_command_that_was_killed(form: Form) {
    let shell = form.shell().await;
    // An interactive shell makes its own group the foreground of the terminal.
    shell.write("rc", "stty -echo; kill -s KILL $$");
    let run = "$G run --key web -- bash --rcfile rc -i";
    shell
        .write("outer.sh", format!("stty -g > before; {run}; stty -g > after; read line; echo $line > line"));
    let mut keyboard = Keyboard::bash(&shell, "sh outer.sh");
    assert_eq!(wrote(&shell, "after", "\n").await, wrote(&shell, "before", "\n").await);
    keyboard.press("typed\n");
    wrote(&shell, "line", "typed").await;
}

async fn a_closed_terminal_reaches_the_command_of_a_session_leader(form: Form) {
    let shell = form.shell().await;
    shell.write("app.sh", format!("trap 'echo HUP > log; exit' HUP; echo > ready; {IDLE}"));
    let keyboard = Keyboard::open(&shell, "exec $G run --key web -- sh app.sh");
    wrote(&shell, "ready", "\n").await;
    drop(keyboard);
    wrote(&shell, "log", "HUP").await;
}
