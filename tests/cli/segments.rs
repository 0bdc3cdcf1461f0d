//! Segments in daily use: rollbacks of their flags, their order, their conditions and their lists.

use crate::shell::Shell;
use serde_json::Value;
use std::fs;

const ON_OR_OFF: &str = r#"{"fractional":[["on",10],["off",90]]}"#;
const TENTH: &str = r#"{"==":[{"fractional":[["in",10],["out",90]]},"in"]}"#;

/// Runs commands that must succeed. Returns the messages of the last one.
#[track_caller]
fn run(shell: &Shell, lines: &[&str]) -> String {
    let mut messages = String::new();
    for line in lines {
        let output = shell.run_line(line);
        messages.clone_from(&output.err);
        output.ok();
    }
    messages
}

#[track_caller]
fn check_says(shell: &Shell, line: &str, words: &str) {
    let messages = run(shell, &[line]);
    assert!(messages.contains(words), "{line}: {messages}");
}

#[track_caller]
fn check_refuses(shell: &Shell, line: &str, words: &str) {
    let refused = shell.run_line(line).fails(4);
    assert!(refused.contains(words) && refused.contains("--allow"), "{line}: {refused}");
}

/// Those of ann, bob and cy for whom the flag is true.
fn served(shell: &Shell, flag: &str) -> Vec<&'static str> {
    let has_it =
        |user: &&str| shell.run_line(&format!("flag evaluate {flag} -t {user} -o raw")).ok() == "true";
    ["ann", "bob", "cy"].into_iter().filter(has_it).collect()
}

fn request(shell: &Shell, id: u64) -> Value {
    serde_json::from_str(&shell.run_line(&format!("change show {id} -o json")).ok()).expect("JSON")
}

/// The flag `cart` is true for the segment `beta`, which has ann.
async fn with_beta() -> Shell {
    let shell = Shell::new().await;
    run(&shell, &["segment set beta --add ann", "flag set cart --segment beta --on"]);
    shell
}

#[tokio::test]
async fn a_rollback_of_a_flag_passes_over_changes_of_its_segment() {
    let shell = with_beta().await;
    run(&shell, &["flag set cart --split on=100", "segment set beta --add bob"]);
    for line in ["history cart", "history cart 3", "history cart --effective", "log"] {
        let listed = shell.run_line(line).ok();
        assert_eq!(listed.matches("segment beta").count(), 1, "{line}: {listed}");
    }

    check_says(&shell, "rollback cart 2", "version 2 differs only in its copy of segment beta");
    check_says(&shell, "rollback cart 3", "it already has the document of version 3");
    check_says(&shell, "rollback cart", "guardian rollback beta");
    assert_eq!(served(&shell, "cart"), ["ann", "bob"]);
}

#[tokio::test]
async fn no_rollback_succeeds_silently_if_only_a_segment_has_changed() {
    let shell = with_beta().await;
    let written: Value = serde_json::from_str(&shell.run_line("history cart 1 -o json").ok()).expect("JSON");
    run(&shell, &["segment set beta --add bob"]);

    let refused = shell.run_line("rollback cart").fails(3);
    assert!(
        refused.contains("guardian rollback beta") && refused.contains("nothing was rolled back"),
        "{refused}"
    );
    let all = format!("rollback --all --to {} --yes", written["revision"]);
    check_says(&shell, &format!("{all} --prefix cart"), "the rollback changes nothing");
    assert!(!run(&shell, &[&all]).contains("changes nothing"));
    assert_eq!(served(&shell, "cart"), ["ann"]);
}

#[tokio::test]
async fn a_layer_is_rolled_back_although_a_segment_has_changed_in_its_base() {
    let shell = with_beta().await;
    run(
        &shell,
        &[
            "env create prod --unprotected --base default",
            "flag disable cart -e prod",
            "segment set beta --add bob",
        ],
    );
    run(&shell, &["rollback cart -e prod"]);
    assert_eq!(served(&shell, "cart -e prod"), ["ann", "bob"]);
}

