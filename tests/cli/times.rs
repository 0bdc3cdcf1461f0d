//! Every option that takes a time takes a relative one, and says which instant it used. GNU `date` is the oracle.

use crate::shell::{CommandOutput, Shell};
use serde_json::Value;

/// The seconds since 1970 that `date` reads from a text.
fn date(shell: &Shell, text: &str) -> i64 {
    let output =
        shell.command("date".as_ref(), &["-u", "-d", text, "+%s"]).output().expect("date can be run");
    CommandOutput::new(&output, format!("date -d {text}")).ok().parse().expect("a number")
}

/// Runs a command with a time as its last argument, and compares the instant that it prints with `oracle`.
#[track_caller]
fn check(shell: &Shell, command: &str, time: &str, oracle: &str) -> (CommandOutput, i64) {
    let earliest = date(shell, oracle);
    let output = shell.run(&command.split(' ').chain([time]).collect::<Vec<_>>());
    let start = format!("`{time}` is ");
    let said = output.err.lines().find_map(|line| line.strip_prefix(&start)?.strip_suffix('.'));
    let instant = date(shell, said.unwrap_or_else(|| panic!("{output:?}")));
    assert!((earliest..=date(shell, oracle)).contains(&instant), "{output:?}");
    (output, instant)
}

#[tokio::test]
async fn reads_and_rollbacks_take_relative_times() {
    let shell = Shell::new().await;
    shell.run_line("set a 1").ok();
    assert_eq!(check(&shell, "get a --at", "now", "now").0.ok(), "1");
    check(&shell, "get a --at", "2h30m", "150 minutes ago").0.fails(3);
    assert_eq!(check(&shell, "list -o name --at", "yesterday", "yesterday").0.ok(), "");
    assert_eq!(check(&shell, "list -o name --at", "2026-01-31", "2026-01-31").0.ok(), "");
    for (time, oracle) in
        [("10 hours ago", "10 hours ago"), ("600m", "10 hours ago"), ("3d ago", "3 days ago")]
    {
        let said = check(&shell, "rollback --all --yes --to", time, oracle).0.fails(2);
        assert!(said.contains("default was created at"), "{said}");
    }
    assert_eq!(shell.run_line("get a").ok(), "1");
    assert_eq!(check(&shell, "audit list -o name --until", "1h", "1 hour ago").0.ok(), "");
    assert_eq!(check(&shell, "audit list -o name --from", "in 1h", "1 hour").0.ok(), "");
}

#[tokio::test]
async fn an_expiry_is_in_the_future() {
    let shell = Shell::new().await;
    let (created, instant) = check(&shell, "api-key create a -o json --expires-at", "90d", "90 days");
    let key: Value = serde_json::from_str(&created.ok()).expect("JSON");
    assert_eq!(date(&shell, key["expires_at"].as_str().expect("a time")), instant);
    let earliest = date(&shell, "2 hours");
    let rotate =
        format!("api-key rotate {} --overlap 2h --timeout 1m -o json", key["id"].as_str().expect("an id"));
    let key: Value = serde_json::from_str(&shell.run_line(&rotate).ok()).expect("JSON");
    let end = date(&shell, key["previous_secret_expires_at"].as_str().expect("a time"));
    assert!((earliest..=date(&shell, "2 hours")).contains(&end), "{key}");
}

#[test]
fn a_restore_takes_a_relative_time() {
    let shell = Shell::empty();
    let refused = check(&shell, "backup verify . --to-time", "2 hours ago", "2 hours ago").0.fails(1);
    assert!(refused.contains("there is no backup"), "{refused}");
}

#[test]
fn a_time_without_a_single_meaning_is_refused() {
    let shell = Shell::empty();
    for (command, cause) in [
        ("get a --at 10", "needs a unit"),
        ("list --at 10:30", "zone"),
        ("rollback --all --to 1M", "minutes or months"),
        ("audit list --from 2026-11-21T08:00:00", "zone"),
        ("api-key create a --expires-at 1y", "differ in length"),
        ("restore --from . --to-time today", "10 minutes ago"),
    ] {
        let refused = shell.run_line(command).fails(2);
        assert!(refused.contains(cause), "{command}: {refused}");
    }
}
