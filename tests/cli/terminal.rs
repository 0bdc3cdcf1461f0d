//! Commands on a terminal: formatted documents, colours and confirmations.

use crate::shell::{CommandOutput, Shell};
use std::fs;
use std::io::Write as _;
use std::process::Stdio;
use std::time::Duration;
use testkit::{guardian, until};

/// Runs a command on a terminal that `script` creates. Returns the output and the exit status.
pub fn on_terminal(shell: &Shell, input: &str, arguments: &str) -> CommandOutput {
    let line = format!("{} {arguments}", guardian().display());
    let mut command = shell.command("script".as_ref(), &["-qefc", &line, "/dev/null"]);
    command.env("TERM", "xterm").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("script of util-linux is installed");
    child.stdin.take().expect("a pipe").write_all(input.as_bytes()).expect("the input is read");
    let mut printed = CommandOutput::new(&child.wait_with_output().expect("it ends"), line);
    printed.out = printed.out.replace("\r\n", "\n");
    printed
}

/// Runs a command on a terminal until it asks for confirmation, calls `meanwhile`, and then answers yes.
pub async fn confirm_after(shell: &Shell, arguments: &str, meanwhile: impl FnOnce()) -> CommandOutput {
    let line = format!("{} {arguments}", guardian().display());
    let mut command = shell.command("script".as_ref(), &["-qefc", &line, "/dev/null"]);
    command.stdin(Stdio::piped()).stdout(fs::File::create(shell.path("out")).expect("a file"));
    let mut child = command.spawn().expect("script of util-linux is installed");
    let printed = || fs::read_to_string(shell.path("out")).unwrap_or_default();
    until("it asks", Duration::from_secs(30), async || printed().contains("[y/N]").then_some(())).await;
    meanwhile();
    child.stdin.take().expect("a pipe").write_all(b"y\n").expect("the input is read");
    let mut output = CommandOutput::new(&child.wait_with_output().expect("it ends"), line);
    output.out = printed();
    output
}

#[tokio::test]
async fn a_document_is_readable_on_a_terminal() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", r#"{"port":80}"#]).ok();
    let coloured = on_terminal(&shell, "", "get web").ok();
    assert!(coloured.contains("\u{1b}[") && coloured.lines().count() == 3, "{coloured:?}");
    let shell = shell.with("NO_COLOR", "1");
    assert_eq!(on_terminal(&shell, "", "get web").ok(), "{\n  \"port\": 80\n}");
    assert!(on_terminal(&shell, "", "get web -o raw").ok().ends_with(r#"{"port":80}"#));
}

#[tokio::test]
async fn only_a_long_text_is_shown_in_the_pager() {
    let shell = Shell::new().await.with("NO_COLOR", "1").with("PAGER", "sed 's/^/paged: /'");
    shell.run(&["set", "short", "[1]"]).ok();
    shell.run(&["set", "long", &format!("[{}1]", "1,".repeat(200))]).ok();
    assert!(!on_terminal(&shell, "", "get short").ok().contains("paged"));
    assert!(on_terminal(&shell, "", "get long").ok().starts_with("paged: [\npaged:   1,\n"));
}

#[tokio::test]
async fn a_plan_is_shown_before_the_question() {
    let shell = Shell::new().await.with("NO_COLOR", "1");
    let project = shell.variable("GUARDIAN_PROJECT");
    shell.write("guardian.yaml", format!("project: {project}\nenvironments: {{default: {{}}}}\n"));
    shell.write("default/web.json", "80");
    let question = format!("Apply this to the project {project}? [y/N]");
    let refused = on_terminal(&shell, "n\n", "apply");
    assert!(
        refused.out.contains("create config default/web") && refused.out.contains(&question),
        "{refused:?}"
    );
    assert!(refused.status == 1 && refused.out.contains("nothing was changed"), "{refused:?}");
    shell.run(&["get", "web"]).fails(3);
    assert!(on_terminal(&shell, "y\n", "apply").ok().contains("Applied: 1 created."));
    assert_eq!(shell.run(&["get", "web"]).ok(), "80");
}

#[tokio::test]
async fn a_likely_slip_about_time_is_a_question_only_on_a_terminal() {
    let shell = Shell::new().await;
    let add = "policy weekly-freeze add --time-zone UTC --reason night";
    let long = on_terminal(&shell, "n\n", &format!("{add} --from 'mon 22:00' --until 'mon 06:00'"));
    assert!(long.status == 1 && long.out.contains("lasts 152"), "{long:?}");
    shell.run_line("policy show").fails(3);
    let words: Vec<_> = add.split(' ').chain(["--from", "mon 22:00", "--until", "mon 06:00"]).collect();
    assert!(shell.run(&words).ok().contains("lasts 152"));
}

#[tokio::test]
async fn a_rollback_is_refused_if_its_plan_changes_during_the_question() {
    let shell = Shell::new().await.with("PAGER", "cat");
    let first = shell.run(&["set", "web", "1", "-o", "json"]).ok();
    let first: serde_json::Value = serde_json::from_str(&first).expect("JSON");
    shell.run(&["set", "web", "2"]).ok();
    let rollback = format!("rollback --all --to {}", first["revision"]);

    let meanwhile = || drop(shell.run(&["set", "unseen", "3"]).ok());
    let refused = confirm_after(&shell, &rollback, meanwhile).await;
    assert!(refused.status == 4 && refused.out.contains("changed since the plan"), "{refused:?}");
    assert_eq!(shell.run(&["get", "unseen"]).ok(), "3");

    on_terminal(&shell, "y\n", &rollback).ok();
    assert_eq!(shell.run(&["get", "web"]).ok(), "1");
    shell.run(&["get", "unseen"]).fails(3);
}
