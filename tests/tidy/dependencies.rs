//! Dependencies point inward. The allow-list defines the architecture; changing it is an architectural
//! decision.

use crate::packages::{Graph, cargo, manifests, reachable, resolved, tree};
use std::collections::BTreeSet;

/// The crates of the workspace that each crate may depend on.
const INSIDE: &[(&str, &[&str])] = &[
    // The wire types know nothing of the server, so that clients can use them.
    ("guardian-api", &[]),
    // `flag-rules` only with the feature `flags`.
    ("guardian-client", &["flag-rules", "guardian-api", "user-files"]),
    (
        "guardian-toolkit",
        &["exact-json", "format-writers", "guardian-client", "operating-system", "user-files"],
    ),
    (
        "guardian-cli",
        &[
            "backup-files",
            "exact-json",
            "flag-rules",
            "guardian-client",
            "guardian-toolkit",
            "operating-system",
            "user-files",
        ],
    ),
    (
        "guardian-agent",
        &[
            "adapter-kubernetes",
            "exact-json",
            "guardian-client",
            "guardian-toolkit",
            "operating-system",
            "user-files",
        ],
    ),
    ("guardian-mcp", &["exact-json", "guardian-client", "guardian-toolkit"]),
    // This crate does not know the content of backups, so that servers and clients can use it.
    ("backup-files", &["backup-names"]),
    ("backup-names", &[]),
    ("limiter", &[]),
    // `planted` only with the feature `simulation`.
    ("domain", &["planted"]),
    // This crate is independent of Guardian.
    ("exact-json", &[]),
    // This crate is independent of Guardian too.
    ("user-files", &[]),
    // This crate is independent of Guardian too.
    ("operating-system", &[]),
    ("format-writers", &["exact-json"]),
    ("rollout-rules", &["domain"]),
    ("application", &["backup-names", "domain", "exact-json", "flag-rules", "rollout-rules"]),
    // This crate is independent of Guardian too.
    ("flag-rules", &["exact-json"]),
    // What the adapters `http` and `compat` know of each other.
    ("drop-in", &["application", "domain", "guardian-api"]),
    ("adapter-compat", &["application", "domain", "drop-in", "exact-json", "flag-rules", "format-writers"]),
    // `planted` only with the feature `simulation`.
    (
        "adapter-http",
        &["application", "domain", "drop-in", "exact-json", "guardian-api", "limiter", "planted"],
    ),
    ("adapter-backup", &["application", "backup-files", "domain"]),
    ("adapter-egress", &["application", "domain"]),
    ("adapter-kubernetes", &[]),
    ("adapter-pki", &["domain", "user-files"]),
    ("adapter-oidc", &["application", "domain"]),
    // `planted` only with the feature `simulation`.
    ("adapter-raft", &["application", "domain", "limiter", "operating-system", "planted"]),
    ("adapter-schema", &["application", "domain", "exact-json", "flag-rules", "limiter", "planted"]),
    ("adapter-security", &["application", "domain"]),
    ("adapter-sql", &["application", "domain", "limiter"]),
    ("adapter-system", &["application", "domain"]),
    ("adapter-telemetry", &["operating-system"]),
    // The crates of `server` may know several adapters. No adapter knows them.
    (
        "guardian-settings",
        &[
            "adapter-backup",
            "adapter-egress",
            "adapter-oidc",
            "adapter-pki",
            "adapter-raft",
            "adapter-security",
            "adapter-sql",
            "adapter-system",
            "adapter-telemetry",
            "application",
            "backup-files",
            "domain",
            "user-files",
        ],
    ),
    (
        "guardian-monitoring",
        &[
            "adapter-http",
            "adapter-pki",
            "adapter-raft",
            "adapter-schema",
            "adapter-security",
            "adapter-sql",
            "adapter-system",
            "adapter-telemetry",
            "application",
            "domain",
            "guardian-settings",
            "limiter",
        ],
    ),
    (
        "guardian-admin",
        &[
            "adapter-backup",
            "adapter-kubernetes",
            "adapter-pki",
            "adapter-raft",
            "adapter-schema",
            "adapter-security",
            "adapter-sql",
            "adapter-system",
            "application",
            "backup-files",
            "domain",
            "guardian-client",
            "guardian-settings",
            "guardian-toolkit",
            "operating-system",
            "user-files",
        ],
    ),
    (
        "guardian",
        &[
            "adapter-compat",
            "adapter-egress",
            "adapter-http",
            "adapter-oidc",
            "adapter-pki",
            "adapter-raft",
            "adapter-schema",
            "adapter-security",
            "adapter-sql",
            "adapter-system",
            "adapter-telemetry",
            "application",
            "domain",
            "guardian-admin",
            "guardian-agent",
            "guardian-cli",
            "guardian-mcp",
            "guardian-monitoring",
            "guardian-settings",
            "limiter",
            "operating-system",
        ],
    ),
    // `e2e` contains only tests, whose dependencies are not restricted.
    ("e2e", &[]),
    ("faults", &["proof", "testkit"]),
    ("fleet-sim", &["application", "domain", "rollout-rules"]),
    ("planted", &[]),
    ("postgres-fixture", &["testkit"]),
    ("proof", &[]),
    ("testkit", &[]),
    (
        "sim",
        &[
            "adapter-http",
            "adapter-raft",
            "adapter-schema",
            "adapter-security",
            "adapter-system",
            "application",
            "domain",
            "adapter-pki",
            "backup-names",
            "planted",
            "proof",
        ],
    ),
    // Only lists features; see its manifest.
    (
        "unify",
        &[
            "adapter-http",
            "adapter-raft",
            "adapter-schema",
            "application",
            "domain",
            "guardian",
            "guardian-client",
            "operating-system",
        ],
    ),
    // The program with an allocator that counts.
    ("allocations", &["guardian"]),
    // The load generator, and probes of single parts of the write path.
    ("bench", &["guardian-api", "testkit"]),
    // The fuzzer's library does not depend on the fuzzed code. Its targets do, but they are tests, whose
    // dependencies are not restricted.
    ("fuzz", &[]),
    // The generator of openapi.yaml, and the sources of `guardian-api` with their schemas.
    ("openapi", &["domain", "guardian-api-schemas"]),
    ("guardian-api-schemas", &[]),
];

