//! No two crates have a type or trait of the same name, so a search for a name finds one type.

use crate::sources::rust_files;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Names that every crate may use.
const IDIOMATIC: &[&str] = &["Error", "Result"];
/// The file that exports the domain's types. Macros declare many of them, so the test reads their names from the
/// exports.
const DOMAIN_EXPORTS: &str = "crates/domain/src/lib.rs";
/// The folders of a crate that contain sources.
const SOURCE_FOLDERS: &[&str] = &["benches", "examples", "src", "tests"];

/// The folder of the crate that a file belongs to.
fn crate_of(path: &Path) -> PathBuf {
    path.iter().take_while(|part| !part.to_str().is_some_and(|name| SOURCE_FOLDERS.contains(&name))).collect()
}

/// Whether a file contains only tests or their helpers.
fn is_test(path: &Path) -> bool {
    path.with_extension("").iter().any(|part| part.to_str().is_some_and(|name| name.contains("test")))
}

/// The type names that one line of a file declares. Types inside of functions and of test modules are indented, and
/// do not count.
fn type_names<'a>(path: &Path, line: &'a str) -> Vec<&'a str> {
    let code = line.split_once("//").map_or(line, |(code, _)| code);
    let visibilities = ["pub ", "pub(crate) ", "pub(super) "];
    let code = visibilities.iter().find_map(|visibility| code.strip_prefix(visibility)).unwrap_or(code);
    let words: Vec<&str> = code.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').collect();
    let mut names = match words.as_slice() {
        ["struct" | "enum" | "trait" | "type", name, ..] => vec![*name],
        all if path == Path::new(DOMAIN_EXPORTS) => all.to_vec(),
        _ => Vec::new(),
    };
    names.retain(|name| name.starts_with(char::is_uppercase) && !IDIOMATIC.contains(name));
    names
}

/// The names that several crates declare, with these crates.
fn duplicates(files: &[(PathBuf, String)]) -> BTreeMap<&str, BTreeSet<PathBuf>> {
    let mut owners: BTreeMap<&str, BTreeSet<PathBuf>> = BTreeMap::new();
    for (path, text) in files {
        for name in text.lines().flat_map(|line| type_names(path, line)) {
            owners.entry(name).or_default().insert(crate_of(path));
        }
    }
    owners.retain(|_, crates| crates.len() > 1);
    owners
}

#[test]
fn type_names_are_unique_across_crates() {
    let mut files = rust_files("crates");
    files.retain(|(path, _)| !is_test(path));
    let found = duplicates(&files);
    assert!(found.is_empty(), "rename the type that is used less: {found:#?}");
}

/// Checks whether a file is refused, given that the crate `a` declares `Limit` and `Error`.
fn check(path: &str, text: &str, refused: bool) {
    let files = [
        (PathBuf::from("crates/a/src/lib.rs"), "pub struct Limit;\npub enum Error {}".to_owned()),
        (PathBuf::from(path), text.to_owned()),
    ];
    assert_eq!(!duplicates(&files).is_empty(), refused, "{path}: {text}");
}

#[test]
fn only_names_of_other_crates_are_refused() {
    check("crates/b/src/lib.rs", "pub enum Limit {}", true);
    check("crates/b/src/lib.rs", "trait Limit<T> {}", true);
    check(DOMAIN_EXPORTS, "pub use number::{Limit, Version};", true);
    check("crates/b/src/lib.rs", "pub(crate) struct Limit;", true);
    check("crates/b/src/lib.rs", "    type Limit = u64;", false);
    check("crates/b/src/lib.rs", "pub struct Limits;", false);
    check("crates/b/src/lib.rs", "pub struct Error;", false);
    check("crates/a/src/other.rs", "pub struct Limit;", false);
}
