//! Released migrations, fixtures and data are never edited or deleted.
//!
//! `LIST` has their checksums, in the format of `sha256sum`. In a clone with history, the list itself may only grow.

use domain::{Digest, FORMAT_VERSION_MAX};
use std::collections::BTreeMap;
use std::fs;
use std::process::Command;
use testkit::workspace;

const LIST: &str = "tests/released/frozen.sha256";

/// Checksums by path. If a path has several lines, the first counts.
fn checksums<'a>(lines: impl Iterator<Item = &'a str>) -> BTreeMap<&'a str, &'a str> {
    let mut found = BTreeMap::new();
    for line in lines {
        let (checksum, path) =
            line.split_once("  ").unwrap_or_else(|| panic!("{LIST}: invalid line {line:?}"));
        found.entry(path).or_insert(checksum);
    }
    found
}

fn list() -> String {
    fs::read_to_string(workspace().join(LIST)).expect("the list exists")
}

/// The paths whose checksum, as `now` gives it, is another one or is missing.
fn changed<'a>(frozen: &BTreeMap<&'a str, &str>, now: impl Fn(&str) -> Option<String>) -> Vec<&'a str> {
    frozen
        .iter()
        .filter(|(path, checksum)| now(path).as_deref() != Some(**checksum))
        .map(|(path, _)| *path)
        .collect()
}

/// The paths of the files in a folder, sorted.
fn files(folder: &str) -> Vec<String> {
    let entries = fs::read_dir(workspace().join(folder)).expect("a folder can be read");
    let mut paths: Vec<_> =
        entries.map(|entry| format!("{folder}/{}", entry.expect("an entry").file_name().display())).collect();
    paths.sort();
    paths
}

#[test]
fn released_files_are_unchanged() {
    let list = list();
    let checksum = |path: &str| Some(Digest::of(&[&fs::read(workspace().join(path)).ok()?]).to_string());
    let found = changed(&checksums(list.lines()), checksum);
    assert!(found.is_empty(), "released files were edited or deleted; add new files instead: {found:#?}");
}

#[test]
fn released_data_and_the_migrations_of_closed_formats_are_listed() {
    let open = format!("_format_{FORMAT_VERSION_MAX}.sql");
    let mut released =
        ["tests/released/chains", "tests/released/data", "migrations/postgres", "migrations/sqlite"]
            .map(files)
            .concat();
    released.retain(|path| !path.ends_with(&open));

    let list = list();
    let listed = checksums(list.lines());
    released.retain(|path| !listed.contains_key(path.as_str()));
    assert!(released.is_empty(), "append the output of sha256sum to {LIST}: {released:#?}");
}

/// Without a history, as in a source archive, there are no earlier lists to compare.
#[test]
fn the_list_keeps_every_checksum_that_was_committed() {
    let mut patches = String::new();
    if workspace().join(".git").exists() {
        let mut log = Command::new("git");
        log.args(["log", "--reverse", "--patch", "--no-color", "--format=", "--", LIST])
            .current_dir(workspace());
        let output = log.output().expect("git can be run");
        assert!(output.status.success(), "git log: {}", String::from_utf8_lossy(&output.stderr));
        patches = String::from_utf8(output.stdout).expect("text");
    }
    let added =
        patches.lines().filter_map(|line| line.strip_prefix('+')).filter(|line| !line.starts_with("++"));
    let list = list();
    let listed = checksums(list.lines());
    let found = changed(&checksums(added), |path| listed.get(path).map(ToString::to_string));
    assert!(found.is_empty(), "lines of {LIST} were edited or deleted: {found:#?}");
}

#[test]
fn edited_and_deleted_files_are_found() {
    let frozen = checksums(["1  deleted", "2  edited", "9  edited", "3  same"].into_iter());
    let now = checksums(["9  edited", "3  same", "4  new"].into_iter());
    assert_eq!(changed(&frozen, |path| now.get(path).map(ToString::to_string)), ["deleted", "edited"]);
}