/// The external crates that the inner crates may depend on.
const OUTSIDE: &[(&str, &[&str])] = &[
    ("guardian-api", &["secrecy", "serde", "serde_json"]),
    (
        "guardian-client",
        &[
            "arc-swap",
            "aws-lc-rs",
            "axum",
            "backon",
            "base64",
            "foldhash",
            "futures-util",
            "http",
            "http-body",
            "nix",
            "open-feature",
            "parking_lot",
            "percent-encoding",
            "pin-project-lite",
            "reqwest",
            "serde",
            "serde_json",
            "sse-stream",
            "thiserror",
            "thread_local",
            "tokio",
            "tower",
            "tracing",
            "tracing-subscriber",
            "uuid",
        ],
    ),
    (
        "domain",
        &[
            "arcstr",
            "hex",
            "imbl",
            "ipnet",
            "serde",
            "serde_json",
            "sha2",
            "smallvec",
            "thiserror",
            "time",
            "unicode-normalization",
        ],
    ),
    ("rollout-rules", &["serde"]),
    ("exact-json", &["memchr", "serde", "serde_json", "similar", "thiserror"]),
    (
        "application",
        &[
            "async-trait",
            "bytes",
            "futures",
            "hex",
            "memchr",
            "parking_lot",
            "secrecy",
            "serde",
            "serde_json",
            "sha2",
            "similar",
            "thiserror",
            "tokio",
            "tracing",
        ],
    ),
];

fn allowed(list: &[(&str, &[&str])], package: &str) -> Option<BTreeSet<String>> {
    let (_, names) = list.iter().find(|(name, _)| *name == package)?;
    Some(names.iter().map(|name| (*name).to_owned()).collect())
}

/// Every edge that the lists do not allow.
fn forbidden(graph: &Graph) -> Vec<String> {
    let mut found = Vec::new();
    for (package, used) in graph {
        let Some(inside) = allowed(INSIDE, package) else {
            found.push(format!("{package} is not in the list"));
            continue;
        };
        let outside = allowed(OUTSIDE, package);
        for name in used {
            let fine = if graph.contains_key(name) {
                inside.contains(name)
            } else {
                outside.as_ref().is_none_or(|outside| outside.contains(name))
            };
            if !fine {
                found.push(format!("{package} -> {name}"));
            }
        }
    }
    found
}

#[test]
fn dependencies_point_inward() {
    let found = forbidden(&manifests());
    assert!(found.is_empty(), "not allowed: {found:#?}");
}

#[test]
fn transitive_dependencies_point_inward_too() {
    let members: BTreeSet<String> = manifests().into_keys().collect();
    let graph = resolved();
    assert!(reachable(&graph, "guardian-cli").contains("guardian-api"), "indirect dependencies are missing");
    for (package, _) in INSIDE {
        let inside = allowed(INSIDE, package).expect("the crate is in the list");
        // The dependencies of allowed crates are allowed too.
        let mut through = inside.clone();
        loop {
            let more: BTreeSet<String> =
                through.iter().flat_map(|name| allowed(INSIDE, name).unwrap_or_default()).collect();
            if more.is_subset(&through) {
                break;
            }
            through.extend(more);
        }
        let built_with = reachable(&graph, package);
        let extra: Vec<_> =
            built_with.iter().filter(|name| members.contains(*name) && !through.contains(*name)).collect();
        assert!(extra.is_empty(), "{package} is built with {extra:?}");
    }
}

