//! The modules of `application` form layers. The order in this file is the architecture, which ARCHITECTURE.md explains.

use crate::imports::{Crate, crates, example, module};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The lowest first. A module may use only the modules on earlier lines.
const ORDER: &[&[&str]] = &[
    // Basics.
    &["debug", "jobs", "layer_ref", "project_cache"],
    &["ports"],
    &["error"],
    &["request"],
    // State.
    &["documents", "node_ports"],
    &["layers"],
    &["edits", "replica"],
    &["commit"],
    // Shared services.
    &["last_use"],
    &["candidates", "change_warnings", "fleet", "identity"],
    &["exchange", "secrets"],
    &["cohorts"],
    // The way of a write.
    &["checks"],
    &["write"],
    // Use cases.
    &["api_keys", "backups", "cluster", "drop_in", "overview", "warnings", "watch", "webhooks"],
    &["configs", "contracts", "enrolment", "housekeeping", "offboarding", "projects", "schemas"],
    &["key_rotation", "transactions"],
    &["plans", "review"],
    &["rollouts", "transfer"],
    // Wiring.
    &["services"],
    &["testing"],
];

/// The paths that lead upward, sideways, or through the root of the crate.
fn misdirected_imports(files: &[(PathBuf, String)], order: &[&[&str]]) -> Vec<String> {
    let line = |name: &String| order.iter().position(|names| names.contains(&name.as_str()));
    let misdirected = |(from, path): (&Vec<String>, Vec<String>)| {
        let (own, other) = from.first().zip(path.first())?;
        let is_allowed = own == other || line(other).is_some_and(|other| Some(other) < line(own));
        (!is_allowed).then(|| format!("{} uses {}", from.join("::"), path.join("::")))
    };
    Crate::new(files).written_paths().filter_map(misdirected).collect()
}

/// The types that get methods in another top-level module. A lower module could call those without any import.
fn foreign_methods(files: &[(PathBuf, String)]) -> Vec<String> {
    let name = |text: &str| text.chars().take_while(char::is_ascii_alphanumeric).collect::<String>();
    let mut declared = BTreeSet::new();
    let mut extended = BTreeMap::new();
    for (path, text) in files {
        let top = module(path).first().cloned();
        for line in text.lines() {
            if let Some((_, rest)) = line.split_once("struct ").or(line.split_once("enum ")) {
                declared.insert((top.clone(), name(rest)));
            } else if line.starts_with("impl")
                && line.ends_with('{')
                && !line.contains(" for ")
                && let Some(rest) = line.strip_prefix("impl ").or(line.split_once("> ").map(|(_, rest)| rest))
            {
                extended.insert((top.clone(), name(rest)), path);
            }
        }
    }
    extended.retain(|key, _| !declared.contains(key));
    extended.iter().map(|((_, name), path)| format!("{} extends {name}", path.display())).collect()
}

#[test]
fn the_modules_of_application_form_layers() {
    let files = &crates()[Path::new("crates/application")];
    let found: BTreeSet<String> =
        files.iter().filter_map(|(path, _)| module(path).first().cloned()).collect();
    assert_eq!(found, ORDER.concat().into_iter().map(str::to_owned).collect(), "every module has a place");
    assert_eq!(misdirected_imports(files, ORDER), Vec::<String>::new());
    assert_eq!(foreign_methods(files), Vec::<String>::new());
}

#[test]
fn every_way_around_the_layers_is_found() {
    let files = example(&[
        ("lib.rs", "mod low; mod left; mod right; pub use low::Low;"),
        ("low/mod.rs", "pub struct Low<T>(T);\npub use crate::left::Left;"),
        ("low/inner.rs", "use super::super::right::Right;\nimpl<T> Low<T> {\n}"),
        ("left.rs", "use crate::low::Low; fn f() { crate::right::g() }\nimpl<T> Low<T> {\n}"),
        ("right.rs", "use crate::Low;\nimpl Clone for Low<u8> {\n}"),
    ]);
    assert_eq!(
        misdirected_imports(&files, &[&["low"], &["left", "right"]]),
        ["left uses right::g", "low uses left::Left", "low::inner uses right::Right", "right uses Low"]
    );
    assert_eq!(foreign_methods(&files), ["left.rs extends Low"]);
}
