//! The modules of a crate depend on each other in one direction. Cycles of a few files are tolerated, except in the
//! HTTP adapter. There, folders must not import each other either, which they can do without any cycle of files.

use crate::imports::{Crate, Graph, Module, crates, example};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Maximum number of files in a cycle.
const CIRCLE_FILES_MAX: usize = 3;

/// All modules that are reachable from the given module.
fn reachable(graph: &Graph, from: &Module) -> BTreeSet<Module> {
    let mut found = BTreeSet::new();
    let mut open = vec![from];
    while let Some(module) = open.pop() {
        for next in graph.get(module).into_iter().flatten() {
            if found.insert(next.clone()) {
                open.push(next);
            }
        }
    }
    found
}

/// The cycles of more than `tolerated` modules.
fn circles(graph: &Graph, tolerated: usize) -> Vec<String> {
    let reached: BTreeMap<&Module, BTreeSet<Module>> =
        graph.keys().map(|module| (module, reachable(graph, module))).collect();
    let circle = |module: &Module| -> Vec<String> {
        let others = reached[module]
            .iter()
            .filter(|other| reached.get(other).is_some_and(|back| back.contains(module)));
        others.map(|other| other.join("::")).collect()
    };
    let circles: BTreeSet<Vec<String>> = graph.keys().map(circle).collect();
    circles.into_iter().filter(|circle| circle.len() > tolerated).map(|circle| circle.join(", ")).collect()
}

/// The cycles of more than [`CIRCLE_FILES_MAX`] files.
fn large_circles(files: &[(PathBuf, String)]) -> Vec<String> {
    circles(&Crate::new(files).graph(), CIRCLE_FILES_MAX)
}

/// The dependencies between modules with the same parent. A folder stands for all its files: if `a::b::c` uses
/// `a::d::e`, then `a::b` depends on `a::d`.
fn between_siblings(files: &Graph) -> Graph {
    let mut siblings = Graph::new();
    for (from, dependencies) in files {
        for to in dependencies {
            if let Some(fork) = from.iter().zip(to).position(|(own, other)| own != other) {
                siblings.entry(from[..=fork].to_vec()).or_default().insert(to[..=fork].to_vec());
            }
        }
    }
    siblings
}

/// The cycles of any size, between files and between folders.
fn all_circles(files: &[(PathBuf, String)]) -> Vec<String> {
    let graph = Crate::new(files).graph_with_calls();
    [circles(&graph, 1), circles(&between_siblings(&graph), 1)].concat()
}

#[test]
fn the_http_adapter_has_no_import_circle() {
    assert_eq!(all_circles(&crates()[Path::new("crates/adapters/http")]), Vec::<String>::new());
}

#[test]
fn a_circle_through_a_folder_is_found_at_any_depth() {
    let files = example(&[
        ("state.rs", "use super::v1::Cache;"),
        ("v1/mod.rs", "mod cache; mod handler; pub use cache::Cache;"),
        ("v1/cache.rs", "pub struct Cache;"),
        ("v1/handler.rs", "use super::super::state::State;"),
    ]);
    assert_eq!(circles(&Crate::new(&files).graph(), 1), Vec::<String>::new(), "the files have no cycle");
    assert_eq!(all_circles(&files), ["state, v1"]);

    let nested: Vec<_> = files.into_iter().map(|(path, text)| (Path::new("api").join(path), text)).collect();
    assert_eq!(all_circles(&nested), ["api::state, api::v1"]);
}

#[test]
fn a_circle_with_a_child_is_found() {
    let with_parent = |text| all_circles(&example(&[("a/mod.rs", text), ("a/b.rs", "use super::f;")]));
    assert_eq!(with_parent("mod b; fn f() { b::g() }"), ["a, a::b"]);
    assert_eq!(with_parent("mod b; fn f() { other::b::g() }"), Vec::<String>::new());
}

#[test]
fn no_import_circle_is_large() {
    let crates = crates();
    assert!(crates.len() > 8, "the workspace has crates");
    for (name, files) in crates {
        assert_eq!(large_circles(&files), Vec::<String>::new(), "{}", name.display());
    }
}

#[test]
fn a_large_import_circle_is_found() {
    let circle = [
        ("lib.rs", "mod a; mod b; mod c; mod d; pub use d::D;"),
        ("a.rs", "use crate::{b::{self, X}, other::Y};"),
        ("b/mod.rs", "mod inner; pub(crate) use inner::X;"),
        ("b/inner.rs", "fn f() -> super::super::c::C { super::super::c::make() }"),
        ("c.rs", "use super::D;"),
        ("d.rs", "// text: \"{\nuse crate::a;"),
    ];
    assert_eq!(large_circles(&example(&circle)), ["a, b::inner, c, d"]);
    let mut tested = circle;
    tested[5].1 = "/// `crate::a`\npub struct D; const S: &str = \"crate::a \\\"\"; #[cfg(test)] mod tests { use crate::a; }";
    assert_eq!(large_circles(&example(&tested)), Vec::<String>::new(), "only the tests complete the cycle");
    tested[5].1 = "#[cfg(test)] mod tests; pub struct D; fn f() { crate::a::g() }";
    assert_eq!(large_circles(&example(&tested)).len(), 1, "a path completes the cycle");
}