/// Maximum number of crates that the client depends on. Most of them come from `reqwest`, `rustls` and `tokio`.
const CLIENT_TREE_MAX: usize = 110;

#[test]
fn the_client_is_a_small_dependency() {
    let built_with = tree("guardian-client");
    assert!(built_with.contains("reqwest"), "cargo tree lists no reqwest");
    assert!(built_with.len() <= CLIENT_TREE_MAX, "{} packages: {built_with:?}", built_with.len());
    for name in
        ["ring", "native-tls", "utoipa", "granit-parser", "open-feature", "axum", "tracing-subscriber"]
    {
        assert!(!built_with.contains(name), "guardian-client is built with {name}");
    }
}

#[test]
fn the_program_has_no_planted_faults() {
    let built_with = tree("guardian");
    assert!(built_with.contains("adapter-raft"), "cargo tree lists no adapter-raft");
    for name in ["open-feature", "planted", "unify"] {
        assert!(!built_with.contains(name), "guardian is built with {name}");
    }
}

#[test]
fn the_program_and_the_tests_share_one_build() {
    let packages = |selection: &str, edges: &str| -> BTreeSet<String> {
        let text = cargo(&["tree", selection, "--edges", edges, "--prefix", "none", "--format", "{p} [{f}]"]);
        text.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
    };
    let quick = packages("--package=unify", "normal,build");
    let tested = packages("--workspace", "normal,build,dev");
    assert!(quick.iter().any(|line| line.starts_with("tokio ")), "cargo tree lists no tokio");
    let twice: Vec<_> = quick.difference(&tested).collect();
    assert!(twice.is_empty(), "add the features that tests enable to the package unify: {twice:#?}");
}

#[test]
fn only_one_crate_names_each_technology() {
    let graph = manifests();
    for (technology, owners) in [
        ("openraft", &["adapter-raft", "sim"][..]),
        ("redb", &["adapter-raft", "sim"]),
        ("raft-log", &["adapter-raft"]),
        // adapter-telemetry: OTLP over gRPC.
        ("tonic", &["adapter-raft", "adapter-telemetry", "bench", "unify"]),
        ("utoipa", &["guardian-api-schemas", "openapi"]),
        // The drop-in endpoints build responses of the HTTP server (ADR 0034). The client has it as a feature.
        ("axum", &["adapter-compat", "adapter-http", "drop-in", "guardian-client", "sim", "unify"]),
        // guardian-settings: checks settings against their declaration.
        ("jsonschema", &["adapter-schema", "guardian-settings", "testkit"]),
        // operating-system: the metrics of the process, for both.
        ("prometheus", &["adapter-telemetry", "guardian-agent", "operating-system"]),
        ("rmcp", &["guardian-mcp"]),
        ("opentelemetry", &["adapter-telemetry"]),
        ("sqlx", &["adapter-sql"]),
        ("age", &["backup-files"]),
        ("object_store", &["backup-files"]),
        ("jsonwebtoken", &["adapter-oidc", "adapter-security"]),
        ("bcrypt", &["adapter-security"]),
        ("totp-rs", &["adapter-security"]),
    ] {
        let users: Vec<_> =
            graph.iter().filter(|(_, used)| used.contains(technology)).map(|(name, _)| name).collect();
        assert!(
            users.iter().all(|user| owners.contains(&user.as_str())),
            "{technology} is used by {users:?}"
        );
    }
}

/// Adds an edge to the real graph; the check must name it.
fn check_provoked(package: &str, extra: &str, complaint: &str) {
    let mut graph = manifests();
    graph.entry(package.to_owned()).or_default().insert(extra.to_owned());
    assert_eq!(forbidden(&graph), [complaint], "{package} -> {extra}");
}

#[test]
fn a_wrong_edge_is_reported() {
    check_provoked("guardian-api", "domain", "guardian-api -> domain");
    check_provoked("guardian-api", "tokio", "guardian-api -> tokio");
    check_provoked("guardian-agent", "guardian-cli", "guardian-agent -> guardian-cli");
    check_provoked("domain", "application", "domain -> application");
    check_provoked("application", "adapter-raft", "application -> adapter-raft");
    check_provoked("adapter-http", "adapter-raft", "adapter-http -> adapter-raft");
    check_provoked("adapter-telemetry", "domain", "adapter-telemetry -> domain");
    check_provoked("domain", "openraft", "domain -> openraft");
    check_provoked("application", "axum", "application -> axum");
    check_provoked("newcomer", "serde", "newcomer is not in the list");
}
