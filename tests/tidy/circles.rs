//! The modules of a crate depend on each other in one direction. Cycles of a few files are tolerated.

use crate::imports::{Crate, Graph, Module, crates, example};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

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

/// The cycles of more than [`CIRCLE_FILES_MAX`] files.
fn large_circles(files: &[(PathBuf, String)]) -> Vec<String> {
    let graph = Crate::new(files).graph();
    let reached: BTreeMap<&Module, BTreeSet<Module>> =
        graph.keys().map(|module| (module, reachable(&graph, module))).collect();
    let circle = |module: &Module| -> Vec<String> {
        let others = reached[module]
            .iter()
            .filter(|other| reached.get(other).is_some_and(|back| back.contains(module)));
        others.map(|other| other.join("::")).collect()
    };
    let circles: BTreeSet<Vec<String>> = graph.keys().map(circle).collect();
    circles
        .into_iter()
        .filter(|circle| circle.len() > CIRCLE_FILES_MAX)
        .map(|circle| circle.join(", "))
        .collect()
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
