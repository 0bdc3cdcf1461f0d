//! Reads which modules of a crate depend on which.
//!
//! A module depends on the targets of its `use` declarations and its `crate::` and `super::` paths. Names are followed
//! through re-exports to the file that defines them. A re-export itself is not a dependency. A call from a module to
//! its own child, as when `v1` registers the routes of `v1::configs`, counts only in [`Crate::graph_with_calls`]. Test
//! code is ignored.

use crate::sources::rust_files;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// A module path without the crate.
pub type Module = Vec<String>;
pub type Graph = BTreeMap<Module, BTreeSet<Module>>;

/// The paths and modules that a source file refers to.
#[derive(Default)]
struct Source {
    /// Paths that it uses, such as `crate::a::B`.
    uses: Vec<Vec<String>>,
    /// Other paths in its code, such as `configs::routes`. Most of them lead to other crates.
    calls: Vec<Vec<String>>,
    /// Paths that it re-exports.
    exports: Vec<Vec<String>>,
    /// Modules that it declares for tests only.
    test_modules: Vec<String>,
}

/// The words and the punctuation of a source file. Comments, strings and attributes are omitted, except `#[cfg(test)]`,
/// which becomes one token.
fn tokens(text: &str) -> Vec<String> {
    let bytes = text.as_bytes();
    let mut at = 0;
    let mut found = Vec::new();
    while at < bytes.len() {
        let rest = &text[at..];
        let word = rest.find(|c: char| !(c.is_ascii_alphanumeric() || c == '_')).unwrap_or(rest.len());
        at += if rest.starts_with("//") {
            rest.find('\n').unwrap_or(rest.len())
        } else if rest.starts_with("#[cfg(test)]") {
            found.push("#[cfg(test)]".to_owned());
            "#[cfg(test)]".len()
        } else if rest.starts_with("r#\"") {
            rest.find("\"#").map_or(rest.len(), |end| end + 2)
        } else if rest.starts_with('"') {
            string_bytes(rest)
        } else if rest.starts_with("'\"'") || rest.starts_with("'{'") || rest.starts_with("'}'") {
            3
        } else if word > 0 {
            found.push(rest[..word].to_owned());
            word
        } else if rest.starts_with("::") {
            found.push("::".to_owned());
            2
        } else {
            let char = rest.chars().next().unwrap_or_default();
            if !char.is_whitespace() {
                found.push(char.to_string());
            }
            char.len_utf8()
        };
    }
    found
}

/// The length of the string literal at the start, with its quotes.
fn string_bytes(text: &str) -> usize {
    let mut escaped = false;
    for (at, byte) in text.bytes().enumerate().skip(1) {
        match byte {
            _ if escaped => escaped = false,
            b'\\' => escaped = true,
            b'"' => return at + 1,
            _ => {}
        }
    }
    text.len()
}

/// The index after the block, the declaration or the list that begins at `at`.
fn skip_item(tokens: &[String], mut at: usize) -> usize {
    let mut depth = 0_usize;
    while let Some(token) = tokens.get(at) {
        at += 1;
        match token.as_str() {
            "{" => depth += 1,
            "}" if depth <= 1 => return at,
            "}" => depth -= 1,
            ";" if depth == 0 => return at,
            _ => {}
        }
    }
    at
}

fn read(text: &str) -> Source {
    let tokens = tokens(text);
    let mut source = Source::default();
    let mut at = 0;
    while let Some(token) = tokens.get(at) {
        let begins = at == 0 || matches!(tokens[at - 1].as_str(), ";" | "}" | "]" | "{" | ")" | "pub");
        match token.as_str() {
            "#[cfg(test)]" => {
                let end = skip_item(&tokens, at + 1);
                let module = tokens[at..end].iter().position(|token| token == "mod");
                source.test_modules.extend(module.map(|mod_at| tokens[at + mod_at + 1].clone()));
                at = end;
            }
            "use" if begins => {
                let end = skip_use(&tokens, at);
                let paths = tree(&tokens[at + 1..end]);
                let exports = at > 0 && (tokens[at - 1] == "pub" || tokens[at - 1] == ")");
                if exports {
                    source.exports.extend(paths);
                } else {
                    source.uses.extend(paths);
                }
                at = end;
            }
            // A path, not the visibility `pub(super)`.
            first if tokens.get(at + 1).is_some_and(|next| next == "::") => {
                let path: Vec<String> = tokens[at..]
                    .iter()
                    .step_by(2)
                    .zip(tokens[at + 1..].iter().step_by(2))
                    .map_while(|(name, next)| (next == "::").then(|| name.clone()))
                    .collect();
                let last = tokens.get(at + 2 * path.len()).cloned();
                at += 2 * path.len() + 1;
                let paths =
                    if matches!(first, "crate" | "super") { &mut source.uses } else { &mut source.calls };
                paths.push(path.into_iter().chain(last).collect());
            }
            _ => at += 1,
        }
    }
    source
}

fn skip_use(tokens: &[String], at: usize) -> usize {
    tokens[at..].iter().position(|token| token == ";").map_or(tokens.len(), |length| at + length)
}

