//! Rules for source files: a header, one style of module file, no domain types on the wire.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use testkit::workspace;

/// Every Rust file of the project below a folder, with its text.
pub fn rust_files(below: &str) -> Vec<(PathBuf, String)> {
    let mut found = Vec::new();
    collect(&workspace().join(below), &mut found);
    assert!(!found.is_empty(), "there are no sources below {below}");
    found.sort();
    found
}

fn collect(folder: &Path, found: &mut Vec<(PathBuf, String)>) {
    for entry in fs::read_dir(folder).expect("a folder can be read") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            // `proto` contains generated code.
            if path.file_name().is_some_and(|name| name != "target" && name != "proto") {
                collect(&path, found);
            }
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = fs::read_to_string(&path).expect("a source is text");
            let short = path.strip_prefix(workspace()).expect("it is in the workspace").to_owned();
            found.push((short, text));
        }
    }
}

fn all() -> Vec<(PathBuf, String)> {
    [rust_files("crates"), rust_files("tests")].concat()
}

fn without_header(files: &[(PathBuf, String)]) -> Vec<&PathBuf> {
    let has = |text: &str| text.lines().next().is_some_and(|line| line.starts_with("//! ") && line.len() > 8);
    files.iter().filter(|(_, text)| !has(text)).map(|(path, _)| path).collect()
}

/// The files `x.rs` that have sources in a folder `x` beside them.
fn beside_their_folder(files: &[(PathBuf, String)]) -> Vec<&PathBuf> {
    let folders: BTreeSet<&Path> = files.iter().flat_map(|(path, _)| path.ancestors()).collect();
    let paths = files.iter().map(|(path, _)| path);
    paths.filter(|path| folders.contains(path.with_extension("").as_path())).collect()
}

/// The files of the HTTP adapter whose `json!` takes only literals, numbers and strings.
const WITH_UNTYPED_JSON: [&str; 1] = ["problem/map.rs"];

/// The places where `json!` builds a value, because it accepts domain types too. `Reply::json` checks typed bodies.
fn untyped_json(files: &[(PathBuf, String)]) -> Vec<String> {
    let mut found = Vec::new();
    for (path, text) in
        files.iter().filter(|(path, _)| !WITH_UNTYPED_JSON.iter().any(|end| path.ends_with(end)))
    {
        for (at, line) in text.lines().enumerate() {
            let is_attribute = line.contains("example = json!(") || line.contains("\"x-handling\" = json!(");
            if line.contains("json!(") && !is_attribute {
                found.push(format!("{}:{}", path.display(), at + 1));
            }
        }
    }
    found
}

/// Files whose unit tests would never run, because their library has `test = false`.
fn without_test_run(files: &[(PathBuf, String)]) -> Vec<&PathBuf> {
    let is_left_out = |path: &Path| {
        let mut folders = path.ancestors().map(|folder| workspace().join(folder).join("Cargo.toml"));
        let manifest = folders.find_map(|file| fs::read_to_string(file).ok()).unwrap_or_default();
        let is_off = |header: &str| {
            let mut tables = manifest.split("\n[").filter(|table| table.starts_with(header));
            tables.next().is_some_and(|table| table.lines().any(|line| line == "test = false"))
        };
        is_off("lib]") || (!manifest.contains("\n[lib]") && is_off("[bin]]"))
    };
    let with_tests = files.iter().filter(|(path, text)| {
        path.components().any(|part| part.as_os_str() == "src") && text.contains("#[cfg(test)]")
    });
    with_tests.map(|(path, _)| path).filter(|path| is_left_out(path)).collect()
}

fn example(text: &str) -> Vec<(PathBuf, String)> {
    vec![(PathBuf::from("example.rs"), text.to_owned())]
}

#[test]
fn every_file_has_a_header() {
    let files = all();
    let example = example("use std::fmt;\n");
    assert_eq!(without_header(&files), Vec::<&PathBuf>::new());
    assert_eq!(without_header(&example).len(), 1, "the check can fail");
}

#[test]
fn a_module_with_a_folder_is_its_mod_file() {
    let example = ["a.rs", "a/b/mod.rs", "a/b/c.rs"].map(|path| (PathBuf::from(path), String::new()));
    assert_eq!(beside_their_folder(&example), [Path::new("a.rs")], "the check can fail");
    assert_eq!(beside_their_folder(&all()), Vec::<&PathBuf>::new(), "move x.rs to x/mod.rs");
}

#[test]
fn no_domain_type_is_serialised_for_clients() {
    assert_eq!(untyped_json(&rust_files("crates/adapters/http/src")), Vec::<String>::new());
    assert_eq!(untyped_json(&example("let shown = json!(project.quotas);\n")), ["example.rs:1"]);
}

#[test]
fn every_unit_test_is_run() {
    assert_eq!(without_test_run(&all()), Vec::<&PathBuf>::new());
    let examples = ["tests/support/kit", "crates/adapters/drop-in", "tests/sim"]
        .map(|folder| (Path::new(folder).join("src/example.rs"), "#[cfg(test)]\nmod tests {\n".to_owned()));
    assert_eq!(without_test_run(&examples).len(), 3, "the check can fail");
}

/// The profile of the tests has no debug assertions, so these macros would check nothing.
#[test]
fn no_assertion_is_only_for_debug_builds() {
    let is_off = |line: &str| line.trim_start().starts_with("debug_assert");
    let found: Vec<_> =
        all().into_iter().filter(|(_, text)| text.lines().any(is_off)).map(|(path, _)| path).collect();
    assert_eq!(found, Vec::<PathBuf>::new(), "use assert");
    assert!(is_off("    debug_assert_eq!(a, b);"), "the check can fail");
}
