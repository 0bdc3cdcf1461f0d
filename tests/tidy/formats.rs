//! Old formats live in one place (ADR 0057). Other code neither asks which format is active nor which rules a stored
//! request has.

use crate::sources::rust_files;
use std::path::{Path, PathBuf};

/// The names by which code can tell formats apart, and the only places that may use each.
const PLACES: &[(&str, &[&str])] = &[
    (
        "active_version",
        &[
            // The old rules, the field itself, and the commands that set it.
            "domain/src/upgrade/",
            "domain/src/state/header.rs",
            "domain/src/state/evolve.rs",
            "domain/src/entities/cluster/",
            "domain/src/entities/mod.rs",
            // The activation, and the check that every member can decode a proposal.
            "application/src/cluster/",
            "application/src/commit/committer.rs",
            // The gate, and the refusal of newer data and of outdated members.
            "adapters/raft/src/",
            // The status of the cluster shows it.
            "adapters/http/src/convert/cluster.rs",
            "adapters/http/src/v1/cluster.rs",
            "api/src/cluster.rs",
            "tools/cli/src/noun/cluster.rs",
        ],
    ),
    ("has_cohort_rules", REQUEST_PLACES),
    ("rules_version", REQUEST_PLACES),
    (
        "needs_migration",
        &["domain/src/upgrade/", "domain/src/state/apply.rs", "adapters/raft/src/store/mod.rs"],
    ),
    ("_FORMAT_VERSION", &[]),
];

/// The old rules, and where a request is declared and stored.
const REQUEST_PLACES: &[&str] = &[
    "domain/src/upgrade/",
    "domain/src/entities/change/mod.rs",
    "domain/src/entities/change/submission.rs",
    "domain/src/entities/change/submit.rs",
];

/// Tests and their fakes make old data.
fn is_test(path: &Path) -> bool {
    path.iter().any(|part| ["tests", "tests.rs", "testing", "fixtures"].iter().any(|name| part == *name))
}

fn misplaced(files: &[(PathBuf, String)]) -> Vec<String> {
    let mut found = Vec::new();
    for (path, text) in files.iter().filter(|(path, _)| !is_test(path)) {
        for (name, places) in PLACES {
            let is_allowed = places.iter().any(|place| path.starts_with(Path::new("crates").join(place)));
            if !is_allowed && text.contains(name) {
                found.push(format!("{}: {name}", path.display()));
            }
        }
    }
    found
}

#[test]
fn only_the_upgrade_tells_formats_apart() {
    let found = misplaced(&rust_files("crates"));
    assert!(found.is_empty(), "ask a predicate of domain/src/upgrade/era.rs instead: {found:#?}");
}

#[test]
fn a_check_of_the_format_in_a_use_case_is_found() {
    let check = |path: &str| misplaced(&[(path.into(), "if header.active_version < 4 {".to_owned())]);
    assert_eq!(
        check("crates/application/src/webhooks/mod.rs"),
        ["crates/application/src/webhooks/mod.rs: active_version"]
    );
    assert_eq!(check("crates/domain/src/upgrade/era.rs"), [""; 0]);
}
