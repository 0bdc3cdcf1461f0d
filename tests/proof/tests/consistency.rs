//! The checker detects each modification of the truth (the history that the cluster reports), and its message describes
//! the modification.

use crate::run::{Run, run};
use proof::{Truth, Version};

/// Modifies the truth, and asserts that the checker reports a violation with these words.
fn says(spoil: impl FnOnce(&mut Truth), words: &str) {
    let mut run: Run = run(4, 100, None);
    spoil(&mut run.truth);
    let report = run.check();
    assert!(report.violations.iter().any(|violation| violation.text.contains(words)), "{words}: {report}");
}

/// A version that satisfies the predicate.
fn version(truth: &mut Truth, is_so: impl Fn(&Version) -> bool) -> &mut Version {
    truth.keys.values_mut().flatten().find(|stored| is_so(stored)).expect("a matching version")
}

#[test]
fn revisions_increase_with_versions() {
    let swap = |truth: &mut Truth| {
        let versions = truth.keys.values_mut().find(|versions| versions.len() > 1).expect("versions");
        let first = versions[0].revision;
        versions[0].revision = versions[1].revision;
        versions[1].revision = first;
    };
    says(swap, "but its predecessor has");
}

#[test]
fn a_config_is_created_once() {
    says(
        |truth| version(truth, |stored| stored.kind == "update").kind = "create".to_owned(),
        "existed before",
    );
    says(
        |truth| version(truth, |stored| stored.kind == "create").kind = "update".to_owned(),
        "existed before",
    );
    says(
        |truth| version(truth, |stored| stored.kind == "update").kind = "other".to_owned(),
        "existed before",
    );
}

#[test]
fn each_revision_is_one_change_of_this_history() {
    let reuse = |truth: &mut Truth| {
        let other = truth.schemas["limits-0"][1].revision;
        version(truth, |stored| stored.kind == "update").revision = other;
    };
    says(reuse, "made both");
    says(|truth| truth.scene.born = 1_000_000, "outside of");
    says(|truth| truth.revision -= 1, "outside of");
}

#[test]
fn the_first_lower_bound_is_the_revision_of_the_scene() {
    says(|truth| truth.scene.floor = 1_000_000, "although revision 1000000 was returned");
}

#[test]
fn a_document_names_the_schema_version_that_checked_it() {
    says(|truth| version(truth, |stored| stored.schema.is_some()).schema = None, "but was checked against");
    let later = |truth: &mut Truth| {
        if let Some(schema) = &mut version(truth, |stored| stored.schema.is_some()).schema {
            schema.version += 1000;
        }
    };
    says(later, "which did not exist");
}

#[test]
fn a_rollback_names_its_source_version() {
    says(|truth| version(truth, |stored| stored.kind == "rollback").from = Some(1000), "from Some(1000)");
    says(|truth| version(truth, |stored| stored.kind == "update").from = Some(1), "with another document");
}

#[test]
fn changes_with_an_unknown_message_or_key_are_reported() {
    let stranger = |truth: &mut Truth| {
        version(truth, |stored| stored.kind == "update").message = "a stranger".to_owned();
    };
    says(stranger, "by no client");
    let moved = |truth: &mut Truth| {
        let versions = truth.keys.remove("hot.0").expect("a key");
        let others = truth.keys.insert("hot.1".to_owned(), versions).expect("the other key");
        truth.keys.insert("hot.0".to_owned(), others);
    };
    says(moved, "by no client");
}
