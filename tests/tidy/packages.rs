//! The dependencies between packages, as Cargo reports them.

use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;
use testkit::workspace;

pub type Graph = BTreeMap<String, BTreeSet<String>>;

/// The normal dependencies of every crate of the workspace, as their manifests say.
pub fn manifests() -> Graph {
    let text = cargo(&["metadata", "--format-version", "1", "--no-deps"]);
    let metadata: Value = serde_json::from_str(&text).expect("cargo metadata is JSON");
    let packages = metadata["packages"].as_array().expect("packages").iter();
    let name = |value: &Value| value["name"].as_str().expect("a name").to_owned();
    packages
        .map(|package| {
            let all = package["dependencies"].as_array().expect("dependencies").iter();
            let normal = all.filter(|dependency| dependency["kind"].is_null()).map(name).collect();
            (name(package), normal)
        })
        .collect()
}

/// All direct and transitive dependencies of a crate.
pub fn tree(package: &str) -> BTreeSet<String> {
    let text = cargo(&["tree", "--package", package, "--edges", "normal", "--prefix", "none"]);
    let name = |line: &str| line.split(' ').next().unwrap_or_default().to_owned();
    text.lines().map(name).filter(|name| !name.is_empty() && name != package).collect()
}

/// The normal dependencies of every package of the build. One call of Cargo for each crate would be slow.
pub fn resolved() -> Graph {
    let mut graph = Graph::new();
    let mut parents = Vec::<String>::new();
    for line in cargo(&["tree", "--workspace", "--edges=normal", "--prefix=depth", "--format= {p}"]).lines() {
        let [depth, name, ..] = line.split(' ').collect::<Vec<_>>()[..] else { continue };
        parents.truncate(depth.parse().expect("a depth"));
        if let Some(parent) = parents.last() {
            graph.entry(parent.clone()).or_default().insert(name.to_owned());
        }
        parents.push(name.to_owned());
    }
    graph
}

pub fn reachable(graph: &Graph, package: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut open = vec![package];
    while let Some(name) = open.pop() {
        let used = graph.get(name).into_iter().flatten();
        open.extend(used.filter(|name| found.insert((*name).clone())).map(String::as_str));
    }
    found
}

pub fn cargo(arguments: &[&str]) -> String {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let output =
        Command::new(cargo).args(arguments).current_dir(workspace()).output().expect("cargo can be run");
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("cargo writes UTF-8")
}