#[tokio::test]
async fn a_change_of_a_segment_does_not_tie_a_kill_to_that_of_the_base() {
    let shell = with_beta().await;
    run(
        &shell,
        &[
            "env create prod --unprotected --base default",
            "flag set cart --segment beta --split on=100 -e prod",
        ],
    );
    run(&shell, &["flag kill cart -e prod", "flag kill cart", "segment set beta --add bob", "flag on cart"]);
    assert_eq!(served(&shell, "cart"), ["ann", "bob"]);
    assert!(served(&shell, "cart -e prod").is_empty());
}

#[tokio::test]
async fn an_undo_passes_over_changes_of_a_segment() {
    let shell = with_beta().await;
    run(&shell, &["flag set cart --split on=100 --propose", "change apply 1", "segment set beta --add bob"]);
    run(&shell, &["change undo 1"]);
    assert_eq!(served(&shell, "cart"), ["ann", "bob"]);
    assert!(shell.run_line("change undo 1").fails(4).contains("is already undone"));
}

#[tokio::test]
async fn the_steps_of_a_launch_outlast_a_new_segment_and_are_retried_after_a_stop() {
    let shell = with_beta().await;
    run(
        &shell,
        &["flag set cart --split on=50 --propose --at 2h", "flag set cart --split on=100 --propose --at 4h"],
    );
    run(&shell, &["segment set beta --add bob"]);
    assert!(shell.run_line("change retry 1").fails(4).contains("nothing to retry"));
    run(&shell, &["flag kill cart"]);

    assert!(shell.run_line("change retry 2").fails(12).contains("is stale"), "it builds on the first step");
    run(&shell, &["change retry 1", "change retry 2"]);
    for (old, new) in [(1, 3), (2, 4)] {
        let old = request(&shell, old);
        let new = request(&shell, new);
        assert_eq!(old["state"], "withdrawn");
        assert_eq!((&new["not_before"], &new["stale"]), (&old["not_before"], &Value::Bool(false)));
    }
    assert_eq!(request(&shell, 4)["follows"], serde_json::json!([3]));
}

#[tokio::test]
async fn a_request_takes_the_new_segment_and_its_retry_ends_no_kill() {
    let shell = with_beta().await;
    run(&shell, &["flag set cart --split on=0 --propose", "segment set beta --add bob", "change apply 1"]);
    assert_eq!(served(&shell, "cart"), ["ann", "bob"]);

    run(&shell, &["flag set cart --split on=100 --propose", "flag kill cart", "segment set beta --add cy"]);
    assert!(shell.run_line("change apply 2").fails(12).contains("is stale"));
    run(&shell, &["change retry 2"]);
    assert!(served(&shell, "cart").is_empty());
}

