//! The documentation names only files that exist.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use testkit::workspace;

/// Texts that look like paths of the repository, but are not: a media type, the program in a release archive, and files
/// that an example creates.
const ELSEWHERE: &[&str] = &["application/json", "bin/guardian", "deploy/cluster"];
/// The folders in which a path may begin.
const ROOTS: &[&str] = &["", "crates/", "crates/libs/", "crates/server/", "crates/tools/"];
/// Folders that are not part of the repository.
const SKIPPED: &[&str] = &[".git", "target", "node_modules", "guardian-dev"];

/// The paths of all files and folders.
fn entries() -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut open = vec![String::new()];
    while let Some(folder) = open.pop() {
        for entry in fs::read_dir(workspace().join(&folder)).expect("a folder can be read") {
            let entry = entry.expect("an entry");
            let name = entry.file_name().to_string_lossy().into_owned();
            if SKIPPED.contains(&name.as_str()) {
                continue;
            }
            let path = if folder.is_empty() { name } else { format!("{folder}/{name}") };
            if entry.file_type().expect("a type").is_dir() {
                open.push(path.clone());
            }
            found.insert(path);
        }
    }
    found
}

fn has_extension(path: &str, extension: &str) -> bool {
    Path::new(path).extension().is_some_and(|found| found == extension)
}

/// Whether a text in backticks is a path: it ends with `.rs`, or begins with a folder in one of the [`ROOTS`].
fn is_path(text: &str, entries: &BTreeSet<String>) -> bool {
    let first = text.split_once('/').map(|(first, _)| first);
    text.chars().all(|c| c.is_ascii_alphanumeric() || "./_*-".contains(c))
        && (has_extension(text, "rs")
            || first
                .is_some_and(|first| ROOTS.iter().any(|root| entries.contains(&format!("{root}{first}")))))
}

/// Whether a file or a folder has this path, or ends with it. `*` stands for any part of a name.
fn exists(path: &str, entries: &BTreeSet<String>) -> bool {
    let fits = |(name, wanted): (&str, &str)| match wanted.split_once('*') {
        Some((start, end)) => name.strip_prefix(start).is_some_and(|rest| rest.ends_with(end)),
        None => name == wanted,
    };
    let length = path.split('/').count();
    entries
        .iter()
        .any(|entry| entry.split('/').count() >= length && entry.rsplit('/').zip(path.rsplit('/')).all(fits))
}

/// The paths in backticks that do not exist, with their lines.
fn missing(document: &str, text: &str, entries: &BTreeSet<String>) -> Vec<String> {
    let mut found = Vec::new();
    for (at, line) in text.lines().enumerate() {
        for quoted in line.split('`').skip(1).step_by(2) {
            let path = quoted.trim_start_matches("./").trim_end_matches('/');
            let elsewhere = ELSEWHERE.iter().any(|known| path.starts_with(known));
            if is_path(path, entries) && !elsewhere && !exists(path, entries) {
                found.push(format!("{document}:{}: {path}", at + 1));
            }
        }
    }
    found
}

#[test]
fn every_path_in_the_documentation_exists() {
    let entries = entries();
    // The changelog also names files of earlier versions.
    let documents = entries.iter().filter(|path| has_extension(path, "md") && *path != "CHANGELOG.md");
    let found = documents.flat_map(|path| {
        let text = fs::read_to_string(workspace().join(path)).expect("a document is text");
        missing(path, &text, &entries)
    });
    assert_eq!(found.collect::<Vec<_>>(), Vec::<String>::new());
}

#[test]
fn missing_paths_are_found() {
    let entries = ["crates", "crates/domain", "crates/domain/src", "crates/domain/src/name.rs", "docs"];
    let entries: BTreeSet<String> = entries.map(str::to_owned).into();
    let check =
        |text: &str, expected: &[&str]| assert_eq!(missing("a.md", text, &entries), expected, "{text}");
    check("See `domain/src/name.rs`, `name.rs`, `domain/src/`, `crates/domain/src/*.rs` and `./docs`.", &[]);
    check("`domain/src/names.rs`", &["a.md:1: domain/src/names.rs"]);
    check("\n`other.rs` and `docs/x`", &["a.md:2: other.rs", "a.md:2: docs/x"]);
    check("`/api/v1/projects`, `app/port`, `domain/src/name.rs --flag`, docs/x", &[]);
}
