//! Faults of the workflows, the image and the manual's pipelines that would otherwise show only on GitHub.

use std::fs;
use std::path::PathBuf;
use testkit::workspace;

/// The first major version of each action that runs on Node 24. GitHub has retired Node 20.
const ACTIONS: &[(&str, u32)] = &[
    ("actions/checkout", 5),
    ("actions/download-artifact", 7),
    ("actions/setup-go", 6),
    ("actions/setup-python", 6),
    ("actions/upload-artifact", 6),
    ("mamba-org/setup-micromamba", 3),
];
/// The releases of Debian by name.
const DEBIAN: &[(&str, u32)] = &[("bookworm", 12), ("trixie", 13)];

fn read(path: &str) -> String {
    fs::read_to_string(workspace().join(path)).expect(path)
}

/// The values of a YAML key in the workflows and in the pages of the manual, each with its file.
fn values_of(key: &str) -> Vec<(PathBuf, String)> {
    let folders =
        [".github/workflows", "docs"].map(|folder| fs::read_dir(workspace().join(folder)).expect(folder));
    let files = folders.into_iter().flatten().map(|entry| entry.expect("an entry").path());

    let mut found = Vec::new();
    for file in files.filter(|file| file.extension().is_some_and(|kind| kind == "md" || kind == "yaml")) {
        for line in fs::read_to_string(&file).expect("a text").lines() {
            if let Some(value) = line.trim_start_matches([' ', '-']).strip_prefix(key) {
                found.push((file.clone(), value.trim().to_owned()));
            }
        }
    }
    assert!(!found.is_empty(), "no file has {key}");
    found
}

/// The rest of the first line that contains a text.
fn after(path: &str, start: &str) -> String {
    let text = read(path);
    text.lines().find_map(|line| line.split_once(start)).expect(start).1.to_owned()
}

#[test]
fn no_action_needs_a_retired_node() {
    for (file, used) in values_of("uses:").into_iter().filter(|(_, used)| !used.starts_with("./")) {
        let (action, major) = used.split_once("@v").expect("an action with a major version");
        let known = ACTIONS.iter().find(|(name, _)| *name == action);
        let (_, first) = known.unwrap_or_else(|| panic!("add {action} to ACTIONS"));
        assert!(major.parse::<u32>().expect("a number") >= *first, "{}: {used}", file.display());
    }
}

/// GitHub cancels a waiting run when another one joins its group.
#[test]
fn a_run_cannot_cancel_that_of_another_ref() {
    for (file, group) in values_of("concurrency:") {
        assert!(group.contains("github.ref"), "{}: {group}", file.display());
    }
}

#[test]
fn the_image_has_a_libc_that_its_binary_can_use() {
    let builder = after("deploy/Dockerfile", "ARG BUILD_IMAGE=");
    assert_eq!(after(".github/workflows/release.yaml", "container: "), builder);

    let (_, built_on) = DEBIAN.iter().find(|(name, _)| builder.ends_with(name)).expect("a known Debian");
    let base: u32 = after("deploy/Dockerfile", "distroless/cc-debian").parse().expect("a release of Debian");
    assert!(base >= *built_on, "built on Debian {built_on}, but run on {base}");
}

/// `scripts/release --check` refuses a binary of a clean commit once the checkout has a new file.
#[test]
fn git_ignores_what_a_release_writes() {
    let ignored = read(".gitignore");
    for written in ["__pycache__/", "/dist/", "target/"] {
        assert!(ignored.lines().any(|line| line == written), "{written}");
    }
}
