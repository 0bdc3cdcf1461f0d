//! The manual, the source and the tables agree on the names of the rules and on the reason codes.

use super::harness::*;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

const MANUAL: &str = "../../docs/development/rollout-rules.md";
const STOP_CODES: &str = "../domain/src/entities/rollout/stop_code.rs";

/// The words of a file, or of all files below a folder except its tests, with one space between them.
fn read(path: impl AsRef<Path>) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(path);
    if path.is_file() {
        return fs::read_to_string(path).expect("a text").split_whitespace().collect::<Vec<_>>().join(" ");
    }

    let entries = fs::read_dir(path).expect("a folder").map(|entry| entry.expect("an entry").path());
    entries.filter(|entry| !entry.ends_with("tests")).map(read).collect()
}

/// The names in snake case that stand between the two marks, sorted.
fn names(text: &str, before: &str, after: &str) -> Vec<String> {
    let is_name = |name: &&str| name.chars().all(|letter| letter.is_ascii_lowercase() || letter == '_');
    let marked = text.split(before).skip(1).filter_map(|rest| Some(rest.split_once(after)?.0));

    let mut names: Vec<_> = marked.filter(is_name).map(str::to_owned).collect();
    names.sort();
    assert!(!names.is_empty(), "nothing stands between {before} and {after}");
    names
}

#[test]
fn each_rule_has_one_statement_one_place_and_one_table() {
    let places = names(&read("src"), "Rule `", "`:");
    assert_eq!(places.windows(2).find(|pair| pair[0] == pair[1]), None, "a rule has two places");

    assert_eq!(places, names(&read(MANUAL), "(rule `", "`)"), "the manual differs");
    assert_eq!(places, names(&read("src/tests/rules"), "#[test] fn ", "()"), "the tables differ");
}

#[test]
fn the_manual_lists_every_reason_code() {
    // A long arm has its code in a block.
    let source = (read("src/verdict.rs") + &read(STOP_CODES)).replace("=> { \"", "=> \"");
    let codes: BTreeSet<_> = names(&source, "=> \"", "\"").into_iter().collect();

    assert_eq!(Vec::from_iter(codes), names(&read(MANUAL), "| | `", "` |"));
}

#[test]
fn the_tables_expect_every_code_of_an_abort() {
    let mut codes = names(&read(STOP_CODES), "=> \"", "\"");
    // No rule gives these, but the write after the last stage, and a monitor.
    codes.retain(|code| code != "apply_refused" && code != "alarm");

    let mut expected = names(&read("src/tests/rules"), "=> Aborted(\"", "\"");
    expected.dedup();
    assert_eq!(codes, expected);
}

#[test]
fn different_failures_get_the_first_code_in_the_manual() {
    let lost = || web(4).percent(100).abort_after(2).at(0).named("web-1", FallsSilent).at(50);
    let crashed = web(4).percent(100).at(50).named("web-1", Crashes);
    cases! {
        "a crash and a rejection": crashed.named("web-2", Rejects).end() => Aborted("rejected", 50);
        "a loss and a crash": lost().named("web-2", Crashes).end() => Aborted("crashed", 50);
        "a loss and a shared id": lost().named("web-2", SharesId).end() => Aborted("lost", 50);
    }
}