#[tokio::test]
async fn a_new_segment_for_everyone_is_refused_on_each_way() {
    let shell = Shell::new().await;
    let document = format!(r#"{{"condition":{ON_OR_OFF}}}"#);
    run(&shell, &[&format!("segment set tenth --condition {TENTH}"), &format!("set plain {document}")]);
    let ways = [
        format!("segment set some --condition {ON_OR_OFF}"),
        format!("segment set some --condition {ON_OR_OFF} --propose"),
        format!("segment set tenth --condition {ON_OR_OFF}"),
        format!("set some {document} --schema guardian.segment"),
        format!("set plain {document} --schema guardian.segment"),
        "schema bind guardian.segment --key plain".to_owned(),
    ];
    let check = |environment: &str| {
        for way in &ways {
            let refused = shell.run_line(&format!("{way} -e {environment}")).fails(4);
            assert!(refused.contains(TENTH) && refused.contains("--allow idle_rule"), "{way}: {refused}");
        }
    };
    check("default");
    run(&shell, &["env create prod --unprotected --base default"]);
    check("default");
}

#[tokio::test]
async fn a_stored_segment_for_everyone_keeps_its_members_and_its_flags() {
    let shell = Shell::new().await;
    run(&shell, &[r#"segment set some --condition {"var":"staff"}"#, "flag set cart --segment some --on"]);
    run(&shell, &["export all.ndjson"]);
    let export = fs::read_to_string(shell.path("all.ndjson")).expect("the export");
    shell.write("all.ndjson", export.replace(r#"{"var":"staff"}"#, ON_OR_OFF));
    run(&shell, &["delete cart", "delete some"]);
    check_refuses(&shell, "import all.ndjson", "matches everyone");
    run(&shell, &["import all.ndjson --allow idle_rule"]);

    run(&shell, &[r#"set some "testers" --pointer /description"#, "flag kill cart", "flag on cart"]);
    run(&shell, &["env create prod --unprotected --base default", "flag set cart --split on=0 -e prod"]);
    check_refuses(&shell, "flag set search --segment some --on", "rule 1 (segment some) matches everyone");
    for flag in ["cart", "cart -e prod"] {
        assert_eq!(served(&shell, flag), ["ann", "bob", "cy"]);
    }
}

#[tokio::test]
async fn a_block_list_is_put_first() {
    let shell = with_beta().await;
    run(&shell, &["segment set beta --add bob", "segment set blocked --add ann"]);
    check_refuses(
        &shell,
        "flag set cart --segment blocked=off",
        "guardian flag set cart --first-segment blocked",
    );
    run(&shell, &["flag set cart --segment blocked=off --segment beta"]);
    assert_eq!(served(&shell, "cart"), ["bob"]);

    check_refuses(&shell, "flag set cart --first-segment beta", "rule 2 (segment blocked) does not block");
    run(&shell, &["segment set blocked --add bob"]);
    assert!(served(&shell, "cart").is_empty());
    assert!(shell.run_line("flag set cart --first-segment staff").fails(2).contains("--segment staff="));
}

#[tokio::test]
async fn a_segment_that_selects_other_users_than_meant_is_refused() {
    let shell = Shell::new().await;
    for (options, words) in [
        (r#"b --condition {"==":[{"fractional":[["in",50],["out",50]]},"on"]}"#, "matches nobody"),
        ("e --add ann,bob", "/users/0 looks like several users"),
        ("e --add ann --add @users.txt", "/users/1 looks like a file"),
    ] {
        check_refuses(&shell, &format!("segment set {options}"), words);
    }
    run(&shell, &[&format!("segment set tenth --condition {TENTH}")]);
    check_refuses(&shell, "move tenth some --yes", "the segment tenth splits users by its key");
    for options in ["empty", "e --add cn=ann,o=acme --allow odd_user", "e --add cy"] {
        assert_eq!(run(&shell, &[&format!("segment set {options}")]), "", "{options}");
    }
}

#[tokio::test]
async fn users_are_read_from_a_file() {
    let shell = with_beta().await;
    shell.write("users.txt", "\u{feff}ann\r\n\r\n bob \r\n\"bob\"\r\n");
    assert!(shell.run_line("segment set beta --add-file users.txt").ok().contains("It has 2 users."));
    assert_eq!(served(&shell, "cart"), ["ann", "bob"]);

    shell.write("empty.txt", "\n");
    assert!(shell.run_line("segment set beta --add-file empty.txt").fails(2).contains("has no users"));
    let ids: Vec<String> = (0..3300).map(|number| format!("{number:036}")).collect();
    shell.write("ids.txt", ids.join("\n"));
    assert!(shell.run_line("segment set beta --add-file ids.txt").ok().contains("3302 users"));
}

#[tokio::test]
async fn a_block_list_in_a_base_names_the_environments_that_it_misses() {
    let shell = with_beta().await;
    let environments = ["env create prod --unprotected --base default", "env create staging --base default"];
    run(&shell, &environments);
    run(&shell, &["segment set blocked --add ann", "flag set cart --split on=100 -e prod"]);

    let messages = run(&shell, &["flag set cart --segment blocked=off --first-segment blocked -e default"]);
    assert!(messages.contains("prod overrides the flag cart") && !messages.contains("staging"), "{messages}");
    assert!(served(&shell, "cart -e staging").is_empty());
    assert_eq!(served(&shell, "cart -e prod"), ["ann", "bob", "cy"]);
}

#[tokio::test]
async fn a_review_folds_the_copies_of_a_segment_but_no_other_change() {
    let shell = with_beta().await;
    run(&shell, &["flag set theme --segment beta --on", "segment set beta --add bob --propose"]);
    let page = shell.run_line("change show 1").ok();
    assert_eq!(page.matches("\"bob\"").count(), 1, "{page}");
    assert_eq!(page.matches("only its copies of the segments above").count(), 2, "{page}");

    run(&shell, &["flag disable theme --propose"]);
    let page = shell.run_line("change show 2").ok();
    assert!(page.contains("DISABLED") && !page.contains("only its copies"), "{page}");
}
