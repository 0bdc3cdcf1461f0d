//! The hidden prompt, on a real terminal.

use super::{discreet, revealed};
use crate::shell::{CommandOutput, Shell};
use std::fs;
use std::io::Write as _;
use std::process::Stdio;
use testkit::{EVENTUALLY, guardian, until};

/// Types at the prompt. Returns all that the terminal showed.
async fn enter(shell: &Shell, keys: &str, status: i32) -> String {
    let line = format!("{} set db --secret /pin; s=$?; stty -a; exit $s", guardian().display());
    let mut command =
        shell.command("script".as_ref(), &["-qef", "--echo", "always", "-c", &line, "/dev/null"]);
    command
        .env("SHELL", "/bin/sh")
        .stdin(Stdio::piped())
        .stdout(fs::File::create(shell.path("out")).expect("a file"));
    let mut child = command.spawn().expect("script of util-linux is installed");
    let printed = || fs::read_to_string(shell.path("out")).unwrap_or_default();
    until("it asks", EVENTUALLY, async || printed().contains("Secret for /pin of db: ").then_some(())).await;
    let mut keyboard = child.stdin.take().expect("a pipe");
    keyboard.write_all(keys.as_bytes()).expect("the input is read");
    let mut output = CommandOutput::new(&child.wait_with_output().expect("it ends"), line);
    output.out = printed();
    assert!(
        output.out.contains(" echo ") && output.out.contains(" icanon "),
        "the modes are restored: {output:?}"
    );
    discreet(output, status)
}

#[tokio::test]
async fn the_terminal_shows_nothing_and_cuts_nothing_off() {
    let shell = Shell::new().await;
    assert!(enter(&shell, "hunter 2x\u{7f}\n", 0).await.contains("db has version 1."));
    assert!(enter(&shell, "\n", 2).await.contains("empty"));
    assert!(enter(&shell, "hunter3\nhunter4", 2).await.contains("several lines"));
    assert!(enter(&shell, &("hunter".repeat(700) + "\n"), 2).await.contains("too long"));
    assert_eq!(revealed(&shell, "db"), r#"{"pin":"hunter 2"}"#);
}