/// The paths of a tree such as `a::{b, c::{self, d}}`.
fn tree(tokens: &[String]) -> Vec<Vec<String>> {
    let Some(open) = tokens.iter().position(|token| token == "{") else {
        let names = tokens.iter().take_while(|token| *token != "as");
        return vec![names.filter(|token| *token != "::").cloned().collect()];
    };
    let prefix: Vec<String> = tokens[..open].iter().filter(|token| *token != "::").cloned().collect();
    let mut paths = Vec::new();
    let mut depth = 0_usize;
    let mut from = open + 1;
    for (at, token) in tokens.iter().enumerate().skip(open + 1) {
        match token.as_str() {
            "{" => depth += 1,
            "}" if depth > 0 => depth -= 1,
            "," | "}" if depth == 0 => {
                let inner = if at > from { tree(&tokens[from..at]) } else { Vec::new() };
                paths.extend(inner.into_iter().map(|path| [prefix.clone(), path].concat()));
                from = at + 1;
            }
            _ => {}
        }
    }
    for path in &mut paths {
        if path.last().is_some_and(|name| name == "self") {
            path.pop();
        }
    }
    paths
}

/// The module of a file below `src`.
pub fn module(file: &Path) -> Module {
    let mut names: Module =
        file.with_extension("").iter().map(|name| name.to_string_lossy().into()).collect();
    if names.last().is_some_and(|name| ["mod", "lib", "main"].contains(&name.as_str())) {
        names.pop();
    }
    names
}

pub struct Crate {
    sources: BTreeMap<Module, Source>,
    exports: BTreeMap<Module, BTreeMap<String, Module>>,
}

impl Crate {
    /// The crate with these files below `src`.
    pub fn new(files: &[(PathBuf, String)]) -> Self {
        let mut sources: BTreeMap<Module, Source> =
            files.iter().map(|(path, text)| (module(path), read(text))).collect();
        let tests: Vec<Module> = sources
            .iter()
            .flat_map(|(parent, source)| {
                source.test_modules.iter().map(|name| [parent.clone(), vec![name.clone()]].concat())
            })
            .collect();
        sources.retain(|module, _| !tests.iter().any(|test| module.starts_with(test)));
        let mut all = Self { sources, exports: BTreeMap::new() };
        let mut exports: BTreeMap<Module, BTreeMap<String, Module>> = BTreeMap::new();
        for (module, source) in &all.sources {
            for path in &source.exports {
                if let (Some(name), Some(path)) = (path.last(), all.absolute(module, path)) {
                    exports.entry(module.clone()).or_default().insert(name.clone(), path);
                }
            }
        }
        all.exports = exports;
        all
    }

    /// The path from the root of the crate; `None` if it leads to another crate.
    fn absolute(&self, module: &Module, path: &[String]) -> Option<Module> {
        let ups = path.iter().take_while(|name| *name == "super").count();
        let first = path.first()?;
        if first == "crate" {
            return Some(path[1..].to_vec());
        }
        if ups > 0 || first == "self" {
            let base = &module[..module.len().checked_sub(ups)?];
            return Some([base, &path[ups.max(1)..]].concat());
        }
        let child = [module.as_slice(), &path[..1]].concat();
        self.sources.contains_key(&child).then(|| [module, path].concat())
    }

    /// The module that defines the item at this path.
    fn definition(&self, path: Module) -> Option<Module> {
        let mut path = path;
        // Each step follows one re-export.
        for _ in 0..8 {
            let length = (0..=path.len()).rev().find(|length| self.sources.contains_key(&path[..*length]))?;
            let (owner, rest) = path.split_at(length);
            let exported = rest.first().and_then(|name| self.exports.get(owner)?.get(name));
            match exported {
                Some(target) if *target != path => path = [target.as_slice(), &rest[1..]].concat(),
                _ => return Some(owner.to_vec()),
            }
        }
        None
    }

    /// Each path that a module uses or re-exports, from the root of the crate and without following re-exports.
    pub fn written_paths(&self) -> impl Iterator<Item = (&Module, Module)> {
        self.sources.iter().flat_map(move |(module, source)| {
            let paths = source.uses.iter().chain(&source.exports);
            paths.filter_map(move |path| Some((module, self.absolute(module, path)?)))
        })
    }

    /// As [`Self::graph`], but a module also depends on the children that it calls without a `use`.
    pub fn graph_with_calls(&self) -> Graph {
        let mut graph = self.graph();
        for (module, dependencies) in &mut graph {
            let paths = self.sources[module].calls.iter().filter_map(|path| self.absolute(module, path));
            dependencies.extend(paths.filter_map(|path| self.definition(path)));
            dependencies.remove(module);
        }
        graph
    }

    pub fn graph(&self) -> Graph {
        let dependencies = |module: &Module, source: &Source| {
            let paths = source.uses.iter().filter_map(|path| self.absolute(module, path));
            let mut modules: BTreeSet<Module> = paths.filter_map(|path| self.definition(path)).collect();
            modules.remove(module);
            modules
        };
        self.sources.iter().map(|(module, source)| (module.clone(), dependencies(module, source))).collect()
    }
}

/// The files of each crate, with paths below its `src`.
pub fn crates() -> BTreeMap<PathBuf, Vec<(PathBuf, String)>> {
    let mut crates: BTreeMap<PathBuf, Vec<(PathBuf, String)>> = BTreeMap::new();
    for (path, text) in rust_files("crates") {
        let names: Vec<_> = path.iter().collect();
        if let Some(at) = names.iter().position(|name| *name == "src") {
            let below = names[at + 1..].iter().collect();
            crates.entry(names[..at].iter().collect()).or_default().push((below, text));
        }
    }
    crates
}

pub fn example(files: &[(&str, &str)]) -> Vec<(PathBuf, String)> {
    files.iter().map(|(path, text)| (PathBuf::from(path), (*text).to_owned())).collect()
}
