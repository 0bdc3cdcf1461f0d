//! The code of the inner crates (`domain`, `rollout-rules`, `application`) names no technology, so it needs no change
//! when a technology is replaced. Comments may name technologies.

use crate::sources::rust_files;
use std::path::PathBuf;

const WORDS: &[&str] = &[
    "axum",
    "docker",
    "etcd",
    "grpc",
    "http",
    "https",
    "hyper",
    "jsonschema",
    "kubernetes",
    "mtls",
    "openapi",
    "openraft",
    "postgres",
    "postgresql",
    "prometheus",
    "protobuf",
    "prost",
    "raft",
    "redb",
    "reqwest",
    "rustls",
    "sql",
    "sqlite",
    "sqlx",
    "tls",
    "tokio",
    "tonic",
    "tower",
    "utoipa",
];

/// Technologies that the inner crates may name, and where.
///
/// Asynchronous tests need a runtime; production code of the inner crates does not.
const EXCEPTIONS: &[(&str, &str)] = &[
    ("crates/application/tests/", "tokio"),
    // Reports have a signal of this name.
    ("crates/rollout-rules/src/observations/calls.rs", "http"),
    // These fakes contain URLs with this scheme.
    ("crates/application/src/testing/node.rs", "http"),
    ("crates/application/src/testing/identity/provider.rs", "https"),
    ("crates/application/tests/identity/external.rs", "https"),
    ("crates/application/src/testing/endpoints.rs", "https"),
    ("crates/application/tests/use_cases/webhooks.rs", "https"),
    ("crates/application/tests/use_cases/harm/webhooks.rs", "https"),
];

/// The line without its comment. A `//` inside a string, as in `"https://…"`, is mistaken for the start of a
/// comment, so only the text before it is checked.
fn code(line: &str) -> &str {
    line.split_once("//").map_or(line, |(code, _)| code)
}

/// The text in lower case, with a space before each word of a name such as `RaftNode`.
fn lower_case_words(text: &str) -> String {
    let mut lower = String::new();
    for (previous, letter) in std::iter::once(' ').chain(text.chars()).zip(text.chars()) {
        if letter.is_ascii_uppercase() && previous.is_ascii_lowercase() {
            lower.push(' ');
        }
        lower.push(letter.to_ascii_lowercase());
    }
    lower
}

fn technologies(files: &[(PathBuf, String)]) -> Vec<String> {
    let mut found = Vec::new();
    for (path, text) in files {
        for (at, line) in text.lines().enumerate() {
            let lower = lower_case_words(code(line));
            let words = lower.split(|c: char| !c.is_ascii_alphanumeric());
            for word in words.filter(|word| WORDS.contains(word)) {
                let name = path.to_string_lossy();
                let excepted =
                    EXCEPTIONS.iter().any(|(place, excepted)| name.starts_with(place) && *excepted == word);
                if !excepted {
                    found.push(format!("{name}:{}: {word}", at + 1));
                }
            }
        }
    }
    found
}

#[test]
fn the_inner_crates_name_no_technology() {
    let files = ["crates/domain", "crates/rollout-rules", "crates/application"].map(rust_files).concat();
    let found = technologies(&files);
    assert!(found.is_empty(), "{found:#?}");
}

/// Asserts whether a line that names a technology is reported.
fn check(line: &str, reported: bool) {
    let found = technologies(&[(PathBuf::from("crates/domain/src/example.rs"), line.to_owned())]);
    assert_eq!(!found.is_empty(), reported, "{line}: {found:?}");
}

#[test]
fn technologies_are_reported_in_code_only() {
    check("use tokio::sync::Mutex;", true);
    check("// Later this goes to PostgreSQL.", false);
    check("/// The HTTP status.", false);
    check("let raft = 1; // an explanation", true);
    check("let http_status = 200;", true);
    check("struct SqlStore;", true);
    check("use openraft::Config;", true);
    check("let craft = draft(rest);", false);
}
