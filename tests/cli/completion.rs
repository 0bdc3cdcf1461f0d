//! The shell completes commands, options, and names from the server.

use crate::shell::Shell;
use std::process::Command;
use testkit::guardian;

/// The completions of the last word, requested in the same way as the bash script does.
fn complete(shell: &Shell, words: &[&str]) -> Vec<String> {
    let arguments: Vec<&str> = ["--", "guardian"].into_iter().chain(words.iter().copied()).collect();
    let mut command: Command = shell.command(guardian(), &arguments);
    command
        .env("COMPLETE", "bash")
        .env("_CLAP_IFS", "\n")
        .env("_CLAP_COMPLETE_INDEX", words.len().to_string());
    command.env("_CLAP_COMPLETE_COMP_TYPE", "9").env("_CLAP_COMPLETE_SPACE", "true");
    let output = command.output().expect("guardian can be run");
    String::from_utf8_lossy(&output.stdout).lines().map(str::to_owned).collect()
}

#[tokio::test]
async fn names_of_the_server_are_completed() {
    let shell = Shell::new().await;
    shell.run(&["env", "create", "staging"]).ok();
    shell.run(&["set", "checkout.limits", "1", "-e", "staging"]).ok();
    shell.run(&["set", "checkout.flags", "1"]).ok();
    shell.run(&["schema", "set", "limits", "true"]).ok();
    assert_eq!(complete(&shell, &["get", "check"]), ["checkout.flags"]);
    assert_eq!(complete(&shell, &["get", "-e", "staging", "check"]), ["checkout.limits"]);
    assert_eq!(complete(&shell, &["schema", "get", "l"]), ["limits"]);
    assert_eq!(complete(&shell, &["schema", "bind", "g"]), ["guardian.flag"]);
    shell.run(&["flag", "set", "checkout.new"]).ok();
    assert_eq!(complete(&shell, &["flag", "on", "check"]), ["checkout.new"]);
    assert_eq!(complete(&shell, &["get", "-e", "st"]), ["staging"]);
    assert_eq!(complete(&shell, &["proj"]), ["project"]);
}

#[tokio::test]
async fn a_completion_without_a_server_is_empty() {
    let shell = Shell::without_project().await.with("GUARDIAN_SERVER", "http://127.0.0.1:1");
    assert_eq!(complete(&shell, &["get", "check"]), [""; 0]);
}

#[tokio::test]
async fn an_unknown_shell_is_reported() {
    let shell = Shell::without_project().await;
    assert!(shell.run(&["completion", "bash"]).ok().contains("guardian"));
    assert!(shell.run(&["completion", "cmd"]).fails(2).contains("choose from bash"));
}
